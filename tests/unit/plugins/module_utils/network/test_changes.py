# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of networks, and their calls of libvirt.

The networks are fakes, because libvirt's test driver does not report updates of entries, and has no host with bridges.
"""

from __future__ import annotations

from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual import changes
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.changes import (
    ADD,
    CHANGE,
    REMOVE,
    UpdateEntry,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.entries import Entry
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.spec import NetworkSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject

DEFINED = (
    "<network><name>n</name><ip address='198.51.100.1' prefix='24'/><ip address='192.0.2.1' prefix='24'><dhcp>"
    "<host mac='52:54:00:00:00:01' ip='192.0.2.8'><lease expiry='5'/></host></dhcp></ip></network>"
)
# The active network does not have the second address yet.
RUNNING = DEFINED.replace("<ip address='198.51.100.1' prefix='24'/>", "").replace("'5'", "'9'")
ADDRESS = "192.0.2.1/24"


def entries(**options: Any) -> dict[str, Entry]:
    """Return the entries for DHCP options and one DNS host, by section."""
    params = {"ip": [{"address": ADDRESS, "dhcp": options}], "dns": {"hosts": [{"ip": "192.0.2.1", "names": ["gw"]}]}}
    return {entry.section: entry for entry in NetworkSpec.from_params({"name": "n", **params}).entries}


ENTRIES = entries(
    hosts=[{"mac": "52:54:00:00:00:01", "ip": "192.0.2.9"}], ranges=[{"start": "192.0.2.100", "end": "192.0.2.200"}]
)
HOST, RANGE, NAME = ENTRIES[changes.HOST], ENTRIES[changes.RANGE], ENTRIES[changes.NAME]

LIVE, CONFIG = libvirt.VIR_NETWORK_UPDATE_AFFECT_LIVE, libvirt.VIR_NETWORK_UPDATE_AFFECT_CONFIG
ADDED, DELETED = libvirt.VIR_NETWORK_UPDATE_COMMAND_ADD_LAST, libvirt.VIR_NETWORK_UPDATE_COMMAND_DELETE
MODIFIED = libvirt.VIR_NETWORK_UPDATE_COMMAND_MODIFY
HOSTS, RANGES = libvirt.VIR_NETWORK_SECTION_IP_DHCP_HOST, libvirt.VIR_NETWORK_SECTION_IP_DHCP_RANGE
NAMES = libvirt.VIR_NETWORK_SECTION_DNS_HOST


def applied_updates(change: UpdateEntry, active: bool = True) -> list[tuple[Any, ...]]:
    """Apply a change. Return the command, section, address index, flag, and lease times of each virNetworkUpdate."""
    network = FakeLibvirtObject(
        isActive=int(active), isPersistent=1, XMLDesc=lambda flags: DEFINED if flags == 1 or not active else RUNNING
    )
    change.apply(Hypervisor(FakeLibvirtObject(networkLookupByName=network), "fake:///"))
    return [
        (command, section, position, flag, [lease.get("expiry") for lease in parse_xml(xml).iter("lease")])
        for _call, command, section, position, xml, flag in network.calls
    ]


@pytest.mark.parametrize(
    ("change", "updates"),
    [
        (UpdateEntry("n", ADD, HOST), [(ADDED, HOSTS, 1, CONFIG, [])]),
        (UpdateEntry("n", REMOVE, RANGE), [(DELETED, RANGES, 1, CONFIG, [])]),
        (UpdateEntry("n", ADD, NAME), [(ADDED, NAMES, -1, CONFIG, [])]),
        (UpdateEntry("n", CHANGE, HOST), [(MODIFIED, HOSTS, 1, CONFIG, ["5"])]),
        # The persistent definition is updated first. The index of an address may differ in the active network.
        (UpdateEntry("n", ADD, HOST, live=True), [(ADDED, HOSTS, 1, CONFIG, []), (ADDED, HOSTS, 0, LIVE, [])]),
        (
            UpdateEntry("n", CHANGE, HOST, live=True),
            [(MODIFIED, HOSTS, 1, CONFIG, ["5"]), (MODIFIED, HOSTS, 0, LIVE, ["9"])],
        ),
        (UpdateEntry("n", ADD, HOST, live=True, config=False), [(ADDED, HOSTS, 0, LIVE, [])]),
    ],
)
def test_update_of_an_entry(change: UpdateEntry, updates: list[tuple[Any, ...]]) -> None:
    assert applied_updates(change) == updates


def test_a_value_that_is_no_longer_set_is_removed() -> None:
    xml_with_name = DEFINED.replace(" ip='192.0.2.8'", " name='old' ip='192.0.2.8'")
    network = FakeLibvirtObject(isActive=0, XMLDesc=xml_with_name)
    UpdateEntry("n", CHANGE, HOST).apply(Hypervisor(FakeLibvirtObject(networkLookupByName=network), "fake:///"))
    ((_call, _command, _section, _position, xml, _flag),) = network.calls
    assert dict(parse_xml(xml).attrib) == {"mac": "52:54:00:00:00:01", "ip": "192.0.2.9"}


def test_only_the_definition_is_updated_if_the_network_was_stopped() -> None:
    assert applied_updates(UpdateEntry("n", ADD, HOST, live=True), active=False) == [(ADDED, HOSTS, 1, CONFIG, [])]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""XML of all domains, and the VMs that are connected to a network."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import (
    NO_DOMAIN,
    Hypervisor,
    connect,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.domains import (
    all_domain_xml,
    running_domain_xml,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.state import (
    AttachedVms,
    NetworkState,
    network_guests,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

NIC = "<interface type='network'><source network='lan'/></interface>"
OTHER_NIC = NIC.replace("lan", "default")
# NICs that are connected to the bridge of the network.
ON_BRIDGE = "<interface type='bridge'><source bridge='virbr7'/></interface>"
ON_OLD_BRIDGE = ON_BRIDGE.replace("virbr7", "virbr6")
MACVTAP = "<interface type='direct'><source dev='virbr7' mode='bridge'/></interface>"
LAN = NetworkState(
    "lan",
    parse_xml("<network><name>lan</name><bridge name='virbr7'/></network>"),
    parse_xml("<network><name>lan</name><bridge name='virbr6'/></network>"),
)
GUEST = """<domain type='test'><name>guest</name><uuid>9a05da11-e96b-47f3-8253-a3a482e445f5</uuid>
<memory>1024</memory><os><type>hvm</type></os><devices>{}</devices></domain>"""


@pytest.fixture
def host() -> Iterator[Hypervisor]:
    """Return a connection to libvirt's test driver without VMs."""
    with connect("test:///default") as connected:
        for domain in connected.connection.listAllDomains():
            domain.destroy()
            domain.undefine()
        yield connected


@pytest.mark.parametrize(
    ("live", "persistent", "expected"),
    [
        (None, NIC, AttachedVms(defined=("guest",))),
        (NIC, NIC, AttachedVms(defined=("guest",), running=("guest",))),
        (NIC, "", AttachedVms(defined=("guest",), running=("guest",))),
        (NIC, None, AttachedVms(defined=("guest",), running=("guest",))),
        ("", NIC, AttachedVms(defined=("guest",))),
        (OTHER_NIC, OTHER_NIC, AttachedVms()),
        (ON_BRIDGE, None, AttachedVms(defined=("guest",), running=("guest",))),
        (ON_OLD_BRIDGE, "", AttachedVms(defined=("guest",), running=("guest",))),
        (None, MACVTAP, AttachedVms(defined=("guest",))),
        (None, ON_BRIDGE.replace("virbr7", "virbr8"), AttachedVms()),
        ("", "", AttachedVms()),
    ],
)
def test_vms_that_are_connected_to_a_network(
    host: Hypervisor, live: str | None, persistent: str | None, expected: AttachedVms
) -> None:
    if live is not None:
        host.connection.createXML(GUEST.format(live))
    if persistent is not None:
        host.connection.defineXML(GUEST.format(persistent))
    assert network_guests(host, LAN) == expected


def test_vms_on_a_host_bridge_are_not_connected_to_a_network_of_mode_bridge(host: Hypervisor) -> None:
    host.connection.createXML(GUEST.format(ON_BRIDGE))
    bridged = "<network><name>lan</name><forward mode='bridge'/><bridge name='virbr7'/></network>"
    assert network_guests(host, NetworkState("lan", parse_xml(bridged))) == AttachedVms()


def test_live_and_persistent_xml_of_a_running_domain(host: Hypervisor) -> None:
    host.connection.createXML(GUEST.format(NIC))
    host.connection.defineXML(GUEST.format(OTHER_NIC))
    networks = [[source.get("network") for source in tree.iter("source")] for tree in all_domain_xml(host)]
    assert networks == [["lan"], ["default"]]
    assert [tree.get("id") for tree in all_domain_xml(host)] == [running_domain_xml(host)[0].get("id"), None]


class DeletedDomain:
    """A domain that was undefined after it was listed. The test driver cannot simulate this."""

    def name(self) -> str:
        return "deleted"

    def XMLDesc(self, _flags: int) -> str:
        error = libvirt.libvirtError("no domain")
        error.err = (NO_DOMAIN, 10, "Domain not found", 2, "", None, None, -1, -1)
        raise error


def test_domains_that_are_deleted_meanwhile_are_omitted(host: Hypervisor, monkeypatch: pytest.MonkeyPatch) -> None:
    domains: list[Any] = [DeletedDomain()]
    monkeypatch.setattr(host.connection, "listAllDomains", lambda _which: domains)
    assert all_domain_xml(host) == running_domain_xml(host) == []


@pytest.mark.parametrize("incomplete", [0, 1])
def test_domain_that_one_list_omits_is_found(host, monkeypatch, incomplete):
    """This fakes a check of polkit that fails once."""
    lists = [[host.connection.createXML(GUEST.format(NIC))]] * 2
    lists[incomplete] = []
    monkeypatch.setattr(host.connection, "listAllDomains", lambda _which: lists.pop(0))
    assert [tree.findtext("name") for tree in running_domain_xml(host)] == ["guest"]

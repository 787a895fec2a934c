# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts of NICs, including those of other tools."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface import Interface
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import check_list

from tests.unit.plugins.module_utils.domain_xml.cases.interface.case_types import MAC, MACVTAP, nic, nic_with_port
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import converge, is_same_xml, minimal_domain
from tests.unit.plugins.module_utils.vm.fake_context import spec


def other_nic(network: str, mac: str = MAC) -> str:
    """Return a NIC that another tool created."""
    return f"<interface type='network'><mac address='{mac}'/><source network='{network}'/></interface>"


NAMES: list[tuple[str, list[str]]] = [
    (other_nic("lan"), ["lan"]),
    (other_nic("ovs net"), ["52-54-00-00-00-0a"]),
    (other_nic("netz & ü".replace("&", "&amp;")), ["52-54-00-00-00-0a"]),
    (other_nic("lan") + other_nic("lan"), ["52-54-00-00-00-0a", "52-54-00-00-00-0a-2"]),
    (other_nic("a.b") + other_nic("a_b", "52:54:00:00:00:0b"), ["52-54-00-00-00-0a", "52-54-00-00-00-0b"]),
    (nic(**MACVTAP).replace("ua-c", "net0"), ["eth0"]),
    (nic(), ["c"]),
    ("<interface type='user'/>", ["nic"]),
]


@pytest.mark.parametrize(("nics", "names"), NAMES)
def test_names_of_nics_without_alias(nics: str, names: list[str]) -> None:
    facts = Interface.device_facts(minimal_domain(nics))
    assert [fact["name"] for fact in facts] == names
    requested = spec(nics=facts).devices["nics"]
    assert [device.name for device in requested] == names
    check_list([spec(nics=facts)])
    if "mac address" in nics:
        assert converge("nics", minimal_domain(nics), requested) == []


# Values that libvirt accepts or accepted, but that the options do not support.
UNSUPPORTED_VALUES: list[tuple[str, dict[str, Any]]] = [
    (nic("<vlan><tag id='x'/><tag id='5000'/></vlan>"), {}),
    (nic("<driver queues='4'/>", model="e1000"), {"model": "e1000"}),
    (nic("<driver queues='1'/>"), {}),
    (nic(model="lance"), {"model": None}),
    (nic("<target dev='vnet0'/>"), {}),
    (nic("<mtu size='0'/>"), {}),
    (nic("<filterref filter='f'><parameter name='IP' value='a/b'/></filterref>"), {"filter": {"name": "f"}}),
    (nic_with_port("<virtualport><parameters interfaceid='x'/></virtualport>"), {}),
]


@pytest.mark.parametrize(("xml", "expected"), UNSUPPORTED_VALUES)
def test_facts_omit_unsupported_values(xml: str, expected: dict[str, Any]) -> None:
    (facts,) = Interface.device_facts(minimal_domain(xml))
    all_facts = {"name": "c", "network": "lan", "model": "virtio", "mac": MAC, **expected}
    assert facts == {name: value for name, value in all_facts.items() if value is not None}
    tree = minimal_domain(xml)
    assert converge("nics", tree, Interface.parse([facts])) == []
    assert is_same_xml(tree.find("devices/interface"), xml)

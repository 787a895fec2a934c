# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes to the NICs of a running VM, and their live XML."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface import Interface
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.domain_xml.cases.interface.case_types import (
    BRIDGED,
    MAC,
    OVS_PORT,
    nic,
    nic_params,
)
from tests.unit.plugins.module_utils.domain_xml.cases.interface.registry import LIVE
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import is_same_xml, minimal_domain
from tests.unit.plugins.module_utils.domain_xml.parametrize import options_id, with_ids
from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, make_plan, state, summaries


@pytest.mark.parametrize(("current", "params", "lines"), with_ids(LIVE, options_id))
def test_live_changes(current: Any, params: dict[str, Any], lines: list[str]) -> None:
    plan = make_plan(current, FakePlanContext(network_xml="<portgroup name='a'/>"), nics=[{"name": "c", **params}])
    assert sorted(summaries(plan)) == sorted(f"set NIC c {line}" for line in lines)
    requires_restart = any(line.endswith("[next_boot]") for line in lines)
    assert bool(plan.restart_required) == requires_restart


# Live XML of NICs whose network uses NAT, a bridge, a device of the host, or Open vSwitch.
PORT_ID = "portid='f4e86ec9-8696-4502-b467-b94884bdf68a'"
NAT = nic(source=f"network='lan' {PORT_ID} bridge='virbr0'").replace("<model", "<target dev='vnet0'/><model")
BRIDGE = nic(source=f"network='lan' {PORT_ID} bridge='br0'", interface_type="bridge")
DEVICE = nic(source=f"network='lan' {PORT_ID} dev='eth0' mode='bridge'", interface_type="direct")
TAGGED = "<vlan><tag id='10'/></vlan><bandwidth><inbound average='77'/></bandwidth>"
SWITCH = nic(
    OVS_PORT + TAGGED, source=f"network='lan' portgroup='p10' {PORT_ID} bridge='ovs0'", interface_type="bridge"
)


@pytest.mark.parametrize("live", [NAT, BRIDGE, DEVICE])
def test_connection_of_the_network_is_not_a_change(live: str) -> None:
    current = state(nic(), live=live, power="running")
    assert summaries(make_plan(current, nics=nic_params())) == []
    assert Interface.facts(parse_xml(live)) == {"network": "lan", "model": "virtio", "mac": MAC}


# The live XML contains the VLAN and bandwidth of the port group.
@pytest.mark.parametrize("params", [{"vlan": {"tags": []}}, {"bandwidth": {"inbound": {"average": 0}}}])
def test_values_of_a_port_group_are_not_changes(params: dict[str, Any]) -> None:
    current = state(nic(OVS_PORT, source="network='lan' portgroup='p10'"), live=SWITCH, power="running")
    context = FakePlanContext(network_xml=f"<portgroup name='p10'>{TAGGED}</portgroup>")
    assert summaries(make_plan(current, context, nics=nic_params(portgroup="p10", **params))) == []


def test_port_group_is_kept_in_another_network() -> None:
    current = state(nic(source="network='wan' portgroup='a'"), power="running")
    plan = make_plan(current, FakePlanContext(network_xml="<portgroup name='a'/>"), nics=nic_params(portgroup="a"))
    update: Any = plan.changes[0]
    assert parse_xml(update.element).find("source").attrib == {"network": "lan", "portgroup": "a"}


# (source of the running NIC, options, changes)
FIXED_PORT_GROUPS: list[tuple[str, dict[str, Any], list[str]]] = [
    ("network='lan'", {"portgroup": "a"}, ["portgroup none -> a [next_boot]"]),
    ("network='lan' portgroup='a'", {"portgroup": ""}, ["portgroup a -> none [next_boot]"]),
    ("network='wan' portgroup='a'", {}, ["network wan -> lan [next_boot]"]),
    ("network='wan'", {"portgroup": "a"}, ["network wan -> lan [next_boot]", "portgroup none -> a [next_boot]"]),
    ("network='wan' portgroup='a'", {"portgroup": "a"}, ["network wan -> lan"]),
]


@pytest.mark.parametrize(("source", "params", "lines"), FIXED_PORT_GROUPS)
def test_port_group_with_libvirt_10_6(source: str, params: dict[str, Any], lines: list[str]) -> None:
    context = FakePlanContext(network_xml="<portgroup name='a'/>", version=10_006_000)
    plan = make_plan(state(nic(source=source), power="running"), context, nics=nic_params(**params))
    assert summaries(plan) == [f"set NIC c {line}" for line in lines]


# (live XML of a NIC, its configuration, XML for virDomainUpdateDeviceFlags)
UPDATES: list[tuple[str, str, str]] = [
    (NAT, nic(), nic().replace("<model", "<target dev='vnet0'/><model")),
    (BRIDGE, nic(), nic()),
    (BRIDGE, nic(source="network='lan' portgroup='pending'"), nic()),
    (DEVICE, nic(), nic()),
    (SWITCH, nic(), nic(OVS_PORT, source="network='lan' portgroup='p10'")),
    (SWITCH, nic(TAGGED), nic(OVS_PORT + TAGGED, source="network='lan' portgroup='p10'")),
    (nic(TAGGED, **BRIDGED), nic(**BRIDGED), nic(TAGGED, **BRIDGED)),
    (SWITCH, "", nic(OVS_PORT + TAGGED, source="network='lan' portgroup='p10'")),
]


@pytest.mark.parametrize(("live", "config", "expected"), UPDATES)
def test_remove_live_values(live: str, config: str, expected: str) -> None:
    node = parse_xml(live)
    Interface.remove_live_values(node, minimal_domain(config))
    assert is_same_xml(node, expected)

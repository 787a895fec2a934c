# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interfaces for logical networks, and their input for nmstate, which no host of the lab has."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.filter.network_address import network_address
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host import nmstate
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.facts import libvirt_networks
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.interfaces import IpConfig
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.verification import mismatches

from tests.unit.plugins.module_utils.host_network.hosts import MANAGEMENT, UNDERLAY, layout, network, tunnel, uplink

MTUS: list[tuple[list[Any], dict[str, int]]] = [
    ([network(uplink="br0")], {}),
    ([network(uplink="eth0", roles=["management"], ip="192.0.2.11/24", gateway="192.0.2.1")], {}),
    ([network(uplink="eth9", required=False)], {}),
    ([uplink("bond", "eth1", "eth9"), network(uplink="up0", required=False)], {}),
    ([network(uplink="eth4", vlan=7)], {"br-a": 1500, "eth4.7": 1500}),
    ([network(uplink="enp129s0f1np1", vlan=100)], {"br-a": 1500, "enp129s0f1np1": 9000, "p129s0f1np1.100": 1500}),
    ([network(), network("b", vlan=2, mtu=9000)], {"br-a": 1500, "br-b": 9000, "eth1": 9000, "eth1.2": 9000}),
    ([UNDERLAY, tunnel()], {"br-a": 1450, "vxlan5": 1450, "eth2": 1500}),
    ([{**UNDERLAY, "mtu": 9000}, tunnel()], {"br-a": 1500, "vxlan5": 1500, "eth2": 9000}),
    (
        [uplink("bond", "eth1", "eth2"), network("a", "up0", "10.0.0.1/8", vlan=2, mtu=9000, roles=["storage"])],
        {"up0": 9000, "up0.2": 9000, "eth1": 9000, "eth2": 9000},
    ),
]


@pytest.mark.parametrize(("entries", "mtus"), MTUS)
def test_managed_interfaces(entries: list[Any], mtus: dict[str, int]) -> None:
    assert {name: interface.mtu for name, interface in layout(*entries).managed().items()} == mtus


IPV6 = MANAGEMENT.addresses[1]
ADDRESSES: list[tuple[list[Any], dict[str, IpConfig]]] = [
    ([network(uplink="eth0", vlan=2)], {}),
    ([network(uplink="eth0")], {"br-a": MANAGEMENT}),
    ([uplink("bond", "eth1", "eth0")], {"up0": MANAGEMENT}),
    ([uplink("bond", "eth1", "eth0"), network(uplink="up0")], {"br-a": MANAGEMENT}),
    ([network("a", "eth0", "192.0.2.11/24", vlan=2, roles=["management"])], {"eth0.2": MANAGEMENT}),
    ([network("a", "eth0", "192.0.2.12/24")], {"br-a": replace(MANAGEMENT, addresses=["192.0.2.12/24", IPV6])}),
    (
        [network("a", "eth0", "10.0.0.1/8", gateway=[])],
        {"br-a": replace(MANAGEMENT, addresses=["10.0.0.1/8", IPV6], routes=[])},
    ),
    ([network("a", "eth0", gateway=[], dns=[])], {"br-a": replace(MANAGEMENT, routes=[], dns=[])}),
]


@pytest.mark.parametrize(("entries", "expected"), ADDRESSES)
def test_addresses_are_adopted(entries: list[Any], expected: dict[str, IpConfig]) -> None:
    assert {name: interface.ip for name, interface in layout(*entries).managed().items() if interface.ip} == expected


def test_untagged_network_on_open_vswitch_is_not_a_trunk() -> None:
    previous = layout(network("old"))
    entries = libvirt_networks(layout(uplink("ovs", "eth1"), network(uplink="up0")), previous.spec.networks.values())
    assert [(entry["state"], entry.get("vlan")) for entry in entries] == [("active", {"tags": [0]}), ("absent", None)]


NO_STP = {"stp": {"enabled": False}}
OVS_PORTS = [{"name": "up0"}, {"name": "eth1"}, {"name": "up0.2", "vlan": {"mode": "access", "tag": 2}}]
ENDS = {"base-iface": "eth2", "id": 5, "local": "10.0.0.1", "destination-port": 4789}
NMSTATE: list[tuple[list[Any], str, str, Any]] = [
    ([network(vlan=2)], "vlan", "vlan", {"base-iface": "eth1", "id": 2}),
    ([network(vlan=2)], "linux-bridge", "bridge", {"options": NO_STP, "port": [{"name": "eth1.2"}]}),
    ([network(vlan=2)], "linux-bridge", "ipv6", {"enabled": False}),
    ([network(uplink="eth0")], "linux-bridge", "mac-address", "02:00:00:00:00:A0"),
    (
        [uplink("bond", "eth1", "eth2", mode="802.3ad")],
        "bond",
        "link-aggregation",
        {"mode": "802.3ad", "options": {"miimon": 100}, "port": ["eth1", "eth2"]},
    ),
    (
        [uplink("ovs", "eth1"), network(uplink="up0", vlan=2)],
        "ovs-bridge",
        "bridge",
        {"options": {"datapath": "system"}, "port": OVS_PORTS},
    ),
    ([UNDERLAY, tunnel()], "vxlan", "vxlan", {**ENDS, "remote": "10.0.0.2"}),
    ([UNDERLAY, tunnel(group="239.1.1.1")], "vxlan", "vxlan", {**ENDS, "remote": "239.1.1.1"}),
]


@pytest.mark.parametrize(("entries", "kind", "key", "expected"), NMSTATE)
def test_nmstate(entries: list[Any], kind: str, key: str, expected: Any) -> None:
    state = nmstate.desired_state({}, layout(*entries).managed())
    assert [interface[key] for interface in state["interfaces"] if interface.get("type") == kind] == [expected]


def test_nmstate_keeps_the_addresses_of_the_parent_of_a_vlan() -> None:
    state = nmstate.desired_state({}, layout(network(uplink="eth0", vlan=2)).managed())
    assert {"name": "eth0", "state": "up", "mtu": 1500} in state["interfaces"]
    assert "eth0" not in [route["next-hop-interface"] for route in state["routes"]["config"]]


def test_nmstate_rollback() -> None:
    removal, state = (
        json.loads(command[-3]) for command in nmstate.commands(layout(network("a", "eth0")).managed(), {})
    )
    assert removal == {"interfaces": [{"name": "br-a", "type": "linux-bridge", "state": "absent"}]}
    assert state["interfaces"][0]["ipv4"]["address"] == [{"ip": "192.0.2.11", "prefix-length": 24}]
    route = {"destination": "0.0.0.0/0", "next-hop-address": "192.0.2.1", "next-hop-interface": "eth0"}
    assert route in state["routes"]["config"]
    assert state["dns-resolver"]["config"]["server"] == ["192.0.2.53"]


@pytest.mark.parametrize(
    ("entries", "message"),
    [([UNDERLAY, tunnel(peers=["10.0.0.9"])], "only one static peer"), ([uplink("bridge", "eth1")], "VLAN-aware")],
)
def test_nmstate_refuses(entries: list[Any], message: str) -> None:
    (error,) = nmstate.unsupported(layout(*entries).managed())
    assert message in error


@pytest.mark.parametrize(
    ("own", "expected"),
    [
        ({"segment": "VLAN 2", "mtu": 1500}, []),
        (
            {"segment": "VLAN 3", "mtu": 9000},
            ["VLAN 3 here, but VLAN 2 on the peer", "MTU 9000 here, but 1500 on the peer"],
        ),
        (None, ["only the peer has this network"]),
    ],
)
def test_mismatches(own: Any, expected: list[str]) -> None:
    assert [text.partition(";")[0] for text in mismatches(own, {"segment": "VLAN 2", "mtu": 1500})] == expected


@pytest.mark.parametrize(
    ("networks", "expected"),
    [
        ([network(ip="10.9.0.1/24"), UNDERLAY], "10.0.0.1"),
        ([network(roles=["storage"], ip=["fd00::1/64", "10.0.0.1/8"])], "fd00::1"),
        ([{**UNDERLAY, "state": "absent"}, "text", {"roles": ["storage"], "addresses": 5}], ""),
        (None, ""),
    ],
)
def test_network_address(networks: Any, expected: str) -> None:
    assert network_address(networks, "h1", "storage") == expected

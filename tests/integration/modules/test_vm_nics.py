# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""NICs of a running VM: start options, live changes, and changes that require a restart."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.support.lab import Lab
from tests.integration.support.vms import Vm, plan

BARE: dict[str, Any] = {"memory": "32MiB", "disks": [], "force": True, "timeout": 2}
SWITCH = "t-nics-ovs"
GROUPS = "<portgroup name='gold'/><portgroup name='iron'/>"
TAGGED = (
    "<forward mode='bridge'/><bridge name='{}'/><virtualport type='openvswitch'/><portgroup name='ten'><vlan><tag "
    "id='10'/></vlan></portgroup><portgroup name='twenty'><vlan><tag id='20'/></vlan></portgroup>"
)


def create_network(lab: Lab, host: str, name: str, content: str) -> str:
    """Define and start a network."""
    lab.libvirt(host).networkDefineXML(f"<network><name>{name}</name>{content}</network>").create()
    return name


@pytest.fixture
def networks(lab: Lab, prepared_host: str, name_prefix: str) -> list[str]:
    """Two isolated networks with two port groups each."""
    return [
        create_network(lab, prepared_host, f"{name_prefix}{n}", f"<bridge name='t-nics-{n}'/>{GROUPS}") for n in "ab"
    ]


@pytest.fixture
def switch(lab: Lab, prepared_host: str) -> Iterator[str]:
    """An Open vSwitch bridge. The service is stopped after the test if it was not running before."""
    was_active = (
        lab.exec(prepared_host, "systemctl", "is-active", "openvswitch-switch", check=False).strip() == "active"
    )
    lab.exec(prepared_host, "systemctl", "start", "openvswitch-switch")
    lab.exec(
        prepared_host,
        "ovs-vsctl",
        "--may-exist",
        "add-br",
        SWITCH,
        "--",
        "set",
        "bridge",
        SWITCH,
        "datapath_type=netdev",
    )
    yield SWITCH
    lab.exec(prepared_host, "ovs-vsctl", "--if-exists", "del-br", SWITCH)
    if not was_active:
        lab.exec(prepared_host, "systemctl", "stop", "openvswitch-switch")


def live_nic(vm: Vm, name: str) -> Any:
    """Return the XML of a NIC of the running VM."""
    (nic,) = vm.live.xpath(f"devices/interface[alias/@name='ua-{name}']")
    return nic


def xpath_values(node: Any, *paths: str) -> list[str]:
    """Return the first match of each path, or ""."""
    return [next(iter(map(str, node.xpath(path))), "") for path in paths]


def is_live(result: dict[str, Any]) -> bool:
    """Return whether all changes took effect immediately."""
    return not result["restart_required"] and {line["when"] for line in result["plan"]} == {"now"}


def test_live_changes(vm: Vm, networks: list[str]) -> None:
    first_network, second_network = networks
    front: dict[str, Any] = {
        "name": "front",
        "network": first_network,
        "portgroup": "gold",
        "link": True,
        "mtu": 1400,
        "driver": "qemu",
        "queues": 2,
        "rx_queue_size": 512,
        "host_offloads": {"csum": False, "gso": False, "mrg_rxbuf": False},
        "guest_offloads": {"csum": False, "tso4": False},
        "rom": {"enabled": False},
        "target": "t-nics-front",
        "boot_order": 1,
    }
    back: dict[str, Any] = {"name": "back", "direct": {"device": "eth1", "mode": "private"}, "model": "e1000e"}
    vm.ensure_idempotent(**BARE, nics=[front, back], state="paused")
    tap, macvtap = live_nic(vm, "front"), live_nic(vm, "back")
    assert xpath_values(
        tap, "mtu/@size", "driver/@queues", "driver/@rx_queue_size", "driver/host/@gso", "driver/guest/@tso4"
    ) == [
        "1400",
        "2",
        "512",
        "off",
        "off",
    ]
    assert xpath_values(tap, "source/@bridge", "target/@dev", "rom/@enabled", "boot/@order") == [
        "t-nics-a",
        "t-nics-front",
        "no",
        "1",
    ]
    assert xpath_values(macvtap, "@type", "source/@dev", "source/@mode", "model/@type") == [
        "direct",
        "eth1",
        "private",
        "e1000e",
    ]

    traffic_filter = {"name": "clean-traffic", "parameters": {"IP": ["192.0.2.5", "192.0.2.6"]}}
    front |= {"network": second_network, "link": False, "filter": traffic_filter, "coalesce": 5}
    back["link"] = False
    assert is_live(vm.ensure_idempotent(nics=[front, back], state="paused"))
    tap = live_nic(vm, "front")
    assert xpath_values(tap, "source/@bridge", "source/@portgroup", "link/@state") == ["t-nics-b", "gold", "down"]
    assert sorted(tap.xpath("filterref/parameter/@value")) == ["192.0.2.5", "192.0.2.6"]
    assert xpath_values(tap, "filterref/@filter", "coalesce/rx/frames/@max") == ["clean-traffic", "5"]
    assert xpath_values(live_nic(vm, "back"), "link/@state") == ["down"]
    assert "master t-nics-b" in vm.lab.exec(vm.host, "ip", "link", "show", "t-nics-front")

    front |= {"network": "", "bridge": "t-nics-a", "portgroup": "", "link": True, "filter": {"name": ""}, "coalesce": 0}
    assert is_live(vm.ensure_idempotent(nics=[front, back], state="paused"))
    tap = live_nic(vm, "front")
    assert xpath_values(tap, "@type", "source/@bridge", "source/@network", "filterref/@filter") == [
        "bridge",
        "t-nics-a",
        "",
        "",
    ]
    assert xpath_values(tap, "link/@state", "coalesce/rx/frames/@max") in (["up", ""], ["", ""])

    third = {"name": "third", "network": second_network, "model": "virtio-non-transitional", "tx_queue_size": 256}
    assert plan(vm.ensure_idempotent(nics=[front, back, third], state="paused"))[0].startswith("attach NIC third (")
    assert xpath_values(live_nic(vm, "third"), "source/@bridge") == ["t-nics-b"]

    front |= {"mtu": 0, "queues": 0, "target": "", "rom": {"enabled": True}, "isolated": False}
    back["direct"] = {"device": "eth1", "mode": "bridge"}
    reasons = vm.ensure(nics=[front, back, third], apply="next_boot")["restart_required"]
    assert [reason.partition(" is ")[0] for reason in reasons] == [
        *(f"NIC front {field}" for field in ("isolated", "mtu", "queues", "rom.enabled", "target")),
        "NIC back direct.mode",
    ]


def test_open_vswitch(vm: Vm, switch: str) -> None:
    tagged = create_network(vm.lab, vm.host, f"{vm.name}-ovs", TAGGED.format(switch))
    virtualport = {"type": "openvswitch", "interface_id": "09b11c53-8b5c-4eeb-8f00-d84eaa0aaa4f", "profile": "web"}
    direct: dict[str, Any] = {"name": "direct", "bridge": switch, "virtualport": virtualport, "vlan": {"tags": [7]}}
    grouped: dict[str, Any] = {"name": "grouped", "network": tagged, "portgroup": "ten"}
    vm.ensure_idempotent(**BARE, nics=[direct, grouped], state="paused")
    node = live_nic(vm, "direct")
    assert xpath_values(node, "vlan/tag/@id", "virtualport/parameters/@profileid") == ["7", "web"]
    assert xpath_values(live_nic(vm, "grouped"), "vlan/tag/@id") == ["10"]

    direct["vlan"] = {"tags": [7, 8], "trunk": True, "native": 8, "native_mode": "untagged"}
    # Outbound limits need kernel modules that the machine may lack, see tests/vm_hosts/test_bandwidth.py.
    direct["bandwidth"] = {"inbound": {"average": 100, "peak": 200, "burst": 256}}
    direct["link"] = False
    grouped["link"] = False
    assert is_live(vm.ensure_idempotent(nics=[direct, grouped], state="paused"))
    node = live_nic(vm, "direct")
    assert (node.xpath("vlan/tag/@id"), xpath_values(node, "vlan/@trunk", "vlan/tag[@nativeMode]/@id")) == (
        ["7", "8"],
        ["yes", "8"],
    )
    assert xpath_values(node, "bandwidth/inbound/@peak", "bandwidth/inbound/@burst", "link/@state") == [
        "200",
        "256",
        "down",
    ]
    assert xpath_values(live_nic(vm, "grouped"), "vlan/tag/@id", "link/@state") == ["10", "down"]
    tap = xpath_values(node, "target/@dev")[0]
    port_settings = vm.lab.exec(vm.host, "ovs-vsctl", "get", "port", tap, "trunks", "tag", "vlan_mode").split("\n")
    assert port_settings[:3] == ["[7, 8]", "8", "native-untagged"]

    direct |= {"vlan": {"tags": []}, "bandwidth": {"inbound": {"average": 0}, "outbound": {"average": 0}}}
    assert is_live(vm.ensure_idempotent(nics=[direct, grouped], state="paused"))
    assert xpath_values(live_nic(vm, "direct"), "vlan/tag/@id", "bandwidth/inbound/@average") == ["", ""]
    assert vm.lab.exec(vm.host, "ovs-vsctl", "get", "port", tap, "qos").strip() == "[]"

    direct |= {"virtualport": {"profile": "db"}}
    (reason,) = vm.ensure(nics=[direct, grouped])["restart_required"]
    assert reason == "NIC direct virtualport.profile is web and will be db"


def change_port_group(vm: Vm, nic: dict[str, Any], deferred: list[str]) -> None:
    """Change the port group and disconnect the NIC. Since libvirt 10.6, the `deferred` options need a restart."""
    result = vm.ensure_idempotent(nics=[{**nic, "link": False}])
    expected = deferred if vm.lab.libvirt(vm.host).getLibVersion() >= 10_006_000 else []
    assert [reason.split()[2] for reason in result["restart_required"]] == expected
    assert [line["summary"].split()[3] for line in result["plan"] if line["when"] != "now"] == expected
    assert xpath_values(live_nic(vm, "a"), "link/@state") == ["down"]
    assert vm.ensure(**BARE, nics=[{**nic, "link": True}], apply="restart")["changed"]
    source = xpath_values(live_nic(vm, "a"), "source/@network", "source/@portgroup")
    assert source == [nic["network"], nic.get("portgroup", "")]


@pytest.mark.debian12
def test_port_groups(vm: Vm, networks: list[str]) -> None:
    first, second = ({"name": "a", "network": network} for network in networks)
    vm.ensure(**BARE, nics=[first], state="paused")
    change_port_group(vm, {**second, "portgroup": "gold"}, ["network", "portgroup"])
    change_port_group(vm, {**first, "portgroup": "iron"}, ["network", "portgroup"])
    change_port_group(vm, second, ["network"])


def test_port_group_on_open_vswitch(vm: Vm, switch: str) -> None:
    nic = {"name": "a", "network": create_network(vm.lab, vm.host, f"{vm.name}-ovs", TAGGED.format(switch))}
    vm.ensure(**BARE, nics=[{**nic, "portgroup": "ten"}], state="paused")
    change_port_group(vm, {**nic, "portgroup": "twenty"}, ["portgroup"])
    tag, tap = xpath_values(live_nic(vm, "a"), "vlan/tag/@id", "target/@dev")
    assert tag == vm.lab.exec(vm.host, "ovs-vsctl", "get", "port", tap, "tag").strip() == "20"


@pytest.mark.parametrize(
    ("nic", "message"),
    [
        ({"bridge": "t-nics-none"}, "The interface 't-nics-none' does not exist on "),
        ({"direct": {"device": "t-nics-none"}}, "The interface 't-nics-none' does not exist on "),
        ({"network": "default", "filter": {"name": "t-none"}}, "The network filter 't-none' does not exist on "),
    ],
)
def test_missing_host_objects(vm: Vm, nic: dict[str, Any], message: str) -> None:
    assert message in vm.expect_error(**BARE, nics=[nic])
    assert vm.name not in vm.lab.names(vm.host)["domains"]

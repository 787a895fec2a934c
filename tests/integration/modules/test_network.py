# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_network on a lab host: live changes, changes that require a restart, and rejected changes."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Any

import pytest

RunModule = Callable[..., dict[str, Any]]
NET = "it-net"
BRIDGE = "it-br"
ADDRESS = "198.51.100.1/24"
ONE = {"mac": "52:54:00:aa:00:01", "name": "one", "ip": "198.51.100.11"}
TWO = {"mac": "52:54:00:aa:00:02", "name": "two", "ip": "198.51.100.12"}
RANGE = {"start": "198.51.100.100", "end": "198.51.100.200"}
NAT = {
    "name": NET,
    "mode": "nat",
    "bridge": BRIDGE,
    "domain": "it.test",
    "mtu": 1400,
    "ip": [{"address": ADDRESS, "dhcp": {"ranges": [RANGE], "hosts": [ONE]}}],
    "dns": {"hosts": [{"ip": "198.51.100.1", "names": ["gate"]}]},
}
GUEST = f"""<domain type='qemu'><name>it-guest</name><memory unit='MiB'>32</memory><os><type>hvm</type></os><devices>
<interface type='network'><source network='{NET}'/></interface></devices></domain>"""


def run_shell(run_module: RunModule, command: str) -> str:
    result = run_module("h1", "ansible.builtin.shell", cmd=command)
    assert not result["failed"], result
    return str(result["stdout"]).strip()


def plan(result: dict[str, Any]) -> list[str]:
    assert not result["failed"], result
    return [line["summary"] for line in result["plan"]]


def dhcp(*hosts: dict[str, str]) -> dict[str, Any]:
    return {"name": NET, "ip": [{"address": ADDRESS, "dhcp": {"hosts": list(hosts)}}]}


@pytest.fixture
def network(run_module: RunModule) -> Iterator[RunModule]:
    """Return a function that calls kvm_network on h1. Its network is removed after the test."""

    def call(**options: Any) -> dict[str, Any]:
        return run_module("h1", "kvm_network", **{"name": NET, **options})

    yield call
    run_module("h1", "ansible.builtin.shell", cmd=f"virsh net-destroy {NET}; virsh net-undefine {NET}")


@pytest.mark.quick
def test_create_network(run_module: RunModule, network: RunModule) -> None:
    check_result = network(check=True, diff=True, **NAT)
    assert check_result["changed"]
    assert check_result["network"] == {"name": NET, "state": "absent"}
    result = network(**NAT)
    assert plan(result) == plan(check_result)
    assert (result["network"]["state"], result["network"]["autostart"]) == ("active", True)
    assert "mtu 1400" in run_shell(run_module, f"ip -o link show {BRIDGE}")
    assert ADDRESS in run_shell(run_module, f"ip -o address show {BRIDGE}")

    assert plan(network(**NAT)) == []
    assert plan(network(check=True, **NAT)) == []
    facts = run_module("h1", "kvm_network_info", names=[NET])["networks"][0]
    facts.pop("uuid")
    assert plan(network(**facts)) == [], "returned facts changed the network"


@pytest.mark.quick
def test_live_changes_of_dhcp_and_dns(run_module: RunModule, network: RunModule) -> None:
    network_facts = network(**NAT)["network"]
    changed_host = {**ONE, "ip": "198.51.100.13"}
    check_result = network(check=True, **dhcp(changed_host, TWO))
    result = network(**dhcp(changed_host, TWO))
    assert plan(result) == plan(check_result)
    assert {line["when"] for line in result["plan"]} == {"now"}
    assert result["restart_required"] == []
    for flag in ("", "--inactive"):
        xml = run_shell(run_module, f"virsh net-dumpxml {NET} {flag}")
        assert changed_host["ip"] in xml
        assert TWO["mac"] in xml
        assert RANGE["start"] in xml, "DHCP ranges must be kept if they are not set"
    assert changed_host["ip"] in run_shell(run_module, f"cat /var/lib/libvirt/dnsmasq/{NET}.hostsfile")
    assert result["network"]["uuid"] == network_facts["uuid"]
    assert plan(network(**dhcp(changed_host, TWO))) == []

    names = {"dns": {"hosts": [{"ip": "198.51.100.1", "names": ["gate", "door"]}]}}
    assert network(**names)["changed"]
    assert "door" in run_shell(run_module, f"cat /var/lib/libvirt/dnsmasq/{NET}.addnhosts")
    assert plan(network(**names)) == []
    assert network(**dhcp())["network"]["ip"][0]["dhcp"] == {"ranges": [RANGE], "hosts": []}


def test_changes_that_require_restart(run_module: RunModule, network: RunModule) -> None:
    network(**NAT)
    mac = run_shell(run_module, f"virsh net-dumpxml {NET} | grep '<mac '")
    result = network(mtu=1300)
    assert [(line["summary"], line["when"]) for line in result["plan"]] == [("set mtu 1400 -> 1300", "next_boot")]
    assert result["restart_required"][0].startswith("mtu: 1400 -> 1300 takes effect after")
    assert "mtu 1400" in run_shell(run_module, f"ip -o link show {BRIDGE}"), "the running network was restarted"
    second_run = network(mtu=1300)
    assert (second_run["changed"], len(second_run["restart_required"])) == (False, 1)

    assert plan(network(state="inactive")) == [f"stop network {NET}"]
    assert network(state="active")["restart_required"] == []
    assert "mtu 1300" in run_shell(run_module, f"ip -o link show {BRIDGE}")
    assert run_shell(run_module, f"virsh net-dumpxml {NET} | grep '<mac '") == mac


@pytest.mark.parametrize(
    ("mode", "options"),
    [
        ("isolated", {}),
        ("isolated", {"ip": [{"address": ADDRESS, "dhcp": {"ranges": [RANGE]}}]}),
        ("route", {"ip": [{"address": ADDRESS}], "device": "eth0"}),
        ("open", {"ip": [{"address": "2001:db8::1/64"}]}),
    ],
)
def test_other_modes(network: RunModule, mode: str, options: dict[str, Any]) -> None:
    result = network(mode=mode, **options)
    assert (result["network"]["mode"], result["network"]["state"]) == (mode, "active"), result
    assert plan(network(mode=mode, **options)) == []


def test_change_mode_to_bridge_and_back(run_module: RunModule, network: RunModule) -> None:
    options: dict[str, Any] = {"mode": "bridge", "bridge": "it-host"}
    check_result = network(check=True, **options)
    assert "bridge 'it-host' does not exist on this host yet" in check_result["warnings"][0]
    failure = network(**options)
    assert failure["msg"].startswith(f"Network '{NET}': bridge 'it-host' does not exist on this host; create it first")
    assert run_module("h1", "kvm_network_info", names=[NET])["networks"] == [{"name": NET, "state": "absent"}]
    run_shell(run_module, "ip link add it-host type bridge")
    try:
        result = network(**options)
        assert plan(result) == plan(check_result)
        assert result["network"]["state"] == "active"
        assert plan(network(**options)) == []
        nat_result = network(**{**NAT, "state": "inactive"})
        assert not nat_result["failed"], nat_result
        assert nat_result["network"]["mode"] == "nat"
        assert network(**NAT)["network"]["state"] == "active"
        assert "mode bridge does not support domain and ip and mtu" in network(**options)["msg"]
        empty_options = {"ip": [], "domain": "", "mtu": 0, "dns": {"hosts": [], "forwarders": []}}
        bridge_result = network(**options, **empty_options)
        assert not bridge_result["failed"], bridge_result
        assert bridge_result["network"]["mode"] == "bridge"
        assert {line["when"] for line in bridge_result["plan"]} >= {"next_boot"}
        assert any(reason.startswith("mode: nat -> bridge") for reason in bridge_result["restart_required"])
    finally:
        run_shell(run_module, "ip link delete it-host")


def test_interrupted_runs(run_module: RunModule, network: RunModule) -> None:
    """A network that was defined but not started, and a DHCP host that was only added to the configuration."""
    network(**{**NAT, "state": "present"})
    assert plan(network(**NAT)) == [f"start network {NET}"]
    host = f'<host mac="{TWO["mac"]}" name="two" ip="{TWO["ip"]}"/>'
    run_shell(run_module, f"virsh net-update {NET} add ip-dhcp-host '{host}' --config")
    assert len(plan(network(**dhcp(ONE, TWO)))) == 1
    assert TWO["mac"] in run_shell(run_module, f"virsh net-dumpxml {NET}")
    assert plan(network(**dhcp(ONE, TWO))) == []


def test_network_in_use_is_not_deleted(run_module: RunModule, network: RunModule) -> None:
    network(**NAT)
    run_shell(run_module, f"virsh define /dev/stdin <<'END'\n{GUEST}\nEND\n")
    try:
        assert "cannot be removed: VMs are connected to it or its bridge (it-guest)" in network(state="absent")["msg"]
        run_shell(run_module, "virsh start --paused it-guest")
        assert "cannot be stopped: VMs are connected to it or its bridge (it-guest)" in network(state="inactive")["msg"]
    finally:
        run_shell(run_module, "virsh destroy it-guest; virsh undefine it-guest")
    assert plan(network(state="absent", check=True)) == [f"stop network {NET}", f"undefine network {NET}"]
    assert network(state="absent")["network"] == {"name": NET, "state": "absent"}
    assert plan(network(state="absent")) == []


def test_network_in_configuration_of_running_vm_is_not_deleted(run_module: RunModule, network: RunModule) -> None:
    """The NIC is only in the configuration, because it was added after the start of the VM."""
    network(**NAT)
    domain_xml = re.sub("<interface.*</interface>", "", GUEST)
    run_shell(run_module, f"virsh define /dev/stdin <<'END'\n{domain_xml}\nEND\n")
    try:
        run_shell(
            run_module, f"virsh start --paused it-guest && virsh attach-interface it-guest network {NET} --config"
        )
        assert "cannot be removed: VMs are connected to it or its bridge (it-guest)" in network(state="absent")["msg"]
        assert plan(network(state="inactive", check=True)) == [f"stop network {NET}"], (
            "the running VM does not use the network"
        )
    finally:
        run_shell(run_module, "virsh destroy it-guest; virsh undefine it-guest")


INVALID: list[tuple[dict[str, Any], str]] = [
    ({}, "mode nat requires ip"),
    ({"mode": "bridge"}, "mode bridge requires bridge"),
    ({"ip": [{"address": "198.51.100.1"}]}, "is invalid or has no prefix"),
    ({"ip": [{"address": ADDRESS}], "mtu": 10}, "mtu 10 is out of range"),
    (dhcp({"mac": "01:00:00:00:00:01", "ip": "198.51.100.9"}), "is a multicast address"),
    (dhcp(ONE, {**TWO, "mac": ONE["mac"]}), "conflicts with another DHCP host"),
    ({"mode": "isolated", "name": "a/b"}, "Network name 'a/b' cannot be used"),
]


def test_invalid_options(run_module: RunModule, network: RunModule) -> None:
    for options, message in INVALID:
        result = network(**options)
        assert result["failed"]
        assert message in result["msg"]
        assert "exception" not in result
    assert run_module("h1", "kvm_network_info", names=[NET])["networks"] == [{"name": NET, "state": "absent"}]


def test_overlapping_subnet(network: RunModule) -> None:
    network(**NAT)
    failure = network(name="it-other", ip=[{"address": "198.51.100.129/25"}])
    assert f"198.51.100.129/25 overlaps {ADDRESS} of network '{NET}'" in failure["msg"]

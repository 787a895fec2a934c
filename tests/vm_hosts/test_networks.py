# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The examples of docs/networks.md that need VLANs, bonds, or the kernel module of Open vSwitch, on two VM hosts.

The tests build on each other. Network namespaces take the place of guests, because nested guests are very slow.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from kvmlab import qmp
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import NAME
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm
from tests.networks.support import BOND, MODULE, OPENVSWITCH, SHARED_NIC, TRUNK, Hosts, absent, captured, switch
from tests.vm_hosts.emulated import EmulatedLab
from tests.vm_hosts.resets import eventually

NAMES = ("v1", "v2")
SLOW = {"kvm_network_batch_size": 2, "kvm_network_rollback_timeout": 600}


@pytest.fixture(scope="module")
def hosts(lab: EmulatedLab, run_module: Modules) -> Hosts:
    lab.start("v2")
    return Hosts(lab, run_module, Path(__file__).with_name("inventory.yml"))


@pytest.fixture(scope="module", autouse=True)
def original(hosts: Hosts) -> dict[str, Any]:
    return {host: hosts.state(host) for host in NAMES}


def add_guest(hosts: Hosts, host: str, bridge: str, address: str) -> None:
    """Connect a namespace, which has the name of the bridge."""
    hosts.shell(
        host,
        f"ip netns add {bridge}; ip link add g-{bridge} up master {bridge} type veth peer name nic netns {bridge}; "
        f"ip -n {bridge} link set nic up; ip -n {bridge} address add {address}/24 dev nic",
    )


def reaches(hosts: Hosts, guest: str, address: str) -> bool:
    script = f"for try in 1 2 3; do ip netns exec {guest} ping -c1 -W3 {address} && break; done; true"
    return "1 received" in hosts.shell("v1", script)


def set_link(nic: int, is_up: bool) -> None:
    with qmp.monitor(Path(f"/run/{NAME}-lab/vm/v1/qmp")) as monitor:
        monitor.execute("set_link", {"name": f"n{nic}", "up": is_up})


def test_vlan_trunk(hosts: Hosts, tmp_path: Path) -> None:
    hosts.play({**TRUNK, **SLOW})
    add_guest(hosts, "v1", "br-web", "10.1.0.1")
    add_guest(hosts, "v2", "br-web", "10.1.0.2")
    add_guest(hosts, "v2", "br-db", "10.1.0.3")
    with captured("v2-sto2", tmp_path / "frames") as count:
        assert reaches(hosts, "br-web", "10.1.0.2")
        assert not reaches(hosts, "br-web", "10.1.0.3")
    assert count("vlan 10 and icmp and src 10.1.0.2")
    assert count("vlan 10 and arp dst 10.1.0.3")


def test_qos_limits_each_nic(hosts: Hosts) -> None:
    vm = Vm(hosts.lab, hosts.modules, "v1", "t-qos")
    vm.ensure(memory="32MiB", disks=[], nics=[{"network": "web", "target": "t-qos"}], state="paused")
    for qos in ({"inbound": {"average": 1000}}, {}):
        networks = [{**TRUNK["kvm_cluster_networks"][0], "qos": qos}]
        entries = hosts.modules("v1", "kvm_host_network", host="v1", networks=networks)["host"]["libvirt_networks"]
        for is_changed in (True, False):
            assert assert_success(hosts.modules("v1", "kvm_network", networks=entries))["changed"] == is_changed
        assert ("rate 8Mbit ceil 8Mbit" in hosts.shell("v1", "tc class show dev t-qos")) == bool(qos)
    vm.domain.destroy()
    vm.ensure(state="absent")


def test_guests_and_addresses_move_to_a_bond_with_a_vlan_aware_bridge(hosts: Hosts) -> None:
    hosts.play({**BOND, **SLOW})
    assert hosts.state("v1")["trunk"][3:] == ["10.78.0.21"]
    assert reaches(hosts, "br-web", "10.1.0.2")
    assert not reaches(hosts, "br-web", "10.1.0.3")
    options = {"uplinks": BOND["kvm_uplinks"], "networks": BOND["kvm_cluster_networks"]}
    again = assert_success(hosts.modules("v1", "kvm_host_network", check=True, host="v1", **options))
    assert again["plan"] == []
    assert not assert_success(hosts.modules("v1", "kvm_network", networks=again["host"]["libvirt_networks"]))["changed"]


def test_vlan_aware_bridge_drops_the_tags_of_a_guest(hosts: Hosts) -> None:
    add_guest(hosts, "v1", "trunk", "10.78.0.99")
    hosts.shell("v1", "ip -n trunk link add v up link nic type vlan id 10; ip -n trunk address add 10.1.0.9/24 dev v")
    assert reaches(hosts, "trunk", "10.78.0.22")
    assert not reaches(hosts, "trunk", "10.1.0.2")
    hosts.shell("v1", "bridge vlan add dev g-trunk vid 10")
    assert reaches(hosts, "trunk", "10.1.0.2")


@pytest.mark.parametrize("nic", [1, 2])
def test_bond_survives_the_loss_of_a_link(hosts: Hosts, nic: int) -> None:
    set_link(nic, False)
    try:
        assert reaches(hosts, "br-web", "10.1.0.2")
        facts = hosts.modules("v1", "kvm_host_network", check=True, host="v1")["host"]
        problems = hosts.modules("v1", "kvm_network_check", host="v1", hosts=[facts], timeout=0)["problems"]
        assert {problem["problem"].partition(";")[0] for problem in problems} == {f"no link on eth{nic}"}
    finally:
        set_link(nic, True)


def test_new_network_does_not_interrupt_the_others(hosts: Hosts) -> None:
    changes = "cd /sys/class/net; cat eth1/carrier_changes bond0/carrier_changes br-web/carrier_changes"
    before = hosts.shell("v1", changes)
    hosts.shell(
        "v1", "systemd-run --unit=ping -p StandardOutput=file:/run/ping ip netns exec br-web ping -i 0.2 10.1.0.2"
    )
    hosts.configure("v1", networks=SHARED_NIC["kvm_cluster_networks"], timeout=600)
    answers = hosts.shell("v1", "systemctl stop ping; grep -oP 'seq=\\K[0-9]+(?= ttl)' /run/ping").split()
    assert len(answers) == int(answers[-1])
    assert hosts.shell("v1", changes) == before


def test_wrong_management_vlan_is_rolled_back(hosts: Hosts) -> None:
    before = hosts.state("v1")
    result = hosts.modules(
        "v1",
        MODULE,
        networks=[{**SHARED_NIC["kvm_cluster_networks"][0], "vlan": 99, "addresses": {"v1": "10.77.0.21/24"}}],
        timeout=60,
    )
    assert "did not reach the host" in result["msg"]
    eventually(lambda: hosts.state("v1") == before)


def test_networks_exist_after_a_reboot(hosts: Hosts) -> None:
    hosts.modules.disconnect("v1")
    hosts.lab.reboot("v1")
    assert hosts.shell("v1", "systemctl show --value -p Result systemd-networkd-wait-online") == "success"
    assert hosts.plan("v1") == []
    add_guest(hosts, "v1", "br-web", "10.1.0.1")
    assert reaches(hosts, "br-web", "10.1.0.2")


def test_open_vswitch_in_the_kernel(hosts: Hosts) -> None:
    """The playbook verifies both VLANs, one of them with packets of 9000 bytes."""
    for host in NAMES:
        hosts.shell(host, "ip -all netns delete")
        switch(f"link set {host}-sto2 mtu 9216")
    uplinks = OPENVSWITCH["kvm_uplinks"] + absent("trunk", "bond0")
    networks = OPENVSWITCH["kvm_cluster_networks"] + absent("office", "lan")
    hosts.play({"kvm_uplinks": uplinks, "kvm_cluster_networks": networks, **SLOW})
    assert hosts.state("v2")["eth2"] == [9000, "ovs-system", True]
    hosts.lab.reboot("v2")
    assert hosts.play({**OPENVSWITCH, **SLOW}).changed == {"v1": 0, "v2": 0}


def test_deletion_restores_the_hosts(hosts: Hosts, original: dict[str, Any]) -> None:
    hosts.play({"kvm_uplinks": absent("ovs0"), "kvm_cluster_networks": absent("web", "db"), **SLOW})
    assert {host: hosts.state(host) for host in NAMES} == original

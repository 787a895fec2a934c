# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host restores its configuration after a wrong change of its management link, and after interruptions."""

from __future__ import annotations

import random
import subprocess
import time
from typing import Any

import pytest

from tests.integration.playbooks.running import ROOT
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import run_lab
from tests.networks.support import MODULE, SHARED_NIC, STATE, Hosts, absent, eventually, switch

(LAN,) = SHARED_NIC["kvm_cluster_networks"]
SPARE = {"name": "spare", "uplink": "eth2"}
SECONDS = 10
UNREACHABLE = "the control node did not reach the host in time after the network change. The host restored its previous"


def console(host: str, script: str) -> str:
    """Run a script without the network of the host."""
    command = [str(ROOT / "tests/lab/lab"), "exec", host, "sh", "-c", script]
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False).stdout


@pytest.mark.quick
def test_wrong_address_is_rolled_back_and_stops_the_other_hosts(hosts: Hosts) -> None:
    before = {host: hosts.state(host) for host in hosts.lab.hosts}
    wrong = {**LAN, "addresses": {host: f"10.77.0.9{host[1]}/24" for host in before}}
    run = hosts.play({"kvm_cluster_networks": [wrong], "kvm_network_rollback_timeout": SECONDS}, code=2)
    first, *others = run.failures()
    print(first)
    assert first.startswith(f"h1: {UNREACHABLE}")
    assert [message.startswith("No more hosts are changed, because h1 failed.") for message in others] == [True]
    assert {host: hosts.state(host) for host in before} == before


def test_failed_verification_stops_the_next_batch(hosts: Hosts) -> None:
    switch("link set trunk-h2 nomaster")
    variables = {"kvm_cluster_networks": [SPARE], "kvm_network_batch_size": 2, "kvm_network_check_timeout": 0}
    run = hosts.play(variables, code=2)
    assert "No more hosts are changed, because h1, h2 failed." in run.failures()[-1]
    assert [host for host in hosts.lab.hosts if "br-spare" in hosts.state(host)] == ["h1", "h2"]
    assert hosts.shell("h1", "virsh net-list --name") == "spare"


def test_management_address_moves_to_a_bridge(hosts: Hosts) -> None:
    # The control node is now behind a router.
    switch("address add 10.79.0.1/32 dev lo", "route add 10.77.0.12 dev br-mgmt src 10.79.0.1")
    hosts.configure("h2", networks=[LAN, *absent("spare")])
    state = hosts.state("h2")
    assert (state["br-lan"], state["eth0"]) == ([1500, None, True, "10.77.0.12"], [1500, "br-lan", True])
    assert hosts.shell("h2", "systemctl is-active kvmops-network-rollback.timer || true") == "inactive"


def test_timer_starts_for_changes_in_quick_succession(hosts: Hosts) -> None:
    """Restarts of the timer stand for the changes, which a slow machine would spread out."""
    hosts.configure("h2", networks=[LAN])
    timer = "kvmops-network-rollback.timer"
    script = f"for _ in $(seq 12); do systemctl restart {timer}; done; systemctl is-active {timer}"
    assert hosts.shell("h2", f"{script}; systemctl stop {timer}") == "active"


WRONG_VLAN = {
    "uplinks": [{"name": "ovs0", "type": "ovs", "ports": ["eth0"], "datapath": "netdev"}],
    "networks": [{**LAN, "uplink": "ovs0", "vlan": 99, "addresses": {"h2": "10.77.0.12/24"}}],
}


@pytest.mark.parametrize("options", [WRONG_VLAN, {"networks": [{**LAN, "gateway": []}]}], ids=["vlan", "gateway"])
def test_wrong_change_is_rolled_back(hosts: Hosts, options: dict[str, Any]) -> None:
    before = hosts.state("h2")
    result = hosts.modules("h2", MODULE, timeout=SECONDS, **options)
    print(result["msg"])
    assert result["msg"].startswith(f"h2: {UNREACHABLE}")
    assert result["rollback_seconds"] >= SECONDS
    assert f"after {result['rollback_seconds']} s" in result["msg"]
    eventually(lambda: hosts.state("h2") == before)


def test_failed_command_is_rolled_back_without_waiting(hosts: Hosts) -> None:
    hosts.shell("h3", "echo 'network: {typo: 1}' > /etc/netplan/50-own.yaml")
    before = hosts.state("h3")
    result = hosts.modules("h3", MODULE, networks=[SPARE], timeout=600)
    assert "the network change failed" in result["msg"]
    assert "unknown key 'typo'" in result["msg"]
    assert "could not activate all of them (netplan: " in result["msg"]
    assert result["rollback_seconds"] < 500
    assert hosts.state("h3") == before
    hosts.shell("h3", "rm /etc/netplan/50-own.yaml")


def test_next_run_converges_after_a_killed_run(hosts: Hosts, pytestconfig: pytest.Config) -> None:
    """The module is killed, and then the script on the host, each at a random time. Nobody confirms the change."""
    delays = random.Random(pytestconfig.getoption("fault_seed"))
    before = hosts.state("h3")
    hosts.modules.kill("h3", "kvm_host_network", delays.uniform(0.1, 1.5), host="h3", networks=[SPARE], timeout=5)
    time.sleep(delays.uniform(0, 1.5))
    hosts.shell("h3", "systemctl kill --signal=KILL kvmops-network-apply || true")
    assert assert_success(hosts.modules("h3", MODULE, networks=[SPARE]))["changed"]
    assert hosts.plan("h3", networks=[SPARE]) == []
    hosts.configure("h3", networks=absent("spare"))
    assert hosts.state("h3") == before


def test_change_is_rolled_back_after_a_power_failure(hosts: Hosts) -> None:
    wrong = {**LAN, "addresses": {"h2": "10.77.0.92/24"}}
    files = console("h2", "cat /etc/netplan/*")
    assert_success(hosts.modules("h2", "kvm_host_network", host="h2", networks=[wrong], timeout=600))
    eventually(lambda: console("h2", f"ls {STATE}/applied"))
    # The timer is shortened for the next boot only, so that it cannot expire before the power failure.
    console("h2", "sed -i s/=600/=3/ /etc/systemd/system/kvmops-network-rollback.timer")
    run_lab("kill", "h2")
    run_lab("start", "h2")
    eventually(lambda: console("h2", f"ls {STATE}/restored"))
    eventually(lambda: "10.77.0.12/24" in hosts.lab.exec("h2", "ip", "address", "show", "br-lan", check=False))
    assert console("h2", "cat /etc/netplan/*") == files

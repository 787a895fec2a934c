# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Other clusters than that of the fixture: two hosts, a quorum device, one made with pcs, and one with a firewall."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.ha.cluster_setup import KEY, example, is_unchanged, runtime, state_of
from tests.ha.support import TIMEOUTS, Cluster, eventually, fence_device
from tests.integration.playbooks.running import Run
from tests.integration.support.lab import run_lab

VM = "layout01"


def replace_lab() -> None:
    run_lab("down")
    run_lab("up")


@pytest.fixture(scope="module", autouse=True)
def restored(cluster: Cluster) -> Iterator[None]:
    yield
    replace_lab()
    cluster.set_up()


@pytest.fixture
def hosts(cluster: Cluster, tmp_path: Path) -> Cluster:
    """Three hosts without a cluster."""
    replace_lab()
    return Cluster(cluster.lab, tmp_path)


def quorum(hosts: Cluster, host: str = "h1") -> str:
    return " ".join(hosts.shell(host, "corosync-quorumtool", check=False).split())


def plans(run: Run) -> set[tuple[str, str]]:
    return {
        (host, line["summary"]) for host, result in run.results("kvm_ha_cluster") for line in result.get("plan", ())
    }


def test_a_new_cluster_needs_locks_all_hosts_and_fencing(hosts: Cluster) -> None:
    assert "h2: libvirt has no disk locks; set kvm_lock_pool" in hosts.play("ha", code=2).failures()[0]
    hosts.play("site", {"kvm_manage_hosts": False}, "--check")
    hosts.play("storage")
    assert "can only be set up on all hosts together" in hosts.play("ha", {}, "--limit=h1,h2", code=2).failures()[0]
    variables = {"kvm_ha_fence_devices": [], "kvm_ha_addresses": [], "kvm_ha_without_fencing": False}
    assert is_unchanged(hosts.play("ha", variables, code=2))
    variables["kvm_ha_without_fencing"] = True
    planned = plans(hosts.play("ha", variables, "--check"))
    assert ("h3", f"create {KEY}") in planned & plans(hosts.play("ha", variables))
    enabled = "crm_attribute --query --quiet --name stonith-enabled"
    assert hosts.shell("h1", enabled) == "false"
    hosts.play("ha", example("kvm_ha_addresses"))
    assert hosts.shell("h1", enabled) == "true"
    eventually(lambda: hosts.shell("h1", "corosync-cfgtool -s").split().count("connected") == 4)


def test_two_hosts_with_and_without_a_quorum_device(hosts: Cluster) -> None:
    # The delay must exceed the time that fencing takes on a saturated machine.
    hosts.variables["kvm_ha_timeouts"] = {**TIMEOUTS, "fence_delay": 30}
    hosts.set_hosts(hosts.hosts)
    hosts.set_up()
    hosts.create(VM)
    before = hosts.processes()[VM]
    hosts.play("ha", state_of("h3"))
    hosts.set_hosts(["h1", "h2"])
    assert "Flags: 2Node Quorate" in quorum(hosts)
    drill: dict[str, Any] = {"phase": "prepare", "failure": "link", "host": "h1", "interfaces": ["eth0"], "force": True}
    assert "h1 would fence the other host" in hosts.modules("h2", "kvm_ha_drill", **drill)["msg"]
    boots = hosts.boots()
    # Both hosts still reach the BMCs. The rule is gone after the boot.
    rule = "table inet t { chain i { type filter hook input priority 0; udp dport 5405 drop; }; }"
    hosts.shell("h2", f"nft '{rule}'")
    eventually(lambda: hosts.boots()["h2"] != boots["h2"])
    hosts.wait_until_healthy()
    assert hosts.boots()["h1"] == boots["h1"]

    with hosts.inventory.open("a") as file:
        yaml.safe_dump({"others": {"hosts": {"h3": {}}, "vars": hosts.variables}}, file)
    hosts.play("ha", example("kvm_ha_quorum_device"), "--check")
    hosts.play("ha", example("kvm_ha_quorum_device"))
    eventually(lambda: "Total votes: 3 Quorum: 2 Flags: Quorate" in quorum(hosts), 120, lambda: quorum(hosts))
    assert hosts.shell("h3", "corosync-qnetd-tool -lv").count("Yes (client certificate verified)") == 2
    assert "pcmk_delay_base" not in hosts.shell("h1", "cibadmin --query --scope resources")
    assert is_unchanged(hosts.play("ha", example("kvm_ha_quorum_device")))
    assert "h1 would fence the other host" in hosts.modules("h2", "kvm_ha_drill", **drill)["msg"]
    # h1 needs the vote to fence h2, which turns it on again.
    run_lab("kill", "h2")
    hosts.wait_until_healthy()
    hosts.shell("h3", "systemctl stop corosync-qnetd")
    assert "h1 has no connection to the quorum device" in " ".join(hosts.play("ha").output.split())
    assert "The quorum device does not vote" in hosts.modules("h1", "kvm_ha_drill", **drill)["msg"]
    hosts.play("ha", {"kvm_ha_quorum_device": ""})
    assert "Total votes: 2 Quorum: 1 Flags: 2Node Quorate" in quorum(hosts)

    hosts.set_hosts(["h1", "h2", "h3"])
    hosts.play("ha")
    assert "Total votes: 3 Quorum: 2 Flags: Quorate" in quorum(hosts)
    assert hosts.processes()[VM] == before


def test_a_cluster_of_pcs_is_adopted(hosts: Cluster) -> None:
    hosts.play("storage")
    for host in hosts.hosts:
        hosts.shell(host, "rm /etc/corosync/corosync.conf; echo hacluster:lab | chpasswd; systemctl start pcsd")
    nodes = " ".join(f"node{number} addr=10.77.0.1{number}" for number in (3, 1, 2))
    hosts.shell("h1", f"pcs host auth {nodes} -u hacluster -p lab")
    hosts.shell("h1", f"pcs cluster setup old {nodes} totem token=9000 join=70 --start --wait=300")
    for host in hosts.hosts:
        device = fence_device(host)
        options = " ".join(f"{name}={value}" for name, value in {**device["options"], **device["secrets"]}.items())
        hosts.shell("h1", f"pcs stonith create bmc-{host} fence_ipmilan {options} pcmk_host_list=node{host[1]}")
    hosts.shell("h1", "pcs resource create other ocf:heartbeat:Dummy --wait=300; pcs resource utilization other cpu=1")
    kept = f"sha256sum {KEY}; pidof corosync; crm_node --list; cibadmin -Q -o resources; crm_resource -W -r other"
    before = hosts.shell("h1", kept)
    variables = {"kvm_ha_fence_devices": [], "kvm_ha_placement": "balanced"}
    assert "would stop resources, because they use more 'cpu'" in hosts.play("ha", variables, code=2).failures()[0]
    variables["kvm_ha_placement"] = "default"
    hosts.play("ha", variables)
    assert hosts.shell("h1", kept) == before
    assert runtime(hosts, "totem.cluster_name") | runtime(hosts, "totem.join") == {"old", "70"}
    assert '"node": "node2"' in hosts.shell("h2", "cat /etc/kvmops-ha.json")
    assert is_unchanged(hosts.play("ha", variables))


def test_hosts_with_a_firewall_are_added_and_retired(hosts: Cluster, tmp_path: Path) -> None:
    hosts.variables.update(kvm_host_profile="minimal", kvm_allow_emulation=True, kvm_ca_directory=str(tmp_path))
    hosts.set_hosts(hosts.hosts)
    hosts.play("onboard")
    hosts.set_up()
    rules, rule = "nft list table inet kvmops", "udp dport 5405-5412 ip saddr 10.77.0.14 accept"
    assert "udp dport 5405-5412 drop" in hosts.shell("h1", rules)
    run_lab("up", "--hosts=4")
    hosts.set_hosts(["h1", "h2", "h3", "h4"])
    hosts.play("site")
    assert rule in hosts.shell("h1", rules)
    hosts.create(VM, "h4")
    assert hosts.wait_for_guest(VM) == "h4"
    hosts.play("retire", {"kvm_retire_host": "h4"}, "--check")
    hosts.play("retire", {"kvm_retire_host": "h4"})
    ((host, pid),) = hosts.processes()[VM]
    assert b"-incoming" in Path(f"/proc/{pid}/cmdline").read_bytes()
    assert rule not in hosts.shell("h1", rules)
    assert is_unchanged(hosts.play("retire", {"kvm_retire_host": "h4"}))

    hosts.set_hosts(["h1", "h2", "h3"])
    lost = "h2" if host == "h3" else "h3"
    hosts.shell(lost, "systemctl stop pacemaker corosync")
    run_lab("stop", lost)
    hosts.play("ha", code=4)
    assert lost in hosts.shell("h1", "crm_node --list")
    hosts.play("retire", {"kvm_retire_host": lost, "kvm_retire_unreachable": True})
    assert lost not in hosts.shell("h1", "crm_node --list")
    assert hosts.processes()[VM] == [(host, pid)]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts with a firewall join and leave a cluster."""

from __future__ import annotations

from pathlib import Path

from tests.ha.cluster_setup import is_unchanged
from tests.ha.support import Cluster
from tests.integration.support.lab import run_lab

VM = "layout01"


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

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The first run of the playbook ha: on new hosts, and on a cluster that was made with pcs."""

from __future__ import annotations

from tests.ha.cluster_setup import KEY, example, is_unchanged, runtime
from tests.ha.support import Cluster, eventually, fence_device
from tests.integration.playbooks.running import Run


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

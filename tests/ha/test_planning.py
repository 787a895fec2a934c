# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks plan for the whole cluster before they change a host."""

from __future__ import annotations

from tests.ha.support import eventually
from tests.ha.vms import BLANK, HA
from tests.integration.support.lab import run_lab

NETWORK = {"name": "planned", "mode": "isolated"}


def test_network_of_a_vm_is_deleted_on_no_host(cluster):
    absent = {"kvm_networks": [{**NETWORK, "state": "absent"}]}
    cluster.play("network", {"kvm_networks": [NETWORK]})
    try:
        options = {**BLANK, "nics": [{"network": "planned"}], "state": "running"}
        cluster.run("h3", "kvm_vm", name="db01", **options, ha={"enabled": True, **HA})
        (message,) = cluster.play("network", absent, code=2).failures()
        assert (message[:4], "db01" in message) == ("h3: ", True)
        assert ["planned" in cluster.shell(host, "virsh net-list --name") for host in cluster.hosts] == [True] * 3
    finally:
        cluster.delete("db01")
        cluster.play("network", absent)


def test_host_is_not_rebooted_while_another_one_is_dead(cluster):
    cluster.run("h1", "kvm_vm", name="db01", **BLANK, state="running", ha={"enabled": True, **HA})
    try:
        cluster.shell("h3", "pcs cluster stop")
        run_lab("kill", "h3")
        eventually(lambda: cluster.status().xpath("nodes/node[@name='h3' and @online='false']"))
        boots, variables = cluster.boots(), {"kvm_select": "h2", "kvm_power_state": "restarted"}
        run = cluster.play("power", {**variables, "kvm_power_include_hosts": True}, code=4)
        assert ["Without h2, the cluster has 1 of the 2 votes" in text for text in run.failures()] == [True]
        assert (cluster.boots(), cluster.running_on("db01")) == (boots, ["h1"])
    finally:
        run_lab("start", "h3")
        cluster.wait_until_healthy()
        cluster.delete("db01")

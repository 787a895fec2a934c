# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The CPU time of the control node for jobs that change nothing, in a datacenter with all features."""

from __future__ import annotations

import statistics

from tests.benchmarks.cost import cost_of
from tests.ha.all_features import BACKUPS, VARIABLES
from tests.ha.support import SETTINGS, Cluster, DirectLab
from tests.integration.support.lab import run_lab

# The variables of each playbook, and the goal for its ratio to the module ping.
JOBS = {
    "list": ("", 2),
    "power": ("kvm_select=front1 kvm_power_state=running", 3),
    "provision": ("", 4),
    "site": ("", 10),
}
TURNS = 3


def datacenter(directory):
    run_lab("reset")
    cluster = Cluster(DirectLab(), directory, **VARIABLES, kvm_ca_directory=str(SETTINGS.state / "hosts/ca"))
    cluster.tune_storage()
    for host in cluster.hosts:
        cluster.shell(host, f"mkdir -p {BACKUPS}; useradd alice")
    cost_of("-i", cluster.inventory, "kvmops.datacenter.site")
    cluster.wait_until_healthy()
    return cluster.inventory


def test_jobs_without_changes(lab, table, tmp_path):
    inventory = datacenter(tmp_path)
    pings, costs = [], {name: [] for name in JOBS}
    for _turn in range(TURNS):
        for name, (variables, _goal) in JOBS.items():
            pings.append(cost_of("-i", inventory, "kvm_hosts", "-m", "ping", program="ansible").seconds)
            costs[name].append(cost_of("-i", inventory, f"kvmops.datacenter.{name}", "-e", variables))
    ping = statistics.median(pings)
    table.add("ansible -m ping, 3 hosts (CPU time)", ping)
    for name, (_variables, goal) in JOBS.items():
        seconds, output = statistics.median(cost.seconds for cost in costs[name]), costs[name][-1].output
        size = f"{output.count('TASK [')} tasks, {len(output.splitlines())} lines"
        table.add(f"{name} (CPU time)", seconds, f"{seconds / ping:.1f} times ping (goal {goal}); {size}")
        assert output.count("changed=0") == len(lab.hosts), output
        assert "nothing.yml" not in output

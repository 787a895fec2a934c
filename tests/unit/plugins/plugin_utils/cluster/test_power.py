# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state reset of the playbook power."""

from __future__ import annotations

from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.power import plan_power

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, vm


def test_reset_skips_a_stopped_vm():
    vms = {"h1": [vm("a"), vm("b", "paused"), vm("c", "stopped")]}
    (step,) = plan_power(cluster("kvm", vms, select="all", power_state="reset")).steps
    assert step["name"] == "start_vms"
    assert {spec["name"]: spec["state"] for spec in step["vms"]} == {"a": "reset", "b": "reset"}


def test_only_a_vm_that_does_not_run_needs_steps():
    vms = {"h1": [vm("a"), vm("b", "paused")]}
    assert plan_power(cluster("kvm", vms, select="a", power_state="running")).steps == []
    assert plan_power(cluster("kvm", vms, select="all", power_state="running")).steps[-1]["name"] == "start_vms"

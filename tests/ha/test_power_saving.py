# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Power saving in a cluster of Pacemaker."""

from __future__ import annotations

from tests.ha.cluster_setup import is_unchanged
from tests.ha.vms import WITHOUT_OS

SAVING = {
    "kvm_policy": {"name": "power_saving", "keep_quorum": False},
    "kvm_balance_period": 0,
    "kvm_migration_options": {"encryption": "none"},
    "kvm_power_management": "{{ inventory_hostname == 'h3' }}",
}
START = {"kvm_power_state": "running", "kvm_select": "h3", "kvm_power_include_hosts": True}


def test_host_leaves_without_fencing_and_joins_again(cluster):
    def fencings():
        return cluster.status().xpath("fence_history/fence_event/@completed")

    cluster.create("saved", "h3", **WITHOUT_OS)
    before = fencings()
    cluster.play("balance", SAVING)
    assert cluster.boots()["h3"] is None
    assert cluster.running_on("saved") in (["h1"], ["h2"])
    process = cluster.processes()["saved"]
    assert is_unchanged(cluster.play("ha"))
    # Whatever the policy says, h2 keeps its vote.
    again = cluster.play("balance", {**SAVING, "kvm_power_management": True, "kvm_select": "on_h3"})
    assert is_unchanged(again)
    assert cluster.boots()["h3"] is None
    cluster.play("power", START)
    (node,) = cluster.status().xpath("nodes/node[@name='h3']")
    assert (node.get("online"), node.get("standby")) == ("true", "false")
    assert (fencings(), cluster.processes()["saved"]) == (before, process)
    cluster.wait_until_healthy()
    cluster.delete("saved")

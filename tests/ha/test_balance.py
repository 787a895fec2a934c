# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook balance moves VMs of the cluster, and Pacemaker leaves them there."""

from __future__ import annotations

from tests.ha.vms import BLANK, HA, check_state, info

OPTIONS = {
    "fixed": {"migrate": False},
    "app": {},
    "cache": {"keep_with": ["app"]},
    "homesick": {"prefer": ["h3"]},
}


def test_pacemaker_does_not_undo_the_moves(cluster):
    total = cluster.lab.libvirt("h1").getMemoryStats(-1)["total"]
    variables = {"kvm_policy": {"reserved_memory": f"{total - 160 * 1024}KiB"}, "kvm_balance_period": 0}
    try:
        for name, options in OPTIONS.items():
            cluster.run("h1", "kvm_vm", name=name, **BLANK, state="running", ha={"enabled": True, **HA, **options})
        before = cluster.processes()["fixed"]
        run = cluster.play("balance", variables)
        assert "Not moved (ha.migrate is false): fixed." in run.output
        assert "the cluster has moved it" not in run.output
        for name, host in {"fixed": "h1", "app": "h2", "cache": "h2", "homesick": "h3"}.items():
            check_state(cluster, "running", host, name)
        assert (cluster.processes()["fixed"], info(cluster)["failures"]) == (before, [])
        assert not any(cluster.play("balance", variables).changed.values())
    finally:
        cluster.delete(*reversed(OPTIONS))
        for host in cluster.hosts:
            cluster.shell(host, "rm -rf /var/lib/kvmops-datacenter/migrated")

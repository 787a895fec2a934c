# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Users change the power state of their VMs through Pacemaker. The playbook gets the variables of AWX without AWX."""

from __future__ import annotations

import pytest

from tests.ha.support import Cluster
from tests.ha.vms import BLANK, HA, check_state


def test_requests_go_through_the_cluster(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("JOB_ID", "7")
    job = {"awx_job_id": 7, "awx_job_launch_type": "manual", "awx_user_name": "ann", "kvm_request_name": "db01"}
    variables = {**job, "kvm_access": [{"level": "user", "users": ["ann"]}]}
    cluster.run("h1", "kvm_vm", name="db01", owner="ann", state="running", ha={"enabled": True, **HA}, **BLANK)
    try:
        for action, state in (("restart", "running"), ("stop", "stopped"), ("start", "running")):
            before, force = cluster.processes(), "" if action == "start" else "true"
            cluster.play("self_service", {**variables, "kvm_request_action": action, "kvm_request_force": force})
            assert cluster.processes() != before
            check_state(cluster, state, cluster.defined_on("db01")[0])
    finally:
        cluster.delete("db01")

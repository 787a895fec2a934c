# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook upgrade in a cluster, when a host does not return, or the run is killed."""

from __future__ import annotations

import json
import os
import signal
import subprocess

from tests.ha.cluster_setup import is_unchanged
from tests.ha.support import eventually
from tests.ha.upgrades import UPGRADE, VARIABLES, run, text, writing
from tests.integration.playbooks.running import ANSIBLE, ROOT
from tests.integration.support.lab import run_lab
from tests.integration.support.updates import BLOCK, BLOCKED, HOOK, PREFIX, RECORD, WANTS_REBOOT


def test_host_that_does_not_come_back_stops_the_run(cluster, updates):
    updates.publish("2")
    variables = {"kvm_upgrade_packages": PREFIX, "kvm_upgrade_reboot": "always", "kvm_upgrade_timeout": 10}
    updates.shell("h1", "touch /etc/ssh/sshd_not_to_be_run")
    try:
        result = run(cluster, UPGRADE, 2, **variables)
    finally:
        cluster.wait_until_healthy()
        updates.shell("h1", "rm /etc/ssh/sshd_not_to_be_run; systemctl restart ssh.service")
    assert "h1 has not come back from its reboot" in text(result)
    assert (updates.versions(), updates.has("h1", HOOK)) == (["2", "1", "1"], True)
    run(cluster, UPGRADE, kvm_only_hosts="h1")
    assert not updates.has("h1", HOOK)


def kill(cluster, is_reached, variables):
    """Start the playbook, and kill it at a point. Its module continues on the host."""
    options = [f"--inventory={cluster.inventory}", f"--extra-vars={json.dumps({**VARIABLES, **variables})}"]
    command = [ANSIBLE, "kvmops.datacenter.upgrade", *options]
    with subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, start_new_session=True) as process:
        try:
            eventually(lambda: process.poll() is not None or is_reached(), 900)
            assert process.poll() is None, "the run ended before this point"
        finally:
            os.killpg(process.pid, signal.SIGKILL)


def test_each_run_continues_where_the_last_one_was_killed(cluster, updates):
    variables = {"kvm_upgrade_packages": PREFIX, "kvm_only_hosts": "h1,h2"}
    with writing(cluster, "h1") as (writer,):
        updates.publish("2")
        updates.shell("h1", f"touch {BLOCK} {WANTS_REBOOT}")
        boots = cluster.boots()
        kill(cluster, lambda: cluster.running_on(writer.name) != ["h1"], variables)

        kill(cluster, lambda: updates.has("h1", BLOCKED), variables)
        updates.shell("h1", f"kill -KILL $(cat {BLOCKED}); rm {BLOCK}")
        assert updates.versions() == ["half-configured 2", "1", "1"]

        kill(cluster, lambda: updates.versions()[0] == "2", variables)
        assert cluster.boots() == boots

        # Pacemaker would fence a host that is shut down while it joins.
        updates.shell("h1", "systemctl disable corosync pacemaker")
        kill(cluster, lambda: cluster.boots() != boots, variables)
        run_lab("stop", "h1")
        assert "h1 has not answered since an upgrade has rebooted it" in text(run(cluster, UPGRADE, 4, **variables))
        refused = run(cluster, f"{UPGRADE} --limit=!h1", 2, **variables)
        assert "Without h2, the cluster has 1 of the 2 votes" in text(refused)
        assert is_unchanged(refused)
        run_lab("start", "h1")
        cluster.shell("h1", "systemctl enable --now corosync pacemaker")
        cluster.wait_until_healthy()
        boots = cluster.boots()

        kill(cluster, lambda: "h1" in cluster.running_on(writer.name), variables)
        assert (updates.has("h1", HOOK), updates.has("h1", RECORD)) == (True, False)

        run(cluster, UPGRADE, **variables)
        assert (updates.versions(), cluster.boots()) == (["2", "2", "1"], boots)
        for host in cluster.hosts:
            assert not cluster.shell(host, f"ls {HOOK} /var/lib/kvmops-datacenter/upgrade* 2>/dev/null", check=False)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in docs/host-updates.md, on three hosts with high availability whose guests write all the time."""

from __future__ import annotations

import json
import os
import shlex
import signal
import subprocess
from contextlib import contextmanager

import pytest
import yaml

from tests.ha.cluster_setup import is_unchanged
from tests.ha.support import SETTINGS, eventually
from tests.ha.witness import Writer, fencings
from tests.integration.playbooks.running import ANSIBLE, ROOT
from tests.integration.support.lab import run_lab
from tests.integration.support.updates import BLOCK, BLOCKED, HOOK, PREFIX, RECORD, WANTS_REBOOT, update_source
from tests.onboarding.support import examples
from tools.pages import commands

CHECK, UPGRADE, SELECTED = commands("host-updates.md", "ansible-playbook -i INVENTORY kvmops.datacenter.")
(HEALED,) = map(yaml.safe_load, examples("host-updates.md"))
VARIABLES = {**HEALED, "kvm_upgrade_timeout": 400}
QEMU = "qemu-system-x86"


def run(cluster, command, code=0, **variables):
    playbook, *options = shlex.split(command)
    result = cluster.play(playbook, {**VARIABLES, **variables}, *options, code=code)
    print(result.output)
    return result


def text(result):
    return " ".join(result.output.split())


@pytest.fixture
def updates(cluster):
    with update_source(cluster.lab, cluster.hosts) as source:
        yield source
        cluster.wait_until_healthy()


@contextmanager
def writing(cluster, *hosts):
    """Run a writer on each host. It must end there, without a restart, a lost record, or a second writer."""
    writers = [Writer(cluster, f"upgrade-{host}", host) for host in hosts]
    try:
        before = [eventually(lambda writer=writer: writer.sector(1)).split() for writer in writers]
        fenced = [fencings(cluster, host) for host in cluster.hosts]
        yield writers
        for writer, host, (boot, count) in zip(writers, hosts, before):
            writer.check()
            now = writer.sector(1).split()
            assert (writer.host, now[0], int(now[1]) > int(count)) == (host, boot, True)
        assert all(fencings(cluster, host) <= old for host, old in zip(cluster.hosts, fenced))
        assert (cluster.failures(), cluster.status().xpath("nodes/node[@standby='true']")) == ([], [])
    finally:
        cluster.delete(*(writer.name for writer in writers))


def test_hosts_get_a_newer_qemu_while_their_guests_write(cluster, updates):
    with writing(cluster, *cluster.hosts):
        version, boots = updates.republish(QEMU), cluster.boots()
        # Its scripts must not restart virtlockd, which has the locks of the VMs.
        lock_package = "libvirt-daemon-lock" if SETTINGS.host("h1").release == "13" else "libvirt-daemon-system"
        lock_version = updates.republish(lock_package)
        lock_daemons = [cluster.shell(host, "pidof virtlockd") for host in cluster.hosts]
        output = text(run(cluster, CHECK))
        assert "1. h1: evacuate, update, return to service" in output
        assert f"-> {version}" in output
        assert "Turn of h2: upgrade-h2 goes to h1" in output
        assert version not in updates.versions(QEMU)

        output = text(run(cluster, UPGRADE))
        assert (updates.versions(QEMU), cluster.boots()) == ([version] * 3, boots)
        assert updates.versions(lock_package) == [lock_version] * 3
        assert "upgrade-h2: h2 -> h1" in output
        assert "old QEMU" not in output
        assert [cluster.shell(host, "pidof virtlockd") for host in cluster.hosts] == lock_daemons
        assert is_unchanged(run(cluster, UPGRADE))


def test_selected_hosts_are_rebooted(cluster, updates):
    with writing(cluster, "h2"):
        old, version, boots = updates.versions(QEMU)[0], updates.republish(QEMU), cluster.boots()
        updates.publish("2")
        assert "h1: not updated: it is not in kvm_only_hosts" in text(run(cluster, SELECTED))
        assert (updates.versions(QEMU), updates.versions()) == ([old, version, version], ["1"] * 3)
        assert [host for host in boots if boots[host] != cluster.boots()[host]] == ["h2", "h3"]
        updates.install(QEMU, hosts=["h1"])


def test_update_of_the_cluster_software_ends_with_a_reboot(cluster, updates):
    with writing(cluster, "h3"):
        versions = {name: updates.republish(name) for name in ("corosync", "pacemaker")}
        output = text(run(cluster, UPGRADE, kvm_only_hosts="h3"))
        assert "packages on h3: update corosync, pacemaker; reboot (corosync, pacemaker)" in output
        assert {name: updates.versions(name)[2] for name in versions} == versions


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

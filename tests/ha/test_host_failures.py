# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Failures of hosts, their services, and their storage, as in the table of docs/ha-failures.md."""

from __future__ import annotations

from tests.ha.support import Cluster, eventually
from tests.ha.witness import Writer, duplicates, fencings
from tests.integration.support.job_templates import run_job_template
from tests.integration.support.lab import run_lab


def test_restart_and_crash_of_libvirtd_do_not_affect_vms(cluster: Cluster, writer: Writer, tmp_path) -> None:
    before, host = cluster.processes(), writer.host
    cluster.shell(host, "systemctl restart libvirtd")
    answers = {"kvm_drill_failure": "libvirtd", "kvm_drill_host": host, "kvm_drill_force": "true"}
    daemon = cluster.shell(host, "pidof libvirtd")
    job = run_job_template("failover_drill", answers, cluster.inventory, {"kvm_drill_report": f"{tmp_path}/report.md"})
    assert job.code == 0, job.output
    assert cluster.shell(host, "pidof libvirtd") != daemon
    cluster.shell(host, "systemctl stop 'libvirtd*.socket' libvirtd")
    try:
        cluster.shell(host, f"crm_resource --force-check --resource vm-{writer.name}")
    finally:
        cluster.shell(host, "systemctl start libvirtd")
        cluster.lab.disconnect(host)
    assert (cluster.processes(), cluster.failures()) == (before, [])


def test_upgrade_of_libvirt_does_not_affect_vms(cluster: Cluster, writer: Writer) -> None:
    before, host = cluster.processes(), writer.host
    daemon = cluster.shell(host, "pidof libvirtd")
    install = "apt-get install --reinstall --yes libvirt-daemon libvirt-daemon-system libvirt-daemon-driver-qemu"
    cluster.shell(host, f"apt-get update; DEBIAN_FRONTEND=noninteractive {install}")
    cluster.lab.disconnect(host)
    writer.check()
    assert cluster.shell(host, "pidof libvirtd") != daemon
    assert (cluster.processes(), cluster.failures(), writer.is_locked()) == (before, [], True)


def test_restart_of_corosync_migrates_vms(cluster: Cluster, writer: Writer) -> None:
    host, boots, boot_id = writer.host, cluster.boots(), eventually(lambda: writer.sector(1)).split()[0]
    cluster.shell(host, "systemctl restart corosync")
    cluster.wait_until_healthy()
    writer.check()
    assert writer.host != host
    assert (cluster.boots(), writer.sector(1).split()[0], cluster.failures()) == (boots, boot_id, [])


def test_crash_of_corosync_causes_fencing(cluster: Cluster, writer: Writer) -> None:
    host = writer.host
    before = fencings(cluster, host)
    with duplicates(cluster) as twice:
        cluster.shell(host, "systemctl kill --signal=KILL corosync")
        eventually(lambda: fencings(cluster, host) - before)
        cluster.wait_until_healthy()
    assert not twice


def test_vm_leaves_a_host_that_has_lost_the_storage(cluster: Cluster, writer: Writer) -> None:
    host, boots = writer.host, cluster.boots()
    with duplicates(cluster) as twice:
        run_lab("partition", host, "--link", "storage")
        try:
            eventually(lambda: writer.host != host)
        finally:
            run_lab("heal", host)
        cluster.wait_until_healthy()
    assert (twice, cluster.boots(), writer.is_locked()) == (set(), boots, True)
    cluster.shell(host, "crm_resource --cleanup")


def test_vm_starts_again_after_all_hosts_have_lost_the_storage(cluster: Cluster, writer: Writer) -> None:
    boots = cluster.boots()
    with duplicates(cluster) as twice:
        for host in cluster.hosts:
            run_lab("partition", host, "--link", "storage")
        try:
            eventually(lambda: cluster.failures().count(f"vm-{writer.name}_start_0") == len(cluster.hosts))
            assert cluster.running_on(writer.name) == []
        finally:
            for host in cluster.hosts:
                run_lab("heal", host)
        cluster.shell("h1", f"crm_resource --resource vm-{writer.name} --meta --set-parameter failure-timeout -v 20s")
        eventually(lambda: cluster.running_on(writer.name))
        cluster.wait_until_healthy()
    assert (twice, cluster.boots(), writer.is_locked()) == (set(), boots, True)
    cluster.shell("h1", "crm_resource --cleanup")

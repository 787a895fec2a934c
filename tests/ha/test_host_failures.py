# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Failures of hosts, their services, and their storage, as in the table of docs/ha-failures.md."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.ha.support import Cluster, eventually
from tests.ha.witness import Writer, duplicates, fencings
from tests.integration.support.job_templates import run_job_template
from tests.integration.support.lab import run_lab
from tests.onboarding.support import commands

NAME = "writer"


@pytest.fixture(scope="module")
def guest(cluster: Cluster) -> Iterator[Writer]:
    yield Writer(cluster, NAME, "h3")
    cluster.delete(NAME)


@pytest.fixture
def writer(cluster: Cluster, guest: Writer) -> Iterator[Writer]:
    """A guest that must be the only writer of its disk during the test, and write after it."""
    yield guest
    cluster.wait_until_healthy()
    guest.check()


@pytest.fixture
def linux(cluster: Cluster, writer: Writer) -> Iterator[str]:
    """A guest with an agent, on the same host as the writer."""
    cluster.create("linux", writer.host)
    cluster.in_guest("linux", "sync")
    yield "linux"
    cluster.delete("linux")


def phases(result: dict[str, Any]) -> list[str]:
    assert result["problems"] == [], result["report"]
    return [event["phase"] for event in result["events"]]


def test_restart_and_crash_of_libvirtd_do_not_affect_vms(cluster: Cluster, writer: Writer) -> None:
    before, host = cluster.processes(), writer.host
    cluster.shell(host, "systemctl restart libvirtd")
    assert phases(cluster.drill(failure="libvirtd", host=host)) == ["disconnected", "reconnected"]
    cluster.shell(host, "systemctl stop 'libvirtd*.socket' libvirtd")
    try:
        cluster.shell(host, f"crm_resource --force-check --resource vm-{NAME}")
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


def test_drill_refuses_and_check_mode_fails_nothing(cluster: Cluster, writer: Writer) -> None:
    before, host = cluster.processes(), writer.host

    def errors(**options: Any) -> str:
        options = {"phase": "prepare", "failure": "power", "host": host, "force": True, **options}
        return str(cluster.modules(host, "kvm_ha_drill", **options)["msg"])

    assert "outside the maintenance windows (none)" in errors(force=False)
    assert "has no interface 'eth9' with an address; choose from: " in errors(failure="link", interfaces=["eth9"])
    cluster.run(host, "kvm_vm", name="plain", memory="32MiB", disks=[], nics=[], state="running")
    assert "would not start again (plain)" in errors()
    cluster.delete("plain")
    variables = {"kvm_drill_failure": "power", "kvm_drill_host": host, "kvm_drill_windows": ["00:00-24:00"]}
    assert f"The drill would turn off the power of {host}." in cluster.play("failover_drill", variables, "-C").output
    assert cluster.processes() == before


def test_drill_refuses_a_dead_fence_device(cluster: Cluster, writer: Writer) -> None:
    before = cluster.processes()
    variables = {"kvm_drill_failure": "qemu", "kvm_drill_vm": writer.name, "kvm_drill_force": True}
    cluster.shell("h2", "ip rule add ipproto udp dport 6231 prohibit")
    try:
        output = cluster.play("failover_drill", variables, code=2).output
    finally:
        cluster.shell("h2", "ip rule delete ipproto udp dport 6231 prohibit; crm_resource --cleanup")
    assert "Fence device kvmops-fence-h1-1 of h1 does not work" in output
    assert cluster.processes() == before


@pytest.mark.quick
def test_power_loss_in_a_drill(cluster: Cluster, writer: Writer, linux: str, tmp_path: Path) -> None:
    host, report = writer.host, tmp_path / "report.md"
    answers = {"kvm_drill_failure": "power", "kvm_drill_host": host, "kvm_drill_force": "true"}
    with duplicates(cluster) as twice:
        job = run_job_template("failover_drill", answers, cluster.inventory, {"kvm_drill_report": str(report)})
        assert job.code == 0, job.output
        cluster.wait_until_healthy()
    assert (twice, cluster.failures(), writer.is_locked()) == (set(), [], True)
    assert writer.host != host
    for text in ("passed", f"failure of {host}", f"{host} was fenced", f"runs on {writer.host}", f"{linux} answers"):
        assert text in report.read_text()


def test_documented_drill(cluster: Cluster, writer: Writer, tmp_path: Path) -> None:
    (drill,) = commands("drill.md")
    _program, _option, _inventory, playbook, *options = drill.split()
    boot, report = cluster.boots()["h3"], tmp_path / "report.md"
    variables = {"kvm_drill_windows": ["00:00-12:00", "12:00-00:00"], "kvm_drill_report": str(report)}
    cluster.play(playbook.removeprefix("kvmops.datacenter."), variables, *options)
    cluster.wait_until_healthy()
    assert "h3 was fenced" in report.read_text()
    assert cluster.boots()["h3"] != boot
    assert writer.is_locked()


def test_link_and_qemu_in_a_drill(cluster: Cluster, writer: Writer, linux: str) -> None:
    host = writer.host
    assert phases(cluster.drill(failure="qemu", vm=linux)) == ["detected", "started", "answered"]
    cluster.wait_until_healthy()
    assert (cluster.running_on(linux), cluster.failures()) == ([host], [])
    short = cluster.drill(failure="link", host=host, interfaces=["eth0"], duration=1)
    assert phases(short) == ["restored", "answered"]
    long = cluster.drill(failure="link", host=host, interfaces=["eth0"], duration=600)
    assert set(phases(long)) == {"detected", "fenced", "started", "answered", "returned"}


def test_drill_reports_a_slow_recovery(cluster: Cluster, writer: Writer, tmp_path: Path) -> None:
    before, report = cluster.processes(), tmp_path / "report.md"
    variables = {"failure": "qemu", "vm": writer.name, "force": True, "timeout": 0, "report": str(report)}
    cluster.play("failover_drill", {f"kvm_drill_{name}": value for name, value in variables.items()}, code=2)
    assert f"Problem: {NAME} was not started again" in report.read_text()
    eventually(lambda: cluster.processes() != before)
    eventually(writer.is_running)
    cluster.shell("h1", "crm_resource --cleanup")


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
            eventually(lambda: cluster.failures().count(f"vm-{NAME}_start_0") == len(cluster.hosts))
            assert cluster.running_on(NAME) == []
        finally:
            for host in cluster.hosts:
                run_lab("heal", host)
        cluster.shell("h1", f"crm_resource --resource vm-{NAME} --meta --set-parameter failure-timeout -v 20s")
        eventually(lambda: cluster.running_on(NAME))
        cluster.wait_until_healthy()
    assert (twice, cluster.boots(), writer.is_locked()) == (set(), boots, True)
    cluster.shell("h1", "crm_resource --cleanup")

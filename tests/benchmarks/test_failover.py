# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time from the power loss of a host until its guests answer on other hosts. This resets the lab before and after.

KVMOPS_FAILOVER_RUNS sets the number of runs for each profile.
"""

from __future__ import annotations

import os
import statistics
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.benchmarks.support import Table
from tests.ha.support import SETTINGS, Cluster, DirectLab, eventually
from tests.integration.support.lab import Lab, run_lab

RUNS = int(os.environ.get("KVMOPS_FAILOVER_RUNS", "20"))
HOMES = {f"guest{number}": f"h{number % 3 + 1}" for number in range(6)}
PHASES = {
    "detected": "failure detected",
    "fenced": "host fenced",
    "started": "QEMU runs elsewhere",
    "answered": "guest agent answers",
    "returned": "host is back",
}
GOALS = {"fast": {"started": 6}, "cautious": {"started": 12}}
# The time from QEMU to the guest agent is an emulated boot, so its goal is a ratio to a plain start.
BOOT_RATIO = 1.2
DRILL = {"phase": "run", "failure": "power", "force": True, "timeout": 180}
# A real server does not take CPU time from the others while it boots. This delay replaces its firmware.
FIRMWARE = """mkdir -p /etc/systemd/system-generators; cd /etc/systemd/system-generators
printf '#!/bin/sh\\n[ -e /run/sshd ] || sleep 6\\n' > firmware; chmod +x firmware"""
# The boot of an emulated guest takes most of a failover, so the guests only mount their disk and start its agent.
INIT = """mount -t devtmpfs dev /dev
for module in $(cat /lib/modules/order); do insmod /lib/modules/$module; [ $module != virtio_blk.ko ] || break; done
mount -t ext4 -o noatime /dev/vda2 /root; mount --move /dev /root/dev; cd /root
insmod lib/modules/virtio_console.ko; until [ -e dev/vport*p1 ]; do :; done
exec busybox chroot . /usr/sbin/qemu-ga -p dev/vport*p1 -f /dev/agent.pid -t /dev"""
CMDLINE = (
    "quiet cryptomgr.notests mitigations=off nokaslr norandmaps no_timer_check noreplace-smp init_on_alloc=0 "
    "rodata=off lsm=capability audit=0 initcall_blacklist=tracer_init_tracefs,trace_eval_init,"
    "ftrace_check_for_weak_functions,cubictcp_register,slab_sysfs_init,init_ima "
    f'rdinit=/bin/sh -- -c "{"; ".join(INIT.splitlines())}"'
)


@pytest.fixture(scope="module")
def cluster(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    run_lab("reset")
    created = Cluster(DirectLab(), tmp_path_factory.mktemp("failover"), kvm_ha_timeouts={})
    created.set_up(storage_seconds=2)
    # Under emulation, a boot loader takes a long time to read the kernel.
    boot: dict[str, Any] = {"kernel": "/srv/shared/tiny.vmlinuz", "initrd": "/srv/shared/tiny.initrd"}
    for path in boot.values():
        content = (SETTINGS.cache / "guests" / os.path.basename(path)).read_bytes()
        subprocess.run(created.lab.ssh("h1", "sh", "-c", f"cat > {path}"), input=content, check=True)
    disks = [{"name": "root", "cache": "none", "error_policy": "stop"}]
    cpu = {"mode": "custom", "model": "qemu64"}
    for name, host in HOMES.items():
        created.create(name, host, disks=disks, machine="pc", cpu=cpu, cmdline=CMDLINE, **boot)
    for name in HOMES:
        created.wait_for_guest(name)
    for host in created.hosts:
        created.shell(host, FIRMWARE)
    yield created
    run_lab("reset")
    for host in lab.hosts:
        lab.disconnect(host)


def plain_start(cluster, host):
    """Return the seconds from QEMU to the guest agents, if the guests of a host start without the cluster."""
    script = Path(__file__).with_name("plain_start.py").read_text()
    cluster.shell(host, "crm_attribute --name maintenance-mode --update true; crm_resource --wait")
    seconds = cluster.lab.exec(host, "python3", "-", *(name for name in HOMES if HOMES[name] == host), stdin=script)
    cluster.shell(host, "crm_attribute --name maintenance-mode --delete")
    cluster.wait_until_healthy()
    return float(seconds)


def fail_over(cluster: Cluster, host: str) -> dict[str, float]:
    """Return the seconds of each phase for the slower guest. Check the host that returns, and give it its VMs back."""
    others = {name: found for name, found in cluster.processes().items() if HOMES[name] != host}
    result = cluster.run(min(set(cluster.hosts) - {host}), "kvm_ha_drill", **DRILL, host=host)
    print(result["report"])
    assert result["problems"] == []
    cluster.wait_until_healthy()
    moved = {event["name"]: event["host"] for event in result["events"] if event["phase"] == "answered"}
    assert set(moved) == set(HOMES) - set(others)
    assert {name: cluster.processes()[name] for name in others} == others
    assert cluster.status().xpath("failures/failure/@op_key") == []
    eventually(lambda: not cluster.shell(host, "virsh list --all --name"))
    for name, source in moved.items():
        assert cluster.running_on(name) == [source]
        cluster.run(source, "kvm_migrate", name=name, destination=host, encryption="none")
    cluster.wait_until_healthy()
    return {event["phase"]: event["seconds"] for event in result["events"]}


@pytest.mark.parametrize("profile", GOALS)
def test_failover(cluster: Cluster, table: Table, profile: str, capsys: pytest.CaptureFixture[str]) -> None:
    cluster.play("ha", {"kvm_ha_profile": profile})
    cluster.wait_until_healthy()
    runs, plain = [], []
    for number in range(RUNS):
        # The coordinator is the oldest host, so a fixed order would always cause an election.
        coordinator = cluster.status().find("summary/current_dc").get("name")
        host = [coordinator, *sorted(set(cluster.hosts) - {coordinator})][number % 3]
        plain.append(plain_start(cluster, host))
        runs.append(fail_over(cluster, host))
        times = ", ".join(f"{text} {runs[-1][phase]:.1f} s" for phase, text in PHASES.items())
        with capsys.disabled():
            role = " (coordinator)" if host == coordinator else ""
            print(f"\n{profile} {number + 1}/{RUNS}, {host}{role}: {times}", end="", flush=True)
    medians = {phase: statistics.median(run[phase] for run in runs) for phase in PHASES}
    for phase, text in PHASES.items():
        seconds = [run[phase] for run in runs]
        table.add(f"failover, {profile}: {text}", medians[phase], f"{min(seconds)} to {max(seconds)} s in {RUNS} runs")
    boot = statistics.median(run["answered"] - run["started"] for run in runs)
    ratio = boot / statistics.median(plain)
    table.add(f"failover, {profile}: from QEMU to the guest agent", boot, f"{ratio:.2f} times a plain start")
    assert ratio <= BOOT_RATIO
    assert {phase: medians[phase] for phase, goal in GOALS[profile].items() if medians[phase] > goal} == {}

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time to migrate VMs between two hosts, in relation to virsh migrate. Ansible is not part of the measured time."""

from __future__ import annotations

import statistics
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import libvirt
import pytest

from tests.benchmarks.support import Table, seconds_of
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import DIRTY, TINY, assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

HOSTS = ("h1", "h2")
POOL = "bench-migrate"
ROUNDS = 5
GUESTS, PARALLEL, LIMIT = 12, 4, "20MiB"
MIB = 1024 * 1024
COMPLETED = 3  # VIR_DOMAIN_JOB_STATS_COMPLETED | VIR_DOMAIN_JOB_STATS_KEEP_COMPLETED


@pytest.fixture
def pool(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[str]:
    """A shared pool with the template of an idle guest."""
    for host in HOSTS:
        # With the name of the pool, the cleanup would delete the directory as a volume of the pool of `site`.
        assert_success(run_module(host, "kvm_pool", name=POOL, target="/srv/shared/migration-bench"))
    assert_success(run_module(prepared_host, "kvm_template", name=f"{POOL}-idle", pool=POOL, src=TINY))
    yield POOL
    for host in HOSTS:
        remove_all(lab.libvirt(host), POOL)


def test_idle_guest(lab: Lab, run_module: Modules, pool: str, table: Table) -> None:
    """libvirt needs at most 1.1 times as long as with virsh, with the same downtime. The checks are extra."""
    vm = f"{POOL}-a"
    options: dict[str, Any] = {
        "template": f"{POOL}-idle",
        "pool": pool,
        "memory": "128MiB",
        "nics": [],
        "cloud_init": {"enabled": False},
    }
    assert_success(run_module("h1", "kvm_vm", name=vm, state="running", wait_for="agent", **options))
    flags = ("--live", "--p2p", "--persistent", "--undefinesource", "--abort-on-error", "--auto-converge")
    seconds: dict[str, list[float]] = {"kvm_migrate": [], "virsh migrate": []}
    jobs: dict[str, list[dict[str, int]]] = {"kvm_migrate": [], "virsh migrate": []}

    def with_module() -> None:
        migrated = run_module("h1", "kvm_migrate", name=vm, destination="h2", encryption="none")
        assert_success(migrated)

    def with_virsh() -> None:
        lab.exec("h2", "virsh", "migrate", *flags, vm, "qemu+ssh://root@h1/system")

    for _round in range(ROUNDS):
        for name, migrate, host in (("kvm_migrate", with_module, "h2"), ("virsh migrate", with_virsh, "h1")):
            seconds[name].append(seconds_of(migrate))
            jobs[name].append(lab.domain(host, vm).jobStats(COMPLETED))
    reference = statistics.median(job["time_elapsed"] for job in jobs["virsh migrate"])
    for name, values in seconds.items():
        elapsed, downtime = (statistics.median(job[key] for job in jobs[name]) for key in ("time_elapsed", "downtime"))
        comparison = "" if name == "virsh migrate" else f" = {elapsed / reference:.2f} x (target 1.1)"
        text = f"libvirt needs {elapsed / 1000:.2f} s{comparison}, downtime {downtime} ms"
        table.add(f"{name}: an idle guest", statistics.median(values), text)


def test_parallel_migrations(lab: Lab, run_module: Modules, pool: str, table: Table) -> None:
    """Four migrations at the same time are at least twice as fast as one after the other."""
    names = [f"{POOL}-{number:02}" for number in range(GUESTS)]
    defaults = {
        "template": f"{POOL}-idle",
        "pool": pool,
        "memory": "128MiB",
        "nics": [],
        "cloud_init": {"enabled": False},
        "state": "running",
        "wait_for": "agent",
    }
    assert_success(run_module("h1", "kvm_fleet", vms=[{"name": name} for name in names], defaults=defaults))
    common: dict[str, Any] = {"names": names, "bandwidth": LIMIT, "encryption": "none"}
    one_by_one = seconds_of(
        lambda: assert_success(run_module("h1", "kvm_migrate", destination="h2", parallel=1, **common))
    )
    together = seconds_of(
        lambda: assert_success(run_module("h2", "kvm_migrate", destination="h1", parallel=PARALLEL, **common))
    )
    table.add(f"kvm_migrate: {GUESTS} guests with {LIMIT}/s each, one by one", one_by_one)
    table.add(
        f"kvm_migrate: {GUESTS} guests with {LIMIT}/s each, {PARALLEL} at the same time",
        together,
        f"{one_by_one / together:.1f} times as fast (target 2)",
    )


# Options for a guest that changes its memory faster than it can be transferred.
POLICIES: dict[str, dict[str, Any]] = {
    "minimal_downtime, without auto-converge": {"auto_converge": False},
    "minimal_downtime": {},
    "minimal_downtime, 2 connections": {"connections": 2},
    "suspend_if_needed": {"policy": "suspend_if_needed"},
    "suspend_if_needed, without compression": {"policy": "suspend_if_needed", "compression": False},
    "very_large": {"policy": "very_large"},
    "post_copy": {"policy": "post_copy"},
}
DIRTY_LIMIT = "64MiB"


def highest(samples: list[dict[str, Any]], name: str) -> int:
    """Return the highest value of a job statistic."""
    return max((sample.get(name, 0) for sample in samples), default=0)


def test_policies(lab: Lab, run_module: Modules, pool: str, table: Table, post_copy_allowed: None) -> None:
    """Show what each policy does with a guest that changes 128 MiB of its memory all the time."""
    vm, source, destination = f"{POOL}-dirty", *HOSTS
    assert_success(run_module(source, "kvm_template", name=vm, pool=pool, src=DIRTY))
    options: dict[str, Any] = {"memory": "160MiB", "nics": [], "cloud_init": {"enabled": False}}
    disks = [{"name": "root", "size": "1MiB"}]
    assert_success(
        run_module(source, "kvm_vm", name=vm, template=vm, pool=pool, state="running", disks=disks, **options)
    )
    # The BIOS needs less processor time than this.
    while lab.domain(source, vm).info()[4] < 4e9:
        time.sleep(0.2)
    for policy, changed in POLICIES.items():
        samples: list[dict[str, Any]] = []
        common = {"name": vm, "destination": destination, "bandwidth": DIRTY_LIMIT, "encryption": "none", **changed}
        with ThreadPoolExecutor(max_workers=1) as executor:
            start = time.monotonic()
            run = executor.submit(run_module, source, "kvm_migrate", **common)
            while not run.done():
                with suppress(libvirt.libvirtError):  # the VM has left
                    samples.append(lab.domain(source, vm).jobStats())
                time.sleep(0.2)
        seconds, result = time.monotonic() - start, run.result()
        text = "aborted"
        if not result["failed"]:
            downtime = result["vms"][0]["migration"]["downtime_ms"]
            text = "post-copy" if downtime is None else f"downtime {downtime} ms"
            source, destination = destination, source
        table.add(
            f"kvm_migrate: {policy}",
            seconds,
            f"{text}, {highest(samples, 'data_processed') // MIB} MiB in {highest(samples, 'memory_iteration')} "
            f"iterations, guest slowed down by {highest(samples, 'auto_converge_throttle')} %, "
            f"{highest(samples, 'compression_pages')} compressed pages",
        )

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time to create snapshots of several VMs in one call, in relation to libvirt-python."""

from __future__ import annotations

import json
from typing import Any

import pytest

from tests.benchmarks.support import Table, ad_hoc, medians_of, seconds_of
from tests.benchmarks.test_compare import CODE_DIR, code_archive, run
from tests.benchmarks.test_fleet import HERE
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

PREFIX = "bench-snapshot-"
VMS = [f"{PREFIX}{number:02}" for number in range(20)]
THREADS, TURNS = 4, 3


@pytest.fixture
def host(lab: Lab, run_module: Modules, prepared_host: str) -> Any:
    """A host with paused VMs, so that their guests need no CPU time."""
    remove_all(lab.libvirt(prepared_host), PREFIX)
    options = {"disks": [{"name": "root", "size": "1MiB"}], "memory": "16MiB", "nics": [], "state": "paused"}
    assert_success(run_module(prepared_host, "kvm_fleet", vms=[{"name": vm} for vm in VMS], defaults=options))
    yield prepared_host
    remove_all(lab.libvirt(prepared_host), PREFIX)


def test_snapshots_of_several_vms(lab: Lab, host: str, table: Table) -> None:
    """The changes take at most 1.3 times as long as with libvirt-python and as many threads."""
    run(lab, host, "mkdir", "-p", CODE_DIR)
    run(lab, host, "tar", "-xzf", "-", "-C", CODE_DIR, stdin=code_archive())
    params = {"vms": VMS, "threads": THREADS, "turns": TURNS}
    command = (
        "env",
        f"PYTHONPATH={CODE_DIR}",
        "/usr/bin/python3",
        "-c",
        (HERE / "snapshot_work.py").read_text("utf-8"),
    )
    times: dict[str, list[float]] = json.loads(run(lab, host, *command, stdin=json.dumps(params).encode()))
    run(lab, host, "rm", "-rf", CODE_DIR)
    # Use the fastest run of each method, because other processes may also use the processors and the disk.
    reference, changes, seconds = (min(times[name]) for name in ("alone", "changes", "kvm_snapshot"))
    table.add(f"libvirt-python alone: snapshots of {len(VMS)} VMs, {THREADS} threads", reference)
    table.add("kvm_snapshot: the changes alone", changes, f"{changes / reference:.2f} x (target 1.3)")
    table.add("kvm_snapshot: with plans and results", seconds, f"{seconds / reference:.2f} x")
    task = seconds_of(lambda: ad_hoc(host, "kvmops.datacenter.kvm_snapshot", vms=VMS, name="task", parallel=THREADS))
    (ping,) = medians_of(3, lambda: ad_hoc(host, "ansible.builtin.ping"))
    table.add("kvm_snapshot: the same as a task", task, f"ansible -m ping takes {ping:.2f} s")

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and delete snapshots of several VMs, with kvm_snapshot and with libvirt-python alone. Runs on a host.

Input: JSON with "vms", "threads", and "turns". Output: JSON with lists of durations in seconds. All data is written to
disk before each measurement.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from typing import Any, Callable
from unittest.mock import patch

import libvirt
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.snapshot.create import CreateSnapshot
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.snapshot.resource import converge_snapshots
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.snapshot.spec import (
    snapshot_options,
    snapshot_specs,
)

SNAPSHOT = "bench"
FLAGS = libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY | libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_ATOMIC


def run(command: list[str]) -> tuple[int, str, str]:
    """Run a program in the same way as the modules."""
    process = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    return process.returncode, process.stdout, process.stderr


def converge(vms: Sequence[str], threads: int, **options: Any) -> None:
    """Create or delete the snapshots in the same way as the module."""
    defaults = {name: option.get("default") for name, option in snapshot_options().items()}
    now = datetime.now(timezone.utc)
    specs = snapshot_specs({**defaults, "vms": vms, "name": SNAPSHOT, **options}, now)
    with connect("qemu:///system", run) as host:
        for outcome in converge_snapshots(host, specs, now, dry_run=False, parallel=threads, consistent=False):
            if outcome.error:
                raise outcome.error


def seconds_of_changes(vms: Sequence[str], threads: int) -> float:
    """Create the snapshots, and return the duration of the changes, without the plans and the results."""
    times: list[float] = []
    apply = CreateSnapshot.apply

    def timed(change: CreateSnapshot, host: Any) -> None:
        times.append(time.monotonic())
        apply(change, host)
        times.append(time.monotonic())

    with patch.object(CreateSnapshot, "apply", timed):
        converge(vms, threads)
    return max(times) - min(times)


def create_alone(vms: Sequence[str], threads: int) -> None:
    """Create the snapshots with libvirt-python alone."""
    connection = libvirt.open("qemu:///system")
    xml = f"<domainsnapshot><name>{SNAPSHOT}</name></domainsnapshot>"
    with ThreadPoolExecutor(threads) as pool:
        list(pool.map(lambda vm: connection.lookupByName(vm).snapshotCreateXML(xml, FLAGS), vms))
    connection.close()


def seconds(work: Callable[..., Any], *args: Any) -> float:
    """Return the duration of a call, after all pending data has been written to disk."""
    os.sync()
    start = time.monotonic()
    work(*args)
    return time.monotonic() - start


def main() -> None:
    """Read the parameters, and print the results."""
    params = json.load(sys.stdin)
    arguments = params["vms"], params["threads"]
    # The first snapshots also import modules.
    converge(*arguments)
    converge(*arguments, state="absent")
    durations: dict[str, list[float]] = {"kvm_snapshot": [], "alone": [], "changes": []}
    for _turn in range(params["turns"]):
        for name, work in (("kvm_snapshot", converge), ("alone", create_alone)):
            durations[name].append(seconds(work, *arguments))
            converge(*arguments, state="absent")
        os.sync()
        durations["changes"].append(seconds_of_changes(*arguments))
        converge(*arguments, state="absent")
    json.dump(durations, sys.stdout)


if __name__ == "__main__":
    main()

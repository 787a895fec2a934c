# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create VMs with linked and full clones of a template or a VM, and copy its image with qemu-img, on a host.

Input: JSON with the common options for kvm_fleet, the image, the path of the copy, its cache mode, the number of
turns, and the modes of cloning, of which the first is full. Output: JSON with lists of durations in seconds. Each VM is
deleted before the next one is created, and all data is written to disk before each measurement.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from typing import Any, Callable

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor, connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.clone.resource import with_clones
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import converge_vms, fleet_specs

VM = "bench-clone"


def run(command: list[str]) -> tuple[int, str, str]:
    """Run a program in the same way as the modules."""
    process = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    return process.returncode, process.stdout, process.stderr


def converge(host: Hypervisor, defaults: dict[str, Any], **options: Any) -> None:
    """Create or delete the VM."""
    common = {"fleet": None, "purge": False, "parallel": 1, "assume_present": None}
    specs = fleet_specs({**common, "vms": [{"name": VM}], "defaults": {**defaults, **options}})
    for outcome in converge_vms(host, with_clones(host, specs), dry_run=False):
        if outcome.error:
            raise outcome.error


def seconds(work: Callable[[], Any]) -> float:
    """Return the duration of a call, after all pending data has been written to disk."""
    os.sync()
    start = time.monotonic()
    work()
    return time.monotonic() - start


def clone(defaults: dict[str, Any], mode: str) -> float:
    """Return the time to create a VM with a linked or full clone. Like a task, each call opens its own connection."""
    with connect("qemu:///system", run) as host:
        duration = seconds(lambda: converge(host, defaults, clone=mode))
    with connect("qemu:///system", run) as host:
        host.trash_days = 0
        converge(host, defaults, state="absent", remove_disks=True)
    return duration


def copy(image: str, target: str, cache: str) -> float:
    """Return the time that qemu-img takes to copy an image."""
    command = ["qemu-img", "convert", "-t", cache, "-f", "qcow2", "-O", "qcow2", image, target]
    duration = seconds(lambda: subprocess.run(command, check=True))
    os.unlink(target)
    return duration


def main() -> None:
    """Read the parameters, and print the results."""
    params = json.load(sys.stdin)
    # The first VM also imports modules, which test_compare.py measures.
    clone(params["defaults"], params["modes"][-1])
    durations: dict[str, list[float]] = {method: [] for method in ("alone", *params["modes"])}
    for turn in range(params["turns"]):
        # The second writer is slowed down by pending writes of the first.
        order = ("alone", "full") if turn % 2 else ("full", "alone")
        for method in (*order, *params["modes"][1:]):
            if method == "alone":
                durations[method].append(copy(params["image"], params["target"], params["cache"]))
            else:
                durations[method].append(clone(params["defaults"], method))
    json.dump(durations, sys.stdout)


if __name__ == "__main__":
    main()

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the CPU time for comparing a running fleet with its options. Runs on a host.

Input: JSON with the options of kvm_fleet. Output: JSON with the CPU time of this process in seconds, the part of it
that libvirt calls take, and the number of changes found.
"""

from __future__ import annotations

import json
import sys
import time
from typing import Any, Callable

import libvirt
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import converge_vms, fleet_specs

LIBVIRT_SECONDS = [0.0]
DEPTH = [0]


def timed(call: Callable[..., Any]) -> Callable[..., Any]:
    """Return a function that adds the CPU time of `call` to LIBVIRT_SECONDS. Nested calls are counted once."""

    def counted(*args: Any, **kwargs: Any) -> Any:
        DEPTH[0] += 1
        start = time.process_time()
        try:
            return call(*args, **kwargs)
        finally:
            DEPTH[0] -= 1
            if not DEPTH[0]:
                LIBVIRT_SECONDS[0] += time.process_time() - start

    return counted


def main() -> None:
    """Read the options, compare the fleet, and print the results."""
    params = json.load(sys.stdin)
    for libvirt_class in (libvirt.virConnect, libvirt.virDomain, libvirt.virNetwork, libvirt.virStoragePool):
        for name, call in vars(libvirt_class).copy().items():
            if callable(call) and not name.startswith("_"):
                setattr(libvirt_class, name, timed(call))
    with connect("qemu:///system") as host:
        # The first VM also imports modules, which test_compare.py measures.
        converge_vms(host, fleet_specs({**params, "vms": params["vms"][:1]}), dry_run=True)
    LIBVIRT_SECONDS[0] = 0.0
    start = time.process_time()
    with connect("qemu:///system") as host:
        outcomes = converge_vms(host, fleet_specs(params), dry_run=True)
    changes = sum(len(outcome.plan.changes) for outcome in outcomes)
    json.dump({"cpu": time.process_time() - start, "libvirt": LIBVIRT_SECONDS[0], "changes": changes}, sys.stdout)


if __name__ == "__main__":
    main()

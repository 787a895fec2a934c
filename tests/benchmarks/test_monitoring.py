# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CPU time of one sample of 200 VMs, with a history that has reached its retention, and the size of that history."""

from __future__ import annotations

import json
import os
from statistics import median

from tests.benchmarks.support import Table
from tests.benchmarks.test_fleet import HERE
from tests.benchmarks.test_statistics import COUNT, host
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.monitoring import TEXTFILE, monitoring

__all__ = ["host"]


def test_sample_of_many_vms(lab: Lab, run_module: Modules, host: str, table: Table) -> None:
    """The whole process needs less than 0.5 s of CPU time."""
    with monitoring(lab, run_module, host):
        lab.exec(host, "systemctl", "stop", "kvmops-sample.timer", "kvmops-sample")
        report = json.loads(lab.exec(host, "/usr/bin/python3", "-", stdin=(HERE / "sample_work.py").read_text("utf-8")))
        assert lab.exec(host, "cat", TEXTFILE).count("\nkvmops_vm_disk_read_bytes_per_second{") == COUNT
    sampler, load = median(report["sampler"]), os.getloadavg()[0]
    table.add(f"one sample of {COUNT} VMs: CPU time of the process", sampler, f"target 0.5 s; load average {load:.1f}")
    table.add("CPU time of libvirtd for it", median(report["libvirtd"]), f"history of {report['size'] >> 20} MiB")
    assert sampler < 0.5

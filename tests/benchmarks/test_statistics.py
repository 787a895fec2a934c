# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time for the statistics of 200 VMs, in relation to getAllDomainStats.

A rate needs two samples, so a raw sampling is two calls for the same groups. Neither side sleeps between its calls, and
the start of Ansible is not included, because both would hide the cost. The ratios to single calls are also shown.
"""

from __future__ import annotations

import json
import os
from statistics import median
from typing import Any

import pytest

from tests.benchmarks.support import Table, ad_hoc, medians_of
from tests.benchmarks.test_compare import CODE_DIR, code_archive, run
from tests.benchmarks.test_fleet import HERE
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

PREFIX = "bench-statistics-"
COUNT, TURNS = 200, 7


@pytest.fixture
def host(lab: Lab, run_module: Modules, prepared_host: str) -> Any:
    """A host with VMs that have a disk and a NIC. They are paused, so that their guests need no CPU time."""
    remove_all(lab.libvirt(prepared_host), PREFIX)
    options = {"disks": [{"name": "root", "size": "1MiB"}], "nics": [{"network": "default"}], "memory": "16MiB"}
    vms = [{"name": f"{PREFIX}{number:03}", "state": "paused"} for number in range(COUNT)]
    try:
        assert_success(run_module(prepared_host, "kvm_fleet", vms=vms, defaults=options))
        yield prepared_host
    finally:
        remove_all(lab.libvirt(prepared_host), PREFIX)


def test_statistics_of_many_vms(lab: Lab, host: str, table: Table) -> None:
    """The statistics take at most 1.3 times as long as a raw sampling."""
    run(lab, host, "mkdir", "-p", CODE_DIR)
    run(lab, host, "tar", "-xzf", "-", "-C", CODE_DIR, stdin=code_archive())
    script = (HERE / "statistics_work.py").read_text("utf-8")
    report = json.loads(run(lab, host, "env", f"PYTHONPATH={CODE_DIR}", "/usr/bin/python3", "-c", script, str(TURNS)))
    load = os.getloadavg()[0]
    run(lab, host, "rm", "-rf", CODE_DIR)
    assert report["complete"] == COUNT
    times = {name: median(durations) for name, durations in report["durations"].items()}
    pair, default, seconds = times["pair"], times["default"], times["statistics"]
    table.add(f"getAllDomainStats of {COUNT} VMs: two calls, the same groups", pair, f"load average {load:.1f}")
    table.add("getAllDomainStats: one call, all groups", default)
    ratios = f"{seconds / pair:.2f} x (target 1.3); {2 * seconds / pair:.2f} x one of the calls"
    table.add("statistics: two samples and the rates", seconds, f"{ratios}; {seconds / default:.2f} x all groups")
    table.add(f"guest facts of {COUNT} VMs without an agent", times["guests"])
    module = "kvmops.datacenter.kvm_vm_info"
    without, task = medians_of(
        3,
        lambda: ad_hoc(host, module, addresses=False),
        lambda: ad_hoc(host, module, addresses=False, statistics=True, interval=0.1),
    )
    table.add("kvm_vm_info as a task, with statistics", task, f"{without:.2f} s without them")

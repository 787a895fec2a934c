# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rates of VMs and hosts from their counters."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.facts.statistics import (
    cpu_percentages,
    disk_counters,
    nic_counters,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.statistics import vm_statistics

DISK = ("rd.bytes", "wr.bytes", "rd.reqs", "wr.reqs")
NIC = ("rx.bytes", "tx.bytes", "rx.pkts", "tx.pkts")


def record(factor):
    counters = {f"block.{index}.{key}": factor * n for index in (0, 1) for n, key in enumerate(DISK, 1)}
    counters |= {f"net.0.{key}": factor * 10 * n for n, key in enumerate(NIC, 1)}
    names = {"block.count": 2, "block.0.name": "vda", "block.1.name": "vdb", "net.count": 1, "net.0.name": "vnet0"}
    memory = {"balloon.current": 100, "balloon.maximum": 100, "balloon.available": 90, "balloon.usable": 60}
    return {**counters, **names, **memory, "cpu.time": factor * 10**9, "vcpu.current": 4}


def test_rates():
    disk = {"read_bytes": 1, "write_bytes": 2, "read_requests": 3, "write_requests": 4}
    nic = {"rx_bytes": 10, "tx_bytes": 20, "rx_packets": 30, "tx_packets": 40}
    assert vm_statistics(record(1), record(3), 2) == {
        "seconds": 2,
        "cpu_percent": 25,
        "memory": 102400,
        "memory_resident": None,
        "memory_used": 30720,
        "disk": {name: 2 * rate for name, rate in disk.items()},
        "disks": {"vda": disk, "vdb": disk},
        "network": nic,
        "nics": {"vnet0": nic},
    }


def test_restarted_vm_has_no_rates():
    statistics = vm_statistics(record(3), record(1), 2)
    assert [statistics[key] for key in ("cpu_percent", "disk", "network")] == [None, None, None]


def test_busy_vm_has_no_disk_rates():
    busy = {key: value for key, value in record(3).items() if not key.endswith(DISK)}
    assert vm_statistics(record(1), busy, 2)["disk"] is None


@pytest.mark.parametrize("claim", [{"balloon.usable": 91}, {"balloon.available": 2**60}])
def test_impossible_memory_of_a_guest(claim):
    assert vm_statistics(record(1), record(3) | claim, 2)["memory_used"] is None


def test_counters_of_a_host():
    diskstats = "   7 0 loop0 0 0 0 0 0 0 0 0 0 0 0\n 259 0 nvme0n1 11 1 20 5 33 2 40 6 0 7 8 0 0 0 0\n"
    dev = "Inter-|\n face |\n    lo: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n  eth0:900 9 0 0 0 0 0 0 700 7 0 0 0 0 0 0\n"
    assert disk_counters(diskstats) == {"nvme0n1": (10240, 20480, 11, 33)}
    assert nic_counters(dev) == {"eth0": (900, 700, 9, 7)}
    before = {"user": 5, "kernel": 5, "idle": 5, "iowait": 5}
    after = {"user": 25, "kernel": 15, "idle": 65, "iowait": 15}
    assert cpu_percentages(before, after) == {"cpu_percent": 30, "iowait_percent": 10}

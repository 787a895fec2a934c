# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CPU, memory, disk, and network use of a host, from two samples."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._libvirt.capacity import hardware_facts
from ..._vm.guest.rates import DISK_RATES, NIC_RATES, Counters, device_rates, sample_twice, total_rates

_ALL_CPUS = -1  # VIR_NODE_CPU_STATS_ALL_CPUS
_SECTOR = 512  # bytes, whatever the sector size of the device is
_DISKS, _NICS = Path("/sys/block"), Path("/sys/class/net")


class _Sample(NamedTuple):
    cpu: Mapping[str, int]
    disks: Counters
    nics: Counters


def read_statistics(host: Hypervisor, interval: float) -> dict[str, Any]:
    """Return the statistics of a host. libvirt has no counters of its devices, so these require a local connection."""
    with libvirt_errors(f"{host.uri}: read the statistics of the host"):
        before, after, seconds = sample_twice(partial(_sample, host), partial(_sample, host), interval)
        hardware = hardware_facts(host.connection)
    disks = device_rates(DISK_RATES, before.disks, after.disks, seconds)
    nics = device_rates(NIC_RATES, before.nics, after.nics, seconds)
    available = hardware["memory_available"]
    return {
        "seconds": round(seconds, 3),
        **cpu_percentages(before.cpu, after.cpu),
        "memory": hardware["memory"],
        "memory_used": None if available is None else hardware["memory"] - available,
        "disk": _of_hardware(DISK_RATES, disks, _DISKS) if host.is_local else None,
        "disks": disks,
        "network": _of_hardware(NIC_RATES, nics, _NICS) if host.is_local else None,
        "nics": nics,
    }


def _sample(host: Hypervisor) -> _Sample:
    cpu = host.connection.getCPUStats(_ALL_CPUS)
    if not host.is_local:
        return _Sample(cpu, {}, {})
    disks, nics = (Path(file).read_text("utf-8", "replace") for file in ("/proc/diskstats", "/proc/net/dev"))
    whole = {name: counters for name, counters in disk_counters(disks).items() if (_DISKS / name).exists()}
    return _Sample(cpu, whole, nic_counters(nics))


def cpu_percentages(before: Mapping[str, int], after: Mapping[str, int]) -> dict[str, float | None]:
    """Return the shares of time in which the CPUs were busy, and in which they were idle with pending I/O."""
    # The counter iowait can decrease, see proc_stat(5).
    user, kernel, idle, iowait = (max(after[key] - before[key], 0) for key in ("user", "kernel", "idle", "iowait"))
    total = user + kernel + idle + iowait
    shares = {"cpu_percent": user + kernel, "iowait_percent": iowait}
    return {name: round(100 * share / total, 1) if total else None for name, share in shares.items()}


def disk_counters(diskstats: str) -> Counters:
    """Return the counters in /proc/diskstats of devices that were ever used (Linux: admin-guide/iostats)."""
    rows = (line.split() for line in diskstats.splitlines())
    found = {row[2]: (int(row[5]) * _SECTOR, int(row[9]) * _SECTOR, int(row[3]), int(row[7])) for row in rows}
    return {name: counters for name, counters in found.items() if any(counters)}


def nic_counters(dev: str) -> Counters:
    """Return the counters in /proc/net/dev, without the loopback interface."""
    rows = (line.replace(":", " ").split() for line in dev.splitlines()[2:])
    return {row[0]: (int(row[1]), int(row[9]), int(row[2]), int(row[10])) for row in rows if row[0] != "lo"}


def _of_hardware(names: Sequence[str], rates: Mapping[str, Mapping[str, int]], directory: Path) -> dict[str, int]:
    """Return the totals of physical devices. Bridges, bonds, and logical volumes would count the same data again."""
    return total_rates(names, [rates[name] for name in rates if (directory / name / "device").exists()])

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What balancing adds to the offer of a host: the CPU load over a period, and which VMs cannot move."""

from __future__ import annotations

import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from statistics import fmean, median
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._domain.devices.disk import is_stateless
from ..._domain.memory_sizes import memory_of
from ..._domain.metadata import ballooned_from
from ..._failover.member import read_member
from ..._vm.current import journal
from ..._vm.current.migrated import migrated_to
from ..._vm.current.state import VmState
from ..._vm.guest.statistics import read_statistics

# The load is the median of this many parts of the period, so a short peak does not count.
_SAMPLES = 5
# Less than this percentage counts as idle. Otherwise, noise would decide between equal VMs, and between empty hosts.
_IDLE = 5
_ALL_CPUS = -1  # VIR_NODE_CPU_STATS_ALL_CPUS
_ROOT_GROUP = Path("/sys/fs/cgroup/cpu.stat")


class Load:
    """The load of a host and its VMs, measured for `seconds`. With 0, nothing is measured."""

    def __init__(self, host: Hypervisor, seconds: float) -> None:
        self._host, self._hostname = host, host.connection.getHostname()
        self._own: list[float] = []
        self._vms: dict[str, list[float]] = {}
        for _number in range(_SAMPLES if seconds else 0):
            self._sample(seconds / _SAMPLES)
        self._usage = vm_usage(self._vms)

    def _sample(self, seconds: float) -> None:
        connection = self._host.connection
        names, begin, busy = {domain.name() for domain in connection.listAllDomains()}, time.monotonic(), self._busy()
        for name, values in read_statistics(self._host, names, seconds).items():
            if values["cpu_percent"] is not None:
                self._vms.setdefault(name, []).append(values["cpu_percent"])
        time.sleep(max(begin + seconds - time.monotonic(), 0))
        share = (self._busy() - busy) / (time.monotonic() - begin) / connection.getInfo()[2]
        self._own.append(min(max(100 * share, 0), 100))

    def _busy(self) -> float:
        """Return the CPU time of the host in seconds. For a host in a container, libvirt has that of the machine."""
        with suppress(OSError, KeyError):
            if self._host.is_local:
                return int(dict(map(str.split, _ROOT_GROUP.read_text("ascii").splitlines()))["usage_usec"]) / 1e6
        times = self._host.connection.getCPUStats(_ALL_CPUS)
        return float(times["user"] + times["kernel"]) / 1e9

    def of_host(self) -> dict[str, Any]:
        """Return additions to the entry of the host. `ha_memory` is what Pacemaker allows its VMs there, in MiB."""
        percent = round(median(self._own or [0]))
        usage = {"cpu_usage": percent} if percent >= _IDLE else {}
        return {**usage, "hostname": self._hostname, "ha_memory": _ha_memory(self._host)}

    def of_vm(self, vm: VmState) -> dict[str, Any]:
        """Return additions to the needs of a VM. `ballooned` are the bytes that a VM with a guarantee has given."""
        found: dict[str, Any] = {"stays": _reason_to_stay(vm)}
        if vm.name in self._usage:
            found["cpu_usage"] = self._usage[vm.name]
        if "migration" in vm.record:
            is_leaving = journal.is_leaving(vm.record, self._hostname)
            target = migrated_to(self._host, vm.name) or journal.destination_of(vm.record) if is_leaving else ""
            found["migration"] = {"from": vm.record["migration"].get("source"), "to": target or self._hostname}
        former = ballooned_from(vm.live) if vm.active else 0
        if former or (vm.active and "memory_min" in vm.record):
            found["ballooned"] = max(former - (memory_of(vm.live) or 0), 0)
        return {**found, "memory_max": int(vm.config.findtext("memory")) // 1024}


def vm_usage(samples: Mapping[str, list[float]]) -> dict[str, float]:
    """Return the percentage of their vCPUs that VMs use. Idle ones get their average, because many of them add up."""
    typical = {name: median(values) for name, values in samples.items()}
    idle = round(fmean([percent for percent in typical.values() if percent < _IDLE] or [0]), 1)
    return {name: idle if percent < _IDLE else round(percent) for name, percent in typical.items()}


def _reason_to_stay(vm: VmState) -> str:
    operations = sorted(journal.interrupted_operations(vm) - {journal.MIGRATE})
    if operations:
        return f"interrupted task ({operations[0]})"
    if not vm.persistent:
        return "transient"
    return "stateless, so a migration would be a restart" if vm.active and is_stateless(vm.live) else ""


def _ha_memory(host: Hypervisor) -> int | None:
    member = read_member(host)
    if member is None:
        return None
    from ..._failover.cib import read_cib, values_of

    with suppress(KvmError, ValueError):
        configuration = read_cib(host).find("configuration")
        if (
            values_of(configuration, "crm_config/cluster_property_set").get("placement-strategy", "default")
            != "default"
        ):
            for node in configuration.xpath("nodes/node[@uname=$name]", name=member.node):
                return int(values_of(node, "utilization").get("hv_memory", 0))
    return None

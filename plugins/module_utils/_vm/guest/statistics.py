# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CPU, memory, disk, and network use of VMs, from two bulk samples (virDomainListGetStats)."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from functools import partial
from typing import Any

from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.libs import libvirt
from ..._core.units import KIB
from .rates import DISK_RATES, NIC_RATES, Counters, device_rates, sample_twice, total_rates

# The record of libvirt for a VM.
Record = Mapping[str, Any]


def read_statistics(host: Hypervisor, names: Collection[str], interval: float) -> dict[str, dict[str, Any]]:
    """Return the statistics of VMs by name. VMs that do not run during the whole interval are omitted."""
    counters = libvirt.VIR_DOMAIN_STATS_CPU_TOTAL | libvirt.VIR_DOMAIN_STATS_BLOCK | libvirt.VIR_DOMAIN_STATS_INTERFACE
    # These are not counters, so the first sample does not need them.
    levels = libvirt.VIR_DOMAIN_STATS_BALLOON | libvirt.VIR_DOMAIN_STATS_VCPU
    with libvirt_errors(f"{host.uri}: read the statistics of the VMs"):
        active = host.connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)
        domains = [domain for domain in active if domain.name() in names]
        if not domains:
            return {}
        sample = partial(_sample, host, domains)
        before, after, seconds = sample_twice(partial(sample, counters), partial(sample, counters | levels), interval)
    return {name: vm_statistics(before[name], after[name], seconds) for name in after if name in before}


def _sample(host: Hypervisor, domains: Sequence[Any], groups: int) -> dict[str, Record]:
    # Without NOWAIT, one VM that is busy with another operation delays all others.
    flags = libvirt.VIR_CONNECT_GET_ALL_DOMAINS_STATS_NOWAIT | libvirt.VIR_CONNECT_GET_ALL_DOMAINS_STATS_ACTIVE
    return {domain.name(): record for domain, record in host.connection.domainListGetStats(domains, groups, flags)}


def vm_statistics(before: Record, after: Record, seconds: float) -> dict[str, Any]:
    """Return the statistics of a VM from two records. Values that libvirt did not provide are None."""
    disks = device_rates(DISK_RATES, _disks(before), _disks(after), seconds)
    nics = device_rates(NIC_RATES, _nics(before), _nics(after), seconds)
    return {
        "seconds": round(seconds, 3),
        "cpu_percent": _cpu_percent(before, after, seconds),
        **_memory(after),
        "disk": total_rates(DISK_RATES, disks.values()) if disks or not after.get("block.count") else None,
        "disks": disks,
        "network": total_rates(NIC_RATES, nics.values()) if nics or not after.get("net.count") else None,
        "nics": nics,
    }


def _disks(record: Record) -> Counters:
    return _counters(record, "block", ("rd.bytes", "wr.bytes", "rd.reqs", "wr.reqs"))


def _nics(record: Record) -> Counters:
    return _counters(record, "net", ("rx.bytes", "tx.bytes", "rx.pkts", "tx.pkts"))


def _counters(record: Record, group: str, counters: Sequence[str]) -> Counters:
    prefixes = (f"{group}.{index}." for index in range(record.get(f"{group}.count", 0)))
    rows = ([record.get(prefix + key) for key in ("name", *counters)] for prefix in prefixes)
    complete: list[list[Any]] = [row for row in rows if None not in row]
    return {row[0]: row[1:] for row in complete}


def _cpu_percent(before: Record, after: Record, seconds: float) -> float | None:
    old, new, vcpus = before.get("cpu.time"), after.get("cpu.time"), after.get("vcpu.current")
    if old is None or new is None or new < old or not vcpus:
        return None
    # The time includes the other threads of QEMU.
    return float(min(round(100 * (new - old) / 1e9 / seconds / vcpus, 1), 100))


def _memory(record: Record) -> dict[str, int | None]:
    size, resident = record.get("balloon.current"), record.get("balloon.rss")
    # The balloon driver of the guest reports these two.
    total, usable = record.get("balloon.available"), record.get("balloon.usable")
    used = total - usable if total and usable is not None else None
    is_plausible = used is not None and 0 <= used <= record.get("balloon.maximum", 0)
    amounts = {"memory": size, "memory_resident": resident, "memory_used": used if is_plausible else None}
    return {name: None if amount is None else amount * KIB for name, amount in amounts.items()}

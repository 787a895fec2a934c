# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts and VMs from plain data, in the format of the options of kvm_placement."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import lru_cache
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.names import check_unique
from ...module_utils._core.units import parse_size
from .model import CPU, UNREACHABLE, UP, Entry, Host, Pool, Vm
from .policy import Policy


@contextmanager
def named(label: str) -> Iterator[None]:
    """Add the name of an object to its errors."""
    try:
        yield
    except ValidationError as error:
        raise ValidationError(f"{label}: {error}") from error


@lru_cache(maxsize=4096)
def _size(text: str, option: str) -> int:
    # A pool can be full.
    return 0 if re.fullmatch(r"0+ ?[A-Za-z]{0,5}", text) else parse_size(text, option)


def size_of(value: Any, option: str) -> int:
    """Return a size in bytes. It is 0 if it is not set."""
    return 0 if value is None else _size(str(value), option)


def number_of(entry: Entry, option: str, default: float, least: float, most: float = 10**9) -> Any:
    """Return a number of an entry. Raise ValidationError if it is out of range."""
    value = default if entry.get(option) is None else entry[option]
    if not least <= value <= most:
        raise ValidationError(f"{option} {value} is out of range; set {least} to {most}.")
    return value


def _known(values: Sequence[str] | None) -> frozenset[str] | None:
    return None if values is None else frozenset(values)


def read_cluster(hosts: Sequence[Entry], vms: Sequence[Entry], policy: Policy) -> tuple[list[Host], list[Vm]]:
    """Return hosts and VMs by name. Each existing VM is on its host."""
    check_unique("host name", [entry["name"] for entry in hosts])
    check_unique("VM name", [entry["name"] for entry in vms])
    shared: dict[str, Pool] = {}
    by_name, machines = {}, []
    for entry in sorted(hosts, key=lambda entry: entry["name"]):
        with named(f"Host '{entry['name']}'"):
            by_name[entry["name"]] = _host(entry, policy, shared)
    for entry in sorted(vms, key=lambda entry: entry["name"]):
        with named(f"VM '{entry['name']}'"):
            machines.append(_vm(entry, by_name))
    for host in by_name.values():
        with named(f"Host '{host.name}'"):
            # What the VMs do not explain is used by the host itself.
            host.cpu_used = max(host.cpu_used, round(number_of(host.entry, "cpu_usage", 0, 0, 100) * host.cpus * 10))
            if host.entry.get("memory_available") is not None:
                available = size_of(host.entry["memory_available"], "memory_available")
                host.physical = available + host.memory_used - sum(host.pages_used.values())
    return list(by_name.values()), machines


def _host(entry: Entry, policy: Policy, shared: dict[str, Pool]) -> Host:
    pages = {
        size_of(size, "hugepages"): size_of(sum_, "hugepages") for size, sum_ in (entry.get("hugepages") or {}).items()
    }
    ordinary = size_of(entry["memory"], "memory") - policy.reserved_memory - sum(pages.values())
    if ordinary <= 0:
        raise ValidationError("reserved_memory and hugepages leave nothing of its memory; reduce them.")
    pools = entry.get("pools")
    return Host(
        entry["name"],
        entry,
        entry.get("state") or UP,
        ordinary * policy.memory_overcommit // 100 + sum(pages.values()),
        number_of(entry, "cpus", 1, 1),
        hugepages=pages,
        networks=_known(entry.get("networks")),
        cpu_models=_known(entry.get("cpu_models")),
        pools=None if pools is None else {pool["name"]: _pool(pool, shared) for pool in pools},
        numa_nodes=[(size_of(node["memory"], "numa_nodes"), node["cpus"]) for node in entry.get("numa_nodes") or ()],
    )


def _pool(entry: Entry, shared: dict[str, Pool]) -> Pool:
    free = None if entry.get("free") is None else size_of(entry["free"], f"free of pool {entry['name']}")
    if not entry.get("shared"):
        return Pool(free, False)
    pool = shared.setdefault(entry["name"], Pool(free, True))
    pool.free = min((size for size in (free, pool.free) if size is not None), default=None)
    return pool


def _vm(entry: Entry, hosts: dict[str, Host]) -> Vm:
    pins = frozenset(entry.get("pinned_to") or ())
    for name in sorted({*pins, *filter(None, [entry.get("host")])} - hosts.keys()):
        raise ValidationError(f"host '{name}' is not in hosts; add it, or correct the name.")
    running = entry.get("state") != "stopped"
    size, vcpus = size_of(entry["memory"], "memory"), number_of(entry, "vcpus", 1, 1)
    disks: dict[str, int] = {}
    for disk in entry.get("disks") or ():
        disks[disk["pool"]] = disks.get(disk["pool"], 0) + size_of(disk.get("size"), "size of a disk")
    # oVirt assumes the same 10 % for a VM that was not measured.
    cpu = round(number_of(entry, "cpu_usage", 10, 0, 100) * vcpus * CPU / 100)
    vm = Vm(
        entry["name"],
        entry,
        running,
        vcpus,
        size,
        size * running,
        cpu * running,
        hosts.get(entry.get("host") or ""),
        size_of(entry.get("hugepage_size"), "hugepage_size"),
        disks,
        sorted(entry.get("networks") or ()),
        sorted(entry.get("devices") or ()),
        pins,
        entry.get("refusals") or {},
    )
    vm.group = (vm,)
    vm.is_lost = vm.origin is not None and vm.origin.state == UNREACHABLE
    vm.put(vm.origin)
    return vm

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts and VMs as the planner sees them. A host keeps the sums of its VMs, so that a trial costs no more than a move.

Sizes are in bytes. CPU time is in thousandths of one CPU, so that sums do not depend on the order of the moves.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

Entry = Mapping[str, Any]
# YAML would read "off" as a boolean.
UP, OFF, UNREACHABLE = "up", "down", "unreachable"
TOGETHER, APART, ON_HOSTS, NOT_ON_HOSTS = "together", "apart", "on_hosts", "not_on_hosts"
CPU = 1000


@dataclass(eq=False, slots=True)
class Pool:
    """A storage pool. All hosts have the same object for a shared one. `free` is None if it is unknown."""

    free: int | None
    shared: bool
    taken: int = 0


@dataclass(eq=False, slots=True)
class Host:
    """A host. `memory` is what VMs can get, with the overcommit and the huge pages. None stands for unknown."""

    name: str
    entry: Entry
    state: str
    memory: int
    cpus: int
    # The memory that is free now, plus that of the VMs that the host has now.
    physical: int | None = None
    hugepages: Mapping[int, int] = field(default_factory=dict)
    networks: frozenset[str] | None = None
    cpu_models: frozenset[str] | None = None
    pools: Mapping[str, Pool] | None = None
    numa_nodes: Sequence[tuple[int, int]] = ()
    vms: dict[str, Vm] = field(default_factory=dict)
    running: int = 0
    vcpus: int = 0
    cpu_used: int = 0
    memory_used: int = 0
    # Also that of stopped VMs.
    memory_defined: int = 0
    pages_used: Counter[int] = field(default_factory=Counter)
    devices_used: Counter[str] = field(default_factory=Counter)

    def load(self, memory: int = 0, cpu: int = 0) -> float:
        """Return the percentage of the memory or of the CPU time, whichever is higher, with these additions."""
        return 100 * max((self.memory_used + memory) / self.memory, (self.cpu_used + cpu) / (self.cpus * CPU))

    @property
    def defined(self) -> float:
        """Return the percentage of the memory that its VMs would have if all were running."""
        return 100 * self.memory_defined / self.memory

    @property
    def cpu_load(self) -> float:
        return 100 * self.cpu_used / (self.cpus * CPU)


@dataclass(eq=False, slots=True)
class Rule:
    """A rule of affinity. `places` has the number of its VMs on each host."""

    name: str
    type: str
    hard: bool
    vms: Sequence[Vm]
    # The rank of each host, from 0 to below 1. Only `prefer` has others than 0.
    hosts: Mapping[Host, float] = field(default_factory=dict)
    priority: int = 1
    places: Counter[Host] = field(default_factory=Counter)
    placed: int = 0

    def breach(self, host: Host) -> float:
        """Return how much a VM that is on no host would break the rule on this one. It is broken from 1."""
        if self.type == APART:
            return self.places[host]
        if self.type == TOGETHER:
            return self.placed - self.places[host]
        return self.hosts.get(host, 1) if self.type == ON_HOSTS else host in self.hosts


@dataclass(eq=False, slots=True)
class Vm:
    """A VM. `memory` and `cpu` are what it uses, and are 0 while it is stopped. A new VM has no `origin`."""

    name: str
    entry: Entry
    running: bool
    vcpus: int
    size: int
    memory: int
    cpu: int
    origin: Host | None = None
    page_size: int = 0
    disks: Mapping[str, int] = field(default_factory=dict)
    networks: Sequence[str] = ()
    devices: Sequence[str] = ()
    pins: frozenset[str] = frozenset()
    # Why hosts cannot take the VM, by their names.
    refusals: Mapping[str, str] = field(default_factory=dict)
    rules: list[Rule] = field(default_factory=list)
    # The VMs that hard rules keep together with it, and itself.
    group: Sequence[Vm] = ()
    host: Host | None = None
    # Its host is dead, so it is started again elsewhere, and not migrated.
    is_lost: bool = False

    def needs(self, host: Host) -> list[tuple[str, Pool, int]]:
        """Return the space that the VM takes in the pools of a host, unless its disks are there already."""
        if host is self.origin or host.pools is None:
            return []
        pools = ((name, host.pools[name], size) for name, size in self.disks.items() if name in host.pools)
        return [(name, pool, size) for name, pool, size in pools if not (pool.shared and self.origin)]

    def penalty(self, host: Host) -> float:
        """Return the priorities of the soft rules that the VM would break on a host, while it is on none."""
        return sum(rule.priority * rule.breach(host) for rule in self.rules if not rule.hard) if self.rules else 0

    def put(self, host: Host | None) -> None:
        """Move the VM to a host, or take it from its host, without any check."""
        if self.host is not None:
            self._count(self.host, -1)
            del self.host.vms[self.name]
        self.host = host
        if host is not None:
            self._count(host, 1)
            host.vms[self.name] = self

    def _count(self, host: Host, sign: int) -> None:
        host.memory_defined += sign * self.size
        if self.running:
            host.running += sign
            host.vcpus += sign * self.vcpus
            host.cpu_used += sign * self.cpu
            host.memory_used += sign * self.memory
            if self.page_size:
                host.pages_used[self.page_size] += sign * self.memory
            for device in self.devices:
                host.devices_used[device] += sign
        for _name, pool, size in self.needs(host) if self.disks else ():
            pool.taken += sign * size
        for rule in self.rules:
            rule.places[host] += sign
            rule.placed += sign


# VMs that are placed or moved together.
Group = Sequence[Vm]


def put(group: Group, host: Host | None) -> None:
    """Put all VMs of a group on a host."""
    for vm in group:
        vm.put(host)


def groups_of(vms: Sequence[Vm]) -> list[Group]:
    """Return VMs in their groups, the largest first. The order of `vms` does not matter."""
    groups: dict[str, list[Vm]] = {}
    for vm in sorted(vms, key=lambda vm: vm.name):
        groups.setdefault(vm.group[0].name, []).append(vm)
    return sorted(groups.values(), key=_size_first)


def _size_first(group: Group) -> tuple[int, int, int, str]:
    memory, cpu, size = (sum(getattr(vm, name) for vm in group) for name in ("memory", "cpu", "size"))
    return -memory, -cpu, -size, group[0].name


def names_of(objects: Sequence[Vm] | Sequence[Host]) -> str:
    """Return names for a message. Of a long list, only the first ones."""
    more = f" and {len(objects) - 5} more" if len(objects) > 5 else ""
    return ", ".join(item.name for item in objects[:5]) + more

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The groups of VMs that can be migrated, with what they take along, and what that costs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from .model import UP, Group, Host, Vm, groups_of

# Copying a local disk costs this much more than copying memory of the same size.
_DISK_COST = 4


class Load(NamedTuple):
    """What a group takes from one host to another, and the bytes that its migration costs."""

    group: Group
    memory: int
    cpu: int
    running: int
    vcpus: int
    cost: int


NOTHING = Load((), 0, 0, 0, 0, 0)


def loads_of(vms: Sequence[Vm]) -> list[Load]:
    """Return the groups of these VMs that are complete, and on hosts that can give them up."""
    return [
        load_of(group)
        for group in groups_of(vms)
        if len(group) == len(group[0].group) and all(vm.host and vm.host.state in (UP, "maintenance") for vm in group)
    ]


def movable(host: Host) -> list[Load]:
    """Return the running groups of a host, without VMs that are pinned to it."""
    return [load for load in loads_of([vm for vm in host.vms.values() if vm.pins != {host.name}]) if load.running]


def load_of(group: Group) -> Load:
    memory, cpu, running = (sum(getattr(vm, name) for vm in group) for name in ("memory", "cpu", "running"))
    vcpus = sum(vm.vcpus for vm in group if vm.running)
    local = 0
    for vm in group:
        pools = (vm.host and vm.host.pools) or {}
        local += sum(size for name, size in vm.disks.items() if name in pools and not pools[name].shared)
    return Load(group, memory, cpu, running, vcpus, memory + _DISK_COST * local)

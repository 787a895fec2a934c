# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters return why a host cannot take a VM that is on no host, or "". What a host does not state is not checked."""

from __future__ import annotations

from collections.abc import Callable
from typing import Protocol

from ...module_utils._core.units import GIB, MIB
from .model import APART, CPU, TOGETHER, UP, Host, Vm, names_of


class Limits(Protocol):
    """What filters read of a policy."""

    @property
    def high_utilization(self) -> int: ...

    @property
    def vcpu_to_physical_cpu_ratio(self) -> float: ...


Filter = Callable[[Vm, Host, Limits], str]
_STATES = {"maintenance": "it is in maintenance", "down": "it is switched off", "unreachable": "it did not answer"}


def amount(size: float) -> str:
    """Return a size for people."""
    return f"{round(size / GIB, 2):g}GiB" if size >= GIB else f"{round(max(size, 0) / MIB, 2):g}MiB"


def _lack(what: str, need: int, free: int) -> str:
    return f"the VM needs {amount(need)} {what}, and {amount(free)} is left" if need > max(free, 0) else ""


def _migrates(vm: Vm, host: Host) -> bool:
    return vm.origin is not None and vm.origin is not host and not vm.is_lost


def maintenance(_vm: Vm, host: Host, _policy: Limits) -> str:
    return "" if host.state == UP else _STATES[host.state]


def migration(vm: Vm, host: Host, _policy: Limits) -> str:
    """Return what the host itself has answered when it was asked to take the VM."""
    return vm.refusals.get(host.name, "")


def pinning(vm: Vm, host: Host, _policy: Limits) -> str:
    if vm.pins and host.name not in vm.pins:
        return vm.entry.get("pinning") or f"the VM is pinned to {', '.join(sorted(vm.pins))}"
    for name in sorted(vm.disks) if vm.is_lost else ():
        if host.pools and name in host.pools and not host.pools[name].shared:
            return f"pool {name} is not shared, so the disk of the VM is lost with its host"
    return "the VM is not migratable" if _migrates(vm, host) and vm.entry.get("migratable") is False else ""


def affinity(vm: Vm, host: Host, _policy: Limits) -> str:
    for rule in vm.rules:
        if not rule.hard or not rule.breach(host):
            continue
        if rule.type == APART:
            return f"rule '{rule.name}' keeps the VM away from {names_of([v for v in rule.vms if v.host is host])}"
        if rule.type != TOGETHER:
            return f"rule '{rule.name}' excludes the host"
        # If the rule is broken already, each host with one of its VMs will do.
        if not rule.places[host]:
            return f"rule '{rule.name}' keeps the VM with {names_of([v for v in rule.vms if v.host])}"
    return ""


def networks(vm: Vm, host: Host, _policy: Limits) -> str:
    if host.networks is None or host.networks.issuperset(vm.networks):
        return ""
    return f"it has no network {', '.join(name for name in vm.networks if name not in host.networks)}"


def pools(vm: Vm, host: Host, _policy: Limits) -> str:
    if host.pools is None or not vm.disks:
        return ""
    if not host.pools.keys() >= vm.disks.keys():
        return f"it has no pool {', '.join(sorted(vm.disks.keys() - host.pools.keys()))}"
    needs = sorted(vm.needs(host), key=lambda need: need[0])
    lacks = (
        _lack(f"in pool {name}", size, pool.free - pool.taken) for name, pool, size in needs if pool.free is not None
    )
    return next(filter(None, lacks), "")


def devices(vm: Vm, host: Host, _policy: Limits) -> str:
    if vm.devices and vm.running and _migrates(vm, host):
        return "a VM with host devices cannot migrate while it runs"
    for name in vm.devices:
        count, need = (host.entry.get("devices") or ()).count(name), vm.devices.count(name)
        free = max(count - host.devices_used[name] * vm.running, 0)
        if need > free:
            return f"the VM needs {need} of device {name}, and {free} of {count} is free"
    return ""


def cpu_model(vm: Vm, host: Host, _policy: Limits) -> str:
    model = vm.entry.get("cpu_model")
    if not model or model in (host.cpu_models or [model]):
        return ""
    # A VM whose own host lacks the model has only some of its features. The migration compares those.
    if vm.origin and vm.origin.cpu_models and model not in vm.origin.cpu_models:
        return ""
    return f"it cannot provide the CPU model {model}"


def cpus(vm: Vm, host: Host, policy: Limits) -> str:
    if vm.vcpus > host.cpus:
        return f"the VM has {vm.vcpus} vCPUs, and the host has {host.cpus} CPUs"
    limit = policy.vcpu_to_physical_cpu_ratio * host.cpus
    if limit and vm.running and host.vcpus + vm.vcpus > limit:
        return f"it would have {host.vcpus + vm.vcpus} vCPUs, and the limit is {limit:g}"
    return ""


def memory(vm: Vm, host: Host, _policy: Limits) -> str:
    if vm.page_size:
        return ""
    used, total = host.memory_used, host.memory
    if host.hugepages:
        used, total = used - host.pages_used.total(), total - sum(host.hugepages.values())
    return _lack("of memory", vm.memory, (total if host.physical is None else min(total, host.physical)) - used)


def free_memory(vm: Vm, host: Host, _policy: Limits) -> str:
    """Check only the memory that is free now. It takes the place of `memory` if a policy overbooks."""
    if vm.page_size or host.physical is None:
        return ""
    return _lack("of memory", vm.memory, host.physical - host.memory_used + host.pages_used.total())


def hugepages(vm: Vm, host: Host, _policy: Limits) -> str:
    if not vm.page_size:
        return ""
    if vm.page_size not in host.hugepages:
        return f"it has no pages of {amount(vm.page_size)}"
    free = host.hugepages[vm.page_size] - host.pages_used[vm.page_size]
    return _lack(f"in pages of {amount(vm.page_size)}", vm.memory, free)


def numa(vm: Vm, host: Host, _policy: Limits) -> str:
    """Check that all VMs that need a single node get one: the largest first, each into the fullest that has room."""
    if not host.numa_nodes or not vm.entry.get("single_numa_node"):
        return ""
    bound = [vm, *(other for other in host.vms.values() if other.running and other.entry.get("single_numa_node"))]
    nodes = list(host.numa_nodes)
    for size, vcpus in sorted(((other.size, other.vcpus) for other in (bound if vm.running else [vm])), reverse=True):
        node = min((node for node in nodes if node[0] >= size and node[1] >= vcpus), default=None)
        if node is None:
            return f"no NUMA node has {amount(vm.size)} and {vm.vcpus} CPUs for the VM"
        nodes[nodes.index(node)] = (node[0] - size, node[1])
    return ""


def load(vm: Vm, host: Host, policy: Limits) -> str:
    """A high load does not stop a restart."""
    if vm.cpu and not vm.is_lost and 100 * (host.cpu_used + vm.cpu) > policy.high_utilization * host.cpus * CPU:
        percent = 100 * (host.cpu_used + vm.cpu) / (host.cpus * CPU)
        return f"its CPU load would be {round(percent, 1):g} %, and the limit is {policy.high_utilization} %"
    return ""


# No policy can remove these.
ALWAYS: dict[str, Filter] = {found.__name__: found for found in (maintenance, migration, pinning, affinity)}
OPTIONAL: dict[str, Filter] = {
    found.__name__: found for found in (networks, pools, devices, cpu_model, cpus, memory, hugepages, numa, load)
}

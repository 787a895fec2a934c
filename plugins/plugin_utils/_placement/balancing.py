# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Balancing: repair broken rules, relieve overloaded hosts, and follow the policy, until no move is worth it.

The plan ends in a state in which the same search finds nothing, so a second run moves nothing.
"""

from __future__ import annotations

from bisect import insort
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from .choice import SMALL, Choice, penalty_of
from .model import UP, Group, Host, Rule, Vm, groups_of, put
from .policy import EVEN, EVEN_COUNT, NONE, POWER_SAVING, Policy
from .power import consolidate
from .rules import breakers
from .steps import Steps

# Copying a local disk costs this much more than copying memory of the same size.
_DISK_COST = 4
_MOST_SWAPS = 400


class Load(NamedTuple):
    """What a group takes from one host to another, and the bytes that its migration costs."""

    group: Group
    memory: int
    cpu: int
    running: int
    cost: int


_NOTHING = Load((), 0, 0, 0, 0)


def balance(hosts: Sequence[Host], rules: Sequence[Rule], policy: Policy) -> Steps:
    """Return the migrations that improve the cluster."""
    steps, count = Steps(policy), -1
    hosts = [host for host in hosts if host.state == UP]
    while len(steps.done) != count:
        count = len(steps.done)
        _repair(hosts, rules, steps)
        for host in hosts if policy.name != NONE else ():
            _relieve(host, hosts, steps)
        if policy.name in (EVEN, EVEN_COUNT):
            _even_out(hosts, steps)
        elif policy.name == POWER_SAVING:
            consolidate(hosts, steps)
    steps.shorten()
    return steps


def _loads(vms: Sequence[Vm]) -> list[Load]:
    """Return the groups of these VMs that are complete, and on hosts that can give them up."""
    return [
        _load(group)
        for group in groups_of(vms)
        if len(group) == len(group[0].group) and all(vm.host and vm.host.state in (UP, "maintenance") for vm in group)
    ]


def _movable(host: Host) -> list[Load]:
    """Return the running groups of a host, without VMs that are pinned to it."""
    return [load for load in _loads([vm for vm in host.vms.values() if vm.pins != {host.name}]) if load.running]


def _load(group: Group) -> Load:
    memory, cpu, running = (sum(getattr(vm, name) for vm in group) for name in ("memory", "cpu", "running"))
    local = 0
    for vm in group:
        pools = (vm.host and vm.host.pools) or {}
        local += sum(size for name, size in vm.disks.items() if name in pools and not pools[name].shared)
    return Load(group, memory, cpu, running, memory + _DISK_COST * local)


def _best_elsewhere(group: Group, hosts: Sequence[Host], policy: Policy) -> tuple[Host | None, float]:
    """Return the best host that does not have the whole group, and the change in the breaches of soft rules there."""
    sources, before, choice = [vm.host for vm in group], penalty_of(group), Choice()
    put(group, None)
    for host in hosts:
        if any(source is not host for source in sources):
            choice.examine(group, host, policy)
    for vm, source in zip(group, sources):
        vm.put(source)
    best = choice.best
    return best, choice.scores[best].penalty - before if best else 0


def _repair(hosts: Sequence[Host], rules: Sequence[Rule], steps: Steps) -> None:
    """Move the cheapest VMs that break a rule: hard rules first, and soft ones only if fewer are broken then."""
    for rule in sorted(rules, key=lambda rule: (not rule.hard, -rule.priority, rule.name)):
        vms = list({member: None for vm in breakers(rule) for member in vm.group})
        for load in sorted(_loads(vms), key=lambda load: load.cost):
            if not set(load.group).isdisjoint(breakers(rule)):
                target, change = _best_elsewhere(load.group, hosts, steps.policy)
                if target and (rule.hard or change < 0):
                    steps.move(load.group, target, f"it breaks rule '{rule.name}'")


def _overload(host: Host, policy: Policy) -> tuple[str, str]:
    """Return the resource that a host lacks, and the reason for a move."""
    filters = dict(policy.filters)
    if "memory" in filters and host.memory_used > host.memory:
        return "memory", f"the VMs of {host.name} have {100 * host.memory_used / host.memory:.0f} % of its memory"
    if "load" in filters and host.cpu_load > policy.high_utilization:
        return "cpu", f"the CPU load of {host.name} is {host.cpu_load:.0f} %, above {policy.high_utilization} %"
    return "", ""


def _relieve(host: Host, hosts: Sequence[Host], steps: Steps) -> None:
    """Move the VMs that free the most for their cost, while a host is overloaded."""
    resource = _overload(host, steps.policy)[0]
    loads = [load for load in _loads(list(host.vms.values())) if getattr(load, resource)] if resource else []
    for load in sorted(loads, key=lambda load: -getattr(load, resource) / (load.cost or 1)):
        current, reason = _overload(host, steps.policy)
        target, change = _best_elsewhere(load.group, hosts, steps.policy) if current == resource else (None, 0)
        # Otherwise, the repair of the soft rule would move the VM back.
        if target and change <= 0:
            steps.move(load.group, target, reason)


def _level(host: Host, policy: Policy, more: Load = _NOTHING, less: Load = _NOTHING) -> float:
    if policy.name == EVEN_COUNT:
        return host.running + more.running - less.running
    return host.load(more.memory - less.memory, more.cpu - less.cpu)


def _even_out(hosts: Sequence[Host], steps: Steps) -> None:
    """Take VMs from the highest host that can give any, until none can."""
    policy = steps.policy

    def key(host: Host) -> tuple[float, str]:
        return _level(host, policy), host.name

    ranking = sorted(hosts, key=key)
    while len(ranking) > 1:
        source = ranking.pop()
        targets = [host for host in ranking[:SMALL] if _differ(source, host, policy)]
        leaving = _movable(source) if targets else []
        # A swap needs two migrations, so it is the last resort.
        tries = ((host, swap) for swap in (False, True)[: 1 + (len(hosts) <= SMALL)] for host in targets)
        target = next((host for host, swap in tries if _trade(source, host, leaving, swap, steps)), None)
        if target:
            ranking.remove(target)
            insort(ranking, source, key=key)
            insort(ranking, target, key=key)


def _differ(source: Host, target: Host, policy: Policy) -> bool:
    high, low = _level(source, policy), _level(target, policy)
    if policy.name == EVEN_COUNT:
        return high >= policy.high_vm_count and high - low >= policy.migration_threshold
    return high - low > policy.max_spread


def _offers(
    source: Host, target: Host, leaving: Sequence[Load], swap: bool, policy: Policy
) -> Iterator[tuple[float, Load, Load]]:
    """Yield the trades that are worth it. The gain is by how much both the higher level and the difference fall."""
    high, low = _level(source, policy), _level(target, policy)
    coming = _movable(target) if swap else [_NOTHING]
    for out in leaving if not swap or len(leaving) * len(coming) <= _MOST_SWAPS else ():
        for back in coming:
            one, other = _level(source, policy, back, out), _level(target, policy, out, back)
            gain = min(high - max(one, other), high - low - abs(one - other))
            net = gain - policy.migration_cost * 100 * (out.cost + back.cost) / source.memory
            if gain > 1e-9 and (policy.name == EVEN_COUNT or net >= policy.min_gain):
                yield net, out, back


def _trade(source: Host, target: Host, leaving: Sequence[Load], swap: bool, steps: Steps) -> bool:
    """Make the best trade between two hosts that the filters and the soft rules allow."""
    policy, length = steps.policy, len(steps.done)
    what, unit = ("number of VMs", "") if policy.name == EVEN_COUNT else ("load", " %")
    high, low = (f"{_level(host, policy):.0f}{unit} on {host.name}" for host in (source, target))
    reason = f"the {what} is {high}, and {low}"
    for _net, out, back in sorted(_offers(source, target, leaving, swap, policy), key=lambda offer: -offer[0]):
        moves = [(out.group, target, reason), *([(back.group, source, f"a swap; {reason}")] if swap else [])]
        vms = [*out.group, *back.group]
        penalty = penalty_of(vms)
        for order in (moves, moves[::-1])[: 1 + swap]:
            if all(steps.move(*move) for move in order) and penalty_of(vms) <= penalty:
                return True
            steps.undo(length)
    return False

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The moves that a cluster needs, whatever they cost: for broken rules, and for overloaded hosts."""

from __future__ import annotations

from collections.abc import Sequence

from .choice import SMALL, Choice, penalty_of, refusal
from .loads import load_of, loads_of, movable
from .model import UP, Group, Host, Rule, put
from .policy import Policy
from .rules import breakers
from .steps import Steps

# Of a host, so many groups are tried to make room.
_MOST_EVICTIONS = 16


def _best_elsewhere(group: Group, hosts: Sequence[Host], policy: Policy) -> tuple[Host | None, float]:
    """Return the best host that does not have the whole group, and the change in the breaches of soft rules there.

    A group that is on several hosts is joined where the least has to move.
    """
    sources, before, choice = [vm.host for vm in group], penalty_of(group), Choice()
    saved = {host: load_of([vm for vm in group if vm.host is host]).cost for host in sources}
    put(group, None)
    for host in hosts:
        if any(source is not host for source in sources):
            choice.examine(group, host, policy)
    for vm, source in zip(group, sources):
        vm.put(source)
    scores = choice.scores
    best = min(scores, key=lambda host: (scores[host].penalty, -saved.get(host, -1), scores[host]), default=None)
    return best, scores[best].penalty - before if best else 0


def repair(hosts: Sequence[Host], rules: Sequence[Rule], steps: Steps) -> None:
    """Move the VMs that break a rule: hard rules first, and soft ones only if fewer are broken then.

    The VM whose move is best for the soft rules goes first, and else the cheapest.
    """
    policy = steps.policy
    for rule in sorted(rules, key=lambda rule: (not rule.hard, -rule.priority, rule.name)):
        loads = loads_of(list({member: None for vm in breakers(rule) for member in vm.group}))
        loads.sort(key=lambda load: (_soft_change(load.group, rule, hosts, policy), load.cost))
        reason = f"it breaks rule '{rule.name}'"
        for load in loads:
            if not set(load.group).isdisjoint(breakers(rule)):
                target, change = _best_elsewhere(load.group, hosts, policy)
                if target and (rule.hard or change < 0):
                    steps.move(load.group, target, reason)
        for load in loads if rule.hard else ():
            if not set(load.group).isdisjoint(breakers(rule)):
                _make_room(load.group, hosts, steps, reason)


def _soft_change(group: Group, broken: Rule, hosts: Sequence[Host], policy: Policy) -> float:
    has_soft_rules = any(not rule.hard and rule is not broken for vm in group for rule in vm.rules)
    return _best_elsewhere(group, hosts, policy)[1] if has_soft_rules else 0


def _make_room(group: Group, hosts: Sequence[Host], steps: Steps, reason: str) -> None:
    """Move a group to a host after others have left it: one of them if that is enough, and else the largest."""
    length, why = len(steps.done), f"it makes room for {group[0].name}"
    targets = (host for host in hosts if any(vm.host is not host for vm in group))
    for target in sorted(targets, key=lambda host: (host.load(), host.name))[:SMALL]:
        others = sorted((load for load in movable(target) if load.group[0] not in group), key=lambda load: load.cost)
        if not _fits_without(group, target, [vm for load in others for vm in load.group], steps.policy):
            continue
        for leaving in (*([load] for load in others[:_MOST_EVICTIONS]), others[::-1][:_MOST_EVICTIONS]):
            for load in leaving:
                host = _best_elsewhere(load.group, hosts, steps.policy)[0]
                if host and steps.move(load.group, host, why) and steps.move(group, target, reason):
                    return
            steps.undo(length)


def _fits_without(group: Group, target: Host, others: Group, policy: Policy) -> bool:
    places = [(vm, vm.host) for vm in (*group, *others)]
    put([*group, *others], None)
    fits = not refusal(group, target, policy)
    for vm, host in places:
        vm.put(host)
    return fits


def _overload(host: Host, policy: Policy) -> tuple[str, str]:
    """Return the resource that a host lacks, and the reason for a move."""
    filters, vcpus = dict(policy.filters), policy.vcpu_to_physical_cpu_ratio * host.cpus
    if "memory" in filters and host.memory_used > host.memory:
        return "memory", f"the VMs of {host.name} have {100 * host.memory_used / host.memory:.0f} % of its memory"
    if "cpus" in filters and 0 < vcpus < host.vcpus:
        return "vcpus", f"the VMs of {host.name} have {host.vcpus} vCPUs, and the limit is {vcpus:g}"
    if "load" in filters and host.cpu_load > policy.high_utilization:
        return "cpu", f"the CPU load of {host.name} is {host.cpu_load:.0f} %, above {policy.high_utilization} %"
    return "", ""


def overloads(hosts: Sequence[Host], policy: Policy) -> list[str]:
    """Return a warning for each host that is above a limit."""
    reasons = {host.name: _overload(host, policy)[1] for host in hosts if host.state == UP}
    return [f"{name} stays overloaded: {reason}." for name, reason in reasons.items() if reason]


def relieve(host: Host, hosts: Sequence[Host], steps: Steps) -> None:
    """Move the VMs that free the most for their cost, while a host is overloaded.

    A soft rule only gives way if nothing else helps, and not for the CPU load, which can fall again by itself.
    """
    resource = _overload(host, steps.policy)[0]
    for breaks_rules in (False, resource != "cpu") if resource else ():
        loads = [load for load in loads_of(list(host.vms.values())) if getattr(load, resource)]
        for load in sorted(loads, key=lambda load: -getattr(load, resource) / (load.cost or 1)):
            current, reason = _overload(host, steps.policy)
            if current != resource:
                return
            target, change = _best_elsewhere(load.group, hosts, steps.policy)
            if target and (change <= 0 or breaks_rules):
                steps.move(load.group, target, reason)

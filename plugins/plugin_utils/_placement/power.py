# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Power saving: empty hosts with a low load, and choose the hosts that are switched off and on."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations, islice

from .choice import SMALL, Chooser, penalty_of
from .model import OFF, UNREACHABLE, UP, Host, groups_of, names_of, put
from .placing import pack, place
from .policy import Policy
from .reserve import losses
from .steps import Step, Steps

# Limits of the search for a regrouping.
_MOST_REGROUPED, _MOST_CHOICES, _REGROUPING_STEPS = 100, 8, 5000


def can_switch(host: Host) -> bool:
    return bool(host.entry.get("power_management"))


def _always_on(hosts: Sequence[Host]) -> set[Host]:
    """Return the hosts that are filled, and never emptied. If no host can be switched, the operator may switch any."""
    return {host for host in hosts if not can_switch(host)} if any(map(can_switch, hosts)) else set()


def consolidate(hosts: Sequence[Host], steps: Steps) -> None:
    """Empty the hosts up to low_utilization, the smallest and emptiest first. A host gives all its VMs, or none."""
    policy, count = steps.policy, len(steps.done)
    fixed = _always_on(hosts)
    used = [host for host in hosts if host.vms or host in fixed]
    chooser = Chooser(used, policy)
    for host in sorted(set(used) - fixed, key=lambda host: (host.memory, host.load(), host.name)):
        vms, load = list(host.vms.values()), host.load()
        if load > policy.low_utilization or any(member.host is not host for vm in vms for member in vm.group):
            continue
        penalty, host.state = penalty_of(vms), OFF
        chooser.put(vms, None)
        place(vms, chooser)
        targets = [(group, group[0].host) for group in groups_of(vms)]
        is_good = all(vm.host for vm in vms) and penalty_of(vms) <= penalty
        chooser.put(vms, host)
        length, reason = (
            len(steps.done),
            f"the load of {host.name} is {load:.0f} %, not above {policy.low_utilization} %",
        )
        is_good = is_good and all(target and steps.move(group, target, reason) for group, target in targets)
        if not is_good:
            steps.undo(length)
            host.state = UP
        for group, _target in targets:
            chooser.put(group, group[0].host)
    for host in used:
        host.state = UP
    if len(hosts) <= SMALL and len(steps.done) == count:
        _regroup(hosts, steps)


def _regroup(hosts: Sequence[Host], steps: Steps) -> None:
    """Save one of the hosts with a low load by also moving other VMs, or by using a larger host that is empty."""
    policy, vms = steps.policy, [vm for host in hosts for vm in host.vms.values()]
    groups = groups_of(vms)
    fixed = _always_on(hosts)
    low = [host for host in hosts if host not in fixed and (not host.vms or host.load() <= policy.low_utilization)]
    count = sum(bool(host.vms) for host in low) - 1
    if count < 0 or len(vms) > _MOST_REGROUPED or any(vm.host is not g[0].host for g in groups for vm in g):
        return
    sources, penalty = [group[0].host for group in groups], penalty_of(vms)
    low.sort(key=lambda host: (-host.memory, not host.vms, host.name))
    for chosen in islice(combinations(low, count), _MOST_CHOICES):
        kept, length = [host for host in hosts if host in chosen or host not in low], len(steps.done)
        put(vms, None)
        targets = pack(groups, sources, kept, policy, _REGROUPING_STEPS)
        for group, source in zip(groups, sources):
            put(group, source)
        reason = f"all VMs fit on {names_of(kept)}"
        wanted = [Step(group, (), target, reason) for group, target in zip(groups, targets) if target]
        if wanted and steps.reach(wanted, hosts) and penalty_of(vms) <= penalty:
            return
        steps.undo(length)


def switch(hosts: Sequence[Host], policy: Policy) -> tuple[list[Host], list[Host]]:
    """Return the empty hosts that are switched off, and the hosts that are switched on to have a reserve."""
    before = {host: host.state for host in hosts}
    candidates = sorted(filter(can_switch, hosts), key=lambda host: (host.memory, host.name))
    for host in (host for host in reversed(candidates) if host.state == OFF):
        host.state = OFF if _suffice(hosts, policy) else UP
    for host in (host for host in candidates if before[host] == UP and not host.vms):
        host.state = OFF
        host.state = OFF if _suffice(hosts, policy) else UP
    changed = [host for host in hosts if host.state != before[host]]
    return [host for host in changed if host.state == OFF], [host for host in changed if host.state == UP]


def _suffice(hosts: Sequence[Host], policy: Policy) -> bool:
    """Return whether the hosts that are on have the quorum, the reserve, and room for the load."""
    up = [host for host in hosts if host.state == UP]
    votes = sum(host.state not in (OFF, UNREACHABLE) for host in hosts)
    is_overloaded = any(host.cpu_load > policy.high_utilization or host.memory_used > host.memory for host in up)
    return (
        bool(up)
        and (2 * votes > len(hosts) or not policy.keep_quorum)
        and sum(not host.vms for host in up) >= max(policy.hosts_in_reserve, is_overloaded)
        and not (policy.ha_reservation and losses(hosts, policy))
    )

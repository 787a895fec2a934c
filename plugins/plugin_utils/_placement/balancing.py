# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Balancing: repair broken rules, relieve overloaded hosts, and follow the policy, until no move is worth it.

The plan ends in a state in which the same search finds nothing, so a second run moves nothing.
"""

from __future__ import annotations

from bisect import insort
from collections.abc import Callable, Iterator, Sequence
from itertools import count

from .choice import SMALL, penalty_of
from .loads import NOTHING, Load, movable
from .model import UP, Host, Rule
from .policy import EVEN, EVEN_COUNT, NONE, POWER_SAVING, Policy
from .power import consolidate
from .repair import relieve, repair
from .reserve import losses
from .steps import Steps

_MOST_SWAPS, _MOST_RESERVE_CHECKS = 400, 100
# Returns whether the state after a trade is acceptable.
Guard = Callable[[], bool]


def balance(hosts: Sequence[Host], rules: Sequence[Rule], policy: Policy) -> Steps:
    """Return the migrations that improve the cluster."""
    steps, length = Steps(policy), -1
    up = [host for host in hosts if host.state == UP]
    while len(steps.done) != length:
        length = len(steps.done)
        repair(up, rules, steps)
        for host in up if policy.name != NONE else ():
            relieve(host, up, steps)
        if policy.name in (EVEN, EVEN_COUNT):
            _even_out_with_reserve(up, hosts, steps)
        elif policy.name == POWER_SAVING:
            consolidate(up, steps)
    steps.shorten()
    return steps


def _even_out_with_reserve(up: Sequence[Host], hosts: Sequence[Host], steps: Steps) -> None:
    """The reserve takes long to check, so single trades are only checked if all of them together would cost it."""

    def homeless() -> int:
        found = losses(hosts, steps.policy) if steps.policy.ha_reservation else []
        return sum(len(vms) for _host, vms in found)

    length, before, checks = len(steps.done), homeless(), count()
    _even_out(up, steps, lambda: True)
    if len(steps.done) > length and homeless() > before:
        steps.undo(length)
        _even_out(up, steps, lambda: next(checks) < _MOST_RESERVE_CHECKS and homeless() <= before)


def _level(host: Host, policy: Policy, more: Load = NOTHING, less: Load = NOTHING) -> float:
    if policy.name == EVEN_COUNT:
        return host.running + more.running - less.running
    return host.load(more.memory - less.memory, more.cpu - less.cpu)


def _even_out(hosts: Sequence[Host], steps: Steps, guard: Guard) -> None:
    """Take VMs from the highest host that can give any, until none can."""
    policy = steps.policy

    def key(host: Host) -> tuple[float, str]:
        return _level(host, policy), host.name

    ranking = sorted(hosts, key=key)
    while len(ranking) > 1:
        source = ranking.pop()
        targets = [host for host in ranking[:SMALL] if _differ(source, host, policy)]
        leaving = movable(source) if targets else []
        # A swap needs two migrations, so it is the last resort.
        tries = ((host, swap) for swap in (False, True)[: 1 + (len(hosts) <= SMALL)] for host in targets)
        target = next((host for host, swap in tries if _trade(source, host, leaving, swap, steps, guard)), None)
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
    coming = movable(target) if swap else [NOTHING]
    for out in leaving if not swap or len(leaving) * len(coming) <= _MOST_SWAPS else ():
        for back in coming:
            one, other = _level(source, policy, back, out), _level(target, policy, out, back)
            gain = min(high - max(one, other), high - low - abs(one - other))
            net = gain - policy.migration_cost * 100 * (out.cost + back.cost) / source.memory
            if gain > 1e-9 and (policy.name == EVEN_COUNT or net >= policy.min_gain):
                yield net, out, back


def _trade(source: Host, target: Host, leaving: Sequence[Load], swap: bool, steps: Steps, guard: Guard) -> bool:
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
            if all(steps.move(*move) for move in order) and penalty_of(vms) <= penalty and guard():
                return True
            steps.undo(length)
    return False

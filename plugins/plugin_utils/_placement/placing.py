# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Place many VMs at once: the largest first, in other orders if one is left over, and then with a more even load."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import combinations, product
from random import Random

from .choice import SMALL, Choice, Chooser, penalty_of, refusal
from .model import UP, Group, Host, Vm, groups_of, put
from .policy import Policy

# Limits of the searches, in examined hosts. They count steps and not time, so each machine gives the same plan.
_PACKING_STEPS, _EVENING_STEPS = 40_000, 30_000
# A spread of load in points that is not worth a further search.
_EVEN_ENOUGH = 3
# Up to this number of placements, all are tried. With few VMs, single moves and swaps often lead nowhere.
_ALL_WAYS = 8192


def place(vms: Sequence[Vm], chooser: Chooser, steps: int = _PACKING_STEPS) -> list[tuple[Group, Choice]]:
    """Put VMs that are on no host on the hosts of the chooser. Those that fit nowhere stay on none.

    Return the choices of the first attempt. They explain the VMs that are left over.
    """
    groups, choices = groups_of(vms), []
    groups.sort(key=lambda group: not any(vm.pins or vm.devices for vm in group))
    for group in groups:
        choices.append((group, chooser.choose(group)))
        chooser.put(group, choices[-1][1].best)
    if not all(vm.host for vm in vms):
        first = [group[0].host for group in groups]
        for group in groups:
            chooser.put(group, None)
        homes = [None if group[0].is_lost else group[0].origin for group in groups]
        for group, host in zip(groups, pack(groups, homes, chooser.hosts, chooser.policy, steps) or first):
            chooser.put(group, host)
    return choices


def pack(
    groups: Sequence[Group], homes: Sequence[Host | None], hosts: Sequence[Host], policy: Policy, steps: int
) -> list[Host | None]:
    """Return a host for each group, or [] if no attempt fits all. A group that is left over comes earlier next time.

    The groups are on no host before and after. The first attempts leave each in its home.
    """
    hosts = [host for host in hosts if host.state == UP]
    room = sum(max(host.memory - host.memory_used, 0) for host in hosts)
    if "memory" in dict(policy.filters) and sum(vm.memory for group in groups for vm in group) > room:
        return []
    order, random = list(range(len(groups))), Random(0)
    for attempt in range(max(1, steps // (len(groups) * len(hosts) or 1) // (1 + len(hosts) // SMALL * 50))):
        # The fullest host first leaves the largest gaps. Chance gets around the cases in which that fails.
        noise, loyalty = 60 * (attempt % 3), max(0, 200 - 10 * attempt)
        for position, number in enumerate(order):
            home = homes[number]
            ranked = sorted(hosts, key=lambda host: noise * random.random() - host.load() - loyalty * (host is home))
            if all(refusal(groups[number], host, policy) for host in ranked):
                order.insert(random.randrange(position or 1), order.pop(position))
                break
        found = [group[0].host for group in groups]
        for group in groups:
            put(group, None)
        if all(found) or not any(found):
            return found if all(found) else []
    return []


class Evener:
    """Moves and swaps groups that were just placed, to keep more soft rules, and then to lower the spread of load."""

    def __init__(self, groups: Sequence[Group], hosts: Sequence[Host], policy: Policy) -> None:
        self._groups, self._policy = groups, policy
        self._hosts = [host for host in hosts if host.state == UP]
        self._steps, self._penalty = _EVENING_STEPS, 0.0

    def run(self) -> None:
        """Search from the current places, and then from places that chance has changed. Keep the best."""
        random, best = Random(0), self._descend()
        if best[1] > _EVEN_ENOUGH and len(self._hosts) ** len(self._groups) <= _ALL_WAYS:
            for hosts in product(self._hosts, repeat=len(self._groups)):
                best = self._cost() if self._try(list(zip(self._groups, hosts)), best) else best
            return
        places = [group[0].host for group in self._groups]
        for attempt in range(200):
            if best[1] <= _EVEN_ENOUGH or self._steps <= 0:
                break
            if attempt % 4 == 3:
                self._scatter(random)
            self._shake(random)
            if (cost := self._descend()) < best:
                best, places = cost, [group[0].host for group in self._groups]
        for group, host in zip(self._groups, places):
            put(group, host)

    def _shake(self, random: Random) -> None:
        for _change in range(4):
            group, other = random.choice(self._groups), random.choice(self._groups)
            if not self._try([(group, random.choice(self._hosts))], None):
                self._try([(group, other[0].host), (other, group[0].host)] if group is not other else [], None)

    def _scatter(self, random: Random) -> None:
        """Put most groups on any hosts with room. VMs that hard rules keep apart can only change places all at once."""
        groups = random.sample(self._groups, len(self._groups) * 3 // 4)
        origins = [group[0].host for group in groups]
        for group in groups:
            put(group, None)
        for group in groups:
            self._steps -= 1
            for host in random.sample(self._hosts, len(self._hosts)):
                if not refusal(group, host, self._policy):
                    break
        change = [(group, group[0].host) for group in groups]
        for group, origin in zip(groups, origins):
            put(group, origin)
        self._try(change, None)

    def _cost(self) -> tuple[float, float, float]:
        loads = [host.load() for host in self._hosts]
        mean = sum(loads) / len(loads)
        spread = round(max(loads) - min(loads), 6)
        return round(self._penalty, 6), spread, round(sum((load - mean) ** 2 for load in loads), 6)

    def _changes(self) -> Iterator[Sequence[tuple[Group, Host | None]]]:
        yield from ([(group, host)] for group in self._groups for host in self._hosts if host is not group[0].host)
        for one, other in combinations(self._groups, 2):
            if one[0].host is not other[0].host:
                yield [(one, other[0].host), (other, one[0].host)]

    def _descend(self) -> tuple[float, float, float]:
        cost, before = self._cost(), None
        while cost != before:
            before = cost
            for change in self._changes():
                if self._steps <= 0:
                    return cost
                cost = self._cost() if self._try(change, cost) else cost
        return cost

    def _try(self, change: Sequence[tuple[Group, Host | None]], limit: tuple[float, float, float] | None) -> bool:
        """Make a change if the filters allow it, and if it costs less than `limit`."""
        self._steps -= 1
        vms = [vm for group, _host in change for vm in group]
        origins, penalty, own = [vm.host for vm in vms], self._penalty, penalty_of(vms)
        put(vms, None)
        if not any(host is None or refusal(group, host, self._policy) for group, host in change):
            self._penalty += penalty_of(vms) - own
            if limit is None or self._cost() < limit:
                return True
        for vm, host in zip(vms, origins):
            vm.put(host)
        self._penalty = penalty
        return False


def _keep_soft_rules(groups: Sequence[Group], chooser: Chooser) -> None:
    """Choose again for the groups that break a soft rule. A later VM may have had no other host than theirs."""
    for group in groups:
        host, penalty = group[0].host, penalty_of(group)
        if penalty:
            chooser.put(group, None)
            choice = chooser.choose(group)
            best = choice.best
            chooser.put(group, best if best and choice.scores[best].penalty < penalty else host)


def place_well(vms: Sequence[Vm], hosts: Sequence[Host], policy: Policy) -> list[tuple[Group, Choice]]:
    """Place VMs, even out the load of a small cluster, and return choices that explain the final places."""
    choices = place(vms, Chooser(hosts, policy))
    if not all(vm.host for vm in vms):
        return choices
    loading = [group for group, _choice in choices if any(vm.running for vm in group)]
    if policy.evens_load and len(loading) > 1 and len(hosts) <= SMALL:
        Evener(loading, hosts, policy).run()
    else:
        _keep_soft_rules([group for group, _choice in choices], Chooser(hosts, policy))
    if all(group[0].host is choice.best for group, choice in choices):
        return choices
    chooser, final = Chooser(hosts, policy), []
    for group, _choice in choices:
        host = group[0].host
        chooser.put(group, None)
        final.append((group, chooser.choose(group)))
        chooser.put(group, host)
    return final

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The choice of a host for one group of VMs: filters remove hosts, soft rules and weights rank the others."""

from __future__ import annotations

from bisect import bisect_left, insort
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import chain, islice
from typing import Any, NamedTuple

from .model import ON_HOSTS, TOGETHER, UP, Group, Host, put
from .policy import Policy

# With more hosts than SMALL, the search for a VM ends when SHORTLIST of the best hosts can take it.
SMALL, SHORTLIST = 32, 8
Key = tuple[float, float, str]


class Score(NamedTuple):
    """Lower is better. The memory of all VMs, with the stopped ones, decides between equal hosts."""

    penalty: float
    weight: float
    defined: float
    name: str


def refusal(group: Group, host: Host, policy: Policy) -> str:
    """Put a group that is on no host on this one and return "", or return the first filter that objects, and why."""
    for vm in group:
        for name, check in policy.filters:
            if reason := check(vm, host, policy):
                put(group, None)
                return f"{name}: {reason}" if len(group) == 1 else f"{name}, for {vm.name}: {reason}"
        vm.put(host)
    return ""


def penalty_of(group: Group) -> float:
    """Return by how much the breaches of soft rules would fall without these VMs."""
    if not any(vm.rules for vm in group):
        return 0
    hosts, total = [vm.host for vm in group], 0.0
    put(group, None)
    for vm, host in zip(group, hosts):
        total += vm.penalty(host) if host else 0
        vm.put(host)
    return round(total, 6)


@dataclass
class Choice:
    """What each examined host would mean for a group."""

    scores: dict[Host, Score] = field(default_factory=dict)
    rejected: dict[str, str] = field(default_factory=dict)
    is_stopped: bool = False

    @property
    def best(self) -> Host | None:
        return min(self.scores, key=self.scores.__getitem__, default=None)

    def examine(self, group: Group, host: Host, policy: Policy) -> None:
        """Filter and weigh a host. The group is on no host before and after."""
        was_empty = not host.vms
        if reason := refusal(group, host, policy):
            self.rejected[host.name] = reason
            return
        self.is_stopped = policy.spreads(group)
        weight = host.defined if self.is_stopped else sum(policy.rate(host, was_empty).values())
        for name, rate in policy.own_weights.items():
            weight += policy.weights[name] * sum(rate(vm, host) for vm in group)
        self.scores[host] = Score(penalty_of(group), round(weight, 9), host.defined, host.name)
        put(group, None)

    def explain(self, host: Host | None, policy: Policy) -> dict[str, Any]:
        """Return the explanation of a result."""
        scores = {score.name: round(score.weight, 1) for score in sorted(self.scores.values())}
        reason = self._reason(host, policy) if host else "no host can take it"
        return {"host": host and host.name, "reason": reason, "scores": scores, "rejected": self.rejected}

    def _reason(self, host: Host, policy: Policy) -> str:
        own = self.scores.get(host)
        rival = min((score for other, score in self.scores.items() if other is not host), default=None)
        if own is None or (rival and rival < own):
            return "with the other VMs of this request, this gives the best result"
        if rival is None:
            return "no other host can take it"
        if own.penalty < rival.penalty:
            return f"it keeps soft rules better there than on {rival.name}"
        terms = " + ".join(name if factor == 1 else f"{factor:g} * {name}" for name, factor in policy.weights.items())
        terms = "the load with stopped VMs" if self.is_stopped else terms
        mine, theirs = (f"{round(score.weight, 1):g}" for score in (own, rival))
        if own.weight < rival.weight:
            return f"{terms} is {mine} there, and would be {theirs} on {rival.name}"
        tie = "its VMs have less of its memory" if own.defined < rival.defined else "its name comes first"
        return f"{terms or 'the score'} is {mine} as on {rival.name}, and {tie}"


class Ranking:
    """Hosts in the order of a key."""

    def __init__(self, hosts: Sequence[Host], key: Callable[[Host], Key]) -> None:
        self._key, self.keys = key, {host: key(host) for host in hosts}
        self.order = sorted((key, host) for host, key in self.keys.items())

    def update(self, hosts: Iterable[Host | None]) -> None:
        """Move hosts whose VMs have changed to their new places."""
        for host in hosts:
            if host is not None and host in self.keys:
                del self.order[bisect_left(self.order, (self.keys[host],))]
                self.keys[host] = self._key(host)
                insort(self.order, (self.keys[host], host))


class Chooser:
    """Chooses among hosts. All changes of their VMs must go through `put`, which keeps a large cluster ranked."""

    def __init__(self, hosts: Sequence[Host], policy: Policy) -> None:
        self.hosts, self.policy = hosts, policy
        self._is_large = len(hosts) > SMALL and not policy.own_weights
        ranked = [host for host in hosts if self._is_large and host.state == UP]
        self._rankings = (Ranking(ranked, self._key), Ranking(ranked, lambda host: (host.defined, 0, host.name)))

    def _key(self, host: Host) -> Key:
        return sum(self.policy.rate(host, not host.vms).values()), host.defined, host.name

    def put(self, group: Group, host: Host | None) -> None:
        """Move a group without checks."""
        changed = {host, *(vm.host for vm in group)}
        put(group, host)
        for ranking in self._rankings if self._is_large else ():
            ranking.update(changed)

    def choose(self, group: Group) -> Choice:
        """Return the choice for a group that is on no host."""
        choice = Choice()
        for host in self._promising(group) if self._is_large else ():
            if host not in choice.scores:
                choice.examine(group, host, self.policy)
            count = len(choice.scores)
            if count >= SMALL or (count >= SHORTLIST and min(choice.scores.values()).penalty == 0):
                break
        for host in () if choice.scores else self.hosts:
            choice.examine(group, host, self.policy)
        return choice

    def _promising(self, group: Group) -> Iterator[Host]:
        """Yield the hosts that rules ask for, and then the best ones. Those that are plainly full are left out."""
        memory, cpu = sum(vm.memory for vm in group), sum(vm.cpu for vm in group)
        pins, limit = group[0].pins, self.policy.high_utilization * 10
        wanted: set[Host] = set()
        for rule in (rule for vm in group for rule in vm.rules):
            wanted.update(rule.hosts if rule.type == ON_HOSTS else +rule.places if rule.type == TOGETHER else ())
        ranking = self._rankings[self.policy.spreads(group)]
        first = sorted(wanted & ranking.keys.keys(), key=ranking.keys.__getitem__)
        return (
            host
            for host in chain(islice(first, SMALL), (host for _key, host in ranking.order))
            if host.memory_used + memory <= host.memory and host.cpu_used + cpu <= limit * host.cpus
            if not pins or host.name in pins
        )

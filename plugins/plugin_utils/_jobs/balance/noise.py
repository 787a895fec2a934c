# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role cluster_balance: whether a plan is more than the noise of the measurements.

Only the decision to begin has a tolerance. The plan has none, so it ends far from the state that starts the next one.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace

from ..._placement.balancing import balance
from ..._placement.choice import SMALL
from ..._placement.model import CPU, Host, Rule, Vm, put
from ..._placement.policy import POWER_SAVING, Policy
from ..._placement.rules import breakers
from ..._placement.steps import Step, Steps

# The share of the available memory that may be noise.
_MEMORY_NOISE = 0.05


def is_certain(steps: Steps, vms: Sequence[Vm], rules: Sequence[Rule]) -> bool:
    """Return whether the steps repair a hard rule, or one would also be made if all measurements were against it."""
    done, broken = list(steps.done), _hard_breaches(rules)
    after = {host: host.load() for step in done for host in (*step.sources, step.target) if host}
    steps.undo(0)
    found = broken < _hard_breaches(rules)
    with _against(after, vms, done, steps.policy):
        found = found or any(_has_moves(hosts, steps.policy) for hosts in _partners(done, list(after)))
    for step in done:
        put(step.group, step.target)
    steps.done = done
    return found


def _hard_breaches(rules: Sequence[Rule]) -> int:
    return sum(len(breakers(rule)) for rule in rules if rule.hard)


def _partners(done: Sequence[Step], hosts: list[Host]) -> list[list[Host]]:
    """Return the hosts to try together: all, or in a large plan, each source with its destinations."""
    found: dict[Host, dict[Host, None]] = {}
    for step in done:
        for source in filter(None, step.sources):
            found.setdefault(source, {source: None})[step.target] = None
    return [hosts] if len(hosts) <= SMALL else list(map(list, found.values()))


def _has_moves(hosts: Sequence[Host], policy: Policy) -> bool:
    rules = {rule: None for host in hosts for vm in host.vms.values() for rule in vm.rules}
    # The plan keeps the reserve, which these hosts alone do not show.
    trial = balance(hosts, list(rules), replace(policy, ha_reservation=False))
    count = len(trial.done)
    trial.undo(0)
    return count > 0


@contextmanager
def _against(after: Mapping[Host, float], vms: Sequence[Vm], done: Sequence[Step], policy: Policy) -> Iterator[None]:
    """Allow only the planned moves, and make them less attractive. `after` is the planned load of their hosts."""
    points = policy.max_spread / 2
    saved_hosts = [(host, host.cpu_used, host.physical) for host in after]
    saved_vms = [(vm, vm.cpu, vm.pins) for vm in vms]
    for host, load in after.items():
        is_emptied = policy.name == POWER_SAVING and host.cpu_load <= policy.high_utilization
        sign = -1 if load < host.load() and not is_emptied else 1
        host.cpu_used = max(host.cpu_used + round(sign * points * host.cpus * CPU / 100), 0)
        if host.physical is not None:
            host.physical -= int(_MEMORY_NOISE * max(host.physical - host.memory_used, 0))
    for vm in vms:
        vm.pins = frozenset([vm.host.name if vm.host else ""])
        vm.cpu = max(vm.cpu - round(points / 2 * vm.vcpus * CPU / 100), 0)
    for step in done:
        for vm in step.group:
            vm.pins |= {step.target.name}
    yield
    for host, cpu, physical in saved_hosts:
        host.cpu_used, host.physical = cpu, physical
    for vm, cpu, pins in saved_vms:
        vm.cpu, vm.pins = cpu, pins

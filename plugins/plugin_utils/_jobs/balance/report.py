# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role cluster_balance: what a plan does and leaves undone, for people and as the result of the role."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from ..._cluster.tables import table
from ..._engine.picture import Cluster
from ..._placement.model import UP, names_of
from ..._placement.repair import overloads
from ..._placement.reserve import cure, losses
from ..._placement.rules import broken_rules
from .moves import Balance

_MOST_LINES = 100


def _first(lines: Sequence[str]) -> list[str]:
    more = [f"See cluster_balance_result for {len(lines) - _MOST_LINES} more."] * (len(lines) > _MOST_LINES)
    return [*lines[:_MOST_LINES], *more]


def notes_of(cluster: Cluster, found: Balance) -> list[str]:
    """Return the moves with their reasons, the load before and after them, and the problems that remain."""
    resumed = [
        f"{vm} moves from {ends[0]} to {ends[1]}: its migration was interrupted." for vm, ends in found.resumed.items()
    ]
    moves = [f"{move['vm']} moves from {move['from']} to {move['to']}: {move['reason']}." for move in found.moves]
    tolerance = ": the differences are within the tolerance of the measurement" * found.is_noise
    notes = _first([*resumed, *moves]) or [f"No VM moves{tolerance}."]
    if found.postponed:
        notes.append(f"Moves that wait for the next run, because of kvm_balance_max_moves: {found.postponed}.")
    notes += table(("host", "load", "CPU", "running VMs"), _rows(cluster, found))
    if cluster.silent:
        notes.append(f"Not read: {', '.join(cluster.silent)}. No VM moves from or to these hosts.")
    return [*notes, *_staying(found), *found.warnings, *_problems(found)]


def _rows(cluster: Cluster, found: Balance) -> Iterator[list[str]]:
    for host in (host for host in found.hosts if host.name in cluster.hosts):
        values = zip(found.before[host], (host.load(), host.cpu_load, host.running), (" %", " %", ""))
        cells = [" -> ".join(dict.fromkeys((f"{old:.0f}", f"{new:.0f}"))) + unit for old, new, unit in values]
        yield [host.name if host.state == UP else f"{host.name} ({host.state})", *cells]


def _reasons(found: Balance) -> dict[str, str]:
    """Return why VMs that do not move are limited."""
    limits = {name: limit.reason for name, limit in found.limits.items() if name not in found.resumed}
    return {vm.name: limits[vm.name] for vm in found.vms if vm.name in limits and vm.host is vm.origin}


def _staying(found: Balance) -> Iterator[str]:
    reasons = _reasons(found)
    for reason in sorted(set(reasons.values())):
        yield f"Not moved ({reason}): {names_of([vm for vm in found.vms if reasons.get(vm.name) == reason])}."
    yield from _first([f"Planned without this move: {min(vm.refusals.items())[1]}" for vm in found.vms if vm.refusals])


def _problems(found: Balance) -> Iterator[str]:
    advice = "run the playbook again" if found.postponed else "no possible move repairs it"
    for rule in broken_rules(found.rules):
        places = ", ".join(f"{vm} on {host}" for vm, host in rule["vms"].items())
        yield f"{'Hard' if rule['hard'] else 'Soft'} rule '{rule['rule']}' stays broken by {places}; {advice}."
    yield from overloads(found.hosts, found.policy)
    if found.policy.ha_reservation:
        for host, vms in losses(found.hosts, found.policy):
            yield f"No reserve: if {host.name} is lost, no host has room for {names_of(vms)}; {cure(host, vms)}."


def result_of(cluster: Cluster, found: Balance) -> dict[str, dict[str, Any]]:
    """Return the `load` of each host, the `moves` off it, and why its VMs `stay`."""
    result: dict[str, dict[str, Any]] = {}
    for host in (host for host in found.hosts if host.name in cluster.hosts):
        load = {"before": round(found.before[host][0], 1), "after": round(host.load(), 1)}
        result[host.name] = {"load": load, "moves": [], "stay": {}}
    for move in found.moves:
        result[move["from"]]["moves"].append(move)
    reasons = _reasons(found)
    for vm in (vm for vm in found.vms if vm.host is vm.origin and (vm.refusals or vm.name in reasons)):
        result[vm.entry["host"]]["stay"][vm.name] = reasons.get(vm.name) or min(vm.refusals.items())[1]
    return result

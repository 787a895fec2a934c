# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role cluster_balance: moves in waves. Those of a wave run at the same time, and each waits for those that it needs.

A move needs the earlier moves of its VM, and the earlier moves off its destination, which may have made its room.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import groupby
from typing import Any

from ....module_utils._core.facts import Facts
from ..._engine.picture import Cluster
from ..._engine.plan import Plan
from ..._engine.planner import Planner

Move = dict[str, Any]
DONE = "done"


def in_waves(moves: Sequence[Move]) -> list[Move]:
    """Return the moves with the number of their `wave`. Those of a step have the same one."""
    # The first wave after the moves so far, of each source and of each VM.
    hosts: dict[str, int] = {}
    vms: dict[str, int] = {}
    result = []
    for _step, found in groupby(moves, lambda move: move["step"]):
        group = list(found)
        wave = max(max(hosts.get(move["to"], 0), vms.get(move["vm"], 0)) for move in group)
        for move in group:
            hosts[move["from"]], vms[move["vm"]] = max(hosts.get(move["from"], 0), wave + 1), wave + 1
            result.append({**move, "wave": wave})
    return result


def direct(moves: Sequence[Move]) -> list[Move]:
    """Return one move for each VM, from its current host to its last one. Check mode cannot try a second move."""
    found: dict[str, Move] = {}
    for move in moves:
        found[move["vm"]] = {**move, "from": found.get(move["vm"], move)["from"], "step": 1, "wave": 0}
    return [move for move in found.values() if move["from"] != move["to"]]


def routes_of(pairs: Iterable[tuple[str, str]]) -> list[dict[str, Any]]:
    """Return the `names` for each `destination`, from pairs of VM and destination."""
    names: dict[str, dict[str, None]] = {}
    for vm, destination in pairs:
        names.setdefault(destination, {})[vm] = None
    return [{"destination": destination, "names": list(vms)} for destination, vms in names.items()]


def parts_of(cluster: Cluster, moves: Sequence[Move], wave: int = -1) -> dict[str, dict[str, Any]]:
    """Return the moves of each source, and its routes in a wave."""
    own: dict[str, list[Move]] = {name: [] for name in cluster.members}
    for move in moves:
        own[move["from"]].append(move)
    due = {name: [(m["vm"], m["to"]) for m in own[name] if m["wave"] == wave and "outcome" not in m] for name in own}
    return {name: {"moves": own[name], "routes": routes_of(due[name])} for name in own}


def route_results(result: Facts) -> Iterator[tuple[Facts, Facts]]:
    """Yield each route of a task with the result of kvm_migrate."""
    return ((item[item["ansible_loop_var"]], item) for item in result.get("results") or ())


def _outcomes(cluster: Cluster, name: str) -> Iterator[tuple[str, str]]:
    for route, result in route_results(cluster.hosts[name].results["migrations"]):
        moved, errors = {vm["name"] for vm in result.get("vms") or ()}, result.get("errors") or {}
        for vm in route["names"]:
            yield vm, DONE if vm in moved else errors.get(vm) or f"VM '{vm}' was not migrated: {result.get('msg')}"


def _settled(cluster: Cluster) -> list[Move]:
    """Return all moves. Those of earlier waves have an `outcome`, and so have those that need one that has failed."""
    wave = cluster.step["wave"]
    parts = cluster.first.results["wave" if wave else "plan"]["hosts"]
    outcomes = {name: dict(_outcomes(cluster, name)) for name in cluster.hosts if wave and parts[name]["routes"]}
    moves = sorted((dict(move) for name in cluster.members for move in parts[name]["moves"]), key=lambda m: m["step"])
    # The VMs that have not left a host, and those that have not reached their next one.
    hosts: dict[str, str] = {}
    vms: set[str] = set()
    for _step, found in groupby(moves, lambda move: move["step"]):
        group = list(found)
        cause = next(filter(None, (m["vm"] if m["vm"] in vms else hosts.get(m["to"]) for m in group)), "")
        for move in group:
            vm, source = move["vm"], move["from"]
            if move["wave"] < wave:
                move.setdefault("outcome", outcomes.get(source, {}).get(vm) or f"VM '{vm}': {source} did not answer.")
            elif cause:
                move.setdefault(
                    "outcome", f"VM '{vm}' was not moved to {move['to']}, because {cause} had to move first."
                )
            if move.get("outcome", DONE) != DONE:
                hosts.setdefault(source, vm)
                vms.add(vm)
    return moves


def plan_wave(cluster: Cluster) -> Plan:
    """Return the routes of each host in the wave of the step."""
    return Plan([], parts_of(cluster, _settled(cluster), cluster.step["wave"]))


def plan_end(cluster: Cluster) -> Plan:
    """Return the `message` of each host with moves that have failed."""
    messages: dict[str, list[str]] = {}
    for move in _settled(cluster):
        if move["outcome"] != DONE:
            messages.setdefault(move["from"], []).append(move["outcome"])
    return Plan([], {name: {"message": " ".join(dict.fromkeys(lines))} for name, lines in messages.items()})


WAVE = Planner(plan=plan_wave, role="cluster_balance")
FAILURES = replace(WAVE, plan=plan_end)

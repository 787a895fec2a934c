# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What evacuations and migrations have in common: the check of each destination, and the routes of the VMs."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from ....module_utils._core.facts import Facts
from ..._cluster.scheduling import host_entries, options_of, vm_entries
from ..._engine.picture import Cluster
from ..._engine.plan import Plan, Step
from ..._placement.model import UP
from ..._placement.requests import assign, homeless


class Move(NamedTuple):
    """The `vms` that leave a host for one of the `targets`.

    `departed` are the names of those that may have left. `rules` apply in addition to the affinity of the user.
    """

    vms: Sequence[Facts]
    targets: Sequence[str]
    departed: Collection[str]
    rules: Sequence[Facts] = ()


def check_steps(moves: Mapping[str, Move], following: Step, cluster: Cluster | None = None) -> Plan:
    """Return the plan in which the sources check their VMs against each target, before the `following` step.

    With `cluster`, a source first checks only the targets that its VMs would get, and the others after a refusal.
    """
    parts = {
        name: {"names": [vm["name"] for vm in move.vms], "targets": list(move.targets)} for name, move in moves.items()
    }
    sources = [name for name, part in parts.items() if all(part.values())]
    if cluster is None:
        return Plan([Step("roles/host_maintenance/tasks/check.yml", sources), following], parts)
    for name in sources:
        likely = _assign(cluster, {name: moves[name]}, {}).destinations.values()
        parts[name]["likely"] = sorted(set(likely)) or parts[name]["targets"]
    return Plan([Step("roles/host_maintenance/tasks/check_likely.yml", sources), following], parts)


class Choices(NamedTuple):
    """The destinations of VMs by name, the problems of those that no host can take, and the result of the planner."""

    destinations: dict[str, str]
    problems: dict[str, str]
    result: Facts

    def of(self, move: Move) -> Choices:
        """Return the part of one source."""
        names = {vm["name"] for vm in move.vms}
        destinations, problems = ({key: found[key] for key in found if key in names} for found in self[:2])
        return Choices(destinations, problems, self.result)


def choose(cluster: Cluster, moves: Mapping[str, Move]) -> Choices:
    """Plan the VMs of all sources together. What a target has answered to the check of a source is a filter."""
    errors = {}
    for source, move in moves.items():
        checks = cluster.hosts[source].results["checks"]["results"] if move.vms and move.targets else ()
        errors[source] = {check[check["ansible_loop_var"]]: check.get("errors", {}) for check in checks}
    return _assign(cluster, moves, errors)


def _assign(cluster: Cluster, moves: Mapping[str, Move], errors: Mapping[str, Facts]) -> Choices:
    """`errors` are by source, target, and VM."""
    hosts, vms = host_entries(cluster), vm_entries(cluster, moves)
    names, targets = set[str](), {name for move in moves.values() for name in move.targets}
    for source, move in moves.items():
        for name in (vm["name"] for vm in move.vms):
            names.add(name)
            vms[name]["refusals"] = {host: e[name] for host, e in errors.get(source, {}).items() if name in e}
    for name in targets:
        # VMs return to a host whose maintenance ends in the same run.
        hosts[name]["state"] = UP
    options = options_of(cluster, hosts, vms)
    rules = [*options["affinity"], *(rule for move in moves.values() for rule in move.rules)]
    result = assign({**options, "affinity": rules}, names, targets)
    found = result["explanations"]
    problems = {name: _problem(name, found[name]["rejected"]) for name in found if not found[name]["host"]}
    return Choices({name: found[name]["host"] for name in found if name not in problems}, problems, result)


def _problem(name: str, rejected: dict[str, str]) -> str:
    """Return why a VM has no destination. The answers of the hosts are complete sentences, with their cures."""
    answers = {host: text.partition(": ")[2] for host, text in rejected.items() if text.startswith("migration")}
    others = {host: text for host, text in rejected.items() if host not in answers}
    texts = [
        *dict.fromkeys(answers[host] for host in sorted(answers)),
        *([homeless(f"VM '{name}'", others)] if others else []),
    ]
    return " ".join(texts) or "No other host is available."


def routes(
    cluster: Cluster, move: Move, destinations: Mapping[str, str], excluded: Collection[str] = ()
) -> list[dict[str, Any]]:
    """Return the `names` for each `destination`.

    VMs that have already left are included, because kvm_migrate completes interrupted migrations.
    """
    arrived = {
        vm["name"]: name for name in move.targets for vm in cluster.hosts[name].vms if vm["name"] in move.departed
    }
    names: dict[str, list[str]] = {}
    for vm, destination in {**arrived, **destinations}.items():
        if vm not in excluded:
            names.setdefault(destination, []).append(vm)
    return [{"destination": destination, "names": vms} for destination, vms in names.items()]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What evacuations and migrations have in common: the check of each destination, and the routes of the VMs."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from .destinations import choose_destinations
from .picture import Cluster, Facts, Host
from .plan import Plan, Step


class Move(NamedTuple):
    """The `vms` that leave a host for one of the `targets`. `departed` are the names of those that may have left."""

    vms: Sequence[Facts]
    targets: Sequence[str]
    departed: Collection[str]


def check_steps(moves: Mapping[str, Move], planner: str) -> Plan:
    """Return the plan in which the sources check their VMs against each target, before the step of the next planner."""
    parts = {
        name: {"names": [vm["name"] for vm in move.vms], "targets": list(move.targets)} for name, move in moves.items()
    }
    return Plan([Step("check", (name for name, part in parts.items() if all(part.values()))), Step(planner)], parts)


def choose(cluster: Cluster, source: Host, move: Move) -> tuple[dict[str, str], dict[str, str]]:
    """Return the destinations of the VMs by name, and the problems of those that no host can take."""
    checks = source.results["checks"]["results"] if move.vms and move.targets else ()
    errors = {check[check["ansible_loop_var"]]: check.get("errors", {}) for check in checks}
    hosts = [cluster.hosts[name] for name in move.targets if name in errors]
    targets = {
        host.name: {"host": host.state["capacity"], "vms": host.vms, "errors": errors[host.name]} for host in hosts
    }
    return choose_destinations(move.vms, targets)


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

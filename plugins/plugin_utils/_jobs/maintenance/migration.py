# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point migrate of the role host_maintenance: selected VMs go to the best of the destinations."""

from __future__ import annotations

from dataclasses import replace

from ....module_utils._core.selection import words_of
from ..._cluster import scheduling
from ..._cluster.selection import names_by_host, play_selector, selection_of, silence_notes
from ..._engine.picture import Cluster
from ..._engine.plan import Plan, Step, refuse
from . import evacuation
from .moves import Move, check_steps, choose, routes


def _moves(cluster: Cluster) -> dict[str, Move]:
    """Return what each source migrates. VMs that are on one of the destinations stay there."""
    settings = cluster.settings
    selection, label = selection_of(settings["select"], settings["vms"], "kvm_migrate_vms")
    # That variable has never selected a tag, so the name of a VM is not ambiguous there.
    selector = play_selector(cluster) if settings["select"] else play_selector(cluster, bare=())
    wanted = words_of(settings["destinations"])
    unknown = [name for name in wanted if cluster.play.get(name) is None]
    if not selector.words(selection):
        refuse(["Set kvm_select (host_maintenance_vms for the role) to the VMs to migrate."])
    if unknown or not wanted:
        problem = f"Not found: {', '.join(unknown)}." if unknown else "The migration has no destination."
        variable = "kvm_migrate_destination (host_maintenance_destinations for the role)"
        refuse([f"{problem} Set {variable} to one or more of: {', '.join(cluster.hosts)}."])
    selected = names_by_host(cluster, selector.select(selection, label))
    departed = {name for names in selected.values() for name in names}
    targets = [name for name in wanted if name in cluster.hosts and not cluster.hosts[name].in_maintenance]
    return {
        name: Move([vm for vm in host.vms if vm["name"] in selected[name]], targets, departed)
        for name, host in cluster.hosts.items()
        if name not in wanted
    }


def plan_checks(cluster: Cluster) -> Plan:
    """Return the VMs that each host checks, with their possible destinations."""
    return check_steps(_moves(cluster), Step("roles/host_maintenance/tasks/migration.yml"))


def plan_migration(cluster: Cluster) -> Plan:
    """Return the routes of the VMs. Raise ValidationError if one of them has no destination."""
    moves = _moves(cluster)
    chosen = choose(cluster, moves)
    refuse(["These VMs cannot be migrated.", *chosen.problems.values()] if chosen.problems else [])
    parts = {name: {"routes": routes(cluster, move, chosen.of(move).destinations)} for name, move in moves.items()}
    # If the user has chosen the host, only overbooking is worth a note.
    is_chosen = len(words_of(cluster.settings["destinations"])) == 1
    obvious = {
        name for name, found in chosen.result["explanations"].items() if is_chosen and not found.get("overbooked")
    }
    notes = [*silence_notes(cluster), *scheduling.notes_of(chosen.result, obvious)]
    return Plan(
        [Step("roles/host_maintenance/tasks/move.yml", (name for name, part in parts.items() if part["routes"]))],
        parts,
        notes,
    )


CHECKS = replace(evacuation.CHECKS, plan=plan_checks, entry_point="migrate", check=scheduling.check)
MIGRATION = replace(CHECKS, plan=plan_migration)

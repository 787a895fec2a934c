# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role host_maintenance, for an upgrade: can each host be evacuated in its turn? Nothing is changed.

Each turn is planned with the VMs where they are now, because they return before the next one.
"""

from __future__ import annotations

from dataclasses import replace

from ....module_utils._core.facts import Facts
from ..._cluster import scheduling
from ..._engine.picture import ACTIVE, Cluster
from ..._engine.plan import Plan, Step, refuse
from . import evacuation
from .moves import Move, check_steps, choose


def _moves(cluster: Cluster) -> dict[str, Move]:
    hosts = [host for host in cluster.hosts.values() if evacuation.turn_of(host).get("evacuates")]
    return {host.name: evacuation.leaving(cluster, host) for host in hosts}


def plan_checks(cluster: Cluster) -> Plan:
    """Return the VMs that each host checks, with their possible destinations."""
    return check_steps(_moves(cluster), Step("roles/host_maintenance/tasks/rehearsal.yml"), cluster)


def plan_rehearsal(cluster: Cluster) -> Plan:
    """Return where the VMs would go. Raise ValidationError if one would stop the upgrade."""
    chosen = {name: choose(cluster, {name: move}) for name, move in _moves(cluster).items()}
    errors = evacuation.blocked(cluster, {name: found.problems for name, found in chosen.items()})
    plan: Plan[Facts] = Plan()
    members = []
    for name, (destinations, problems, result) in chosen.items():
        host = cluster.hosts[name]
        managed = evacuation.ha_vms(host)
        active = [vm["name"] for vm in host.vms if vm["state"] in ACTIVE]
        stuck = {vm: evacuation.strategy_of(host, vm) for vm in active if vm in problems}
        left = [vm for vm in stuck if stuck[vm] == "leave"]
        if left and evacuation.turn_of(host)["reboots"]:
            errors.append(
                f"{name} needs a reboot, but the strategy leave keeps {', '.join(left)} running there; set the "
                "strategy shut_down, or kvm_upgrade_reboot to never."
            )
        fates = {vm: "stay" if vm in left else "shut down during the update" for vm in stuck}
        fates |= {vm: "restart on another host" for vm in active if not managed.get(vm, {}).get("migrate", True)}
        plan.notes += [f"Turn of {name}: {note}" for note in scheduling.notes_of(result)]
        plan.notes += [f"Turn of {name}: {vm} cannot be migrated, and will {fates[vm]}." for vm in fates]
        if cluster.check_mode:
            plan.vms += [(vm, f"{name} -> {other} during the update") for vm, other in destinations.items()]
            plan.vms += [(vm, fates[vm]) for vm in fates if vm not in left]
        members += [name] if host.ha and managed.keys().isdisjoint(stuck) else []
    refuse(errors)
    plan.steps.append(Step("roles/host_maintenance/tasks/check_standby.yml", members))
    return plan


CHECKS = replace(evacuation.CHECKS, plan=plan_checks)
REHEARSAL = replace(CHECKS, plan=plan_rehearsal)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role host_maintenance: where the VMs of a host go, what happens to those that cannot go, and how they return.

The hosts first check their VMs against each possible destination. `plan_checks` prepares this for `plan_evacuation`.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from ....module_utils._core.facts import Facts
from ..._cluster import scheduling
from ..._cluster.loop_results import SKIPPED
from ..._engine.picture import ACTIVE, Cluster, Host
from ..._engine.plan import Plan, Reader, Step, check_is_on, read_state, refuse
from ..._engine.planner import Planner
from ..._placement.model import NOT_ON_HOSTS, ON_HOSTS
from .moves import Choices, Move, check_steps, choose, routes

# Soft rules in an upgrade. A migration to an older QEMU can fail, and VMs cannot return from one that stays newer.
_PREFERENCES = (("older", NOT_ON_HOSTS, 1000), ("newer", NOT_ON_HOSTS, 2), ("updated", ON_HOSTS, 1))


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    yield from scheduling.check(settings)
    if not set(map(str, settings["strategies"].values())) <= {"fail", "shut_down", "leave"}:
        yield "host_maintenance_strategies must contain fail, shut_down, or leave for each VM name."


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, its load, and its cluster for high availability."""
    # The result of the role on hosts that migrate nothing.
    result = {**SKIPPED, "results": []}
    return {**read_state(host, *scheduling.PARTS), "variables": {"host_maintenance_result": result}}


def _enters(cluster: Cluster) -> bool:
    return bool(cluster.settings["state"] == "maintenance")


def _record(host: Host) -> Mapping[str, Facts]:
    """Return the VMs that were on the host at the beginning, with their power state and their new host."""
    return (host.state["maintenance"] or {}).get("vms") or {}


def ha_vms(host: Host) -> dict[str, Facts]:
    """Return the running VMs with high availability."""
    return {name: vm for name, vm in host.ha.get("vms", {}).items() if vm["state"] != "stopped"}


def turn_of(host: Host) -> Facts:
    """Return the part of a host in an upgrade. It lists the hosts that are `updated`, and by their version of QEMU."""
    return host.settings["turn"] or {}


def _movable(host: Host) -> list[Facts]:
    """Return the VMs to migrate. Pacemaker restarts those with `migrate: false` on another host."""
    ha = ha_vms(host)
    return [vm for vm in host.vms if ha.get(vm["name"], {}).get("migrate", True)]


def _left(host: Host) -> set[str]:
    return {name for name, vm in _record(host).items() if vm["host"] != host.name}


def leaving(cluster: Cluster, host: Host) -> Move:
    """Return what a host migrates when it is taken out of service."""
    left, turn = _left(host), turn_of(host)
    shut_down = {vm["name"] for vm in _shut_down(host)} - left
    vms = [vm for vm in _movable(host) if vm["name"] not in shut_down]
    common = {"vms": [vm["name"] for vm in vms], "hard": False}
    rules = [
        {**common, "name": f"upgrade: {key} hosts", "type": kind, "hosts": turn[key], "priority": priority}
        for key, kind, priority in _PREFERENCES
        if turn.get(key)
    ]
    targets = [other.name for other in cluster.hosts.values() if other is not host and not other.in_maintenance]
    return Move(vms, targets, left, rules)


def _moves(cluster: Cluster, target: Host) -> dict[str, Move]:
    """Return what each source migrates. No VM returns from a newer QEMU."""
    if _enters(cluster):
        return {target.name: leaving(cluster, target)}
    left, excluded = _left(target), {target.name, *turn_of(target).get("newer", ())}
    sources = [host for host in cluster.hosts.values() if host.name not in excluded and host.settings["return_vms"]]
    return {h.name: Move([vm for vm in _movable(h) if vm["name"] in left], [target.name], left) for h in sources}


def _shut_down(host: Host) -> list[Facts]:
    """Return the stopped VMs of a host that ran before its maintenance."""
    return [
        vm for vm in host.vms if vm["state"] not in ACTIVE and _record(host).get(vm["name"], {}).get("state") in ACTIVE
    ]


def plan_checks(cluster: Cluster) -> Plan:
    """Return the VMs that each host checks, with their possible destinations. Other clusters are not changed."""
    name = cluster.settings["host"]
    variable = "host_maintenance_host (kvm_maintenance_host for the playbooks)"
    check_is_on(cluster, name)
    if name not in cluster.play:
        refuse([f"'{name or ''}' is not a host of this play. Set {variable} to one of: {', '.join(cluster.play)}."])
    if name not in cluster.members:
        return Plan()
    if name not in cluster.hosts:
        refuse([f"{name} did not answer, so its VMs cannot be migrated; bring it back, or recover its VMs."])
    host = cluster.hosts[name]
    # An upgrade evacuates each host, so checks of all destinations would grow with the square of the hosts.
    is_sparing = turn_of(host) and _enters(cluster)
    return check_steps(
        _moves(cluster, host),
        Step("roles/host_maintenance/tasks/evacuation.yml", is_second=bool(cluster.step)),
        cluster if is_sparing else None,
    )


def plan_evacuation(cluster: Cluster) -> Plan:
    """Return the steps of the maintenance. Raise ValidationError if a VM has no destination and no strategy."""
    target = cluster.hosts[cluster.settings["host"]]
    moves = _moves(cluster, target)
    together = choose(cluster, moves)
    chosen = {name: together.of(move) for name, move in moves.items()}
    rejections = {vm: found["rejected"].get(target.name, "") for vm, found in together.result["explanations"].items()}
    # A VM that a rule keeps from returning is where the user wants it.
    ruled = {vm: text for vm, text in rejections.items() if text.startswith("affinity")}
    problems = {
        name: {vm: found.problems[vm] for vm in found.problems if vm not in ruled} for name, found in chosen.items()
    }
    refuse(blocked(cluster, problems))
    if _enters(cluster):
        return _enter(cluster, target, moves[target.name], together)
    parts: dict[str, dict[str, Any]] = {
        name: {"routes": routes(cluster, moves[name], chosen[name].destinations)} for name in moves
    }
    plan = _leave(cluster, target, parts)
    plan.notes += [f"{vm} does not return to {target.name}, by filter {text}." for vm, text in ruled.items()]
    return plan


def strategy_of(host: Host, vm: str) -> str:
    """Return what happens to a VM that cannot be migrated."""
    strategies = {str(name): value for name, value in host.settings["strategies"].items()}
    return str(strategies.get(vm, host.settings["strategy"]))


def blocked(cluster: Cluster, problems: Mapping[str, Mapping[str, str]]) -> list[str]:
    """Return the error. A VM with high availability cannot be left on a host in standby, and need not return to it."""
    reasons = []
    for name, found in problems.items():
        host = cluster.hosts[name]
        for vm, reason in found.items():
            strategy = strategy_of(host, vm)
            is_blocked = _enters(cluster) and strategy != "shut_down" if vm in ha_vms(host) else strategy == "fail"
            reasons += [reason] if is_blocked else []
    advice = (
        "These VMs cannot be migrated. Correct the reasons, or set host_maintenance_strategies "
        "(kvm_maintenance_strategies for the playbooks) to shut them down or to leave them."
    )
    return [advice, *reasons] if reasons else []


def _enter(cluster: Cluster, host: Host, move: Move, chosen: Choices) -> Plan:
    """The state is written before VMs are migrated, so that an interrupted run can be completed or reverted."""
    record, ha, settings = _record(host), ha_vms(host), host.settings
    destinations, problems, result = chosen
    stop = {"state": "stopped", "timeout": settings["timeout"], "force": settings["force"]}
    power = [{"name": name, **stop} for name in sorted(problems) if strategy_of(host, name) == "shut_down"]
    current = {
        vm["name"]: {"host": destinations.get(vm["name"], host.name), "state": record.get(vm["name"], vm)["state"]}
        for vm in host.vms
    }
    # The cluster moves VMs with an affinity. kvm_migrate moves the others, because
    # Pacemaker restarts a VM if its migration fails.
    related = [
        (name, *vm["keep_with"], *vm["keep_apart"]) for name, vm in ha.items() if vm["keep_with"] or vm["keep_apart"]
    ]
    affine = {name for names in related for name in names} & ha.keys()
    part = {
        "routes": routes(cluster, move, destinations, affine),
        "power": power,
        "state": "maintenance",
        "vms": {**record, **current},
    }
    # The standby can only be simulated if no VM of the cluster is shut down before it.
    is_member, is_predictable = bool(host.ha), not any(vm["name"] in ha for vm in power)
    own, steps = [host.name], []
    if is_member and is_predictable:
        steps.append(Step("roles/host_maintenance/tasks/check_standby.yml", own))
    steps.append(Step("roles/host_maintenance/tasks/write_state.yml", own))
    if part["routes"]:
        steps.append(Step("roles/host_maintenance/tasks/move.yml", own))
    if power:
        steps.append(Step("roles/host_maintenance/tasks/power.yml", own))
    if is_member and (is_predictable or not cluster.check_mode):
        steps.append(Step("roles/host_maintenance/tasks/start_standby.yml", own))
    changes = [] if host.in_maintenance else [(host.name, "take out of service")]
    return Plan(steps, {host.name: part}, scheduling.notes_of(result, affine), changes)


def _leave(cluster: Cluster, host: Host, parts: dict[str, dict[str, Any]]) -> Plan:
    """The state is kept until all hosts have returned their VMs."""
    record, own = _record(host), [host.name]
    sources = [name for name, part in parts.items() if part["routes"]]
    power = [{"name": vm["name"], "state": record[vm["name"]]["state"]} for vm in _shut_down(host)]
    parts[host.name] = {"power": power, "state": "returning", "vms": record}
    steps = [Step("roles/host_maintenance/tasks/write_state.yml", own if host.state["maintenance"] else [])]
    if host.ha and not cluster.step.get("is_second"):
        # Afterwards, the cluster allows other VMs to return, so all hosts are read again.
        return Plan(
            [
                *steps,
                Step("roles/host_maintenance/tasks/end_standby.yml", own),
                Step("roles/host_maintenance/tasks/read_again.yml"),
            ],
            parts,
        )
    found = {vm["name"]: name for name, vm in cluster.vms() if vm["name"] in record}
    silent = set(cluster.silent) if host.settings["return_vms"] else set()
    is_missing = silent and any(vm not in found or record[vm]["host"] in silent for vm in _left(host))
    is_complete = bool(host.state["maintenance"]) and not is_missing
    stay = [
        (vm, f"stays on {name}, because {host.name} has an older QEMU")
        for vm, name in found.items()
        if name in turn_of(host).get("newer", ())
    ]
    steps += [
        Step("roles/host_maintenance/tasks/move.yml", sources),
        Step("roles/host_maintenance/tasks/power.yml", own if power else []),
        Step("roles/host_maintenance/tasks/delete_state.yml", own if is_complete else []),
    ]
    return Plan(steps, parts, changes=[(host.name, "return to service")] if is_complete else [], vms=stay)


CHECKS = Planner(read, plan_checks, "host_maintenance", check=check)
EVACUATION = replace(CHECKS, plan=plan_evacuation)

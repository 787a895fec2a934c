# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role host_maintenance: where the VMs of a host go, what happens to those that cannot go, and how they return.

The hosts first check their VMs against each possible destination. `plan_checks` prepares this for `plan_evacuation`.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from . import scheduling
from .loop_results import SKIPPED
from .moves import Choices, Move, check_steps, choose, routes
from .picture import ACTIVE, Cluster, Facts, Host
from .plan import Plan, Reader, Step, read_state, refuse

ROLE = "host_maintenance"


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


def _ha_vms(host: Host) -> dict[str, Facts]:
    """Return the running VMs with high availability."""
    return {name: vm for name, vm in host.ha.get("vms", {}).items() if vm["state"] != "stopped"}


def _moves(cluster: Cluster, target: Host) -> dict[str, Move]:
    """Return what each source migrates. Pacemaker restarts VMs with `migrate: false` on another host."""
    record = _record(target)
    left = {name for name, vm in record.items() if vm["host"] != target.name}

    def movable(host: Host) -> list[Facts]:
        ha = _ha_vms(host)
        return [vm for vm in host.vms if ha.get(vm["name"], {}).get("migrate", True)]

    others = [host for host in cluster.hosts.values() if host is not target]
    if not _enters(cluster):
        sources = [host for host in others if host.settings["return_vms"]]
        return {h.name: Move([vm for vm in movable(h) if vm["name"] in left], [target.name], left) for h in sources}
    shut_down = {vm["name"] for vm in _shut_down(target) if vm["name"] not in left}
    vms = [vm for vm in movable(target) if vm["name"] not in shut_down]
    return {target.name: Move(vms, [host.name for host in others if not host.in_maintenance], left)}


def _shut_down(host: Host) -> list[Facts]:
    """Return the stopped VMs of a host that ran before its maintenance."""
    return [
        vm for vm in host.vms if vm["state"] not in ACTIVE and _record(host).get(vm["name"], {}).get("state") in ACTIVE
    ]


def plan_checks(cluster: Cluster) -> Plan:
    """Return the VMs that each host checks, with their possible destinations. Other clusters are not changed."""
    name = cluster.settings["host"]
    variable = "host_maintenance_host (kvm_maintenance_host for the playbooks)"
    if name not in cluster.play:
        refuse([f"'{name or ''}' is not a host of this play. Set {variable} to one of: {', '.join(cluster.play)}."])
    if name not in cluster.members:
        return Plan()
    if name not in cluster.hosts:
        refuse([f"{name} did not answer, so its VMs cannot be migrated; bring it back, or recover its VMs."])
    return check_steps(_moves(cluster, cluster.hosts[name]), "return" if cluster.step else "evacuation")


def plan_evacuation(cluster: Cluster) -> Plan:
    """Return the steps of the maintenance. Raise ValidationError if a VM has no destination and no strategy."""
    target = cluster.hosts[cluster.settings["host"]]
    moves = _moves(cluster, target)
    together = choose(cluster, moves)
    chosen = {name: together.of(move) for name, move in moves.items()}
    refuse(_blocked(cluster, {name: found.problems for name, found in chosen.items()}))
    if _enters(cluster):
        return _enter(cluster, target, moves[target.name], together)
    parts: dict[str, dict[str, Any]] = {
        name: {"routes": routes(cluster, moves[name], chosen[name].destinations)} for name in moves
    }
    return _leave(cluster, target, parts)


def _strategy(host: Host, vm: str) -> str:
    strategies = {str(name): value for name, value in host.settings["strategies"].items()}
    return str(strategies.get(vm, host.settings["strategy"]))


def _blocked(cluster: Cluster, problems: Mapping[str, Mapping[str, str]]) -> list[str]:
    """Return the error. A VM with high availability cannot be left on a host in standby, and need not return to it."""
    reasons = []
    for name, found in problems.items():
        host = cluster.hosts[name]
        for vm, reason in found.items():
            strategy = _strategy(host, vm)
            is_blocked = _enters(cluster) and strategy != "shut_down" if vm in _ha_vms(host) else strategy == "fail"
            reasons += [reason] if is_blocked else []
    advice = (
        "These VMs cannot be migrated. Correct the reasons, or set host_maintenance_strategies "
        "(kvm_maintenance_strategies for the playbooks) to shut them down or to leave them."
    )
    return [advice, *reasons] if reasons else []


def _enter(cluster: Cluster, host: Host, move: Move, chosen: Choices) -> Plan:
    """The state is written before VMs are migrated, so that an interrupted run can be completed or reverted."""
    record, ha, settings = _record(host), _ha_vms(host), host.settings
    destinations, problems, result = chosen
    stop = {"state": "stopped", "timeout": settings["timeout"], "force": settings["force"]}
    power = [{"name": name, **stop} for name in sorted(problems) if _strategy(host, name) == "shut_down"]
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
    steps = {
        "check_standby": is_member and is_predictable,
        "write_state": True,
        "move": part["routes"],
        "power": power,
        "start_standby": is_member and (is_predictable or not cluster.check_mode),
    }
    changes = [] if host.in_maintenance else [(host.name, "take out of service")]
    notes = scheduling.notes_of(result, affine)
    return Plan([Step(name, [host.name]) for name in steps if steps[name]], {host.name: part}, notes, changes)


def _leave(cluster: Cluster, host: Host, parts: dict[str, dict[str, Any]]) -> Plan:
    """The state is kept until all hosts have returned their VMs."""
    record, own = _record(host), [host.name]
    sources = [name for name, part in parts.items() if part["routes"]]
    power = [{"name": vm["name"], "state": record[vm["name"]]["state"]} for vm in _shut_down(host)]
    parts[host.name] = {"power": power, "state": "returning", "vms": record}
    steps = [Step("write_state", own if host.state["maintenance"] else [])]
    if host.ha and cluster.step.get("name") != "return":
        # Afterwards, the cluster allows other VMs to return, so all hosts are read again.
        return Plan([*steps, Step("end_standby", own), Step("read_again")], parts)
    is_complete = bool(host.state["maintenance"]) and not (host.settings["return_vms"] and cluster.silent)
    steps += [
        Step("move", sources),
        Step("power", own if power else []),
        Step("delete_state", own if is_complete else []),
    ]
    return Plan(steps, parts, changes=[(host.name, "return to service")] if is_complete else [])

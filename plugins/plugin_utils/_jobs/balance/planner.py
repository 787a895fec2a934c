# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role cluster_balance: measure the load, plan moves that kvm_migrate accepts, and adjust the balloons.

Only planned moves are checked. The planner is called again with the answers, until it plans no unchecked move.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import words_of
from ....module_utils._vm.balloon.sizes import free_limit
from ..._cluster import scheduling
from ..._engine.picture import Cluster
from ..._engine.plan import Plan, Reader, Step, refuse
from ..._engine.planner import Planner
from .limits import selected
from .moves import Answers, Balance
from .report import notes_of, result_of
from .waves import direct, in_waves, parts_of, route_results, routes_of

_MOST_ROUNDS, _LONGEST_PERIOD = 6, 3600
_LABEL = "cluster_balance_{0} (kvm_balance_{0} for the playbooks)"


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    yield from scheduling.check(settings)
    if not 0 <= settings["period"] <= _LONGEST_PERIOD:
        yield f"{_LABEL.format('period')} is out of range; set 0 to {_LONGEST_PERIOD} seconds."
    if settings["max_moves"] < 0:
        yield f"{_LABEL.format('max_moves')} is negative; set a number of moves, or 0 for no limit."
    if settings["select"] is not None and not words_of(settings["select"]):
        yield "cluster_balance_select (kvm_select for the playbooks) is empty; name VMs, or remove it to select all."
    try:
        free_limit(settings["min_free"], 1, _LABEL.format("min_free"))
    except ValidationError as error:
        yield str(error)


def read(host: Reader) -> dict[str, Any]:
    """Measure the load of a host, and read its VMs and its room. Nobody waits for the error of a variable."""
    period = 0 if any(check(host.settings)) else host.settings["period"]
    return {"state": host.require("_host_state", parts=list(scheduling.PARTS), period=period)["state"]}


def _answers(cluster: Cluster, parts: Facts) -> dict[str, dict[str, str]]:
    """Return the answers of earlier rounds and of the last one. Raise ValidationError if kvm_migrate did not run."""
    answers = {vm: dict(own) for name in cluster.hosts for vm, own in parts.get(name, {}).get("answers", {}).items()}
    for name, host in cluster.hosts.items():
        for route, result in route_results(host.results.get("checks", {})):
            if "errors" not in result and "vms" not in result:
                refuse([f"{name}: {result.get('msg')}"])
            for vm in route["names"]:
                answers.setdefault(vm, {})[route["destination"]] = result.get("errors", {}).get(vm, "")
    return answers


def _checks(found: Balance, answers: Answers) -> dict[str, list[tuple[str, str]]]:
    """Return the VMs that each host must check, with their destinations.

    After a refusal, a host checks all its VMs against one destination. They may have the same problem, such as
    local disks without TLS, and would otherwise be proposed one after the other.
    """
    origins = {vm.name: vm.entry["host"] for vm in found.vms}
    checks: dict[str, list[tuple[str, str]]] = {}
    for vm, target in ((move["vm"], move["to"]) for move in found.moves):
        if target != origins[vm] and target not in answers.get(vm, {}):
            checks.setdefault(origins[vm], []).append((vm, target))
    # VMs that are kept together are only accepted in one task.
    groups = {vm.name: vm.group for vm in found.vms}
    for source, pairs in checks.items():
        pairs += [(other.name, to) for vm, to in pairs for other in groups[vm] if origins[other.name] == source]
    refused = {origins[vm.name] for vm in found.vms if vm.refusals} & checks.keys()
    for vm in (vm for vm in found.vms if origins[vm.name] in refused):
        pairs = checks[origins[vm.name]]
        pairs += [(vm.name, pairs[0][1])] if not vm.pins or pairs[0][1] in vm.pins else []
    return checks


def plan_balance(cluster: Cluster) -> Plan:
    """Return the `checks` of each host. If no host has any, the steps of the plan apply it."""
    earlier = cluster.first.results.get("plan", {}).get("hosts", {})
    number, answers = earlier.get(cluster.first.name, {}).get("round", 0) + 1, _answers(cluster, earlier)
    found = Balance(cluster, answers, number > _MOST_ROUNDS)
    checks = _checks(found, answers)
    plan = Plan(parts=parts_of(cluster, [])) if checks else _apply(cluster, found)
    for name, part in plan.parts.items():
        part |= {"round": number, "checks": routes_of(checks.get(name, ())), "answers": {}}
    for vm in (vm for vm in found.vms if vm.name in answers):
        plan.parts[vm.entry["host"]]["answers"][vm.name] = answers[vm.name]
    return plan


def _apply(cluster: Cluster, found: Balance) -> Plan:
    resumed = [{"step": 0, "vm": vm, "from": source, "to": target} for vm, (source, target) in found.resumed.items()]
    moves = (direct if cluster.check_mode else in_waves)([*resumed, *found.moves])
    waves = max((move["wave"] + 1 for move in moves), default=0)
    parts, chosen = parts_of(cluster, moves), selected(cluster)
    # A VM is on one of these hosts after the moves, whether they succeed or not.
    for vm in (vm for vm in found.vms if "ballooned" in vm.entry and vm.name in chosen):
        for name in {host.name for host in (vm.origin, vm.host) if host}:
            parts[name].setdefault("balloons", []).append(vm.name)
    steps = [Step("roles/cluster_balance/tasks/wave.yml", wave=wave) for wave in range(waves)]
    steps.append(
        Step("roles/cluster_balance/tasks/balloons.yml", (name for name in cluster.hosts if "balloons" in parts[name]))
    )
    steps += [Step("roles/cluster_balance/tasks/failures.yml", wave=waves)] if waves else []
    variables = {"cluster_balance_result": result_of(cluster, found)}
    return Plan(steps, parts, notes_of(cluster, found), variables=dict(variables))


BALANCE = Planner(read, plan_balance, "cluster_balance", check=check)

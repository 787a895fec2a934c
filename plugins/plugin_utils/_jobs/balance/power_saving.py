# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook balance with the policy power_saving: hosts are switched on before the moves, and off after them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ..._cluster import scheduling, waking
from ..._cluster.stopping import check_stop
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Reader, Step, read_state, refuse
from ..._placement.inputs import read_cluster
from ..._placement.policy import POWER_SAVING, read_policy
from ..._placement.power import switch
from ..._placement.rules import read_rules
from .moves import Balance
from .planner import BALANCE


def _saves_power(settings: Facts) -> bool:
    return bool(scheduling.policy_options(settings)["policy"].get("name") == POWER_SAVING)


def read_load(host: Reader) -> dict[str, Any]:
    """Measure the load, but only if a host could be switched on."""
    can_wake = any(host.power.record[name]["automatic"] for name in host.power.off)
    return dict(BALANCE.read(host)) if can_wake and _saves_power(host.settings) else {}


def plan_on(cluster: Cluster) -> Plan:
    """Return the plan for the hosts that would be missing after the moves that are possible without them."""
    if not cluster.first.state:
        return waking.with_wake(cluster, [], Plan())
    found = Balance(cluster, {})
    return _wake(cluster, [host.name for host in switch(found.hosts, found.policy)[1]])


def _wake(cluster: Cluster, names: Sequence[str]) -> Plan:
    plan = waking.with_wake(cluster, names, Plan())
    reason = "the hosts that are on lack room for the load, the reserve, or the quorum"
    plan.notes[:0] = [f"{name} is switched on: {reason}." for name in names]
    return plan


def read(host: Reader) -> dict[str, Any]:
    """Read what can keep a host on. The first host, which stays on, asks the BMCs of the others."""
    if not (host.power.bmcs and _saves_power(host.settings)):
        return {}
    facts = read_state(host, "records", "templates", *scheduling.PARTS)
    if host.name == host.active[0]:
        names = [name for name in host.active if name in host.power.bmcs]
        result = host.preview("_host_power", phase="read", _devices_of=names)
        if result.get("failed"):
            raise ValidationError(result["msg"])
        facts["bmcs"] = dict(zip(names, result["host"]["power"]))
    elif host.power.bmcs.get(host.name) and not facts["state"]["vms"]:
        closing = host.preview("_host_power", phase="close")
        facts["obstacle"] = closing["msg"] if closing.get("failed") else ""
    if host.power.bmcs.get(host.name):
        facts["is_proven"] = (
            host.preview("_host_power", phase="proven", _devices_of=[host.name]).get("changed") is False
        )
    return facts


def _obstacle(cluster: Cluster, host: Host, leaving: Sequence[str] = ()) -> str:
    """Return why a host without VMs must stay on if the `leaving` ones are switched off before it, or ""."""
    witness, ha, bmcs = cluster.first, host.ha, cluster.power.bmcs
    error = witness.facts.get("bmcs", {}).get(host.name, {"error": "it was not asked"})["error"]
    others = [other for other in cluster.hosts.values() if other.name not in (host.name, *leaving)]
    unique = set(host.state["templates"] or ()).difference(*(other.state["templates"] or () for other in others))
    is_outdated = host.state.get("records", {}).get("missing") or host.state.get("obsolete")
    is_busy = ha and (not ha.get("quorum") or ha["maintenance"] or _is_in_standby(host))
    reasons = {
        f"{', '.join(cluster.silent)} did not answer, or is not part of this run.": cluster.silent,
        "the first host of a cluster switches the others on.": host is witness,
        "it has no BMC in kvm_ha_fence_devices.": host.name not in bmcs,
        "kvm_power_management is false.": not bmcs.get(host.name),
        f"its BMC does not work from {witness.name} ({error}).": error,
        host.facts.get("obstacle", ""): host.facts.get("obstacle"),
        "its records differ from its VMs; run the playbook provision.": is_outdated,
        "Pacemaker has no quorum, is in maintenance mode, or has it in standby.": is_busy,
        "one of its pools cannot be read.": host.state["templates"] is None,
        f"only it has the template {', '.join(sorted(name for name in unique if ':' in name))}.": unique,
        "the other hosts need its vote.": not _keeps_quorum(cluster, [*leaving, host.name]),
    }
    return next((reason for reason, applies in reasons.items() if applies), "")


def _keeps_quorum(cluster: Cluster, hosts: Sequence[str]) -> bool:
    try:
        check_stop(cluster, hosts)
    except ValidationError:
        return False
    return True


def _is_in_standby(host: Host) -> bool:
    return bool(host.ha.get("nodes", {}).get(host.name, {}).get("standby"))


def _check_bmcs(cluster: Cluster) -> None:
    refuse(
        f"{name}: its BMC reports that it is off, so it controls another machine; correct kvm_ha_fence_devices."
        for name, power in cluster.first.facts.get("bmcs", {}).items()
        if power["is_on"] is False and name in cluster.hosts
    )


def _after_moves(cluster: Cluster) -> tuple[list[str], list[str], dict[str, str]]:
    """Return the hosts to switch off and on, and why empty ones stay on.

    The load is that of the role, whose results are `measured` and `moves`, so check mode has the same input.
    """
    measured = replace(cluster, hosts={n: replace(h, facts=h.results["measured"]) for n, h in cluster.hosts.items()})
    options = scheduling.options_of(cluster, scheduling.host_entries(measured), scheduling.vm_entries(measured))
    policy = read_policy(options["policy"])
    hosts, vms = read_cluster(options["hosts"], options["vms"], policy)
    read_rules(options.get("affinity") or (), hosts, vms, [])
    by_name, parts = {host.name: host for host in hosts}, cluster.first.results["moves"]["hosts"]
    moves = sorted((move for name in cluster.hosts for move in parts[name]["moves"]), key=lambda move: move["step"])
    targets = {move["vm"]: by_name[move["to"]] for move in moves}
    for vm in (vm for vm in vms if vm.name in targets):
        vm.put(targets[vm.name])
    reasons = {}
    for name, host in cluster.hosts.items():
        if _is_in_standby(host):
            by_name[name].state = "maintenance"
        if not by_name[name].vms and not host.in_maintenance and (reason := _obstacle(cluster, host)):
            reasons[name], by_name[name].entry = reason, {**by_name[name].entry, "power_management": False}
    off, on = ([host.name for host in found] for found in switch(hosts, policy))
    empty = (name for name, host in cluster.hosts.items() if not by_name[name].vms and not host.in_maintenance)
    needed = "the policy needs it for the quorum, the reserve, or the load."
    return off, on, {name: reasons.get(name, needed) for name in empty if name not in off}


def plan_off(cluster: Cluster) -> Plan:
    """Return a step for each host that is switched off. One at a time, so that swapped BMCs are noticed."""
    if not cluster.first.state:
        note = "No host is switched off, because none has a BMC in kvm_ha_fence_devices."
        return Plan(notes=[note] if _saves_power(cluster.settings) else [])
    _check_bmcs(cluster)
    wanted, on, reasons = _after_moves(cluster)
    if on:
        return _wake(cluster, on)
    off: list[str] = []
    for name in wanted:
        if reason := _obstacle(cluster, cluster.hosts[name], off):
            reasons[name] = reason
        else:
            off.append(name)
    notes = [f"{name} is switched off: it has no VMs, and the other hosts suffice." for name in off]
    unproven = (name for name in off if not cluster.hosts[name].facts.get("is_proven"))
    notes += [f"{name} is first switched off and on once, to prove that its BMC can start it." for name in unproven]
    notes += [f"{name} stays on: {reason}" for name, reason in reasons.items()]
    plan: Plan[Facts] = Plan(
        [Step("playbooks/tasks/power/switch_off.yml", host=name) for name in off],
        notes=[*notes, *waking.off_notes(cluster)],
    )
    plan.changes = [(name, "switch off") for name in off]
    if cluster.check_mode:
        plan.steps = [Step("playbooks/tasks/power/announce_off.yml", off)]
    return plan


def plan_shutdown(cluster: Cluster) -> Plan:
    """Return the steps for the host of the step, which was read again. Raise ValidationError if it must stay on now."""
    name = cluster.step["host"]
    if name not in cluster.hosts:
        raise ValidationError(f"{name} did not answer, so it is not switched off; see the error above.")
    _check_bmcs(cluster)
    host = cluster.hosts[name]
    reason = "it has got a VM." if host.vms else _obstacle(cluster, host)
    if reason:
        raise ValidationError(f"{name} is not switched off: {reason}")
    roles = {"host": name, "witness": cluster.first.name}
    # If the trial fails, no run counts on the host.
    trial = [
        waking.record_step(cluster, [name], automatic=False),
        Step("playbooks/tasks/power/shut_down_empty.yml", None, trial=True, **roles),
        Step("playbooks/tasks/power/try_power_on.yml", None, **roles),
    ]
    final = [
        waking.record_step(cluster, [name], automatic=True),
        Step("playbooks/tasks/power/shut_down_empty.yml", None, **roles),
    ]
    return Plan(
        [Step("playbooks/tasks/power/close.yml", [name]), *([] if host.facts.get("is_proven") else trial), *final]
    )


SWITCH_ON = replace(BALANCE, read=read_load, plan=plan_on)
SWITCH_OFF = replace(BALANCE, read=read, plan=plan_off)
SHUTDOWN = replace(SWITCH_OFF, plan=plan_shutdown)

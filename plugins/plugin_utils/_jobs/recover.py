# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook recover: whether a host is lost, and which host defines each of its VMs from its record."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from ...module_utils._core.selection import words_of
from .._cluster import scheduling
from .._engine.picture import Cluster, Host
from .._engine.plan import Plan, Reader, Step, check_is_on, refuse
from .._engine.planner import Planner
from .._placement.requests import assign, homeless
from .._placement.rules import Contradiction


def read(host: Reader) -> dict[str, Any]:
    """Find out whether the lost host answers, and read its records on the others."""
    lost = host.settings["recover_host"]
    if host.name == lost:
        answers = host.answers()
        return {"answers": answers, "state": answers and host.preview("_host_state", parts=["records"]).get("state")}
    if lost not in host.active:
        return {}
    return {"state": host.require("_host_state", parts=list(scheduling.PARTS), records_of=lost)["state"]}


def plan_recover(cluster: Cluster) -> Plan:
    """Return the VMs that each host takes over. Raise ValidationError unless the host is known to be off."""
    lost, discard = cluster.settings["recover_host"], words_of(cluster.settings["recover_discard"])
    check_is_on(cluster, lost)
    if lost not in cluster.play:
        cure = f"add the lost host to the inventory, or choose from {', '.join(cluster.play)}"
        refuse([f"kvm_recover_host: it is not a host of this play; {cure}."])
    if lost not in cluster.members:
        return Plan()
    if lost in cluster.dead or cluster.hosts[lost].facts["answers"]:
        return _for_answering_host(cluster, lost, discard)
    others = [host for host in cluster.hosts.values() if host.name != lost]
    records = _records(cluster, lost, others)
    vms = {vm["name"]: vm for vm in records["vms"]}
    existing = {vm["name"]: (host, vm) for host, vm in cluster.vms()}
    wanted = [vm for name, vm in vms.items() if name not in discard and not (vm["ha"] and vm["running"])]
    destinations, problems, reasons = _destinations(cluster, lost, wanted, existing)
    parts: dict[str, dict[str, Any]] = {host.name: {"vms": []} for host in others}
    for name, host in sorted(destinations.items()):
        parts[host]["vms"].append(entry_of(vms[name]))
    parts[others[0].name]["vms"] += [entry_of(vms[name], "discarded") for name in discard if name in vms]
    steps = [Step("playbooks/tasks/recover/define.yml", (name for name, part in parts.items() if part["vms"]))]
    if problems:
        message = " ".join(f"VM '{name}' was not recovered: {text}" for name, text in sorted(problems.items()))
        steps.append(Step("playbooks/tasks/steps/fail.yml", [others[0].name], message=message, messages={}))
    plan = Plan(steps, parts, [*_notes(records, lost, discard), *reasons])
    plan.vms += [(name, f"not recovered: {text}") for name, text in sorted(problems.items())]
    gone = (name for name in records["local"] if name not in existing)
    plan.vms += [(name, f"lost with {lost}, because it is not on shared storage") for name in gone]
    return plan


def plan_records(cluster: Cluster) -> tuple[list[Step], dict[str, list[dict[str, str]]]]:
    """Return the step of the role vm_fleet for the records, and the VMs that each reinstalled host defines.

    The step also records what other programs have changed, and removes obsolete definitions.
    """
    existing = {vm.get(key) for _host, vm in cluster.vms() for key in ("name", "uuid")}
    hosts, restored = [], {}
    for name, host in cluster.hosts.items():
        records = host.state.get("records", {})
        missing = () if host.in_maintenance else records.get("missing", ())
        restored[name] = [entry_of(vm) for vm in missing if existing.isdisjoint([vm["name"], vm["uuid"]])]
        if restored[name] or host.state.get("obsolete") or (records.get("outdated") and not cluster.check_mode):
            hosts.append(name)
    return [Step("roles/vm_fleet/tasks/records.yml", hosts)] if hosts else [], restored


def entry_of(vm: Facts, state: str = "defined") -> dict[str, str]:
    """Return a recorded VM as an entry of the module _recover."""
    return {"name": vm["name"], "uuid": vm["uuid"], "host": vm["host"], "state": state}


def _for_answering_host(cluster: Cluster, name: str, discard: Sequence[str]) -> Plan:
    """Such a host can only give up VMs from before its reinstallation."""
    state = cluster.hosts[name].state if name in cluster.hosts else {}
    missing = {vm["name"]: vm for vm in state.get("records", {}).get("missing", ())}
    if not discard or not missing.keys() >= set(discard):
        refuse([f"{name}: the host still answers; turn it off, or run evacuate. If it was reinstalled, run site."])
    return Plan(
        [Step("playbooks/tasks/recover/define.yml", [name])],
        {name: {"vms": [entry_of(missing[vm], "discarded") for vm in discard]}},
    )


def _records(cluster: Cluster, lost: str, others: Sequence[Host]) -> Facts:
    """Return what the other hosts know about the lost one. Raise ValidationError if its VMs must not be moved."""
    if cluster.outside:
        refuse([f"{', '.join(cluster.outside)}: these hosts may have VMs of {lost}; run the play without --limit."])
    known = [host.state["records_of"] for host in others]
    records = next((found for found in known if found["has_records"] or found["vms"]), None)
    if records is None:
        cure = "it needs a shared pool in kvm_pools, and a run of the playbook storage before the failure"
        raise ValidationError(f"{lost}: no other host that answers has records of its VMs; {cure}.")
    # Only its former host knows that another program has migrated a VM.
    records = {**records, "vms": list({vm["uuid"]: vm for found in known for vm in found["vms"]}.values())}
    if records["vms"] and not (cluster.settings["recover_host_is_off"] or any(found["fenced"] for found in known)):
        refuse([f"{lost}: the host may still run its VMs; turn it off, and set kvm_recover_host_is_off to true."])
    return records


def _destinations(
    cluster: Cluster, lost: str, vms: Sequence[Facts], existing: Mapping[str, tuple[str, Facts]]
) -> tuple[dict[str, str], dict[str, str], list[str]]:
    """Return the hosts of VMs by name, the problems of the others, and the reasons for the hosts."""
    hosts, entries = scheduling.host_entries(cluster), scheduling.vm_entries(cluster)
    others = [host for host in cluster.hosts.values() if host.name != lost]
    open_hosts = [host.name for host in others if not host.in_maintenance]
    pinned = {str(vm["name"]): vm["host"] for vm in cluster.settings["vms"] or () if vm.get("host") in open_hosts}
    blind = {
        host.name: "it does not have the records" for host in others if not host.state["records_of"]["has_records"]
    }
    fixed, problems, free = {}, {}, set()
    for vm in vms:
        name = vm["name"]
        entry = {**vm["needs"], "name": name, "state": "running" if vm["running"] else "stopped"}
        if name in existing and existing[name][1]["uuid"] != vm["uuid"]:
            problems[name] = f"another VM has its name on {existing[name][0]}; delete or rename that one."
        elif name in existing or name in pinned:
            # An interrupted run has defined it, or the user has chosen a host.
            fixed[name] = existing[name][0] if name in existing else pinned[name]
            entries[name] = {**entry, "host": fixed[name]}
        else:
            entries[name] = {**entry, "host": lost, "refusals": {} if vm["ha"] else blind}
            free.add(name)
    result, notes = _assign(scheduling.options_of(cluster, hosts, entries), free, [host.name for host in others])
    for name, found in result["explanations"].items():
        if found["host"]:
            fixed[name] = found["host"]
        else:
            cure = "To choose a host yourself, set its 'host' in kvm_vms."
            problems[name] = f"{homeless('it', found['rejected'])} {cure}"
    return fixed, problems, [*notes, *scheduling.notes_of(result)]


def _assign(options: Facts, names: Collection[str], hosts: Sequence[str]) -> tuple[Facts, list[str]]:
    """Return the result of the planner, and a note. Rules that contradict each other must not keep all VMs down."""
    try:
        return assign(options, names, hosts), []
    except Contradiction as error:
        soft = [{**rule, "hard": False} for rule in options["affinity"]]
        return assign({**options, "affinity": soft}, names, hosts), [f"{error} This run treats all rules as soft."]


def _notes(records: Facts, lost: str, discard: Sequence[str]) -> list[str]:
    vms = records["vms"]
    groups = {
        "Left to the cluster, which starts them (see kvm_ha_info)": [
            v["name"] for v in vms if v["ha"] and v["running"]
        ],
        f"Not discarded, because {lost} has no record of them": sorted({*discard} - {vm["name"] for vm in vms}),
    }
    return [f"{title}: {', '.join(names)}." for title, names in groups.items() if names]


RECOVER = Planner(read, plan_recover)

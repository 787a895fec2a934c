# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook recover: whether a host is lost, and which host defines each of its VMs from its record."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.units import MIB
from .destinations import choose_destinations
from .picture import ACTIVE, Cluster, Facts, Host, words_of
from .plan import Plan, Reader, Step, refuse


def read(host: Reader) -> dict[str, Any]:
    """Find out whether the lost host answers, and read its records on the others."""
    lost = host.settings["recover_host"]
    if host.name == lost:
        answers = host.answers()
        return {"answers": answers, "state": answers and host.preview("_host_state", parts=["records"]).get("state")}
    if lost not in host.active:
        return {}
    return {"state": host.require("_host_state", parts=["capacity"], records_of=lost)["state"]}


def plan_recover(cluster: Cluster) -> Plan:
    """Return the VMs that each host takes over. Raise ValidationError unless the host is known to be off."""
    lost, discard = cluster.settings["recover_host"], words_of(cluster.settings["recover_discard"])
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
    destinations, problems = _destinations(wanted, others, existing, cluster.settings["vms"] or ())
    parts: dict[str, dict[str, Any]] = {host.name: {"vms": []} for host in others}
    for name, host in sorted(destinations.items()):
        parts[host]["vms"].append(entry_of(vms[name]))
    parts[others[0].name]["vms"] += [entry_of(vms[name], "discarded") for name in discard if name in vms]
    steps = [Step("define", (name for name, part in parts.items() if part["vms"]))]
    if problems:
        message = " ".join(f"VM '{name}' was not recovered: {text}" for name, text in sorted(problems.items()))
        steps.append(Step("fail", [others[0].name], message=message, messages={}))
    plan = Plan(steps, parts, _notes(records, lost, discard))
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
    return [Step("records", hosts)] if hosts else [], restored


def entry_of(vm: Facts, state: str = "defined") -> dict[str, str]:
    """Return a recorded VM as an entry of the module _recover."""
    return {"name": vm["name"], "uuid": vm["uuid"], "host": vm["host"], "state": state}


def _for_answering_host(cluster: Cluster, name: str, discard: Sequence[str]) -> Plan:
    """Such a host can only give up VMs from before its reinstallation."""
    state = cluster.hosts[name].state if name in cluster.hosts else {}
    missing = {vm["name"]: vm for vm in state.get("records", {}).get("missing", ())}
    if not discard or not missing.keys() >= set(discard):
        refuse([f"{name}: the host still answers; turn it off, or run evacuate. If it was reinstalled, run site."])
    return Plan([Step("define", [name])], {name: {"vms": [entry_of(missing[vm], "discarded") for vm in discard]}})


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
    vms: Sequence[Facts], hosts: Sequence[Host], existing: Mapping[str, tuple[str, Facts]], listed: Sequence[Facts]
) -> tuple[dict[str, str], dict[str, str]]:
    """Return the hosts of VMs by name, and the problems of the others."""
    open_hosts = {host.name: host for host in hosts if not host.in_maintenance}
    pinned = {str(vm["name"]): vm["host"] for vm in listed if vm.get("host") in open_hosts}
    fixed, problems, free = {}, {}, []
    for vm in vms:
        name = vm["name"]
        if name in existing and existing[name][1]["uuid"] != vm["uuid"]:
            problems[name] = f"another VM has its name on {existing[name][0]}; delete or rename that one."
        elif name in existing or name in pinned:
            # An interrupted run has defined it, or the user has chosen a host.
            fixed[name] = existing[name][0] if name in existing else pinned[name]
        else:
            free.append(vm)
    targets = {name: _target(host, vms, fixed) for name, host in open_hosts.items()}
    chosen, homeless = choose_destinations([_demand(vm) for vm in free], targets)
    return {**fixed, **chosen}, {**problems, **homeless}


def _demand(vm: Facts) -> dict[str, Any]:
    state = "running" if vm["running"] else "stopped"
    return {"name": vm["name"], "state": state, "memory": f"{vm['memory']}MiB", "vcpus": vm["vcpus"] * vm["running"]}


def _target(host: Host, vms: Sequence[Facts], fixed: Mapping[str, str]) -> dict[str, Any]:
    """Return a host in the format of `choose_destinations`, with the VMs that it gets anyway."""
    capacity = dict(host.state["capacity"])
    if capacity["memory_available"] is not None:
        own = (vm for vm in vms if vm["running"] and fixed.get(vm["name"]) == host.name)
        capacity["memory_available"] -= sum(vm["memory"] for vm in own) * MIB
    errors = {vm["name"]: f"It avoids {host.name}." for vm in vms if host.name in vm["avoid"]}
    if not host.state["records_of"]["has_records"]:
        errors |= {vm["name"]: f"{host.name} does not have the records." for vm in vms if not vm["ha"]}
    return {"host": capacity, "errors": errors, "vms": [vm for vm in host.vms if vm["state"] in ACTIVE]}


def _notes(records: Facts, lost: str, discard: Sequence[str]) -> list[str]:
    vms = records["vms"]
    groups = {
        "Left to the cluster, which starts them (see kvm_ha_info)": [
            v["name"] for v in vms if v["ha"] and v["running"]
        ],
        f"Not discarded, because {lost} has no record of them": sorted({*discard} - {vm["name"] for vm in vms}),
    }
    return [f"{title}: {', '.join(names)}." for title, names in groups.items() if names]

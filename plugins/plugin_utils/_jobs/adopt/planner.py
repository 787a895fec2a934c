# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook adopt: an inventory for the VMs, networks, and pools that the hosts already have."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from ....module_utils._core import entries
from ....module_utils._core.entries import Entry
from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ..._cluster.vm_pools import POOL
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Reader, Step, by_hosts
from ..._engine.planner import Planner
from .files import VMS, File, group_text, host_text, vms_variable
from .proof import proven


def read(host: Reader) -> dict[str, Any]:
    """Return the entries of a host with which site changes nothing, and notes about the other objects."""
    state = host.require("_host_state", adoption=True)["state"]
    networks, network_notes = _networks(host)
    pools, pool_notes = _pools(host)
    has_list, listed = _own_list(host)
    vms, vm_notes = _vms(host, state, listed)
    found = {"networks": networks, "pools": pools, "vms": vms, "notes": [*network_notes, *pool_notes, *vm_notes]}
    return {"state": state, "has_list": has_list, **found}


def _networks(host: Reader) -> tuple[list[Entry], list[str]]:
    logical = {str(network["name"]) for network in host.settings["cluster_networks"]}
    found = [network for network in host.require("kvm_network_info")["networks"] if network["name"] not in logical]
    choices = [
        (entries.identity(network) | entries.network_entry(network), entries.identity(network)) for network in found
    ]
    return proven("Network", lambda some: host.preview("kvm_network", networks=some), choices)


def _pools(host: Reader) -> tuple[list[Entry], list[str]]:
    found = host.require("kvm_pool_info")["pools"]
    choices = [(entries.identity(pool) | entries.pool_entry(pool), entries.identity(pool)) for pool in found]
    pools, notes = proven("Pool", lambda some: host.preview("kvm_pool", pools=some), choices)
    listed = {str(pool.get("name")): pool for pool in host.settings["pools"]}
    return [pool | entries.pool_roles(listed.get(pool["name"], {})) for pool in pools], notes


def _own_list(host: Reader) -> tuple[bool, set[str]]:
    """Return whether the inventory has a list of VMs that is not from this playbook, and the names in it."""
    variables = host.variables_of(host.name)
    lists = [variables[name] for name in variables if name.startswith(VMS)]
    names = {str(vm["name"]) for vm in host.settings["vms"]} - {
        str(vm.get("name")) for vms in lists for vm in vms or ()
    }
    return "kvm_vms" in variables and bool(names or not lists), names


def _vms(host: Reader, state: Facts, listed: Collection[str]) -> tuple[list[Entry], list[str]]:
    reasons = {vm["name"]: "it belongs to a desktop pool" for vm in state["vms"] if POOL in vm["metadata"]}
    reasons |= dict.fromkeys(state["transient"], "it is transient; define it first")
    names = [vm["name"] for vm in state["vms"] if vm["name"] not in reasons and vm["name"] not in listed]
    info = host.require("kvm_vm_info", names=names, addresses=False)
    defaults, fleet = host.settings["vm_defaults"], host.settings["fleet_name"] or host.settings["cluster"]
    macs = Counter(nic.get("mac") for vm in info["vms"] for nic in vm.get("nics", ()))
    choices = []
    for vm in (vm for vm in info["vms"] if vm["state"] != "absent"):
        short = entries.vm_identity(vm, fleet) | entries.against_defaults(vm, defaults)
        full = short | entries.vm_entry(vm, "snapshots" in info["status"][vm["name"]])
        # A list must not have an address twice. The playbook site reports the collision.
        if any(macs[nic.get("mac")] > 1 for nic in vm["nics"]):
            full.pop("nics")
        choices.append((full, short))
    vms, notes = proven("VM", lambda some: host.preview("kvm_fleet", vms=some, defaults=defaults, fleet=fleet), choices)
    return vms, [*notes, *(f"VM '{name}' is left out, because {reason}." for name, reason in reasons.items())]


def plan_adoption(cluster: Cluster) -> Plan:
    """Return the files to write. Edited files, and those of hosts that have not answered, are kept."""
    group, overwrite = cluster.settings["cluster"], cluster.settings["adopt_overwrite"]
    directory = _directory(cluster.settings["adopt_dest"])
    files = {name: File.read(directory, name) for name in cluster.members}
    kept = {
        name: file for name, file in files.items() if name not in cluster.hosts or (file.is_edited and not overwrite)
    }
    lists = {name: file.vm_names(group, name) for name, file in kept.items()}
    owners = {vm: name for name, vms in lists.items() for vm in vms or ()}
    guests = _guests_of_kept_hosts(cluster, files, kept)
    owners = {**{vm["name"]: name for name, vms in guests.items() for vm in vms}, **owners}
    copies = Counter(vm["name"] for _host, vm in cluster.vms())
    plan: Plan[Facts] = Plan(
        parts={name: {"files": []} for name in cluster.hosts}, notes=_notes(cluster, files, copies)
    )
    errors: dict[str, str] = {}

    def write(host: str, file: File, text: str) -> None:
        if file.is_edited and not overwrite:
            if not file.began_as(text):
                errors[host] = (
                    f"{file.path} was edited, and is kept; set kvm_adopt_overwrite to true to replace it, or write "
                    "to another kvm_adopt_dest and compare."
                )
        elif file.text != text:
            values = {"path": str(file.path), "text": text, "mode": f"{file.mode:04o}", "backup": file.is_edited}
            plan.parts[host]["files"].append(values)
            plan.changes.append((host, f"{'create' if file.text is None else 'update'} {file.path}"))

    for name, host in cluster.hosts.items():
        found = [*host.facts["vms"], *guests.get(name, ())]
        vms = [vm for vm in found if copies[vm["name"]] == 1 and owners.get(vm["name"], name) == name]
        write(name, files[name], host_text(group, name, _variables(host), vms))
    joined = [name for name in cluster.members if name not in kept or lists[name] is not None]
    if cluster.first.facts["has_list"]:
        total = " + ".join(map(vms_variable, joined))
        plan.notes.append(
            f"The inventory has its own kvm_vms. To manage the other VMs too, make sure that it includes {total}."
        )
    elif joined:
        write(cluster.first.name, File.read(directory, group), group_text(group, joined))
    writers = [name for name, part in plan.parts.items() if part["files"]]
    plan.steps = [
        Step("playbooks/tasks/adopt/directory.yml", [] if directory.is_dir() else writers[:1], path=str(directory)),
        Step("playbooks/tasks/adopt/write.yml", writers),
        Step("playbooks/tasks/steps/fail.yml", errors, messages=errors, message=""),
    ]
    return plan


def _guests_of_kept_hosts(cluster: Cluster, files: Mapping[str, File], kept: Collection[str]) -> dict[str, list[Entry]]:
    """Return the VMs that have moved to a host whose file is kept, by the host whose file has them. They stay in it."""
    moved = {vm["name"]: vm for name in kept if name in cluster.hosts for vm in cluster.hosts[name].facts["vms"]}
    lists = {
        name: files[name].vm_names(cluster.settings["cluster"], name) for name in files if moved and name not in kept
    }
    return {name: [moved[vm] for vm in sorted(moved.keys() & (vms or ()))] for name, vms in lists.items()}


def _directory(dest: str) -> Path:
    if not dest.strip():
        raise ValidationError("kvm_adopt_dest is empty; set it to a directory.")
    return Path(os.path.abspath(os.path.expanduser(dest)))


def _variables(host: Host) -> dict[str, Any]:
    unmanaged = {} if host.state["is_onboarded"] else {"kvm_manage_hosts": False}
    return {**unmanaged, "kvm_networks": host.facts["networks"], "kvm_pools": host.facts["pools"]}


def _notes(cluster: Cluster, files: Mapping[str, File], copies: Mapping[str, int]) -> list[str]:
    notes = [(host.name, note) for host in cluster.hosts.values() for note in host.facts["notes"]]
    notes += [
        (host, f"VM '{vm['name']}' is left out, because several hosts have this name; rename all but one.")
        for host, vm in cluster.vms()
        if copies[vm["name"]] > 1
    ]
    notes += [
        (host.name, "not onboarded. To install and configure the host, remove kvm_manage_hosts from its file.")
        for host in cluster.hosts.values()
        if not host.state["is_onboarded"]
    ]
    notes += [
        (host.name, "its file overrides kvm_networks and kvm_pools of your groups; delete them from it to keep yours.")
        for host in cluster.hosts.values()
        if files[host.name].text is None and (host.settings["networks"] or host.settings["pools"])
    ]
    notes += [
        (
            name,
            f"not read, see above. {'It has no file yet' if files[name].text is None else 'Its earlier file is kept'}.",
        )
        for name in cluster.dead
    ]
    return by_hosts(notes)


ADOPT = Planner(read, plan_adoption, is_read_only=True)

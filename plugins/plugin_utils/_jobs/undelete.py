# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook undelete: the deleted VMs to restore, and a host for each."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, TypedDict

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from ...module_utils._core.selection import Selector, words_of
from ...module_utils._core.units import KIB, format_size
from .._cluster import quotas
from .._engine.picture import Cluster
from .._engine.plan import Plan, Reader, Step, read_state
from .._engine.planner import Planner


@dataclass
class Deleted:
    """A deleted VM. `origin` has deleted it, if that host has answered. `cluster` is "" if it is unknown."""

    entry: Facts
    cluster: str
    # The hosts that see its entry, with the number of its pools that they have.
    hosts: dict[str, int]
    origin: str = ""
    # The hosts on which it exists again with other disks.
    replaced_on: set[str] = field(default_factory=set)


class UndeletePart(TypedDict):
    """Options of kvm_trash."""

    names: list[str]
    other_hosts: str


def read(host: Reader) -> dict[str, Any]:
    """Read the trash and the VMs of a host."""
    return {"trash": host.require("kvm_trash"), **read_state(host, "images")}


def plan_undelete(cluster: Cluster) -> Plan[UndeletePart]:
    """Return the entries that each host restores. Hosts of several clusters can see the same trash."""
    hosts = {
        name: {
            "cluster": host.settings["cluster"],
            "trash": host.facts["trash"],
            "info": {"vms": host.vms, "in_maintenance": host.in_maintenance},
        }
        for name, host in sorted(cluster.play.items())
        if host
    }
    unread = [name for name in cluster.groups.get("kvm_hosts", ()) if name not in hosts]
    clusters = {name: cluster.settings_of(name)["cluster"] for name in unread}
    chosen = choose_entries(hosts, cluster.settings["select"], clusters)
    parts = {}
    for name in cluster.hosts:
        names = chosen["restore"][name]
        parts[name] = UndeletePart(names=names, other_hosts=json.dumps(cluster.other_images(name)) if names else "")
    silent = ", ".join(cluster.silent)
    note = (
        f"Not read: {silent}. VMs in the trash of their own pools cannot be restored now, and VMs that they have are "
        "not compared with the restored ones."
    )
    # The lines are the same for all clusters.
    lines = chosen["lines"] if next(iter(hosts)) in cluster.hosts else []
    steps = [Step("playbooks/tasks/undelete/restore.yml", (name for name, part in parts.items() if part["names"]))]
    plan = Plan(steps, parts, [note, *lines] if silent else lines)
    if any(chosen["restore"].values()) and quotas.are_set(cluster):
        plan.joint = Step("playbooks/tasks/undelete/quotas.yml")
    return plan


def choose_entries(
    hosts: Mapping[str, Facts], select: str | Sequence[Any], unread: Mapping[str, str] | None = None
) -> dict[str, Any]:
    """Return the IDs to `restore` by host, and the `lines` for the user. Without a selection, these list the trash.

    Each host has its `cluster`, the result of kvm_trash as `trash`, and that of kvm_vm_info as `info`. `unread` has the
    cluster of each other host of the inventory. Raise ValidationError if a word selects nothing, or an ID cannot be
    restored.
    """
    deleted = _deleted_vms(hosts, unread or {})
    existing = [(name, vm) for name, host in hosts.items() for vm in host["info"]["vms"]]
    words = words_of(select, [item.entry["name"] for item in deleted])
    restore: dict[str, list[str]] = {name: [] for name in hosts}
    if not words:
        return {"restore": restore, "lines": [_described(item) for item in deleted] or ["The trash has no VMs."]}
    selected, lines = [], []
    for item in _selected(words, deleted, existing):
        if any(hosts[name]["cluster"] == item.cluster for name in item.hosts):
            selected.append(item)
        elif item.entry["id"] in words:
            selected.append(replace(item, cluster=hosts[_host_for(item, hosts)]["cluster"]))
        else:
            lines.append(_foreign(item))
    by_name = {(hosts[host]["cluster"], vm["name"]): (host, vm) for host, vm in existing}
    by_uuid = {(hosts[host]["cluster"], vm.get("uuid")): (host, vm) for host, vm in existing}
    for key, item in _chosen(words, selected).items():
        entry = item.entry
        present = by_name.get(key) or by_uuid.get((item.cluster, entry["uuid"]))
        if present and _is_another_vm(item, *present):
            lines.append(_taken(entry, *present, entry["id"] in words))
            continue
        # A VM with the same UUID is one whose deletion or restore was interrupted, or the entry is an old definition.
        host = present[0] if present else _host_for(item, hosts)
        if not present or host == item.origin or entry["volumes"]:
            restore[host].append(entry["id"])
            details = f"cluster {item.cluster}, UUID {entry['uuid']}, deleted {entry['deleted']}"
            lines.append(f"{entry['name']}: restore on {host}, stopped ({details})")
    return {"restore": restore, "lines": lines or ["The selected VMs exist; nothing was restored."]}


def _deleted_vms(hosts: Mapping[str, Facts], unread: Mapping[str, str]) -> list[Deleted]:
    """Return the deleted VMs, the oldest first. All hosts see the entries of a shared pool."""
    found: dict[str, Deleted] = {}
    for name, host in hosts.items():
        for entry in (entry for entry in host["trash"]["entries"] if entry["kind"] == "vm"):
            item = found.setdefault(entry["id"], Deleted(entry, "", {}))
            item.hosts[name] = len(entry["pools"])
            if entry.get("replaced"):
                item.replaced_on.add(name)
    for item in found.values():
        suspects = _possible_origins(item, hosts, unread)
        if len(set(suspects.values())) == 1:
            first, item.cluster = next(iter(suspects.items()))
            item.origin = first if first in hosts and hosts[first]["trash"]["hostname"] == item.entry["host"] else ""
    return sorted(found.values(), key=lambda item: str(item.entry["deleted"]))


def _possible_origins(item: Deleted, hosts: Mapping[str, Facts], unread: Mapping[str, str]) -> Mapping[str, str]:
    """Return the hosts that may have deleted a VM, with their clusters. Of unread hosts, only the alias is known."""
    hostname = item.entry["host"]
    clusters = {name: host["cluster"] for name, host in hosts.items()}
    named = {name: clusters[name] for name, host in hosts.items() if host["trash"]["hostname"] == hostname}
    if named:
        return {name: cluster for name, cluster in named.items() if name in item.hosts} or named
    alike = {name: cluster for name, cluster in unread.items() if name in (hostname, hostname.partition(".")[0])}
    return alike or {**clusters, **unread}


def _is_another_vm(item: Deleted, host: str, vm: Facts) -> bool:
    """Return whether an existing VM is in the way, because it is not the deleted one with its disks."""
    entry = item.entry
    if (vm["name"], vm.get("uuid")) != (entry["name"], entry["uuid"]):
        return True
    if entry["volumes"]:
        return host in item.replaced_on or host not in item.hosts
    return host in item.replaced_on and host == item.origin


def _selected(words: Sequence[str], deleted: Sequence[Deleted], existing: Sequence[tuple[str, Facts]]) -> list[Deleted]:
    """Return the selected entries. A word may also match a VM that exists, because it has been restored."""
    selector = Selector([*((item.origin or item.entry["host"], item.entry) for item in deleted), *existing])
    try:
        entries = {id(vm) for group in selector.select(list(words)) for _host, vm in group}
    except ValidationError as error:
        raise ValidationError(
            f"{error} To list the trash, run the playbook without kvm_select. An ID is gone after its restore."
        ) from None
    return [item for item in deleted if id(item.entry) in entries]


def _chosen(words: Sequence[str], items: Sequence[Deleted]) -> dict[tuple[str, str], Deleted]:
    """Return an entry for each selected name: the one whose ID is selected, or else the newest one with disks."""
    # A host that has only removed an old definition of a VM has an entry without its disks.
    with_disks = {item.entry["uuid"] for item in items if item.entry["volumes"]}
    items = [i for i in items if i.entry["volumes"] or i.entry["uuid"] not in with_disks or i.entry["id"] in words]
    return {(item.cluster, item.entry["name"]): item for item in sorted(items, key=lambda i: i.entry["id"] in words)}


def _host_for(item: Deleted, hosts: Mapping[str, Facts]) -> str:
    """Return the host that had the VM. If it is silent or in maintenance, another one that sees the entry is used."""

    def rank(name: str) -> tuple[int, ...]:
        is_closed = bool(hosts[name]["info"].get("in_maintenance"))
        return hosts[name]["cluster"] != item.cluster, -item.hosts[name], is_closed, name != item.origin

    return min(item.hosts, key=rank)


def _foreign(item: Deleted) -> str:
    entry = item.entry
    owner = f"is of cluster {item.cluster}" if item.cluster else "may be of another cluster"
    return (
        f"{entry['name']}: the VM that {entry['host']} has deleted ({_details(entry)}) {owner}, and is not restored. "
        f"To restore it, set kvm_select={entry['id']}, and --limit to the cluster that should get it."
    )


def _taken(entry: Facts, host: str, vm: Facts, is_error: bool) -> str:
    alias, same = ("", "name") if vm["name"] == entry["name"] else (f" as {vm['name']}", "UUID")
    text = (
        f"{entry['name']}: exists on {host}{alias}, and is not changed. The trash has another VM with this {same} "
        f"({_details(entry)}). Only if you want that one instead, delete the present one with its disks, which moves "
        f"it to the trash, and set kvm_select={entry['id']}."
    )
    if is_error:
        raise ValidationError(f"{text} Nothing was changed.")
    return text


def _details(entry: Facts) -> str:
    fleet = f", fleet {entry['fleet']}" if entry.get("fleet") else ""
    return f"UUID {entry['uuid']}, deleted {entry['deleted']}, {format_size(entry['size'] // KIB * KIB)} of data{fleet}"


def _described(item: Deleted) -> str:
    entry = item.entry
    return (
        f"{entry['name']}: {entry['reason']} on {item.origin or entry['host']} ({_details(entry)}), expires "
        f"{entry['expires']}, ID {entry['id']}"
    )


UNDELETE = Planner(read, plan_undelete)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook undelete: the deleted VMs to restore, and a host for each."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.units import KIB, format_size
from . import quotas
from .picture import Cluster, Facts, words_of
from .plan import Plan, Reader, Step, read_state
from .selection import Selector


@dataclass
class Deleted:
    """A deleted VM of a cluster. `origin` has deleted it, if that host is known."""

    entry: Facts
    cluster: str
    # The hosts that see its entry, with the number of its pools that they have.
    hosts: dict[str, int]
    origin: str = ""


def read(host: Reader) -> dict[str, Any]:
    """Read the trash and the VMs of a host."""
    return {"trash": host.require("kvm_trash"), **read_state(host)}


def plan_undelete(cluster: Cluster) -> Plan:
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
    chosen = choose_entries(hosts, cluster.settings["select"])
    has_quotas = any(chosen["restore"].values()) and quotas.are_set(cluster)
    parts = {name: {"names": chosen["restore"][name], "quotas": has_quotas} for name in cluster.hosts}
    silent = ", ".join(cluster.silent)
    note = (
        f"Not read: {silent}. VMs in the trash of their own pools cannot be restored now, and VMs that they have are "
        "not compared with the restored ones."
    )
    # The lines are the same for all clusters.
    lines = chosen["lines"] if next(iter(hosts)) in cluster.hosts else []
    steps = [Step("restore", (name for name, part in parts.items() if part["names"]))]
    return Plan(steps, parts, [*([note] if silent else []), *lines])


def choose_entries(hosts: Mapping[str, Facts], select: str | Sequence[Any]) -> dict[str, Any]:
    """Return the IDs to `restore` by host, and the `lines` for the user. Without a selection, these list the trash.

    Each host has its `cluster`, the result of kvm_trash as `trash`, and that of kvm_vm_info as `info`. Raise
    ValidationError if a word selects nothing, or an ID cannot be restored.
    """
    deleted = _deleted_vms(hosts)
    existing = {(host["cluster"], vm["name"]): (name, vm) for name, host in hosts.items() for vm in host["info"]["vms"]}
    words = words_of(select, [item.entry["name"] for item in deleted])
    restore: dict[str, list[str]] = {name: [] for name in hosts}
    if not words:
        return {"restore": restore, "lines": [_described(item) for item in deleted] or ["The trash has no VMs."]}
    lines = []
    for key, item in _chosen(words, _selected(words, deleted, list(existing.values()))).items():
        entry = item.entry
        if key in existing and existing[key][1].get("uuid") != entry["uuid"]:
            lines.append(_taken(entry, existing[key][0], entry["id"] in words))
            continue
        # A VM with the same UUID is one whose deletion or restore was interrupted, or the entry is an old definition.
        host = existing[key][0] if key in existing else _host_for(item, hosts)
        if host in item.hosts and (key not in existing or host == item.origin or entry["volumes"]):
            restore[host].append(entry["id"])
            lines.append(f"{entry['name']}: restore on {host}, stopped (deleted {entry['deleted']})")
    return {"restore": restore, "lines": lines or ["The selected VMs exist; nothing was restored."]}


def _deleted_vms(hosts: Mapping[str, Facts]) -> list[Deleted]:
    """Return the deleted VMs, the oldest first. All hosts see the entries of a shared pool."""
    names = {host["trash"]["hostname"]: name for name, host in hosts.items()}
    found: dict[str, Deleted] = {}
    for name, host in hosts.items():
        for entry in (entry for entry in host["trash"]["entries"] if entry["kind"] == "vm"):
            origin = names.get(entry["host"], "")
            cluster = hosts[origin or name]["cluster"]
            item = found.setdefault(entry["id"], Deleted(entry, cluster, {}, origin))
            item.hosts[name] = len(entry["pools"])
    return sorted(found.values(), key=lambda item: str(item.entry["deleted"]))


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


def _taken(entry: Facts, host: str, is_error: bool) -> str:
    text = (
        f"{entry['name']}: exists on {host}, and is not changed. The trash has another VM with this name "
        f"({_details(entry)}). Only if you want that one instead, delete the present one with its disks, which moves "
        f"it to the trash, and set kvm_select={entry['id']}."
    )
    if is_error:
        raise ValidationError(f"{text} Nothing was changed.")
    return text


def _details(entry: Facts) -> str:
    fleet = f", fleet {entry['fleet']}" if entry.get("fleet") else ""
    return f"deleted {entry['deleted']}, {format_size(entry['size'] // KIB * KIB)} of data{fleet}"


def _described(item: Deleted) -> str:
    entry = item.entry
    return (
        f"{entry['name']}: {entry['reason']} on {item.origin or entry['host']} ({_details(entry)}), expires "
        f"{entry['expires']}, ID {entry['id']}"
    )

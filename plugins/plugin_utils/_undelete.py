# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the deleted VMs that the playbook undelete restores, and a host for each."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Any

from ..module_utils._core.errors import ValidationError
from ..module_utils._core.units import KIB, format_size

Facts = Mapping[str, Any]


@dataclass
class Deleted:
    """A deleted VM of a cluster. `origin` has deleted it, if that host is known."""

    entry: Facts
    cluster: str
    # The hosts that see its entry, with the number of its pools that they have.
    hosts: dict[str, int]
    origin: str = ""


def plan_undelete(hosts: Mapping[str, Facts], select: str | Sequence[Any]) -> dict[str, Any]:
    """Return the IDs to `restore` by host, and the `lines` for the user. Without a selection, these list the trash.

    Each host has its `cluster`, the result of kvm_trash as `trash`, and that of kvm_vm_info as `info`. Raise
    ValidationError if a word selects nothing, or an ID cannot be restored.
    """
    deleted = _deleted_vms(hosts)
    existing = {(host["cluster"], vm["name"]): (name, vm) for name, host in hosts.items() for vm in host["info"]["vms"]}
    words = _words(select, [item.entry["name"] for item in deleted])
    restore: dict[str, list[str]] = {name: [] for name in hosts}
    if not words:
        return {"restore": restore, "lines": [_described(item) for item in deleted] or ["The trash has no VMs."]}
    _check_words(words, deleted, list(existing.values()))
    lines = []
    for key, item in _chosen(words, deleted).items():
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


def _words(select: str | Sequence[Any], names: Sequence[str]) -> list[str]:
    """Return the words of a list, or of a text with commas. The name of a VM can have commas."""
    texts = map(str, select if isinstance(select, (list, tuple)) else ["" if select is None else select])
    return [word.strip() for text in texts for word in ([text] if text in names else text.split(",")) if word.strip()]


def _selects(word: str, vm: Facts, host: str) -> bool:
    groups = [f"on_{host}", *(f"tag_{tag}" for tag in vm.get("tags") or ())]
    groups += [f"{key}_{vm[key]}" for key in ("fleet", "project") if vm.get(key)]
    return word in ("all", vm["name"], vm.get("id"), *groups) or fnmatchcase(vm["name"], word)


def _check_words(words: Sequence[str], deleted: Sequence[Deleted], existing: Sequence[tuple[str, Facts]]) -> None:
    vms = [*((item.origin or item.entry["host"], item.entry) for item in deleted), *existing]
    unknown = [word for word in words if word != "all" and not any(_selects(word, vm, host) for host, vm in vms)]
    if unknown:
        raise ValidationError(
            f"kvm_select: the trash has no VM for {', '.join(unknown)}; run the playbook without kvm_select to list "
            "it. An ID is gone after its restore. Nothing was changed."
        )


def _chosen(words: Sequence[str], deleted: Sequence[Deleted]) -> dict[tuple[str, str], Deleted]:
    """Return an entry for each selected name: the one whose ID is selected, or else the newest one with disks."""
    items = [i for i in deleted if any(_selects(word, i.entry, i.origin or i.entry["host"]) for word in words)]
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

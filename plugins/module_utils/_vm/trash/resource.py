# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The trash as a resource for `converge`: select entries, and list, restore, or remove them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.errors import KvmError, NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.other_hosts import OtherHosts, deletion_options
from ..._core.plan import Outcome, Plan, Resource, converge
from ..._failover.records import keep_records
from ..._storage.contents.state import active_pools, find_volume
from ..._storage.contents.trash import VM, VOLUME, Part
from ..._storage.gate.trash_changes import remove_expired, tidy
from ..._storage.templates.library import all_templates
from ..._storage.usage.trash_use import TrashUse
from ..._xml.xml import to_xml
from ..changes.config import DefineVm
from .changes import RemoveParts, RestoreVm, RestoreVolumes
from .plan import is_name_taken, is_replaced, plan_restore
from .state import Entry, read_entries

LISTED, RESTORED, ABSENT = "listed", "restored", "absent"


def trash_options() -> dict[str, Any]:
    """Return the argument spec of kvm_trash."""
    return {
        "state": {"type": "str", "choices": [LISTED, RESTORED, ABSENT], "default": LISTED},
        "names": {"type": "list", "elements": "str", "aliases": ["name"]},
        "all": {"type": "bool", "default": False},
        "pool": {"type": "str"},
        "force": {"type": "bool", "default": False},
        "usage": {"type": "bool", "default": False},
        **deletion_options("other_hosts"),
    }


def converge_trash(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> list[Outcome]:
    """Return an outcome for each selected entry. Raise ValidationError if the options are invalid."""
    state, names, pool = params["state"], params["names"], params["pool"]
    _check_options(host, params)
    host.other_hosts = OtherHosts.from_params(params)
    entries = read_entries(host)
    in_pool = [entry for entry in entries if _parts(entry, pool)]
    refused = _ambiguous_names(in_pool, names or ()) if state == ABSENT else {}
    if state == RESTORED:
        selected = _to_restore(host, in_pool, names)
    else:
        accepted = [name for name in names or () if name not in refused]
        selected = [entry for entry in in_pool if names is None or _matches(entry, accepted, state == LISTED)]
    use = TrashUse(host, for_plan=True)

    def plan(_host: Hypervisor, entry: Entry) -> Plan:
        if state == RESTORED:
            return plan_restore(host, entries, entry, params["force"])
        is_removed = state == ABSENT and not use.keeps(entry.id)
        return Plan(entry.name, [RemoveParts(entry, _parts(entry, pool))] if is_removed else [])

    def facts(_host: Hypervisor, entry: Entry) -> dict[str, Any]:
        return {**entry.facts(), **({"replaced": True} if state == LISTED and is_replaced(host, entry) else {})}

    resource: Resource[Entry] = Resource(lambda entry: f"{entry.name} ({entry.id})", plan, facts)
    vms = [entry.name for entry in selected if entry.kind == VM and state != LISTED]
    with lock_vms(host, vms, dry_run):
        outcomes = converge(host, resource, selected, dry_run)
        if vms and not dry_run:
            keep_records(host, vms)
    if state == ABSENT and dry_run:
        remove_expired(host, [part for entry in entries for part in entry.parts], dry_run)
    elif state == ABSENT:
        tidy(host)
    return [*outcomes, *(Outcome(name, Plan(name), error=error) for name, error in refused.items())]


def usage_of(host: Hypervisor, pending: Sequence[Outcome]) -> list[dict[str, Any]]:
    """Return what the VMs of a host use of quotas, before and after the restores that were not applied."""
    from ..lifecycle.usage import host_usage

    changes = [(outcome.plan.object_name, change) for outcome in pending for change in outcome.plan.changes]
    plans = {
        vm: [DefineVm(vm, to_xml(change.definition.config), "", "")]
        for vm, change in changes
        if isinstance(change, RestoreVm) and not change.defined
    }
    volumes = [volume for _vm, change in changes if isinstance(change, RestoreVolumes) for volume in change.volumes]
    return host_usage(host, plans, {f"{part.pool_directory}/{name}": part.path_of(name) for part, name in volumes})


def _check_options(host: Hypervisor, params: Mapping[str, Any]) -> None:
    state, has_names = params["state"], params["names"] is not None
    if not host.is_local:
        raise ValidationError(f"The trash of {host.uri} is not on this machine; run the module on the hypervisor.")
    if params["all"] and (has_names or state == RESTORED):
        raise ValidationError("'all: true' does not support names or 'state: restored'; remove one of them.")
    if state != LISTED and not (has_names or params["all"]):
        advice = ", or 'all: true' to empty the trash" if state == ABSENT else ""
        raise ValidationError(f"'state: {state}' selects no entries; set names{advice}.")
    if params["pool"] is not None:
        host.require_active_pool(params["pool"])


def _parts(entry: Entry, pool: str | None) -> list[Part]:
    return [part for part in entry.parts if pool in (None, part.pool)]


def _matches(entry: Entry, names: Sequence[str], by_owner: bool = False) -> bool:
    volumes = [name for _part, name, _size in entry.volumes] if entry.kind == VOLUME else []
    return not {entry.id, entry.name, *volumes, entry.record["vm"] if by_owner else None}.isdisjoint(names)


def _ambiguous_names(entries: Sequence[Entry], names: Sequence[str]) -> dict[str, KvmError]:
    """Return an error for each name that may select the entries of more than one VM, template, or volume.

    Hosts that share a trash can belong to different clusters. An entry without volumes is only an old definition.
    """
    errors = {}
    for name in names:
        found = [entry for entry in entries if _matches(entry, [name])]
        hosts = {entry.record.get("host") for entry in found if entry.volumes}
        if len(set(map(_identity, found))) > 1 or len(hosts) > 1:
            candidates = ", ".join(f"{entry.id} ({', '.join([entry.kind, *entry.origin()])})" for entry in found)
            errors[name] = KvmError(
                f"'{name}' is ambiguous, and nothing was deleted for it; select entries by their IDs: {candidates}."
            )
    return errors


def _identity(entry: Entry) -> tuple[str, str]:
    """Return a key that entries only share if they are of one object. Volumes of VMs do not record the UUID."""
    return entry.kind, entry.record["labels"].get("uuid") or (entry.id if entry.record["vm"] else "")


def _to_restore(host: Hypervisor, entries: Sequence[Entry], names: Sequence[str]) -> list[Entry]:
    """Return the entry of each ID, and the newest one of each name unless an object with this name exists."""
    selected: dict[tuple[str, str], Entry] = {}
    for name in dict.fromkeys(names):
        found = sorted((entry for entry in entries if _matches(entry, [name])), key=lambda entry: entry.kind == VM)
        if not found and not _exists(host, name):
            raise NotFoundError(
                f"The trash of {host.uri} has no '{name}'; list it with 'state: listed', and correct the name."
            )
        if found and name != found[-1].id and is_name_taken(host, found[-1]):
            host.warnings.append(
                f"{found[-1].label} exists, and was not changed. Only if you want the deleted one instead, delete the "
                f"present one, which moves it to the trash, and restore {found[-1].id}."
            )
        elif found and selected.setdefault((found[-1].kind, found[-1].name), found[-1]).id != found[-1].id:
            raise ValidationError(f"{found[-1].label} is selected with two entries of the trash; keep one of them.")
    return list(selected.values())


def _exists(host: Hypervisor, name: str) -> bool:
    """Return whether a VM, a template, or a volume has a name, so that an earlier run may have restored it."""
    return (
        host.domain(name) is not None
        or any(template.label == name for template in all_templates(host))
        or any(find_volume(host, pool.name(), name) is not None for pool in active_pools(host))
    )

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The trash as a resource for `converge`: select entries, and list, restore, or remove them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.errors import NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.plan import Outcome, Plan, Resource, converge
from ..._ha.vms.records import keep_records
from ..._storage.usage.state import active_pools, find_volume
from ..._storage.usage.trash import VM, VOLUME, Part
from ..._storage.usage.trash_changes import tidy
from ..._template.library.library import all_templates
from ..._xml.xml import to_xml
from ..lifecycle.changes import DefineVm
from .changes import RemoveParts, RestoreVm, RestoreVolumes
from .plan import is_name_taken, plan_restore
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
    }


def converge_trash(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> list[Outcome]:
    """Return an outcome for each selected entry. Raise ValidationError if the options are invalid."""
    state, names, pool = params["state"], params["names"], params["pool"]
    _check_options(host, params)
    entries = read_entries(host)
    in_pool = [entry for entry in entries if _parts(entry, pool)]
    if state == RESTORED:
        selected = _to_restore(host, in_pool, names)
    else:
        selected = [entry for entry in in_pool if names is None or _matches(entry, names, state == LISTED)]

    def plan(_host: Hypervisor, entry: Entry) -> Plan:
        if state == RESTORED:
            return plan_restore(host, entries, entry, params["force"])
        return Plan(entry.name, [RemoveParts(entry, _parts(entry, pool))] if state == ABSENT else [])

    resource: Resource[Entry] = Resource(
        lambda entry: f"{entry.name} ({entry.id})", plan, lambda _host, entry: entry.facts()
    )
    vms = [entry.name for entry in selected if entry.kind == VM and state != LISTED]
    with lock_vms(host, vms, dry_run):
        outcomes = converge(host, resource, selected, dry_run)
        if vms and not dry_run:
            keep_records(host, vms)
    if state == ABSENT and not dry_run:
        tidy(host)
    return outcomes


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

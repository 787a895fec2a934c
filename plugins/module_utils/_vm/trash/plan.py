# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan to restore an entry of the trash."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from copy import deepcopy
from dataclasses import replace
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import NO_DOMAIN, Hypervisor, lookup_or_none
from ..._core.plan import Change, Plan
from ..._domain.devices.disk import written_disks
from ..._domain.devices.interface import mac_of
from ..._domain.metadata import edit_metadata, read_metadata
from ..._storage.contents.trash import VM, is_writable
from ..._storage.usage.identity import path_of
from ..._storage.usage.in_use import image_use
from ..._storage.usage.named_images import named_images
from ..._storage.usage.trash_use import require_movable
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.definition import Definition
from ..current.missing_files import eject_missing_media, missing_files
from ..current.state import config_of
from ..devices.guest_payloads import empty_payloads, payload_paths
from ..devices.volume_names import generated_for
from .changes import ForgetEntries, RestoreVm, RestoreVolumes
from .files import RestoredFiles
from .state import Entry


def plan_restore(host: Hypervisor, entries: Sequence[Entry], entry: Entry, force: bool) -> Plan:
    """Return the plan for one of the entries. Raise ValidationError if a name is taken.

    If the result would be incomplete or in conflict with other VMs, `force` turns the error into a warning.
    """
    if not all(part.is_known for part in entry.parts):
        raise ValidationError(
            f"Entry {entry.id} has a damaged record, or one of a later version; update the collection, or "
            f"{_by_hand(entry)}."
        )
    for part in (part for part in entry.parts if not is_writable(part.pool_directory)):
        raise ValidationError(
            f"{entry.label} cannot be restored, because {part.pool_directory} is read-only for this task; mount it for "
            "writing, and run the task as root."
        )
    plan = Plan(entry.name)
    domain = _existing_domain(host, entry) if entry.kind == VM else None
    files = RestoredFiles(host, entries, entry)
    define = _plan_vm(host, entry, domain, files, plan) if entry.kind == VM else []
    problems = list(dict.fromkeys([*(_missing_parts(entry) if files.problems else ()), *files.problems]))
    if problems and not force:
        raise ValidationError(
            f"{entry.label} cannot be restored completely: {'; '.join(problems)}. Correct this, or restore what is "
            "left with 'force: true' (kvm_undelete_force for the playbook)."
        )
    plan.warnings += [f"{problem}." for problem in problems]
    volumes = files.volumes()
    require_movable(image_use(host), volumes)
    plan.changes += [*([RestoreVolumes(volumes)] if volumes else []), *define, ForgetEntries(files.emptied)]
    return plan


def _by_hand(entry: Entry) -> str:
    return f"move the files in {' and '.join(part.path_of('') for part in entry.parts)} back to their pools"


def _missing_parts(entry: Entry) -> list[str]:
    return [
        f"its part in pool '{pool}' is missing (start the pool, or restore it on {entry.record['host']}; the part may "
        "also have been removed)"
        for pool in entry.missing_pools()
    ]


def is_name_taken(host: Hypervisor, entry: Entry) -> bool:
    """Return whether the VM or the volumes of an entry exist, other than after an interrupted run."""
    taken = [os.path.lexists(os.path.join(part.pool_directory, name)) for part, name, _size in entry.volumes]
    if entry.kind != VM:
        return bool(taken) and all(taken)
    domain = host.domain(entry.name)
    if domain is None or _is_being_deleted(domain, entry):
        return False
    return any(taken) or domain.UUIDString() != entry.record["labels"].get("uuid") or _has_other_disks(host, entry)


def is_replaced(host: Hypervisor, entry: Entry) -> bool:
    """Return whether a deleted VM exists again with its UUID, but with other disks, such as those of a backup."""
    domain = host.domain(entry.name) if entry.kind == VM else None
    if domain is None or domain.UUIDString() != entry.record["labels"].get("uuid"):
        return False
    try:
        return is_name_taken(host, entry)
    except ValidationError:
        # A restore explains why the definition cannot be used.
        return False


def _has_other_disks(host: Hypervisor, entry: Entry) -> bool:
    """Return whether the VM with the name of an entry has none of its images. After an interrupted restore, it has."""
    paths = [os.path.join(part.pool_directory, name) for part, name, _size in entry.volumes]
    definition = None if paths else entry.definition()
    if definition is not None:
        paths = [path for path in (path_of(host, disk) for disk in written_disks(definition.config)) if path]
    use = image_use(host)
    # The metadata in a backup can name volumes that the restored VM does not have.
    if read_metadata(config_of(host.domain(entry.name))).get("restored_from"):
        return bool(paths) and not any(use.has_data_of(path, entry.name) for path in paths)
    return bool(paths) and not any(entry.name in use.known_users(path) for path in paths)


def _is_being_deleted(domain: Any, entry: Entry) -> bool:
    return journal.trash_id(read_metadata(config_of(domain))) == entry.id


def _existing_domain(host: Hypervisor, entry: Entry) -> Any | None:
    """Return the VM if its deletion or its restore was interrupted."""
    if is_name_taken(host, entry):
        raise ValidationError(
            f"{entry.label} cannot be restored, because a VM with this name exists; delete it with its disks, "
            f"which moves it to the trash, and restore {entry.id}."
        )
    same = lookup_or_none(host.connection.lookupByUUIDString, entry.record["labels"]["uuid"], NO_DOMAIN)
    if same is not None and same.name() != entry.name:
        raise ValidationError(
            f"{entry.label} cannot be restored, because VM '{same.name()}' has its UUID; delete that VM."
        )
    return same


def _plan_vm(host: Hypervisor, entry: Entry, domain: Any, files: RestoredFiles, plan: Plan) -> list[Change]:
    definition = entry.definition()
    if domain is not None and not _is_being_deleted(domain, entry):
        return [] if definition is None else [RestoreVm(definition, defined=True)]
    if definition is None and domain is not None:
        definition = Definition(config_of(domain), (), False, {})
    if definition is None:
        reason = "; ".join(_missing_parts(entry)) or "the trash no longer has its definition"
        raise ValidationError(f"{entry.label} cannot be restored: {reason}. To get only its disks, {_by_hand(entry)}.")
    config = deepcopy(definition.config)
    edit_metadata(config, {"journal": journal.with_volumes(read_metadata(config), journal.DELETE, ())})
    trees = [config, *(snapshot.xml for snapshot in definition.snapshots)]
    named = (
        image for images in map(named_images, trees) for image in (*images.others, *(d.image for d in images.disks))
    )
    files.look_for(filter(None, (path_of(host, image) for image in named)))
    payloads = _plan_payloads(host, entry, config, files, plan)

    def exists(path: str) -> bool:
        return path in payloads or files.exists(path)

    plan.warnings += [
        f"{path} no longer exists; its drive is empty." for path in eject_missing_media(host, config, exists)
    ]
    files.problems += [f"{path} does not exist" for path in missing_files(host, config, exists)]
    files.problems += _conflicts(host, entry.name, config, files)
    # The TPM state of a VM that was deleted without its disks, and variables that another VM shares, still exist.
    missing = {path: content for path, content in definition.files.items() if not os.path.lexists(path)}
    return [*payloads.values(), RestoreVm(replace(definition, config=config, files=missing))]


def _plan_payloads(host: Hypervisor, entry: Entry, config: Any, files: RestoredFiles, plan: Plan) -> dict[str, Change]:
    """Return the changes that write the seed and the Ignition file without their content, by path."""
    changes = {}
    for path, payload in empty_payloads(config, entry.record["labels"]).items():
        directory, name = os.path.split(path)
        pool = "" if files.exists(path) else PlanContext(host).pool_at(directory)
        if pool:
            changes[path] = payload.write(pool, name)
            plan.warnings.append(f"its {payload.title} is empty; run provision or kvm_vm to write it again.")
    return changes


def _conflicts(host: Hypervisor, vm: str, config: Any, files: RestoredFiles) -> Iterator[str]:
    """Yield what other VMs have taken since the deletion: kept disks, the name of a seed, and MAC addresses."""
    context = PlanContext(host)
    exclusive = [disk for disk in written_disks(config) if disk.find("shareable") is None]
    kept = [path for path in (path_of(host, disk) for disk in exclusive) if path and not files.is_restored(path)]
    for path in kept:
        users = context.use_of(path, vm, [vm]).users
        if users:
            yield f"its disk {path} is also used by {', '.join(users)}"
    for path in payload_paths(config):
        if generated_for(path) in read_metadata(config).get("former_names", ()):
            yield from (f"{path} now belongs to {user}" for user in context.use_of(path, vm, [vm]).users)
    context.claim(vm, kept)
    for mac in map(mac_of, config.iterfind("devices/interface")):
        owner = context.mac_owner(mac)
        if owner not in (None, vm):
            yield f"VM '{owner}' now has its MAC address {mac}"
        context.reserve_mac(mac, vm)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the update of an existing VM, in its configuration and while it is running."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ..._core.errors import ValidationError
from ..._core.plan import NEXT_BOOT, NOW, Change, Plan
from ..._domain.desired_domain import DesiredDomain
from ..._domain.devices.device import SEED, SEED_TITLE, DeviceSpec, has_user_alias
from ..._domain.devices.disk import Disk, image_source, source_of, target_of
from ..._domain.ignition import IGNITION, TITLE
from ..._domain.memory_sizes import memory_of
from ..._domain.metadata import ballooned_from, edit_metadata, metadata_changes
from ..._domain.properties.boot import secure_boot_warnings
from ..._domain.properties.vcpus_memory import without_balloon
from ..._xml.xml import to_xml
from ..changes.ballooned import ForgetBallooning, before_ballooning
from ..changes.config import Configure, SetMetadata, plan_entry
from ..context.fixed_addresses import FIXED_ADDRESSES
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.state import VmState
from ..devices.disks import default_pool, plan_resize, provision, with_media
from ..devices.guest_payloads import plan_ignition_update, plan_seed_update
from ..devices.image_conflicts import check_image_conflicts
from ..devices.macs import with_macs
from ..devices.nic_traffic import plan_traffic, resolve_nics
from ..devices.nics import check_fixed, check_nics, fixed_record
from ..devices.prepared_update import PreparedUpdate
from ..options.spec import VmSpec
from .live_update import LiveUpdatePlan, RecordPendingChanges, plan_live, plan_pending_changes


def plan_update(spec: VmSpec, state: VmState, context: PlanContext, plan: Plan) -> list[str]:
    """Add the changes of an existing VM to `plan`, and return the reasons why a running VM needs a restart."""
    check_uuid(spec, state)
    spec = with_macs(spec, spec.devices.get("nics", ()), state.config, state.live, context)
    prepared = _prepare(spec, state, context)
    plan.warnings += prepared.warnings
    config, edits = prepared.desired.applied_to(state.config)
    plan.warnings += secure_boot_warnings(state.config, config)
    live = _plan_live(spec, state, prepared.desired, config, context)
    reasons, restart_metadata = plan_pending_changes(state, [*edits, *prepared.rewritten_files])
    metadata = metadata_changes(state.config, spec.record)
    changes: list[Change] = [SetMetadata(spec.name, edit.field, edit.before, edit.value) for edit in metadata]
    changes += _remove_obsolete_hashes(spec.name, state)
    changes += plan_traffic(spec.name, state.config, config, context) if "nics" in spec.devices else []
    changes += _set_fixed_addresses(spec, state, config, context)
    changes += (
        [RecordPendingChanges(spec.name, restart_metadata)] if prepared.rewritten_files and restart_metadata else []
    )
    changes += _create_volumes(state, prepared)
    changes += live.before
    if edits:
        check_image_conflicts(spec.name, state.config, config, [disk.path for disk in prepared.new_volumes], context)
        context.check_definition(spec.name, to_xml(config), to_xml(state.config))
        desired = replace(prepared.desired, record={**prepared.desired.record, **restart_metadata})
        when = NEXT_BOOT if state.live is not None else NOW
        entries = tuple(plan_entry(edit, when) for edit in edits if edit.what not in live.done)
        changes.append(Configure(spec.name, desired, entries, tuple(edit.what for edit in edits)))
    added = [edit.what for edit in edits if edit.verb == "attach"]
    changes += [replace(disk, added=disk.what in added) for disk in live.disks]
    changes += prepared.cleanup
    if changes and not state.persistent:
        raise ValidationError(
            f"VM '{spec.name}' is transient, possibly managed by a cluster manager, and cannot be updated; change its "
            "definition there."
        )
    plan.changes += changes
    plan.changes += _record_member(spec, state, bool(plan.changes))
    return list(dict.fromkeys([*live.reasons, *reasons]))


def _record_member(spec: VmSpec, state: VmState, has_changes: bool) -> list[Change]:
    """Return the change that stores the UUID of a member of a fleet, which distinguishes it from its copies.

    A VM without a stored UUID is a member already, so this alone is no reason to change it.
    """
    uuid = state.config.findtext("uuid")
    if not spec.record.get("fleet") or state.record.get("member") == uuid or not (has_changes or state.copy_of):
        return []
    return [SetMetadata(spec.name, "member", None, uuid, f"record as a member of fleet {spec.record['fleet']}")]


def check_uuid(spec: VmSpec, state: VmState) -> None:
    """Raise ValidationError if the UUID differs, because the name may refer to another VM."""
    current = state.config.findtext("uuid")
    if spec.uuid and spec.uuid != current:
        raise ValidationError(
            f"VM '{spec.name}' has the UUID {current}, not {spec.uuid}; correct the UUID or the name."
        )


def _plan_live(
    spec: VmSpec, state: VmState, desired: DesiredDomain, config: Any, context: PlanContext
) -> LiveUpdatePlan:
    if state.live is None:
        return LiveUpdatePlan()
    machine = before_ballooning(state.live)
    memory_differs = desired.machine.get("memory", memory_of(machine)) != memory_of(machine)
    if memory_differs and state.active and not context.follows_balloon(spec.name):
        machine = without_balloon(state.live, state.config, config)
    now = state.active and spec.apply != "next_boot" and not spec.shuts_down
    version = context.libvirt_version()
    plan = plan_live(spec.name, desired, config, state.live, now, spec.timeout, machine, version)
    if spec.apply == "restart" and plan.reasons:
        # The VM will be restarted, so live changes are not necessary.
        return plan_live(spec.name, desired, config, state.live, False, spec.timeout, machine, version)
    if "memory" in plan.done and ballooned_from(state.live):
        plan.updated.append(ForgetBallooning(spec.name))
    return plan


def _remove_obsolete_hashes(vm: str, state: VmState) -> list[Change]:
    """Return the changes that remove hashes of secret files, which earlier versions stored in the metadata."""
    titles = {SEED: SEED_TITLE, IGNITION: TITLE}
    return [
        SetMetadata(vm, field, None, None, f"remove the hash of the {title} from the metadata")
        for field, title in titles.items()
        if state.persistent and state.record.get(field)
    ]


def _set_fixed_addresses(spec: VmSpec, state: VmState, config: Any, context: PlanContext) -> list[Change]:
    """Return the changes that store fixed IP addresses in the metadata; raise ValidationError if one is in use.

    The metadata of the desired XML, `config`, is updated, too.
    """
    if "nics" not in spec.devices or not state.persistent:
        return []
    edits = edit_metadata(config, {FIXED_ADDRESSES: fixed_record(state.config, spec.devices["nics"])})
    check_fixed(spec.name, state.config, config, context)
    summary = "store fixed IP addresses in the metadata"
    return [SetMetadata(spec.name, FIXED_ADDRESSES, edit.before, edit.value, summary) for edit in edits]


def _prepare(spec: VmSpec, state: VmState, context: PlanContext) -> PreparedUpdate:
    """Return the desired configuration, in which all volumes have paths, and the changes that create new volumes."""
    devices = with_media(spec.name, spec.devices, state.config, context)
    prepared = PreparedUpdate(DesiredDomain(spec.machine))
    if "disks" in devices:
        devices["disks"] = _prepare_disks(spec, state, context, prepared)
    check_nics(spec.name, devices.get("nics", ()), state.config, context)
    if "nics" in devices:
        devices["nics"] = resolve_nics(state.config, devices["nics"], context, state.live)
    seed, ignition = (plan(spec, state, context, prepared) for plan in (plan_seed_update, plan_ignition_update))
    detached = [f"{deletion.pool}/{deletion.name}" for deletion in prepared.cleanup]
    metadata = _journal(state, detached) if prepared.new_volumes or detached else {}
    prepared.desired = DesiredDomain(spec.machine, devices, seed, ignition, spec.custom_xml, metadata)
    return prepared


def _prepare_disks(
    spec: VmSpec, state: VmState, context: PlanContext, prepared: PreparedUpdate
) -> Sequence[DeviceSpec]:
    """Return the desired disks with their paths, and plan the creation and growth of their volumes."""
    disks = spec.devices["disks"]
    attached = Disk.match(Disk.nodes(state.config), disks)
    resolved = []
    for disk in disks:
        if disk.name in attached:
            running = spec.name if state.active else None
            growth = plan_resize(spec, disk, attached[disk.name], running, context)
            if growth and _runs_transient(state, attached[disk.name]):
                raise ValidationError(
                    f"VM '{spec.name}': disk {disk.name} is transient, and cannot grow now; stop the VM first."
                )
            prepared.changes += growth
            resolved.append(replace(disk, extra={}))
            continue
        _check_lost_name(spec.name, disk, [node for node in Disk.nodes(state.config) if node not in attached.values()])
        pool = default_pool(spec, state.config, context)
        provisioned = provision(spec, disk, None, pool, context)
        prepared.add_volume(provisioned)
        resolved.append(provisioned.resolved)
    return resolved


def _check_lost_name(vm: str, disk: DeviceSpec, unlisted: Sequence[Any]) -> None:
    """Raise ValidationError if an empty volume would replace that of a disk which has lost its alias."""
    own_volume = re.compile(rf"(.*/)?{re.escape(f'{vm}-{disk.name}')}(-\d+)?\.(qcow2|raw)")
    for node in () if image_source(disk) else unlisted:
        if not has_user_alias(node) and own_volume.fullmatch(source_of(node)):
            raise ValidationError(
                f"VM '{vm}': disk {disk.name} would get a new, empty volume, but another tool has attached its volume "
                f"{source_of(node)} without its name; set 'target: {target_of(node)}' for the disk, or detach that one."
            )


def _runs_transient(state: VmState, disk: Any) -> bool:
    live = state.live.iterfind("devices/disk[transient]") if state.live is not None and state.active else ()
    return target_of(disk) in map(target_of, live)


def _journal(state: VmState, volumes: Sequence[str]) -> dict[str, Any]:
    """Return the metadata that lists the volumes of this update in the journal."""
    return {"journal": journal.with_volumes(state.record, journal.UPDATE, volumes)}


def _create_volumes(state: VmState, prepared: PreparedUpdate) -> list[Change]:
    """Return the changes that create new volumes.

    The volumes are first listed in the journal. The configuration to which they are attached no longer lists them.
    The running VM would keep them until it stops, so it does not get them.
    """
    volumes = [disk.volume_ref for disk in prepared.new_volumes]
    if not volumes:
        return prepared.changes
    note = f"record new volumes: {', '.join(volumes)}"
    entries = _journal(state, volumes)["journal"]
    return [SetMetadata(state.name, "journal", None, entries, note, live=False), *prepared.changes]

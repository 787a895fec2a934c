# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan how to complete or undo the interrupted operations in the journal of a VM.

With `state: absent`, the usual plan of delete.py completes a deletion.
The module of the operation completes the others, because it needs another host or the options of its task: see
_vm/disk_move/plan.py, _vm/migration/recovery.py, and _vm/snapshot/merge.py.
"""

from __future__ import annotations

from copy import deepcopy
from dataclasses import replace

from ..._core.errors import KvmError, ValidationError
from ..._core.plan import Plan
from ..._domain.devices.disk import source_of
from ..._domain.metadata import edit_metadata
from ..._storage.volume.changes import AT_ONCE, DeleteVolume
from ..changes.config import DeleteIncompleteVm, SetMetadata, Undefine
from ..changes.power import PowerOff, PowerTransition
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.state import VmState
from ..devices.disks import listed_volume, unreferenced_volumes
from ..devices.volume_names import generated_for
from ..options.spec import VmSpec


def plan_recovery(spec: VmSpec, state: VmState, context: PlanContext, plan: Plan) -> VmState | None:
    """Add the changes for interrupted operations to `plan`, and return the state of the VM after them.

    The result is None if the VM is deleted, and must be created again. `context` gets the volumes that are deleted.
    """
    deleting = journal.volumes_of(state.record, journal.DELETE)
    if deleting and spec.state != "absent":
        if _complete_deletion(state, context, plan):
            context.pending_deletions = deleting
            return None
        state = _without(state, journal.DELETE)
    creating = journal.volumes_of(state.record, journal.CREATE)
    if creating:
        context.pending_deletions = _undo_creation(state, creating, context, plan)
        return None
    updating = journal.volumes_of(state.record, journal.UPDATE)
    if updating:
        context.pending_deletions = _undo_update(state, updating, context, plan)
        state = _without(state, journal.UPDATE)
    return state


def check_other_operations(spec: VmSpec, state: VmState, context: PlanContext, plan: Plan) -> None:
    """Raise ValidationError if `plan` is unsafe until another module has completed an interrupted operation.

    The power state can change, unless a migration may have taken the VM to another host, where it would run as well.
    """
    only_powers_off = all(isinstance(change, PowerOff) for change in plan.changes)
    if state.power != "running" and not only_powers_off and journal.is_leaving(state.record, context.hostname()):
        raise ValidationError(
            f"VM '{state.name}' may be on another host, because its migration was interrupted; run kvm_migrate for it "
            f"first, with destination {journal.destination_of(state.record)} to complete the migration, or with "
            "this host to cancel it."
        )
    if not all(isinstance(change, PowerTransition) for change in plan.changes):
        # A deletion includes the volumes of these operations.
        deleted = (journal.MOVE, journal.SNAPSHOT) if spec.state == "absent" else ()
        journal.check_idle(state, journal.CREATE, journal.UPDATE, journal.DELETE, *deleted)


def _without(state: VmState, operation: str) -> VmState:
    """Return the state after the entries of an operation were removed from the journal.

    Later changes of the plan write the journal, and must not restore these entries.
    """
    config = deepcopy(state.config)
    edit_metadata(config, {"journal": journal.with_volumes(state.record, operation, ())})
    return replace(state, config=config)


def _complete_deletion(state: VmState, context: PlanContext, plan: Plan) -> bool:
    """Add the changes for a VM whose deletion was interrupted, and that must exist again, to `plan`.

    If none of its volumes was deleted, the VM is kept, and the result is False. Otherwise, the deletion is completed,
    and the result is True. Raise ValidationError if a pool is inactive, because the volumes are unknown then.
    """
    listed = journal.volumes_of(state.record, journal.DELETE)
    volumes = {volume_ref: context.volume(*volume_ref.split("/", 1)) for volume_ref in listed}
    existing = {volume_ref: volume for volume_ref, volume in volumes.items() if volume}
    if len(existing) == len(listed):
        remaining = journal.with_volumes(state.record, journal.DELETE, ())
        note = "keep the VM: none of its volumes was deleted"
        plan.changes.append(SetMetadata(state.name, "journal", None, remaining, note))
        plan.warnings.append("an interrupted run was deleting it, and may have disabled its autostart.")
        return False
    from .delete import deletion_of, volume_deletions

    deletion = deletion_of(state, "an interrupted deletion of the VM was completed", context)
    plan.changes += [*volume_deletions(deletion, {}, existing, context, plan), Undefine(state.name, False, deletion)]
    return True


def _undo_creation(state: VmState, volumes: list[str], context: PlanContext, plan: Plan) -> list[str]:
    """Plan to delete an incomplete VM. Return the volumes that are deleted."""
    if state.active:
        raise KvmError(
            f"VM '{state.name}' is running without disks, because its creation was interrupted; power it off and run "
            "the play again."
        )
    copied = _abort_copy(state, context, plan)
    unused = [*copied, *unreferenced_volumes(state.name, [ref for ref in volumes if ref not in copied], context, plan)]
    plan.changes.append(DeleteIncompleteVm(state.name, tuple(unused)))
    return unused


def _abort_copy(state: VmState, context: PlanContext, plan: Plan) -> list[str]:
    """Plan to abort the job in which the source of an incomplete clone writes to its volumes. Return these."""
    entries = journal.entries_of(state.record, journal.CREATE)
    source = entries[0].get("source")
    paths = context.backup_targets(source) if source else ()
    volumes = {entry["volume"]: listed_volume(entry["volume"], context) for entry in entries} if paths else {}
    copied = {volume_ref: volume.path for volume_ref, volume in volumes.items() if volume and volume.path in paths}
    if source and copied:
        from ..changes.backup_job import AbortBackup

        plan.changes.append(AbortBackup(source, tuple(copied.values())))
    return list(copied)


def _undo_update(state: VmState, volumes: list[str], context: PlanContext, plan: Plan) -> list[str]:
    """Plan to delete volumes that are not attached to the VM. Return them. One may be an earlier root disk."""
    attached = {source_of(node).rpartition("/")[2] for node in state.config.iterfind("devices/disk")}
    detached = [volume_ref for volume_ref in volumes if volume_ref.partition("/")[2] not in attached]
    unused = unreferenced_volumes(state.name, detached, context, plan)
    for volume_ref in unused:
        reason = AT_ONCE if generated_for(volume_ref) else "an interrupted update left it"
        plan.changes.append(DeleteVolume.at(volume_ref, state.name, True, reason))
    before, after = state.record["journal"], journal.with_volumes(state.record, journal.UPDATE, ())
    note = "clear the list of volumes of an interrupted run"
    plan.changes.append(SetMetadata(state.name, "journal", before, after, note))
    return unused

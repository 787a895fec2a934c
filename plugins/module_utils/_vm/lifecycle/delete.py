# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the deletion of a VM.

The VM stays defined until its volumes are deleted. Its journal lists them, so that the next run can complete an
interrupted deletion (recovery.py). Volumes that something else uses are never deleted.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Plan
from ..._domain.devices.disk import Disk, source_of
from ..._storage.contents.state import VolumeState
from ..._storage.contents.trash import VM, VOLUME, Deletion, new_id
from ..._storage.templates.library import IMAGE
from ..._storage.usage.kept_disks import former_vm
from ..._storage.volume.changes import DeleteVolumes
from ..changes.config import SetAutostart, SetMetadata, Undefine
from ..changes.power import DefineTransient, PowerOff
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.install_status import volumes_of
from ..current.state import VmState
from ..devices.disks import listed_volume, volume_at, volume_of
from ..devices.guest_payloads import payload_paths, seed_identity
from ..devices.volume_names import generated_for
from ..options.spec import VmSpec


@dataclass(frozen=True)
class PowerOffForDelete(PowerOff):
    """Power off a VM before its deletion. The diff shows no new power state."""

    power: str

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return ("state", self.power, None)


@dataclass(frozen=True)
class DeleteKeptDisks(DeleteVolumes):
    """Delete the disks that were kept when their VM was deleted."""

    paths: tuple[str, ...] = ()

    def apply(self, host: Hypervisor) -> None:
        """Delete the disks; raise KvmError if a VM has used one of them since planning."""
        changed = [path for path in self.paths if former_vm(path) != self.vm]
        if changed:
            raise KvmError(
                f"{', '.join(changed)} was changed by another process, and was not deleted; run the play again."
            )
        super().apply(host)


def plan_delete(spec: VmSpec, state: VmState | None, context: PlanContext, plan: Plan) -> None:
    """Add the deletion of a VM to `plan`, with warnings about volumes that are kept.

    With `remove_disks`, disks that were kept when a VM of this name was deleted earlier are deleted, too.
    """
    disks = _plan_vm(spec, state, context, plan) if state else ()
    if spec.remove_disks:
        _plan_kept_disks(spec.name, context, plan, disks)


def _plan_vm(spec: VmSpec, state: VmState, context: PlanContext, plan: Plan) -> Collection[str]:
    """Plan the deletion of an existing VM; return the volumes ("pool/name") of its disks."""
    # The defaults of a list also apply to the VMs of a purge, which have no entry that could override them.
    state.check_unprotected("deleted", bool(spec.record.get("protected")) and "protected" not in spec.inherited)
    generated, files, disks = (
        {_volume_ref(volume): volume for volume in volumes}
        for volumes in (
            _generated_volumes(state, context),
            _snapshot_files(state, context),
            _volumes(spec, state, context, plan),
        )
    )
    kept = context.deletions().volumes(with_disks=spec.remove_disks)
    reason = "the VM was deleted" if spec.remove_disks else "the VM was deleted without its disks"
    deletion = deletion_of(state, reason, context)
    deletions = volume_deletions(deletion, generated, {**kept, **files, **disks}, context, plan)
    if not state.persistent:
        plan.changes.append(DefineTransient(state.name))
    if state.active:
        plan.changes.append(PowerOffForDelete(spec.name, state.power))
    if deletions:
        volume_refs = [ref for change in deletions for ref in change.volume_refs]
        plan.changes += [*_record_deletion(state, volume_refs, deletion), *deletions]
    plan.changes.append(Undefine(spec.name, not spec.remove_disks, deletion, state.autostart))
    return disks


def deletion_of(state: VmState, reason: str, context: PlanContext) -> Deletion:
    """Return the entry of a VM in the trash. An interrupted deletion continues with its entry."""
    labels = {
        name: state.record[name]
        for name in ("fleet", "project", "owner", "tags", "former_names")
        if state.record.get(name)
    }
    labels["uuid"] = state.config.findtext("uuid")
    labels.update(seed_identity(state.config, context))
    return Deletion(VM, state.name, reason, state.name, labels, journal.trash_id(state.record) or new_id())


def _plan_kept_disks(vm: str, context: PlanContext, plan: Plan, planned: Collection[str]) -> None:
    kept = {volume_ref: path for volume_ref, path in context.kept_disks(vm).items() if volume_ref not in planned}
    # The VM no longer exists, so another VM may use the disks. Only their use by each other is ignored.
    while True:
        uses = {volume_ref: context.use_of(path, without=kept) for volume_ref, path in kept.items()}
        in_use = {volume_ref: use.reason for volume_ref, use in uses.items() if use.reason}
        if not in_use:
            break
        plan.warnings += [f"kept {kept.pop(ref)}: {reason.rstrip('.')}." for ref, reason in in_use.items()]
    if kept:
        deletion = Deletion(VOLUME, next(iter(kept)).partition("/")[2], "the disks of a deleted VM were deleted", vm)
        plan.changes.append(DeleteKeptDisks(tuple(kept), vm, False, deletion, tuple(kept.values())))


def volume_deletions(
    deletion: Deletion,
    generated: dict[str, VolumeState],
    disks: dict[str, VolumeState],
    context: PlanContext,
    plan: Plan,
) -> list[DeleteVolumes]:
    """Return the changes that delete the volumes of a VM. The `disks` go to the trash.

    No other volume can depend on the `generated` ones.
    """
    vm = deletion.vm
    deletable = _deletable(vm, generated, disks, context, plan)
    changes = [
        DeleteVolumes(tuple(ref for ref in deletable if ref in generated), vm, assume_unused=True),
        DeleteVolumes(tuple(ref for ref in deletable if ref not in generated), vm, deletion=deletion),
    ]
    return [change for change in changes if change.volume_refs]


def _record_deletion(state: VmState, volume_refs: Sequence[str], deletion: Deletion) -> Iterator[Change]:
    """Yield the changes that make the deletion resumable. The gate only accepts the volumes in the journal."""
    if state.autostart:
        yield SetAutostart(state.name, False)
    if sorted(volume_refs) != journal.volumes_of(state.record, journal.DELETE):
        summary = f"record volumes to delete: {', '.join(volume_refs)}"
        entries = journal.with_volumes(state.record, journal.DELETE, volume_refs, trash=deletion.id)
        yield SetMetadata(state.name, "journal", None, entries, summary)


def _volume_ref(volume: VolumeState) -> str:
    return f"{volume.pool}/{volume.name}"


def _volumes(spec: VmSpec, state: VmState, context: PlanContext, plan: Plan) -> Iterator[VolumeState]:
    """Yield the volumes to delete because of `remove_disks`, in this run or in an interrupted one."""
    listed = journal.volumes_of(state.record, journal.DELETE)
    existing = [volume for volume_ref in listed if (volume := listed_volume(volume_ref, context))]
    # If an interrupted run has not deleted any volume, its deletion is resumed only with `remove_disks`.
    if spec.remove_disks or len(existing) < len(listed):
        yield from existing
    if spec.remove_disks:
        yield from _disk_volumes(state, context, plan)
        yield from _snapshot_images(state, context)
        previous = state.record.get("previous")
        yield from filter(None, [listed_volume(previous["volume"], context)] if previous else [])
        yield from _interrupted_moves(state, context)


def _generated_volumes(state: VmState, context: PlanContext) -> Iterator[VolumeState]:
    """Yield the volumes without guest data: the seed, the Ignition configuration, and the installer."""
    payloads = map(context.volume_at, payload_paths(state.config))
    yield from (volume for volume in payloads if volume and generated_for(volume.name) in state.names)
    installer = volumes_of(state.record.get("installation") or {})
    yield from filter(None, (listed_volume(volume_ref, context) for volume_ref in installer))


def _snapshot_files(state: VmState, context: PlanContext) -> Iterator[VolumeState]:
    """Yield the memory and the state files of snapshots. They are of no use without the VM."""
    snapshots = context.snapshots(state.name)
    listed = [snapshot.state_volume for snapshot in snapshots if snapshot.state_volume]
    yield from filter(None, (listed_volume(volume_ref, context) for volume_ref in listed))
    yield from filter(None, (volume_at(snapshot.memory_file, context) for snapshot in snapshots))


def _disk_volumes(state: VmState, context: PlanContext, plan: Plan) -> Iterator[VolumeState]:
    for node in Disk.nodes(state.config):
        volume = _volume(node, context)
        reason = _reason_to_keep(node, volume)
        if reason:
            plan.warnings.append(f"kept {source_of(node) or 'an empty disk'}: {reason}.")
        elif volume:
            yield volume


def _snapshot_images(state: VmState, context: PlanContext) -> Iterator[VolumeState]:
    """Yield the images that only snapshots need."""
    external = [snapshot for snapshot in context.snapshots(state.name) if snapshot.is_external]
    # The overlay has the latest content of a disk that was detached.
    overlays = (volume_at(path, context) for snapshot in external for path in snapshot.overlays.values())
    disks = [(node, _volume(node, context)) for snapshot in external for node in snapshot.disks.values()]
    volumes = [volume for node, volume in disks if not _reason_to_keep(node, volume)]
    listed = (listed_volume(volume_ref, context) for volume_ref in journal.volumes_of(state.record, journal.SNAPSHOT))
    yield from filter(None, (*volumes, *overlays, *listed))


def _volume(node: Any, context: PlanContext) -> VolumeState | None:
    """Return the volume of a disk, even if libvirt has not detected it yet, or None if it is in no active pool."""
    try:
        return volume_of(node, context) if source_of(node) else None
    except ValidationError:
        return None


def _reason_to_keep(node: Any, volume: VolumeState | None) -> str:
    """Return the reason why the volume of a disk is never deleted with its VM, or ""."""
    if node.find("readonly") is not None or node.find("shareable") is not None:
        return "the disk is read-only or shared"
    if node.get("type") == "network":
        # The name of a network disk can equal the path of an unrelated local image.
        return "it is a network disk"
    if volume is None:
        return "it is not a volume of an active pool"
    return "it is the image of a template" if volume.name.endswith(IMAGE) else ""


def _interrupted_moves(state: VmState, context: PlanContext) -> Iterator[VolumeState]:
    """Yield the volumes that interrupted moves left beside the current disks: incomplete copies, or old sources."""
    moves = journal.entries_of(state.record, journal.MOVE)
    disks = map(context.volume_at, filter(None, map(source_of, Disk.nodes(state.config)))) if moves else ()
    current = {_volume_ref(volume) for volume in disks if volume}
    counterparts = {move["source"]: move["volume"] for move in moves}
    counterparts.update({move["volume"]: move["source"] for move in moves if not move.get("keep")})
    unused = [other for volume_ref, other in counterparts.items() if volume_ref in current and other not in current]
    yield from filter(None, (listed_volume(volume_ref, context) for volume_ref in unused))


def _deletable(
    vm: str, generated: dict[str, VolumeState], disks: dict[str, VolumeState], context: PlanContext, plan: Plan
) -> list[str]:
    """Return the volumes that nothing but the VM and these volumes use. `plan` gets a warning for each of the others.

    A volume that several VMs of this run use is deleted with the last of them.
    """
    deletions = context.deletions()
    candidates = {**disks, **generated}
    while True:
        deleted = {*candidates, *deletions.deleted}
        uses = {ref: context.use_of(volume.path, vm, {vm, *deleted}) for ref, volume in candidates.items()}
        in_use = {ref: use.reason for ref, use in uses.items() if use.users or (use.doubts and ref not in generated)}
        if not in_use:
            break
        # Other candidates may be in use by a volume that is kept, so they are checked again.
        for ref, reason in in_use.items():
            volume = candidates.pop(ref)
            deletions.keep(ref, volume, ref in generated, plan, f"kept {volume.path}: {reason.rstrip('.')}.")
    if any(context.use_of(volume.path, vm, {vm, *candidates}).users for volume in candidates.values()):
        plan.turn = len(deletions.deleted)
    deletions.add_deleted(vm, candidates)
    return list(candidates)

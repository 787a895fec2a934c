# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan for disk moves: the changes that move the disks of a VM to the requested pools."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..._core.errors import NotFoundError, ValidationError
from ..._core.plan import Change, Plan
from ..._core.units import MIB, format_size
from ..._domain.devices.device import DeviceSpec, name_of
from ..._domain.devices.disk import Disk, format_of, source_of, target_of
from ..._storage.contents.state import VolumeState, chain
from ..._storage.templates.library import IMAGE
from ..._storage.volume.changes import AT_ONCE, DeleteVolume
from ..._xml.xml import Path
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.state import VmState
from ..devices.disk_backends import new_volume_directory
from ..devices.disks import check_free_name, listed_volume, unreferenced_volumes, volume_of
from .block_copy import mirror_of
from .changes import ClearMoveJournal, DeleteSourceVolume, Move, MoveDisk, MoveRunning, MoveStopped, UpdateDiskSource
from .plan_context import DiskMoveContext
from .spec import FORMATS, DiskMove, DiskMoveSpec

_DRIVES = {"cdrom": "a CD-ROM drive", "floppy": "a floppy drive"}


@dataclass(frozen=True)
class DiskTask:
    """Disk to move, as in the configuration and, if the VM runs, as in the live XML."""

    spec: DiskMoveSpec
    move: DiskMove
    name: str
    node: Any
    live: Any | None
    active: bool

    @property
    def label(self) -> str:
        """Return the name of the disk for messages."""
        return f"VM '{self.spec.name}': disk {self.name}"

    @property
    def current_node(self) -> Any:
        """Return the live XML of the disk, or the configuration if the VM does not run."""
        return self.node if self.live is None else self.live


def plan_moves(spec: DiskMoveSpec, state: VmState, context: DiskMoveContext) -> Plan:
    """Return the plan of one VM."""
    plan = Plan(spec.name)
    _check_vm(spec.name, state)
    for task in _disk_tasks(spec, state):
        volume = _volume(task, context)
        if volume is not None:
            plan.changes += _plan_disk(task, volume, state, context, plan)
    plan.changes += _obsolete_entries(state, context)
    return plan


def _check_vm(vm: str, state: VmState) -> None:
    if not state.persistent:
        raise ValidationError(
            f"VM '{vm}' is transient, so the new location of its disks cannot be saved; use another tool to move them."
        )
    journal.check_idle(state, journal.MOVE)


def _disk_tasks(spec: DiskMoveSpec, state: VmState) -> Iterator[DiskTask]:
    """Yield the disks that are named, and then all others if an entry without `disk` exists."""
    nodes = Disk.nodes(state.config)
    running = Disk.nodes(state.live) if state.active else []
    live_nodes = {Disk.name_at(node): node for node in running}
    handled: list[Any] = []
    for move in sorted(spec.moves, key=lambda move: move.disk is None):
        found = (
            [_find_disk(spec.name, move.disk, nodes, state)] if move.disk else [n for n in nodes if n not in handled]
        )
        for node in found:
            name = Disk.name_at(node)
            if node in handled:
                raise ValidationError(
                    f"VM '{spec.name}': disk {name} has several entries in move_disks; keep one of them."
                )
            handled.append(node)
            yield DiskTask(spec, move, name, node, live_nodes.get(name), state.active)


def _find_disk(vm: str, name: str, nodes: Sequence[Any], state: VmState) -> Any:
    node = Disk.match(nodes, [DeviceSpec(name)]).get(name)
    if node is not None:
        return node
    other_disks = (node for node in state.config.iterfind("devices/disk") if node not in nodes)
    other = next((node for node in other_disks if name in (target_of(node), name_of(node, ""))), None)
    if other is not None:
        description = _DRIVES.get(other.get("device"), "the cloud-init seed")
        raise ValidationError(
            f"VM '{vm}': {name} is {description}, which cannot be moved; use kvm_vm to change its medium."
        )
    existing = f"its disks are {', '.join(map(Disk.name_at, nodes))}" if nodes else "it has no disks"
    raise NotFoundError(f"VM '{vm}' has no disk '{name}'; {existing}.")


def _unsupported_reason(node: Any) -> str:
    """Return the reason why a disk cannot be moved, or ""."""
    reasons = {
        "is read-only": node.find("readonly") is not None,
        "is shared by several VMs": node.find("shareable") is not None,
        "discards changes (transient)": node.find("transient") is not None,
        "is encrypted": node.find(".//encryption") is not None,
        "is a network disk": node.get("type") == "network",
        "uses a slice of an image": node.find("source/slices") is not None,
        "has no image": not source_of(node),
    }
    return next((reason for reason, applies in reasons.items() if applies), "")


def _volume(task: DiskTask, context: DiskMoveContext) -> VolumeState | None:
    """Return the volume of a disk.

    If the disk cannot be moved, raise ValidationError if it was named, or else return None.
    """
    reason = _unsupported_reason(task.node)
    volume = None if reason else volume_of(task.current_node, context)
    if volume is None and not reason:
        reason = f"is on {source_of(task.current_node)}, which is not in an active pool"
    if reason and task.move.disk:
        raise ValidationError(
            f"{task.label} {reason} and cannot be moved; only writable disks on volumes of active pools are supported."
        )
    return None if reason else volume


def _volume_ref(volume: VolumeState) -> str:
    return f"{volume.pool}/{volume.name}"


def _plan_disk(
    task: DiskTask, volume: VolumeState, state: VmState, context: DiskMoveContext, plan: Plan
) -> list[Change]:
    """Return the remaining steps of an interrupted move of a disk, and the steps of the requested move."""
    steps = _plan_configuration_update(task, volume, state, context)
    context.pending_deletions = []
    for entry in _journal_entries(state, volume):
        if entry["volume"] == _volume_ref(volume):
            steps += _after_pivot(task, entry, context, plan)
        elif _is_copying(task, entry, context):
            return [*steps, *_plan_resume(task, entry, volume, context, plan)]
        else:
            abandoned = _abandoned_copy(entry, state, context, plan)
            vm = task.spec.name
            steps += [DeleteVolume.at(volume_ref, vm, True, AT_ONCE) for volume_ref in abandoned]
            steps.append(ClearMoveJournal(vm, entry["volume"]))
            context.pending_deletions = [*context.pending_deletions, *abandoned]
    if _is_in_place(task, volume):
        return steps
    return [*steps, *_plan_move(task, volume, context, plan)]


def _plan_configuration_update(
    task: DiskTask, volume: VolumeState, state: VmState, context: DiskMoveContext
) -> list[Change]:
    """Return the change that updates the configuration after an interrupted move.

    Raise ValidationError if the configuration differs from the running VM for another reason.
    """
    if not task.active:
        return []
    configured = volume_of(task.node, context)
    if task.live is not None and configured is not None and configured.path == volume.path:
        return []
    for entry in journal.entries_of(state.record, journal.MOVE):
        if configured is not None and (entry["source"], entry["volume"]) == (
            _volume_ref(configured),
            _volume_ref(volume),
        ):
            return [UpdateDiskSource(_move_from_entry(task, entry, format_of(task.current_node), context))]
    raise ValidationError(f"{task.label} differs between the running VM and its configuration; restart the VM first.")


def _move_from_entry(task: DiskTask, entry: Mapping[str, Any], image_format: str, context: DiskMoveContext) -> Move:
    pool, _slash, name = entry["volume"].partition("/")
    target = target_of(task.current_node)
    return Move(task.spec.name, task.name, target, entry["source"], pool, name, image_format, context.disk_kind(pool))


def _journal_entries(state: VmState, volume: VolumeState) -> list[Mapping[str, Any]]:
    """Return the journal entries for a volume."""
    entries = journal.entries_of(state.record, journal.MOVE)
    return [entry for entry in entries if _volume_ref(volume) in (entry["source"], entry["volume"])]


def _after_pivot(task: DiskTask, entry: Mapping[str, Any], context: DiskMoveContext, plan: Plan) -> list[Change]:
    """Return the remaining steps if an interrupted run has already switched the VM to the copy."""
    vm, source, destination = task.spec.name, entry["source"], entry["volume"]
    source_volume = listed_volume(source, context)
    keep_source = task.move.keep_source or entry.get("keep")
    if not keep_source and source_volume is not None and can_delete_source(vm, source_volume, context, plan):
        return [DeleteSourceVolume(vm, source, destination)]
    return [ClearMoveJournal(vm, destination)]


def can_delete_source(
    vm: str, source: VolumeState, context: PlanContext, plan: Plan, overlays: Sequence[str] = ()
) -> bool:
    """Return whether the source volume may be deleted, together with its `overlays`. Otherwise, add a warning."""
    is_template = source.name.endswith(IMAGE)
    reason = "it is the image of a template" if is_template else context.use_of(source.path, vm, [vm, *overlays]).reason
    if reason:
        plan.warnings.append(f"kept source volume {_volume_ref(source)}: {reason.rstrip('.')}.")
    return not reason


def _is_copying(task: DiskTask, entry: Mapping[str, Any], context: DiskMoveContext) -> bool:
    """Return whether QEMU is still copying the disk for an interrupted run."""
    mirror = mirror_of(task.live) if task.live is not None else ""
    copy = listed_volume(entry["volume"], context) if mirror else None
    return copy is not None and copy.path == mirror


def _plan_resume(
    task: DiskTask, entry: Mapping[str, Any], volume: VolumeState, context: DiskMoveContext, plan: Plan
) -> list[Change]:
    """Return the changes that complete an active copy. Raise ValidationError if another destination is requested."""
    image_format = Path("mirror/format/@type").get(task.live) or ""
    keep_source = task.move.keep_source or bool(entry.get("keep"))
    move = replace(_move_from_entry(task, entry, image_format, context), keep_source=keep_source)
    if move.pool != task.move.pool or (task.move.format or image_format) != image_format:
        raise ValidationError(
            f"{task.label} is still being copied to {move.destination} ({image_format}) for an interrupted run; "
            f"request this destination to complete the copy, or cancel it on the host (virsh blockjob {task.spec.name} "
            f"{move.target} --abort)."
        )
    return _with_source_deletion(
        MoveRunning(move, task.spec.bandwidth, task.spec.timeout, is_copying=True), volume, context, plan
    )


def _with_source_deletion(change: MoveDisk, volume: VolumeState, context: DiskMoveContext, plan: Plan) -> list[Change]:
    """Return a move, and the deletion of the source volume unless it must be kept."""
    move = change.move
    if move.keep_source or not can_delete_source(move.vm, volume, context, plan):
        return [replace(change, move=replace(move, keep_source=True))]
    return [change, DeleteSourceVolume(move.vm, move.source, move.destination)]


def _abandoned_copy(entry: Mapping[str, Any], state: VmState, context: DiskMoveContext, plan: Plan) -> list[str]:
    """Return the incomplete copy if no VM uses it."""
    return (
        []
        if _is_attached(state, entry, context)
        else unreferenced_volumes(state.name, [entry["volume"]], context, plan)
    )


def _is_attached(state: VmState, entry: Mapping[str, Any], context: DiskMoveContext) -> bool:
    """Return whether the copy has been attached to the VM as another disk."""
    copy = listed_volume(entry["volume"], context)
    trees = [state.config] if state.live is None else [state.config, state.live]
    disks = (node for tree in trees for node in tree.iterfind("devices/disk"))
    volumes = [volume_of(node, context) for node in disks if source_of(node)]
    return copy is not None and any(volume is not None and volume.path == copy.path for volume in volumes)


def _is_in_place(task: DiskTask, volume: VolumeState) -> bool:
    """Return whether a disk already has the requested pool and format."""
    return task.move.pool == volume.pool and task.move.format in (None, format_of(task.current_node) or "raw")


def _plan_move(task: DiskTask, volume: VolumeState, context: DiskMoveContext, plan: Plan) -> list[Change]:
    """Return the changes that move a disk. Raise ValidationError if it cannot be moved."""
    _check_idle(task, context)
    old_format = format_of(task.current_node) or "raw"
    new_format = task.move.format or old_format
    if new_format not in FORMATS:
        raise ValidationError(
            f"{task.label} has the format {new_format}, which is not supported for new volumes; set 'format' to "
            f"{' or '.join(FORMATS)}."
        )
    pool, name = task.move.pool, _new_name(volume.name, old_format, new_format)
    new_volume_directory(task.label, pool, new_format, context)
    check_free_name(task.spec.name, pool, name, context)
    backing = volume.backing if (old_format, new_format) == ("qcow2", "qcow2") and not task.move.flatten else None
    size = _required_space(volume, new_format, backing is not None, context)
    _check_space(task, pool, size, context)
    names = (task.spec.name, task.name, target_of(task.current_node), _volume_ref(volume), pool, name, new_format)
    move = Move(*names, context.disk_kind(pool), volume.capacity, backing, task.move.keep_source, old_format, size)
    if task.active:
        return _with_source_deletion(MoveRunning(move, task.spec.bandwidth, task.spec.timeout), volume, context, plan)
    if backing and not context.is_here(volume.path):
        raise ValidationError(
            f"{task.label} has the backing image {backing.path}, so an offline move requires access to its files; run "
            "the module on the host, or set 'flatten: true'."
        )
    return _with_source_deletion(MoveStopped(move), volume, context, plan)


def _check_idle(task: DiskTask, context: DiskMoveContext) -> None:
    """Raise ValidationError for VMs and disks in a state that does not allow a move."""
    vm = task.spec.name
    if context.has_snapshots(vm):
        raise ValidationError(
            f"{task.label} cannot be moved while the VM has snapshots or checkpoints; delete them first."
        )
    if not task.active and context.is_saved(vm):
        raise ValidationError(
            f"{task.label} cannot be moved while the VM has a saved memory state; start the VM, or shut it down."
        )
    if task.active and context.has_job(vm, target_of(task.current_node)):
        raise ValidationError(f"{task.label} has an active block job; wait until it has ended (virsh blockjob).")


def _new_name(name: str, old_format: str, new_format: str) -> str:
    """Return the name of the new volume: that of the source volume, with the suffix of the new format."""
    ending = f".{old_format}"
    return name[: -len(ending)] + f".{new_format}" if name.endswith(ending) else name


def _required_space(volume: VolumeState, new_format: str, shallow: bool, context: DiskMoveContext) -> int:
    """Return the required space in bytes. A raw copy needs its full capacity, because the guest can write all of it."""
    if new_format == "raw":
        return volume.capacity
    if shallow:
        return volume.allocation
    volumes = {known.path: known for known in (*context.all_volumes(), volume)}
    backing = {path: known.backing.path for path, known in volumes.items() if known.backing}
    return sum(volumes[path].allocation for path in chain(volume.path, backing) if path in volumes)


def _check_space(task: DiskTask, pool: str, need: int, context: DiskMoveContext) -> None:
    free, reserved = context.pool_free(pool), context.reserve(pool, need)
    if free < reserved:
        scope = " for all moves of this run" if reserved > need else ""
        raise ValidationError(
            f"{task.label} needs {format_size(-(-need // MIB) * MIB)} in pool '{pool}', which only has "
            f"{format_size(free // MIB * MIB)} free{scope}; free space, or use another pool."
        )


def _obsolete_entries(state: VmState, context: DiskMoveContext) -> list[Change]:
    """Return the changes that clear journal entries if the VM uses neither of their volumes."""
    entries = journal.entries_of(state.record, journal.MOVE)
    if not entries:
        return []
    trees = [state.config] if state.live is None else [state.config, state.live]
    volumes = (volume_of(node, context) for tree in trees for node in Disk.nodes(tree) if source_of(node))
    in_use = {_volume_ref(volume) for volume in volumes if volume is not None}
    obsolete = [entry for entry in entries if not in_use & {entry["source"], entry["volume"]}]
    return [ClearMoveJournal(state.name, entry["volume"]) for entry in obsolete]

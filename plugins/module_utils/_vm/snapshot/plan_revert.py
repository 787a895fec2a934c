# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan to revert a VM to a snapshot."""

from __future__ import annotations

from collections.abc import Iterator
from copy import deepcopy
from functools import partial
from itertools import takewhile
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Plan
from ..._domain.devices.disk import source_of, target_of, written_disks
from ..._storage.contents.state import chain
from ..._storage.contents.trash import why_no_trash
from ..._storage.usage.in_use import image_use
from ..._storage.volume.changes import DeleteVolumes
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.missing_files import eject_missing_media, file_exists, missing_files
from ..current.snapshots import STATE_SUFFIX, Snapshot
from ..current.state_files import has_state_files
from ..devices.disks import volume_of
from ..devices.guest_payloads import payload_paths
from ..devices.volume_names import generated_for
from .layers import remove_top_images
from .overlays import NewVolumes, Overlay
from .revert import RevertSnapshot
from .state import VmImages, VmWithSnapshots


def plan_revert(host: Hypervisor, vm: VmWithSnapshots, name: str, plan: Plan) -> tuple[RevertSnapshot, VmImages]:
    """Return the change that reverts a VM, and the images after it. Raise ValidationError if that is impossible."""
    snapshot = _require_snapshot(vm, name)
    vm.state.check_unprotected(f"reverted to snapshot '{name}'")
    _check_files(host, vm, snapshot, plan)
    abandoned = dict(_abandoned_images(vm, snapshot))
    for tree in _definitions(snapshot):
        remove_top_images(tree, abandoned, vm.image_of)
    images, new = vm.images(reverted=snapshot), NewVolumes(host, vm)
    stacks = dict(_continued_disks(vm, snapshot)) if snapshot.is_external else {}
    frozen = [disk for disk in _other_disks(vm, snapshot) if stacks.get(vm.image_of(disk)) == ()]
    disks = [*snapshot.disks.values(), *frozen] if snapshot.is_external else []
    overlays = tuple(_overlay(host, vm, snapshot, disk, new) for disk in disks)
    stacks.update({vm.image_of(overlay.backing.path): (overlay.path,) for overlay in overlays})
    _check_other_users(host, vm, snapshot)
    plan.warnings += _detached(vm, snapshot, images, stacks)
    entries = journal.entries_of(vm.state.record, journal.SNAPSHOT)
    start = vm.state.active or any(entry.get("running") for entry in entries)
    volumes = [vm.volumes[image] for image in vm.images_of(snapshot).values() if image in vm.volumes]
    state = ""
    if volumes and has_state_files(vm.state.config) and not why_no_trash(host, volumes[0].pool):
        state = f"{volumes[0].pool}/{new.name(volumes[0].pool, '', STATE_SUFFIX)}"
    listed, files = tuple(images.unneeded()), tuple(images.volume_refs(images.files))
    lost = discarded(snapshot, vm.state.active or vm.state.power == "saved")
    return RevertSnapshot(vm.state.name, name, overlays, listed, start, stacks, files, state, abandoned, lost), images


def replaced_payloads(context: PlanContext, vm: VmWithSnapshots) -> list[DeleteVolumes]:
    """Return the deletion of a seed or an Ignition file that no snapshot has, such as one from a restore."""
    name, trees = vm.state.name, [tree for snapshot in vm.snapshots for tree in _definitions(snapshot)]
    needed = {context.image_of(path) for tree in trees for path in payload_paths(tree)}
    paths = [path for path in payload_paths(vm.state.config) if context.image_of(path) not in needed]
    unused = [
        f"{volume.pool}/{volume.name}"
        for volume in filter(None, map(context.volume_at, paths))
        if generated_for(volume.name) in vm.state.names and not context.use_of(volume.path, name, [name]).users
    ]
    return [DeleteVolumes(tuple(unused), name, assume_unused=True)] if unused else []


def discarded(snapshot: Snapshot, has_memory: bool) -> str:
    """Return what a VM loses with a revert to a snapshot. `has_memory` is set if it runs, or is saved."""
    parts = [*(f"disk {target}" for target in snapshot.disks), "the configuration"]
    changes = f"all changes of {', '.join(parts[:-1])}{' and ' * (len(parts) > 1)}{parts[-1]}"
    return f"{changes} since {snapshot.created:%Y-%m-%d %H:%M} UTC{', and the current memory' * has_memory}"


def _require_snapshot(vm: VmWithSnapshots, name: str) -> Snapshot:
    snapshot, label = vm.snapshot(name), f"VM '{vm.state.name}'"
    if snapshot is None:
        names = ", ".join(found.name for found in vm.snapshots)
        cure = f"choose one of: {names}" if names else "it has none, so check the name of the VM"
        raise ValidationError(f"{label} has no snapshot '{name}'; {cure}.")
    if snapshot.is_external and set(snapshot.disks) - set(snapshot.overlays):
        raise ValidationError(
            f"{label}: snapshot '{name}' does not include all disks, or mixes internal and external ones, so the VM "
            "cannot be reverted to it; restore the disks by hand."
        )
    overwritten = vm.overwritten(snapshot)
    if overwritten:
        raise ValidationError(
            f"{label}: the content of snapshot '{name}' is lost, because {overwritten[0]} was written to since, for "
            "example by virsh blockcommit; delete the snapshot. Backup scripts must commit with --shallow."
        )
    return snapshot


def _check_files(host: Hypervisor, vm: VmWithSnapshots, snapshot: Snapshot, plan: Plan) -> None:
    """Raise ValidationError if a file of the snapshot is missing. `plan` gets a warning for missing media."""
    exists, trees = partial(file_exists, host), _definitions(snapshot)
    files = [vm.image_of(snapshot.memory_file), *(vm.image_in(ref) for ref in [snapshot.state_volume] if ref)]
    missing = [*(path for tree in trees for path in missing_files(host, tree, exists)), *filter(None, files)]
    missing = [path for path in missing if not exists(path)]
    if missing:
        raise ValidationError(
            f"VM '{vm.state.name}': {missing[0]} of snapshot '{snapshot.name}' does not exist; start its pool, or "
            "restore the file."
        )
    media = dict.fromkeys(path for tree in trees for path in eject_missing_media(host, deepcopy(tree), exists))
    plan.warnings += [f"{path} of the snapshot no longer exists; its drive is empty." for path in media]


def _definitions(snapshot: Snapshot) -> list[Any]:
    """Return the domain XML that a revert uses: the configuration, and that of the running VM with its memory."""
    return [snapshot.domain, *(snapshot.xml.findall("domain") if snapshot.has_memory else [])]


def _other_disks(vm: VmWithSnapshots, snapshot: Snapshot) -> list[Any]:
    """Return the disks in the definition of a snapshot that it has no content of: pending and excluded ones."""
    disks = {vm.image_of(disk): disk for tree in _definitions(snapshot) for disk in written_disks(tree)}
    included = {"", *vm.images_of(snapshot).values()}
    return [disk for image, disk in disks.items() if image not in included]


def _abandoned_images(vm: VmWithSnapshots, snapshot: Snapshot) -> Iterator[tuple[str, tuple[str, str]]]:
    """Yield the images of pending and excluded disks that an earlier revert has left, with their backing images.

    Such a disk continues with its latest image, which is in another branch. The branches of one disk meet in an image
    of a snapshot or of the journal, and not only in a golden image.
    """
    current = {image for _target, head in vm.heads() for image in chain(head, vm.backing)}
    for disk in _other_disks(vm, snapshot):
        images = list(chain(vm.image_of(disk), vm.backing))
        if current & (vm.frozen | vm.listed) & set(images):
            for image in takewhile(lambda image: image not in current, images):
                backing = vm.volumes[image].backing
                if backing:
                    yield vm.volumes[image].path, (backing.path, backing.format)


def _continued_disks(vm: VmWithSnapshots, snapshot: Snapshot) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield the images of pending and excluded disks that have overlays by now, with those up to the latest one.

    Without a latest one, the list is empty, and the disk needs a new overlay.
    """
    for disk in _other_disks(vm, snapshot):
        image = vm.image_of(disk)
        heads = sorted(vm.heads(), key=lambda head: (head[0] != target_of(disk), head[1]))
        chains = (list(chain(head, vm.backing)) for _target, head in heads if head in vm.volumes)
        above = next((list(takewhile(image.__ne__, found)) for found in chains if image in found), None)
        if above or (above is None and image in {*vm.frozen, *vm.backing.values()}):
            yield image, tuple(vm.volumes[upper].path for upper in reversed(above or ()))


def _overlay(host: Hypervisor, vm: VmWithSnapshots, snapshot: Snapshot, disk: Any, new: NewVolumes) -> Overlay:
    volume = volume_of(disk, PlanContext(host))
    if volume is None:
        raise ValidationError(
            f"VM '{vm.state.name}': {source_of(disk)} of snapshot '{snapshot.name}' is in no active pool; start its "
            "pool, or restore the file."
        )
    return new.overlay(disk, volume)


def _check_other_users(host: Hypervisor, vm: VmWithSnapshots, snapshot: Snapshot) -> None:
    """Raise ValidationError if the revert would overwrite an image of others, or read one that they write to."""
    use, name = image_use(host), vm.state.name
    for image in vm.images_of(snapshot).values():
        others = use.writers_of(image) - {name} if snapshot.is_external else use.use_of(image, name, [name]).users
        if others:
            raise ValidationError(
                f"VM '{name}' cannot be reverted to snapshot '{snapshot.name}': {image} is also used by "
                f"{', '.join(sorted(others))}; detach it there, or delete the snapshot."
            )


def _detached(
    vm: VmWithSnapshots, snapshot: Snapshot, images: VmImages, stacks: dict[str, tuple[str, ...]]
) -> list[str]:
    """Return a warning for each disk that the VM no longer has after the revert."""
    defined = [vm.image_of(disk) for tree in _definitions(snapshot) for disk in written_disks(tree)]
    kept = {*defined, *(vm.image_of(stacks[image][-1]) for image in defined if stacks.get(image))}
    others = [image for image in dict.fromkeys(map(vm.image_of, vm.disks)) if image in images.needed - kept]
    live_only = [stacks[image][-1] for image in vm.images_of(snapshot).values() if image in stacks.keys() - kept]
    return [
        *(f"{image} is not part of the snapshot; it is detached and kept." for image in others),
        *(f"{path} is detached and kept, because that disk was only attached to the running VM." for path in live_only),
    ]

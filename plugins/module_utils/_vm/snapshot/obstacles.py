# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which images of a VM can be removed now. The others stay in its journal for a later run."""

from __future__ import annotations

from collections.abc import Iterator

from ..._libvirt.monitor import has_inactive_images
from ..._storage.usage.in_use import ImageUse
from .apparmor import can_allow_commit
from .cleanup import Step, cleanup_steps
from .layers import encryption_of
from .state import VmImages, VmWithSnapshots


def possible_steps(vm: VmWithSnapshots, images: VmImages, use: ImageUse, is_open: bool) -> tuple[list[Step], list[str]]:
    """Return the steps that the gate and QEMU will accept, and the reasons why others must wait.

    `is_open` is set if the VM runs with its current disks during the steps.
    """
    needed, fixed = set(images.needed), set(images.origins)
    reasons: list[str] = []
    unmergeable = dict(_unmergeable(vm, images, is_open))
    free: set[str] = set()
    while True:
        steps = cleanup_steps(images.backing, images.own, needed, fixed)
        for step in steps:
            if step.base and step.image in unmergeable:
                fixed.add(step.image)
                reasons.append(f"{images.volume_ref(step.image)} is not merged yet: {unmergeable[step.image]}.")
                break
            used = {image: _other_use(vm, images, use, image) for image in {step.image, step.base} - free - {""}}
            free.update(image for image, reason in used.items() if not reason)
            blocked = sorted(used.keys() - free)
            if blocked:
                needed.update(blocked)
                fixed.update(blocked)
                reasons += [f"kept {images.volume_ref(image)} unchanged: {used[image]}." for image in blocked]
                break
        else:
            return steps, reasons


def _other_use(vm: VmWithSnapshots, images: VmImages, use: ImageUse, image: str) -> str:
    """Return why others may need an image, or "". The steps already consider the volumes that are based on it."""
    based = images.volume_refs(upper for upper, lower in images.backing.items() if lower == image)
    found = use.use_of(images.volumes[image].path, vm.state.name, [vm.state.name, *based])
    return found.reason.rstrip(".") if found.users or image not in images.files else ""


def _unmergeable(vm: VmWithSnapshots, images: VmImages, is_open: bool) -> Iterator[tuple[str, str]]:
    """Yield the images that cannot be merged in the current state of the VM, with the reason."""
    live = vm.state.live.findall("devices/disk") if is_open and vm.state.live is not None else []
    for disk in live:
        if disk.find("transient") is not None:
            reason = "the VM is stateless; run kvm_snapshot again while it is stopped"
            yield from ((image, reason) for image in vm.chain_of(disk))
    if live and has_inactive_images(vm.domain):
        reason = "the VM has been paused since its memory was saved; run kvm_snapshot again after it was resumed"
        yield from ((image, reason) for disk in live for image in vm.chain_of(disk))
    if live and not can_allow_commit(vm.host, vm.state.live):
        reason = "AppArmor confines the VM; run kvm_snapshot again as root on its host, without a remote 'uri'"
        yield from ((image, reason) for disk in live for image in vm.chain_of(disk))
    # Only QEMU gets the secrets of images from libvirt.
    opened = {image for disk in live for image in vm.chain_of(disk)}
    snapshot_disks = (node for snapshot in vm.snapshots for node in snapshot.disks.values())
    encrypted = {
        image for disk in (*vm.disks, *snapshot_disks) if encryption_of(disk) is not None for image in vm.chain_of(disk)
    }
    encrypted.update(image for image, volume in images.volumes.items() if volume.encrypted and image in images.backing)
    for image in (encrypted & images.backing.keys()) - opened:
        reason = "it is encrypted; run kvm_snapshot again while the VM runs with it"
        yield image, reason
        if image in images.needed or image not in images.own:
            yield images.backing[image], reason

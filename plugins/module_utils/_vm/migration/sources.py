# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which volumes a migration deletes on the source."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ..._core.plan import Plan
from ..._storage.contents.state import VolumeState
from ..._storage.templates.library import IMAGE
from ..context.plan_context import PlanContext
from ..disk_move.plan import can_delete_source
from .copies import DiskCopy, DiskPlan
from .images import backing_volumes


def with_deletions(vm: str, disks: DiskPlan, here: PlanContext, there: PlanContext, plan: Plan) -> DiskPlan:
    """Return the disks with the volumes to keep and to delete. `plan` gets a warning for those that others need."""
    copies: list[DiskCopy] = []
    merged: list[str] = []
    for copy in disks.copies:
        source = None if copy.keep else here.volume(copy.pool, copy.name)
        # libvirt deletes the overlay of a stateless VM when the VM stops.
        overlay = f"{copy.volume}.TRANSIENT-{vm}"
        is_deleted = source is not None and can_delete_source(vm, source, here, plan, [overlay])
        copies.append(copy if is_deleted or source is None else replace(copy, keep=True))
        if source and is_deleted and copy.by_qemu:
            merged += _merged(vm, source, here, there, plan)
    return replace(disks, copies=tuple(copies), merged=tuple(merged))


def _merged(vm: str, top: VolumeState, here: PlanContext, there: PlanContext, plan: Plan) -> Iterator[str]:
    """Yield the earlier images of a disk ("pool/name") below its overlay.

    libvirt names an overlay after its base, with another suffix. Any other base may be a golden image, and is kept.
    """
    deleted = [f"{top.pool}/{top.name}"]
    for volume in backing_volumes(top, here):
        volume_ref = f"{volume.pool}/{volume.name}"
        if volume.name.endswith(IMAGE):
            return
        # After an interruption, the volumes in the journal are deleted on the destination.
        if _stem(volume) != _stem(top) or there.volume_exists(volume.pool, volume.name):
            plan.warnings.append(f"kept {volume_ref}, the backing image of {deleted[-1]}: other VMs may need it.")
            return
        if not can_delete_source(vm, volume, here, plan, deleted):
            return
        deleted.append(volume_ref)
        yield volume_ref


def _stem(volume: VolumeState) -> tuple[str, str]:
    return volume.pool, volume.name.rsplit(".", 1)[0]

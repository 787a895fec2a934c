# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the snapshots of a VM. Everything that libvirt or QEMU would refuse or get wrong is found here."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any

from ..._core.errors import NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Plan
from ..._domain.devices.disk import Disk, format_of, source_of, target_of, written_disks
from ..._libvirt.backup_runs import foreign_checkpoints
from ..._libvirt.monitor import PAUSED_SINCE_SAVE, has_inactive_images
from ..._storage.contents.state import VolumeState
from ..._storage.usage.backing_chains import complete_chains
from ..._storage.usage.in_use import image_use
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.snapshots import MEMORY_SUFFIX, STATE_SUFFIX
from ..current.state_files import has_state_files
from ..devices.disks import volume_of
from .apparmor import CompleteChains
from .changes import DeleteSnapshots, MarkOverwritten
from .cleanup import Step
from .create import CreateSnapshot
from .freeze import freeze, is_frozen
from .merge import CleanUpImages, pool_lock
from .obstacles import possible_steps
from .overlays import NewVolumes
from .plan_revert import plan_revert, replaced_payloads
from .spec import ABSENT, FROZEN, PRESENT, REVERTED, SnapshotSpec
from .state import HostImages, VmImages, VmWithSnapshots

# From this version on, libvirt puts the name of an internal snapshot into the ID of a job of QEMU.
_SNAPSHOT_JOBS = 10_009_000


@dataclass(frozen=True)
class Freeze(Change):
    """Freeze the file systems of the guest until its snapshot is created, or for `limit` seconds."""

    vm: str
    limit: int

    @property
    def summary(self) -> str:
        return f"freeze the file systems for {self.limit} s at most"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "file systems", None, "frozen"

    def apply(self, host: Hypervisor) -> None:
        freeze(host, host.connection.lookupByName(self.vm), self.limit)


@dataclass(frozen=True)
class CreateAfterCleanUp(Change):
    """Create a snapshot after images of an earlier run were merged, so that the disks have others than `planned`."""

    spec: SnapshotSpec
    now: datetime
    planned: CreateSnapshot

    @property
    def summary(self) -> str:
        return self.planned.summary

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.planned.difference

    def apply(self, host: Hypervisor) -> None:
        with pool_lock(host):
            for key in ("image use", "identities", "volumes", "images"):
                host.invalidate(key)
            creation = SnapshotPlanner(host, self.spec, self.now).creation()
        creation.apply(host)


class SnapshotPlanner:
    """Plans the snapshots of one VM."""

    def __init__(self, host: Hypervisor, spec: SnapshotSpec, now: datetime) -> None:
        domain = host.domain(spec.vm)
        if domain is None:
            raise NotFoundError(f"VM '{spec.vm}' does not exist on {host.uri}; correct the name or the host.")
        self._host, self._spec, self._now = host, spec, now
        self._context = PlanContext(host)
        self._vm = VmWithSnapshots(host, domain, host.cached("images", lambda: HostImages(host)))

    def plan(self) -> Plan:
        """Return the plan. Raise ValidationError with the reason if the request is impossible."""
        plan = self._requested()
        # Other changes of images complete the chains themselves.
        if not plan.changes and self._spec.state != FROZEN and self._has_incomplete_chains():
            plan.changes.append(CompleteChains(self._spec.vm))
        for snapshot in self._vm.snapshots if plan.changes and self._spec.state != FROZEN else ():
            for image in self._vm.overwritten(snapshot)[:1] if not snapshot.overwritten else ():
                plan.changes.insert(0, MarkOverwritten(self._spec.vm, snapshot.name, image))
                plan.warnings.append(
                    f"the content of snapshot '{snapshot.name}' is lost: {image} was written to since."
                )
        return plan

    def _has_incomplete_chains(self) -> bool:
        return complete_chains(self._host, deepcopy(self._vm.state.config))

    def _requested(self) -> Plan:
        spec, plan = self._spec, Plan(self._spec.vm)
        self._check_idle()
        if spec.state == FROZEN:
            if self._vm.state.power == "running" and not is_frozen(self._host, self._vm.domain):
                plan.changes.append(Freeze(spec.vm, spec.thaw_after))
            return plan
        deleted: list[str] = []
        if spec.state == PRESENT:
            is_new = self._vm.snapshot(spec.name) is None
            deleted = self._expired(int(is_new))
            if is_new:
                # Each snapshot has a copy of the journal, which must only list its own volumes.
                self._plan_deletion((), plan)
                creation = self.creation()
                plan.changes.append(CreateAfterCleanUp(spec, self._now, creation) if plan.changes else creation)
                if not deleted:
                    return plan
        elif spec.state == ABSENT:
            deleted = self._expired() if spec.retention else self._named()
        else:
            self._plan_revert(plan)
            return plan
        self._plan_deletion(deleted, plan)
        return plan

    def _check_idle(self) -> None:
        """Raise ValidationError if another operation uses the images of the VM."""
        vm, state = self._spec.vm, self._vm.state
        if not state.persistent:
            raise ValidationError(f"VM '{vm}' is transient, and libvirt keeps no snapshots of it; define it first.")
        journal.check_idle(state, journal.SNAPSHOT)

    def _expired(self, new: int = 0) -> list[str]:
        retention = self._spec.retention
        return [] if retention is None else retention.expired(self._vm.snapshots, self._now, new)

    def _named(self) -> list[str]:
        """Return the snapshot to delete, and the ones that are based on it if `children` is set."""
        name = self._spec.name
        if self._vm.snapshot(name) is None:
            return []
        return self._vm.subtree(name) if self._spec.children else [name]

    def _plan_deletion(self, names: Sequence[str], plan: Plan) -> None:
        """Add the deletion of snapshots, and the removal of images that are no longer needed."""
        if not names and not journal.entries_of(self._vm.state.record, journal.SNAPSHOT):
            return
        images = self._vm.images(without=names)
        if names:
            self._check_internal(names)
            plan.changes.append(DeleteSnapshots.planned(self._spec.vm, names, images))
            plan.warnings += self._detached(names, images)
        plan.changes += self._clean_up(images, plan, self._vm.state.active)

    def _check_internal(self, names: Sequence[str]) -> None:
        """Raise ValidationError for internal snapshots that libvirt cannot delete while the VM runs."""
        state = self._vm.state
        if state.live is None or not state.active:
            return
        live = {target_of(disk): source_of(disk) for disk in state.live.iterfind("devices/disk")}
        for snapshot in (found for found in self._vm.snapshots if found.name in names and not found.is_external):
            if self._is_invalid_job_id(snapshot.name):
                raise ValidationError(
                    f"VM '{state.name}' is running, so QEMU does not accept the name of its internal snapshot "
                    f"'{snapshot.name}', and cannot delete it; shut down the VM first."
                )
            for disk in snapshot.xml.iterfind("domain/devices/disk"):
                if live.get(target_of(disk)) != source_of(disk):
                    raise ValidationError(
                        f"VM '{state.name}' runs with another image in {target_of(disk)} than its internal snapshot "
                        f"'{snapshot.name}' has, so libvirt cannot delete the snapshot; shut down the VM first."
                    )

    def _detached(self, names: Sequence[str], images: VmImages) -> list[str]:
        """Return a warning for each overlay of these snapshots that has the latest content of a detached disk."""
        snapshots = (snapshot for snapshot in self._vm.snapshots if snapshot.name in names)
        overlays = {self._vm.image_of(path) for snapshot in snapshots for path in snapshot.overlays.values()}
        return [
            f"kept {image}, which has the latest content of the detached disk {target}; use this image to attach it."
            for target, image in sorted(self._vm.heads())
            if image in overlays and image not in images.own
        ]

    def _clean_up(self, images: VmImages, plan: Plan, is_open: bool) -> list[CleanUpImages]:
        """Return the change that removes unneeded images, unless nothing can be removed now."""
        steps, reasons = possible_steps(self._vm, images, image_use(self._host), is_open)
        plan.warnings += [reason for reason in reasons if reason not in plan.warnings]
        if steps and self._vm.state.power == "saved" and self._spec.state != REVERTED:
            raise ValidationError(
                f"VM '{self._spec.vm}' has a saved memory state, which needs its current images; start the VM, or shut "
                "it down."
            )
        if not steps and images.unneeded() == journal.volumes_of(self._vm.state.record, journal.SNAPSHOT):
            return []
        named = [Step(images.volume_ref(step.image), step.base and images.volume_ref(step.base)) for step in steps]
        return [CleanUpImages(self._spec.vm, tuple(named))]

    def _plan_revert(self, plan: Plan) -> None:
        revert, images = plan_revert(self._host, self._vm, self._spec.name, plan)
        (clean_up,) = self._clean_up(images, plan, revert.start) or [CleanUpImages(revert.vm)]
        plan.changes += [revert, replace(clean_up, reason=revert.reason)]
        plan.changes += replaced_payloads(self._context, self._vm)

    def creation(self) -> CreateSnapshot:
        """Return the change that creates the snapshot on the current images of the VM."""
        spec, state = self._spec, self._vm.state
        tree = state.config if state.live is None else state.live
        self._check_creation(tree)
        disks = list(self._disks(tree))
        if not disks:
            raise ValidationError(f"VM '{spec.vm}' has no disks, so there is nothing to keep in a snapshot.")
        included = {target_of(node) for node, _volume in disks}
        excluded = tuple(sorted({target_of(node) for node in tree.iterfind("devices/disk")} - included))
        new = NewVolumes(self._host, self._vm)
        overlays = tuple(new.overlay(node, volume) for node, volume in disks) if spec.external else ()
        pool = disks[0][1].pool
        needs_memory = state.active and (spec.memory or not spec.external)
        memory = new.name(pool, "", MEMORY_SUFFIX) if needs_memory and spec.external else ""
        return CreateSnapshot(
            vm=spec.vm,
            name=spec.name,
            description=spec.description,
            overlays=overlays,
            excluded=excluded if spec.external else (),
            external=spec.external,
            with_memory=needs_memory,
            memory=f"{pool}/{memory}" if memory else "",
            memory_path=new.path(pool, memory) if memory else "",
            # The memory includes them.
            state=f"{pool}/{new.name(pool, '', STATE_SUFFIX)}" if has_state_files(tree) and not needs_memory else "",
            quiesce=spec.quiesce and state.power == "running",
            thaw_after=spec.thaw_after,
        )

    def _check_creation(self, tree: Any) -> None:
        """Raise ValidationError for snapshots that libvirt or QEMU do not support, or cannot revert to."""
        spec, state = self._spec, self._vm.state
        if state.power == "saved":
            raise ValidationError(f"VM '{spec.vm}' has a saved memory state; start the VM, or shut it down.")
        if spec.memory and not state.active:
            raise ValidationError(f"VM '{spec.vm}' is not running, so it has no memory to save; remove 'memory'.")
        if (spec.memory or not spec.external) and has_inactive_images(self._vm.domain):
            raise ValidationError(f"VM '{spec.vm}' {PAUSED_SINCE_SAVE}.")
        if (spec.memory or not spec.external) and state.active and is_frozen(self._host, self._vm.domain):
            raise ValidationError(
                f"VM '{spec.vm}' is frozen, and would be so again after a revert to its memory; thaw it first."
            )
        if foreign_checkpoints(self._vm.domain):
            raise ValidationError(
                f"VM '{spec.vm}' has checkpoints of incremental backups, which a snapshot would make useless; delete "
                "them first (virsh checkpoint-delete)."
            )
        if any(snapshot.is_external != spec.external for snapshot in self._vm.snapshots):
            kind, option = ("internal", "false") if spec.external else ("external", "true")
            raise ValidationError(
                f"VM '{spec.vm}' has {kind} snapshots, and libvirt cannot reliably revert if both kinds exist; set "
                f"'external: {option}', or delete them first."
            )
        if not spec.external and state.active:
            self._check_internal_with_memory(tree)

    def _check_internal_with_memory(self, tree: Any) -> None:
        spec = self._spec
        if tree.find("os/loader[@type='pflash']") is not None:
            raise ValidationError(
                f"VM '{spec.vm}' has UEFI firmware, and QEMU cannot include its variables in internal snapshots of "
                "running VMs; remove 'external: false', or stop the VM."
            )
        if self._is_invalid_job_id(spec.name):
            raise ValidationError(
                f"VM '{spec.vm}' is running, so QEMU does not accept the name '{spec.name}' for an internal snapshot; "
                "use only letters, digits, dots, dashes, and underscores."
            )

    def _is_invalid_job_id(self, name: str) -> bool:
        return self._context.libvirt_version() >= _SNAPSHOT_JOBS and not re.fullmatch(r"[\w.-]+", name, re.ASCII)

    def _disks(self, tree: Any) -> Iterator[tuple[Any, VolumeState]]:
        """Yield the disks that are part of the snapshot with their volumes."""
        for node in filter(source_of, written_disks(tree)):
            label = f"VM '{self._spec.vm}': disk {Disk.name_at(node)}"
            if node.find("shareable") is not None or node.find("transient") is not None:
                raise ValidationError(f"{label} is shareable or transient, which snapshots do not support; detach it.")
            volume = volume_of(node, self._context) if node.get("type") != "network" else None
            if volume is None or self._context.disk_kind(volume.pool) == "block":
                raise ValidationError(
                    f"{label} is not a file in an active pool, so it can have no snapshot; use those of the storage "
                    "system, or move the disk with kvm_migrate."
                )
            if not self._spec.external and format_of(node) != "qcow2":
                raise ValidationError(
                    f"{label} is not qcow2, which internal snapshots require; remove 'external: false'."
                )
            others = image_use(self._host).writers_of(volume.path) - {self._spec.vm}
            if others:
                raise ValidationError(
                    f"{label} is also a disk of {', '.join(sorted(others))}, which would write into the snapshot; "
                    "detach it from one of the VMs."
                )
            yield node, volume

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out which images of a VM are on shared storage, and which ones have to be copied to the destination."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.units import MIB, format_size
from ..._domain.devices.disk import image_location, source_of
from ..._libvirt.streams import sha256_of_volume
from ..._storage.contents.state import Backing, VolumeState
from ..._storage.pool.shared_check import is_shared_with
from ..._storage.templates.library import all_templates
from ..._storage.usage.formats import confirmed_format
from ..._storage.usage.image_names import read_mounts, shared_name
from ..context.plan_context import PlanContext
from ..devices.disks import listed_volume, volume_of
from .copies import DiskCopy, DiskPlan, with_same_mode
from .files import has_file
from .images import DISK, FILE, PREVIOUS, VARIABLES, Image, backing_volumes
from .spec import COPY, INCREMENTAL, SHARED, MigrationSpec

_FLATTEN = "move the disk to another pool with 'flatten: true' (move_disks) first"
_DELETE_PREVIOUS = "import its template there, or delete the disk with 'keep_previous: false' (kvm_vm)"


def _volume_ref(volume: VolumeState) -> str:
    return f"{volume.pool}/{volume.name}"


def _cure(copy: DiskCopy) -> str:
    """Return what to do about an image whose backing image is missing on the destination."""
    if copy.target == PREVIOUS:
        return _DELETE_PREVIOUS
    if copy.by_qemu:
        return "import the template there, or use 'storage: auto'"
    return f"{_FLATTEN}, or start the VM, and migrate it while it runs with this disk"


class DiskPlanner:
    """Plans the disks of VMs for one destination."""

    def __init__(self, host: Hypervisor, peer: Hypervisor, dry_run: bool) -> None:
        self._host, self._peer, self._dry_run = host, peer, dry_run
        self._here, self._there = PlanContext(host), PlanContext(peer)
        self._mounts = read_mounts() if host.is_local else []
        # Bytes to copy by pool and volume, for all VMs of this run.
        self._planned: dict[str, dict[str, int]] = {}
        # The first VM of this run that takes a volume with it.
        self._owners: dict[str, str] = {}

    def plan(self, spec: MigrationSpec, images: Sequence[Image], leftovers: Sequence[str]) -> DiskPlan:
        """Return the plan for the images of a VM. `leftovers` are volumes on the destination that are deleted first."""
        found = [(image, self._volume(image)) for image in images]
        problems = [problem for image, volume in found for problem in self._location_problems(image, volume)]
        placed = [(image, volume) for image, volume in found if volume and not self._pool_problem(volume.pool)]
        local: dict[str, tuple[Image, VolumeState]] = {}
        # Images on servers have a source, but no location.
        has_shared = any(image.is_live and source_of(image.node) and not image_location(image.node) for image in images)
        for image, volume in placed:
            if self._is_shared(volume):
                has_shared |= image.is_live and not image.read_only
                problems += self._backing_problems(image, volume)
            elif _volume_ref(volume) in leftovers or not self._has_medium(image.node, volume):
                local.setdefault(volume.path, (image, volume))
        for image, volume in local.values():
            problems += [f"{image.label} {problem}" for problem in self._copy_problems(spec, image, volume, leftovers)]
        copies = with_same_mode([self._copy(spec, image, volume) for image, volume in local.values()])
        chained = {path for path, copy in zip(local, copies) if copy.by_qemu and copy.original_backing}
        return DiskPlan(
            tuple(copies),
            has_shared,
            dict(change for image, volume in placed for change in self._changed_path(image, volume)),
            tuple(dict.fromkeys(problems or self._problems_of(spec, copies))),
            lacks=() if problems else tuple(self._lacks(copies)),
            rewritten=tuple(source_of(image.node) for image, volume in placed if volume.path in chained),
            variables=tuple(source_of(image.node) for image, _volume in placed if image.kind == VARIABLES),
        )

    def _volume(self, image: Image) -> VolumeState | None:
        location = image_location(image.node)
        if image.kind == DISK or "path" in location:
            return volume_of(image.node, self._here) if location else None
        volume = listed_volume(f"{location['pool']}/{location['volume']}", self._here)
        return confirmed_format(self._host, volume) if volume else None

    def _location_problems(self, image: Image, volume: VolumeState | None) -> Iterator[str]:
        """Yield the reason why an image is neither in a pool that the destination has, nor a file that exists there."""
        source = source_of(image.node)
        problem = self._pool_problem(volume.pool) if volume else ""
        if image.kind == FILE and (problem or not volume):
            if not has_file(self._peer, source):
                yield f"{image.label} {source} does not exist on the destination; copy it there"
        elif volume and problem:
            yield f"{image.label} is in pool '{volume.pool}', {problem}"
        elif image.kind == DISK and not volume and image_location(image.node):
            yield f"{image.label} is on {source}, which is not in an active pool; add it to a pool"

    def _backing_problems(self, image: Image, volume: VolumeState) -> Iterator[str]:
        """Yield the local backing images of a shared volume that the destination does not have."""
        for overlay in (volume, *backing_volumes(volume, self._here)) if self._host.is_local else ():
            path = overlay.backing.path if overlay.backing else ""
            if path and not shared_name(path, self._mounts) and not has_file(self._peer, path):
                cure = _DELETE_PREVIOUS if image.kind == PREVIOUS else f"provide it there, or {_FLATTEN}"
                yield f"{image.label} is based on {path}, which does not exist on the destination; {cure}"

    def _changed_path(self, image: Image, volume: VolumeState) -> Iterator[tuple[str, str]]:
        """Yield the paths of an image on both hosts if they differ. The destination need not have the same links."""
        # Names of LUNs are not part of their paths.
        found = self._there.volume(volume.pool, volume.name)
        new_path = found.path if found else f"{self._there.pool_path(volume.pool)}/{volume.name}"
        path = image_location(image.node).get("path", volume.path)
        if os.path.normpath(path) != os.path.normpath(new_path):
            yield path, new_path

    def _pool_problem(self, pool: str) -> str:
        """Return why the destination cannot use a pool, or ""."""
        found = self._peer.pool(pool)
        if found is None:
            return "which does not exist on the destination; create it there"
        return "" if found.isActive() else "which is not active on the destination; start it there"

    def _is_shared(self, volume: VolumeState) -> bool:
        """Return whether the destination has the same volume. Pools on local file systems are not probed."""
        if self._host.is_local and not shared_name(volume.path, self._mounts):
            return False
        return bool(
            self._host.cached(
                f"shared {volume.pool}", lambda: is_shared_with(self._peer, self._host, volume.pool, self._dry_run)
            )
        )

    def _has_medium(self, node: Any, volume: VolumeState) -> bool:
        """Return whether the destination has the same read-only image, such as the ISO image in a CD-ROM drive."""
        found = self._there.volume(volume.pool, volume.name) if node.find("readonly") is not None else None
        if found is None or found.capacity != volume.capacity:
            return False
        digests = (
            sha256_of_volume(host, host.require_active_pool(volume.pool).storageVolLookupByName(volume.name), 0)
            for host in (self._host, self._peer)
        )
        return len(set(digests)) == 1

    def _copy_problems(
        self, spec: MigrationSpec, image: Image, volume: VolumeState, leftovers: Sequence[str]
    ) -> Iterator[str]:
        """Yield the reasons why a disk cannot be copied."""
        node, owner = image.node, self._owners.setdefault(volume.path, spec.name) if image.is_own else spec.name
        if owner != spec.name and node.find("shareable") is None:
            yield f"is also a disk of VM '{owner}', and not on shared storage; detach it from one of the VMs"
        if spec.storage == SHARED:
            yield "is not on shared storage, and 'storage: shared' does not copy disks; use 'storage: auto'"
        if node.find("shareable") is not None:
            yield "is shared by several VMs and not on shared storage; move it to shared storage"
        if volume.encrypted or node.find(".//encryption") is not None:
            yield "is encrypted and not on shared storage; move it to shared storage"
        if _volume_ref(volume) not in leftovers and self._there.volume_exists(volume.pool, volume.name):
            yield (
                f"has the volume {volume.pool}/{volume.name}, but the destination has another volume with this name; "
                "delete it there with kvm_volume if no VM needs it, or move this disk to another pool"
            )

    def _copy(self, spec: MigrationSpec, image: Image, volume: VolumeState) -> DiskCopy:
        flattens = spec.storage == COPY and image.kind != PREVIOUS
        backing = None if flattens or volume.backing is None else self._same_image(volume.backing)
        return DiskCopy(
            image.name,
            image.label,
            volume.pool,
            volume.name,
            volume.format,
            volume.capacity,
            top_size=volume.allocation,
            full_size=sum(part.allocation for part in (volume, *backing_volumes(volume, self._here))),
            by_qemu=image.is_live and not image.read_only,
            read_only=image.read_only,
            keep=not image.is_own,
            is_medium=not image.is_own,
            original_backing=volume.backing,
            backing=backing,
        )

    def _same_image(self, backing: Backing) -> Backing | None:
        """Return the image of the same template on the destination, or None."""
        mine = next((template for template in all_templates(self._host) if template.path == backing.path), None)
        if mine is None:
            return None
        found = (template for template in all_templates(self._peer) if template.sha256 == mine.sha256)
        template = next((template for template in found if template.label == mine.label), None)
        return Backing(template.path, template.format) if template else None

    def _problems_of(self, spec: MigrationSpec, copies: Sequence[DiskCopy]) -> Iterator[str]:
        """Yield the reasons why the disks cannot be copied together."""
        for copy in copies:
            original = copy.original_backing
            if original and not copy.backing and (spec.storage == INCREMENTAL or not copy.by_qemu):
                problem = "which the destination does not have as a template"
            elif original and copy.backing and not copy.by_qemu and copy.backing.path != original.path:
                problem = "which has another path on the destination"
            else:
                continue
            yield f"{copy.label} is a linked clone of {original.path}, {problem}; {_cure(copy)}"

    def _lacks(self, copies: Sequence[DiskCopy]) -> Iterator[str]:
        """Yield the pools that have no space for the copies of all VMs of this run."""
        if self._dry_run:
            self._planned.clear()
        for copy in copies:
            self._planned.setdefault(copy.pool, {})[copy.name] = copy.size
        for pool in dict.fromkeys(copy.pool for copy in copies):
            need, free = sum(self._planned[pool].values()), self._there.pool_free(pool)
            if need > free:
                yield (
                    f"the disks need {format_size(-(-need // MIB) * MIB)} in pool '{pool}' of the destination, which "
                    f"has {format_size(free // MIB * MIB)} free; free up space there"
                )

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the volumes of a clone."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._core.units import KIB, format_size
from ..._domain.devices.device import DeviceSpec
from ..._domain.devices.disk import Disk, image_source, preallocation, source_element, target_of
from ..._storage.usage.identity import path_of
from ..._xml.xml import Path, remove_all, remove_element
from ..context.plan_context import PlanContext
from ..current.state import VmState
from ..devices.disk_backends import MIN_FREE_BYTES, DiskRequest, ProvisionedDisk, new_volume
from ..devices.disks import DEFAULT_POOL, check_free_name, check_space, listed_volume, provision, volume_at
from ..options.recommended import disk_settings
from ..options.spec import VmSpec
from ..snapshot.layers import add_overlay, encryption_of, overlay_source
from .changes import DiskCopy
from .images import SourceImage, disks_with_data, needs_qemu, open_disk, read_image

# The tables of a qcow2 image have at most 10 bytes for each cluster of 64 KiB.
_BYTES_PER_TABLE_BYTE = 6000


class CloneDisks:
    """Gives the XML of a clone its own images.

    `copies` are the disks with the content of the source, `added` the other new disks, and `requested` is the option
    `disks` with their images.
    """

    def __init__(self, host: Hypervisor, spec: VmSpec, source: VmState, domain: Any, context: PlanContext) -> None:
        self._host, self._spec, self._source, self._context = host, spec, source, context
        self.warnings = self._only_attached_live()
        listed = spec.devices.get("disks", ())
        matches = self._remove_unwanted(domain, listed) if "disks" in spec.devices else {}
        options = {target_of(matches[disk.name]): disk for disk in listed if disk.name in matches}
        self.copies = [
            self._copy(node, options.get(target) or DeviceSpec(Disk.name_at(node)))
            for target, node in disks_with_data(domain).items()
        ]
        self.pool = spec.pool or next((disk.volume_ref.partition("/")[0] for disk in self.copies), DEFAULT_POOL)
        added = {
            disk.name: provision(spec, disk, None, self.pool, context) for disk in listed if disk.name not in matches
        }
        self.added = [disk for disk in added.values() if disk.change]
        self.requested = [
            added[disk.name].resolved if disk.name in added else replace(disk, extra={}) for disk in listed
        ]
        self._check_space()

    def _only_attached_live(self) -> list[str]:
        source = self._source
        configured = [open_disk(self._host, source, node) for node in disks_with_data(source.config).values()]
        return [
            f"disk {target} is not cloned, because it is not in the configuration of '{source.name}'."
            for target, node in (disks_with_data(source.live) if source.active else {}).items()
            if node not in configured
        ]

    def _remove_unwanted(self, domain: Any, listed: Sequence[DeviceSpec]) -> dict[str, Any]:
        """Remove the disks that the option `disks` omits, or gives another image. Return the others by name."""
        nodes = Disk.nodes(domain)
        matches = Disk.match(nodes, listed)
        for node in Disk.to_detach(nodes, matches, listed):
            self.warnings.append(f"disk {Disk.name_at(node)} is not cloned, because it is not in 'disks'.")
            remove_element(node)
        for disk in (disk for disk in listed if disk.name in matches and image_source(disk)):
            remove_element(matches.pop(disk.name))
        return matches

    def _copy(self, node: Any, disk: DeviceSpec) -> ProvisionedDisk:
        """Plan the volume for a disk of the source, and put it into the XML of the disk."""
        context, image, target = self._context, read_image(self._host, self._source, node), target_of(node)
        # A snapshot does not include disks that are only attached at the next boot.
        linked = self._spec.clone == "linked" and bool(image.open_as or not self._source.active)
        encryption = encryption_of(node)
        if encryption is not None and not (linked or image.open_as):
            raise needs_qemu(self._source.name, node, "is encrypted")
        volume = volume_at(path_of(self._host, node), context) if node.get("type") != "network" else None
        pool = disk.extra.get("pool") or self._spec.pool or (volume.pool if volume else DEFAULT_POOL)
        request = DiskRequest(self._spec.name, disk, pool, context)
        secret = "" if encryption is None else str(encryption.xpath("string(secret/@uuid | secret/@usage)"))
        image_format = _format(request, image, linked)
        _check_options(request, image, secret)
        is_block = context.disk_kind(pool) == "block"
        # QEMU allocates the zeros that it copies to a raw image.
        is_thick = is_block or (image_format == "raw" and bool(image.open_as))
        data = image.capacity if is_thick else image.allocation + image.capacity // _BYTES_PER_TABLE_BYTE
        need = MIN_FREE_BYTES + (0 if linked else data)

        def create(name: str) -> tuple[Change, int]:
            names = (target, image.open_as or target, pool, name, image_format, secret)
            return DiskCopy(*names, linked, disk.extra.get("size", 0), image.capacity, need), need

        new = new_volume(request, image_format, create)
        check_free_name(self._spec.name, pool, new.volume_ref.partition("/")[2], context)
        if linked:
            add_overlay(node, new.path)
        else:
            _set_image(node, new)
        remove_all(node, "shareable")
        Disk.edit(node, disk_settings({**Disk.read(node), **disk.fields}, is_block, context.is_shared(new.path), False))
        return new

    def _check_space(self) -> None:
        """Check the space for all clones of the run. A full pool would also stop the source."""
        needs: Counter[str] = self._host.cached("space for clones", Counter)
        for volume in filter(None, (listed_volume(ref, self._context) for ref in self._context.pending_deletions)):
            needs[volume.pool] -= volume.allocation
        for disk in self.copies:
            pool = disk.volume_ref.partition("/")[0]
            needs[pool] += disk.need
            check_space(self._spec.name, pool, needs[pool], self._context)


def _format(request: DiskRequest, image: SourceImage, linked: bool) -> str:
    """Return the format of a copy. libvirt rounds a qcow2 image that is smaller than its own tables up to KiB."""
    request.context.check_pool(request.pool)
    pool_type = request.context.pool_type(request.pool)
    is_rounded = image.capacity < 256 * KIB and bool(image.capacity % KIB)
    is_raw = bool(pool_type and pool_type.raw) or (is_rounded and not linked)
    image_format: str = request.disk.extra.get("format", "raw" if is_raw else "qcow2")
    if linked and image_format != "qcow2":
        raise ValidationError(f"{request.label} of a linked clone must be a qcow2 file; set 'clone: full'.")
    return image_format


def _check_options(request: DiskRequest, image: SourceImage, secret: str) -> None:
    size = request.disk.extra.get("size", image.capacity)
    reasons = {
        f"size {format_size(size)} is smaller than the disk of the source; set at least "
        f"{format_size(image.capacity)}": size < image.capacity,
        "a clone has the encryption of its source; remove 'encryption'": request.secret not in ("", secret),
        "preallocation is not supported for clones; remove it": preallocation(request.disk) != "none",
    }
    for reason in filter(reasons.get, reasons):
        raise ValidationError(f"{request.label}: {reason}.")


def _set_image(node: Any, new: ProvisionedDisk) -> None:
    """Replace the image of a disk, with its backing chain and its server. It keeps its secret."""
    source = source_element(new.source_type, new.path)
    source.extend(overlay_source(node, new.path).findall("encryption"))
    remove_all(node, "source | backingStore | auth | encryption | driver/metadata_cache")
    node.set("type", new.source_type)
    Path("driver/@type").set(node, new.format)
    node.append(source)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes to volumes. If one is interrupted, the next run plans from the resulting state."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from typing import Any

from ..._core.errors import ConflictError, KvmError, NotFoundError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import etree, libvirt
from ..._core.plan import Change, PlanEntry, Room
from ..._core.units import format_size
from ..._libvirt.secret_reference import secret_key
from ..._xml.xml import parse_xml, to_xml
from ..contents.markers import MARKER_BYTES, marker_name
from ..contents.pool_volumes import initial_allocation
from ..contents.state import Backing, find_volume, refresh
from ..contents.trash import VOLUME, Deletion
from ..gate.gate import delete_volumes, resize_image, shrink_volume, trash_volumes
from ..gate.new_volumes import create_volume, fill_volume, fill_volume_from, grow_volume, wipe_created
from ..gate.trash_changes import make_room
from ..usage.formats import detected_format, is_here, misread, record_format
from ..usage.identity import Identities

# The reason for the deletion of a volume without guest data.
AT_ONCE = ""


def volume_xml(
    name: str,
    capacity: int,
    image_format: str,
    allocation: int | None = None,
    backing: Backing | None = None,
    mode: str | None = None,
    secret: str = "",
) -> str:
    """Return the XML of a new volume. Sizes are in bytes. Source: https://libvirt.org/formatstorage.html.

    `secret` is the UUID or usage of the libvirt secret that encrypts the volume.
    """
    volume = etree.Element("volume")
    etree.SubElement(volume, "name").text = name
    etree.SubElement(volume, "capacity", unit="bytes").text = str(capacity)
    if allocation is not None:
        etree.SubElement(volume, "allocation", unit="bytes").text = str(allocation)
    target = etree.SubElement(volume, "target")
    etree.SubElement(target, "format", type=image_format)
    if image_format == "qcow2":
        # The default of libvirt is version 2, which has no bitmaps, and cannot be resized with internal snapshots.
        etree.SubElement(target, "compat").text = "1.1"
    if mode:
        etree.SubElement(etree.SubElement(target, "permissions"), "mode").text = mode
    if secret:
        encryption = etree.SubElement(target, "encryption", format="luks")
        etree.SubElement(encryption, "secret", {"type": "passphrase", secret_key(secret): secret})
    if backing:
        store = etree.SubElement(volume, "backingStore")
        etree.SubElement(store, "path").text = backing.path
        etree.SubElement(store, "format", type=backing.format)
    return to_xml(volume)


def require_volume(host: Hypervisor, pool: str, name: str) -> Any:
    """Return the virStorageVol of that name. Raise NotFoundError if it does not exist."""
    volume = find_volume(host, pool, name)
    if volume is None:
        raise NotFoundError(
            f"Volume '{name}' does not exist in pool '{pool}' on {host.uri}; create it, or correct the name."
        )
    return volume


@contextmanager
def marked_incomplete(host: Hypervisor, pool: str, name: str) -> Iterator[None]:
    """Mark a new volume as incomplete while the block fills it. The marker stays if the block is interrupted.

    The volume must not exist before, because volumes with a marker are not protected. If another process creates it,
    the marker is deleted.
    """
    marker = marker_name(name)
    has_marker = find_volume(host, pool, marker) is not None
    if not has_marker:
        create_volume(host, pool, volume_xml(marker, MARKER_BYTES, "raw", allocation=initial_allocation(host, pool)))
    try:
        yield
    except ConflictError:
        if not has_marker:
            delete_volumes(host, [f"{pool}/{marker}"])
        raise
    delete_volumes(host, [f"{pool}/{marker}"])


def reported_size(capacity: int) -> str:
    """Return the size of a new volume for a plan. It is unknown if an earlier task creates the source."""
    return format_size(capacity) if capacity else "unknown size"


@dataclass(frozen=True)
class CreateVolume(Change):
    """Create an empty volume, or a linked clone of `backing`.

    `preallocation` is none, metadata (qcow2), falloc, or full (raw). With `secret`, the volume is encrypted with LUKS.
    """

    pool: str
    name: str
    capacity: int
    format: str = "qcow2"
    backing: Backing | None = None
    mode: str | None = None
    preallocation: str = "none"
    secret: str = ""

    @property
    def summary(self) -> str:
        backing = f" backed by {self.backing.path}" if self.backing else ""
        description = f"{reported_size(self.capacity)} {self.format}{backing}{', encrypted' if self.secret else ''}"
        preallocation = "" if self.preallocation == "none" else f", preallocation {self.preallocation}"
        return f"create volume {self.name} in pool {self.pool} ({description}{preallocation})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        facts = {"capacity": reported_size(self.capacity), "format": self.format}
        if self.backing:
            facts["backing"] = self.backing.path
        if self.secret:
            facts["encryption"] = "luks"
        if self.preallocation != "none":
            facts["preallocation"] = self.preallocation
        return f"volume {self.pool}/{self.name}", None, facts

    @property
    def room(self) -> Room:
        return Room(self.pool, self.capacity if self.preallocation in ("falloc", "full") else 0, self.capacity)

    def apply(self, host: Hypervisor) -> None:
        """Create the volume (virStorageVolCreateXML). Raise ConflictError if it already exists.

        libvirt preallocates raw volumes if the allocation equals the capacity. For qcow2, it also needs a flag to
        preallocate the metadata. To write zeros, the volume is wiped after its creation (virStorageVolWipe).
        """
        allocates_all = self.preallocation in ("falloc", "full")
        allocation = self.capacity if allocates_all else initial_allocation(host, self.pool)
        properties = (self.name, self.capacity, self.format, allocation, self.backing, self.mode, self.secret)
        metadata = self.format == "qcow2" and self.preallocation != "none"
        flags = libvirt.VIR_STORAGE_VOL_CREATE_PREALLOC_METADATA if metadata else 0
        volume = create_volume(host, self.pool, volume_xml(*properties), flags)
        record_format(host, volume.path(), self.format)
        if self.preallocation == "full":
            wipe_created(host, volume)


@dataclass(frozen=True)
class ResizeVolume(Change):
    """Change the capacity of a volume. If it is reduced, the data beyond the new end is lost."""

    pool: str
    name: str
    before: int
    capacity: int
    format: str
    # Running VM that has the image open. Only its QEMU process may resize it.
    running: str | None = None
    assume_unused: bool = False

    @property
    def summary(self) -> str:
        return f"resize volume {self.name} {format_size(self.before)} -> {format_size(self.capacity)}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"volume {self.pool}/{self.name} capacity", format_size(self.before), format_size(self.capacity)

    def apply(self, host: Hypervisor) -> None:
        """Resize the volume: virStorageVolResize, or virDomainBlockResize for a disk of a running VM.

        libvirt opens the volume in the detected format. If that is wrong, qemu-img resizes it.
        """
        volume = require_volume(host, self.pool, self.name)
        domain = host.domain(self.running) if self.running else None
        # A pending disk of a running VM is not open.
        target = _target_of(host, domain, volume) if domain is not None and domain.isActive() else ""
        running = domain if target else None
        self._release(host, str(volume.path()), running, target)
        if running is None and detected_format(volume) != self.format:
            self._resize_with_qemu_img(host, str(volume.path()))
        elif self.capacity < self.before:
            shrink_volume(host, volume, self.capacity, self.assume_unused)
        else:
            grow_volume(volume, self.capacity, running, target)

    def _release(self, host: Hypervisor, path: str, running: Any, target: str) -> None:
        from ..blocks.bitmaps import release_disks, release_image

        if running is not None:
            release_disks(host, running, target)
        elif self.format == "qcow2":
            release_image(host, path)

    def _resize_with_qemu_img(self, host: Hypervisor, path: str) -> None:
        if not is_here(host, path):
            raise misread(f"{self.pool}/{self.name}", self.format)
        resize_image(host, path, self.format, self.capacity, self.capacity < self.before, self.assume_unused)


def _target_of(host: Hypervisor, domain: Any, volume: Any) -> str:
    """Return the target of the disk of a running VM that has a volume, or "". libvirt compares paths as text."""
    image_of = Identities(host).of
    disks = parse_xml(domain.XMLDesc(0)).iterfind("devices/disk")
    return next((disk.find("target").get("dev") for disk in disks if image_of(disk) == image_of(volume.path())), "")


@dataclass(frozen=True)
class UploadVolume(Change):
    """Create a volume from a file on this host. An existing volume with this name is replaced.

    `path` is "" as long as the file is on the control node.
    """

    pool: str
    name: str
    path: str
    size: int
    format: str = "qcow2"
    mode: str | None = None
    assume_unused: bool = False
    # The existing volume is complete, and goes to the trash.
    replaces: bool = field(default=False, compare=False)

    def lines(self) -> list[PlanEntry]:
        """Return the upload. The plan says if the existing volume is lost by it."""
        return [replace(line, trash=self.pool if self.replaces else "") for line in super().lines()]

    @property
    def room(self) -> Room:
        return Room(self.pool, self.size)

    @property
    def needs_file(self) -> bool:
        return not self.path

    @property
    def summary(self) -> str:
        return f"upload {format_size(self.size)} to volume {self.name} in pool {self.pool} ({self.format})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"volume {self.pool}/{self.name}", None, {"size": format_size(self.size), "format": self.format}

    def apply(self, host: Hypervisor) -> None:
        """Upload the file (virStorageVolUpload), and refresh the pool to detect the format."""
        if not os.access(self.path, os.R_OK):
            raise KvmError(f"The file {self.path} cannot be read; nothing was changed.")
        reason = "it was replaced by an upload" if self.replaces else AT_ONCE
        DeleteVolume(self.pool, self.name, assume_unused=self.assume_unused, reason=reason).apply(host)
        make_room(host, self.pool, self.size)
        with marked_incomplete(host, self.pool, self.name):
            volume = _new_raw(host, self, self.size)
            fill_volume_from(host, volume, self.path, self.size)
            record_format(host, volume.path(), self.format)
        refresh(host.require_active_pool(self.pool))


@dataclass(frozen=True)
class WriteVolume(Change):
    """Create a small volume from bytes, such as a cloud-init seed. An existing volume is replaced.

    The content may include secrets. It is never part of a plan, diff, error, or repr.
    """

    pool: str
    name: str
    content: bytes = field(repr=False)
    label: str
    mode: str | None = None
    # VM that keeps using the volume.
    vm: str = ""

    @property
    def summary(self) -> str:
        return f"write {self.label} to volume {self.name} in pool {self.pool}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"volume {self.pool}/{self.name}", None, self.label

    def apply(self, host: Hypervisor) -> None:
        # Only VMs can use such a volume, and their XML names it.
        delete_volumes(host, [f"{self.pool}/{self.name}"], self.vm, assume_unused=True, replacing=True)
        fill_volume(host, _new_raw(host, self, len(self.content)), self.content)


def _new_raw(host: Hypervisor, change: UploadVolume | WriteVolume, size: int) -> Any:
    """Create a raw volume of `size` bytes."""
    xml = volume_xml(change.name, size, "raw", allocation=initial_allocation(host, change.pool), mode=change.mode)
    return create_volume(host, change.pool, xml)


@dataclass(frozen=True)
class DeleteVolume(Change):
    """Delete a volume if it is not in use. `vm` is the VM that it was detached from."""

    pool: str
    name: str
    vm: str = ""
    # The user has confirmed that the volume is unused, or it was never complete.
    assume_unused: bool = False
    # For the record in the trash. With AT_ONCE, the volume has no guest data, and does not go there.
    reason: str = field(default="the volume was deleted", compare=False)

    @classmethod
    def at(
        cls, volume_ref: str, vm: str = "", assume_unused: bool = False, reason: str = "the VM no longer needed it"
    ) -> DeleteVolume:
        """Return the change that deletes the volume "pool/name"."""
        pool, _slash, name = volume_ref.partition("/")
        return cls(pool, name, vm, assume_unused, reason)

    @property
    def summary(self) -> str:
        return f"delete volume {self.name} of pool {self.pool}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"volume {self.pool}/{self.name}", "present", None

    @property
    def trash(self) -> str:
        return "" if self.reason == AT_ONCE else self.pool

    def apply(self, host: Hypervisor) -> None:
        volume_refs = [f"{self.pool}/{self.name}"]
        if self.trash:
            trash_volumes(host, volume_refs, Deletion(VOLUME, self.name, self.reason, self.vm), self.assume_unused)
        else:
            delete_volumes(host, volume_refs, self.vm, self.assume_unused)


@dataclass(frozen=True)
class DeleteVolumes(Change):
    """Delete all volumes ("pool/name") of a VM, or none if one is in use. With `deletion`, they go to the trash."""

    volume_refs: tuple[str, ...]
    vm: str
    assume_unused: bool = False
    deletion: Deletion | None = field(default=None, compare=False)

    @property
    def summary(self) -> str:
        return f"delete volumes {', '.join(self.volume_refs)}"

    def lines(self) -> list[PlanEntry]:
        reason = self.deletion.reason if self.deletion else AT_ONCE
        return [line for volume_ref in self.volume_refs for line in DeleteVolume.at(volume_ref, reason=reason).lines()]

    def apply(self, host: Hypervisor) -> None:
        if self.deletion:
            trash_volumes(host, self.volume_refs, self.deletion, self.assume_unused)
        else:
            delete_volumes(host, self.volume_refs, self.vm, self.assume_unused)

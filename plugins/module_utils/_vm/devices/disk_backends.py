# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Provide the images of disks: existing images, clones of a template, and empty volumes.

_domain/devices/disk.py defines the options that select the source of an image.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Callable

from ..._core.errors import ValidationError
from ..._core.plan import Change
from ..._core.units import MIB, format_size
from ..._domain.devices.device import DeviceSpec
from ..._domain.devices.disk import image_source, preallocation
from ..._libvirt.preallocation import ALLOCATES_ALL
from ..._storage.contents.pool_volumes import check_volume_support
from ..._storage.contents.state import Backing, VolumeState
from ..._storage.templates.library import Template
from ..._storage.usage.formats import opened_as
from ..._storage.volume.changes import CreateVolume
from ..._storage.volume.cloning import CloneVolume
from ..context.plan_context import PlanContext
from .volume_names import belongs_to_other_vm, numbered

# A linked clone or a thin volume needs little at first. A pool with less free space counts as full.
MIN_FREE_BYTES = MIB


@dataclass(frozen=True)
class DiskRequest:
    """Request for a new disk. `pool` is the pool in which a new volume is created."""

    vm: str
    disk: DeviceSpec
    pool: str
    context: PlanContext

    @property
    def label(self) -> str:
        """Return the prefix of error messages about the disk."""
        return f"VM '{self.vm}': disk {self.disk.name}"

    @property
    def secret(self) -> str:
        """Return the UUID or usage name of the libvirt secret that encrypts the disk, or ""."""
        return str(self.disk.fields.get("encryption", {}).get("secret", ""))


@dataclass(frozen=True)
class ProvisionedDisk:
    """A disk with its image.

    For a new volume, `change` creates it, `volume_ref` is its "pool/name", and `need` is the number of bytes that it
    allocates immediately. For an existing image, `change` is None.
    """

    disk: DeviceSpec
    path: str
    format: str
    source_type: str
    change: Change | None = None
    volume_ref: str = ""
    need: int = MIN_FREE_BYTES

    @property
    def resolved(self) -> DeviceSpec:
        """Return the disk with the path of its image."""
        return replace(self.disk, extra={"path": self.path, "format": self.format, "kind": self.source_type})


def provision_disk(request: DiskRequest, template: Template | None = None, linked: bool = True) -> ProvisionedDisk:
    """Return a disk with its image; raise ValidationError if the request is invalid.

    The template is used if the disk does not specify an image.
    """
    if image_source(request.disk):
        return _existing_image(request)
    if template is None:
        return _empty_volume(request)
    if template.iso:
        extra = {"size": template.capacity, **request.disk.extra}
        return _empty_volume(replace(request, disk=replace(request.disk, extra=extra)))
    return _template_clone(request, template, linked)


def _existing_image(request: DiskRequest) -> ProvisionedDisk:
    """Return a disk with the image that its option `source`, `path`, or `volume` selects."""
    options, context = request.disk.extra, request.context
    if image_source(request.disk) == "source":
        return ProvisionedDisk(request.disk, "", options.get("format", "raw"), "network")
    if "path" in options:
        path, volume = options["path"], context.volume_at(options["path"])
        source_type = "block" if path.startswith("/dev/") else "file"
    else:
        volume = existing_volume(request.vm, options["pool"], options["volume"], context)
        path, source_type = volume.path, context.disk_kind(options["pool"])
    label = f"{request.label}: the image {path}"
    image_format = opened_as(label, volume, context.known_format(path), options.get("format"))
    return ProvisionedDisk(request.disk, path, image_format, source_type)


def existing_volume(vm: str, pool: str, name: str, context: PlanContext) -> VolumeState:
    """Return an existing volume for a VM; raise ValidationError if it does not exist or has no path on the host."""
    volume = context.volume(pool, name)
    if volume is None:
        missing = f"volume '{name}' does not exist in pool '{pool}'; create it with kvm_volume, or correct the name."
        return context.assumed_volume(pool, name, ValidationError(f"VM '{vm}': {missing}"))
    if not volume.path.startswith("/"):
        raise ValidationError(
            f"VM '{vm}': volume '{name}' in pool '{pool}' has no path on this host ({volume.path}); attach it as a "
            "network disk with 'source'."
        )
    return volume


def _empty_volume(request: DiskRequest) -> ProvisionedDisk:
    options = request.disk.extra
    size, image_format, how = options.get("size"), options.get("format", "qcow2"), preallocation(request.disk)

    def create(name: str) -> tuple[Change, int]:
        if size is None:
            raise ValidationError(
                f"{request.label}: 'size' is required for a new volume; to use an existing one, set 'volume'."
            )
        change = CreateVolume(request.pool, name, size, image_format, preallocation=how, secret=request.secret)
        return change, size if how in ALLOCATES_ALL else MIN_FREE_BYTES

    return new_volume(request, image_format, create)


def _template_clone(request: DiskRequest, template: Template, linked: bool) -> ProvisionedDisk:
    """Return a clone: a linked one reads unchanged blocks from the template, a full one is a copy."""

    def create(name: str) -> tuple[Change, int]:
        size = _clone_size(request, template)
        if linked:
            backing = Backing(template.path, template.format)
            return CreateVolume(request.pool, name, size, backing=backing, secret=request.secret), MIN_FREE_BYTES
        volumes = (request.pool, name, template.pool, template.image)
        return CloneVolume(*volumes, size, secret=request.secret, size=template.size), template.size

    return new_volume(request, "qcow2", create)


def _clone_size(request: DiskRequest, template: Template) -> int:
    if preallocation(request.disk) != "none":
        raise ValidationError(
            f"{request.label}: preallocation is not supported for clones of a template ({template.label}); remove it."
        )
    if request.disk.extra.get("format", "qcow2") != "qcow2":
        raise ValidationError(
            f"{request.label}: clones of a template ({template.label}) must have the format qcow2; remove 'format'."
        )
    size = int(request.disk.extra.get("size", template.capacity))
    if size < template.capacity:
        raise ValidationError(
            f"{request.label}: size {format_size(size)} is smaller than template {template.label}; set at least "
            f"{format_size(template.capacity)}."
        )
    return size


def new_volume(request: DiskRequest, image_format: str, create: Callable[[str], tuple[Change, int]]) -> ProvisionedDisk:
    """Return a disk on a new volume.

    `create` returns the change that creates a volume of the given name, and the number of bytes that it allocates.
    """
    pool, context = request.pool, request.context
    directory = new_volume_directory(request.label, pool, image_format, context)
    name = _volume_name(request, image_format)
    change, need = create(name)
    pool_type = context.pool_type(pool)
    if pool_type is not None and pool_type.preallocated:
        need = max(need, int(request.disk.extra.get("size", 0)))
    path, volume_ref = f"{directory}/{name}", f"{pool}/{name}"
    return ProvisionedDisk(request.disk, path, image_format, context.disk_kind(pool), change, volume_ref, need)


def _volume_name(request: DiskRequest, image_format: str) -> str:
    """Return the name of a new volume. It gets a number if a snapshot of the VM or another VM needs that name."""
    context, name = request.context, f"{request.vm}-{request.disk.name}.{image_format}"
    volume = context.volume(request.pool, name)
    disks = (node for snapshot in context.snapshots(request.vm) for node in snapshot.disks.values()) if volume else ()
    in_snapshot = volume is not None and context.image_of(volume.path) in map(context.image_of, disks)
    if in_snapshot or belongs_to_other_vm(request.vm, request.pool, name, context):
        return numbered(request.pool, name, context)
    return name


def new_volume_directory(label: str, pool: str, image_format: str, context: PlanContext) -> str:
    """Return the directory of a pool in which new volumes are created.

    Raise ValidationError, with a message that starts with `label`, if the pool cannot create them or has no path.
    """
    context.check_pool(pool)
    check_volume_support(label, pool, context.pool_type(pool), image_format)
    directory = context.pool_path(pool)
    if not directory:
        raise ValidationError(
            f"{label}: pool '{pool}' has no path on this host; choose a pool with files or block devices."
        )
    return directory

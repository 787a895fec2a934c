# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the images of a VM's disks: create new volumes, attach existing images, and resize volumes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import count
from typing import Any

from ..._core.errors import ValidationError
from ..._core.plan import Change, Plan
from ..._core.units import MIB, format_size
from ..._domain.devices.cdrom import Cdrom, Floppy, RemovableDrive
from ..._domain.devices.device import SEED, DeviceSpec
from ..._domain.devices.disk import CREATE_ONLY, ROOT, Disk, format_of, image_location, preallocation, source_of
from ..._libvirt.preallocation import ALLOCATES_ALL
from ..._storage.contents.pool_volumes import check_resize_support
from ..._storage.contents.state import VolumeState
from ..._storage.templates.library import IMAGE, Template
from ..._storage.usage.formats import read_as
from ..._storage.volume.changes import ResizeVolume
from ..context.plan_context import PlanContext
from ..current.original_images import stands_for
from ..options.recommended import disk_settings
from ..options.spec import VmSpec
from .disk_backends import DiskRequest, ProvisionedDisk, existing_volume, provision_disk
from .volume_names import is_taken

DEFAULT_POOL = "default"


def default_pool(spec: VmSpec, config: Any, context: PlanContext) -> str:
    """Return the pool for new volumes of an existing VM: `pool`, or the active pool of its first disk."""
    if spec.pool:
        return spec.pool
    volumes = map(context.volume_at, filter(None, map(source_of, Disk.nodes(config))))
    return next((volume.pool for volume in volumes if volume), DEFAULT_POOL)


def provision(
    spec: VmSpec, disk: DeviceSpec, template: Template | None, vm_pool: str, context: PlanContext
) -> ProvisionedDisk:
    """Return a new disk with its image; raise ValidationError if that is impossible.

    New volumes are created in the pool of the disk, or else in `vm_pool`.
    """
    pool = disk.extra.get("pool") or vm_pool
    return tuned(_provision(spec, disk, template if disk.name == ROOT else None, pool, context), context)


def tuned(new: ProvisionedDisk, context: PlanContext) -> ProvisionedDisk:
    """Return a new disk with the settings that fit its storage. An existing file may be preallocated on purpose."""
    if new.source_type == "network":
        return new
    fields, is_block = new.disk.fields, new.source_type == "block"
    if preallocation(new.disk) in ALLOCATES_ALL:
        fields = {"discard": "ignore", **fields}
    settings = disk_settings(fields, is_block, context.is_shared(new.path), is_block or new.change is not None)
    return replace(new, disk=replace(new.disk, fields={**settings, **fields}))


def provision_clone(
    spec: VmSpec, disk: DeviceSpec, template: Template, pool: str, context: PlanContext
) -> ProvisionedDisk:
    """Return a new clone of a template for an existing VM. The name of its volume contains the template."""
    stem = f"{ROOT}-{template.name}-{template.version}"
    # An earlier root disk of this template is kept as long as something else uses it.
    names = (stem if number == 1 else f"{stem}-{number}" for number in count(1))
    volumes = ((name, f"{spec.name}-{name}.qcow2") for name in names)
    name = next(name for name, volume in volumes if not is_taken(pool, volume, context))
    return _provision(spec, replace(disk, name=name), template, pool, context)


def _provision(
    spec: VmSpec, disk: DeviceSpec, template: Template | None, pool: str, context: PlanContext
) -> ProvisionedDisk:
    provisioned = provision_disk(DiskRequest(spec.name, disk, pool, context), template, spec.clone != "full")
    if provisioned.change:
        check_free_name(spec.name, pool, provisioned.volume_ref.rpartition("/")[2], context)
        check_space(spec.name, pool, provisioned.need, context)
        _check_overcommit(spec.name, disk, pool, disk.extra.get("size", 0), context)
    return provisioned


def with_media(
    vm: str, devices: Mapping[str, Sequence[DeviceSpec]], config: Any, context: PlanContext
) -> dict[str, Sequence[DeviceSpec]]:
    """Return the devices with paths for the volumes in removable drives; raise ValidationError if one does not exist.

    Media that are already in the drives of the configuration are not checked. `config` is None for a new VM.
    """
    drives = [device_class for device_class in (Cdrom, Floppy) if device_class.option in devices]
    media = {drive.option: _media(vm, drive, devices[drive.option], config, context) for drive in drives}
    return {**devices, **media}


def _media(
    vm: str, device_class: type[RemovableDrive], specs: Sequence[DeviceSpec], config: Any, context: PlanContext
) -> Sequence[DeviceSpec]:
    drives = device_class.match(device_class.nodes(config), specs) if config is not None else {}
    current = {name: device_class.medium.read(node) for name, node in drives.items()}
    return [_with_path(vm, spec, current.get(spec.name), context) for spec in specs]


def _with_path(vm: str, drive: DeviceSpec, current: Any, context: PlanContext) -> DeviceSpec:
    medium = drive.fields.get("medium") or {}
    if "volume" not in medium or medium == current:
        return drive
    volume = existing_volume(vm, medium["pool"], medium["volume"], context)
    return replace(drive, fields={**drive.fields, "medium": {**medium, "path": volume.path}})


def check_free_name(vm: str, pool: str, name: str, context: PlanContext) -> None:
    """Raise ValidationError if a volume with this name already exists and is not deleted before."""
    if not is_taken(pool, name, context):
        return
    problem = f"VM '{vm}': volume '{name}' already exists in pool '{pool}'"
    volume = context.volume(pool, name)
    if volume and vm in context.use_of(volume.path, vm).users:
        raise ValidationError(
            f"{problem}, and this VM uses it. If another tool has attached it, the disk has lost its name; set its "
            f"'target' to the one that 'virsh domblklist {vm}' shows, such as vdb."
        )
    raise ValidationError(
        f"{problem} but is not attached to this VM; attach it with 'volume' and 'pool', or delete it with kvm_volume."
    )


def check_space(vm: str, pool: str, need: int, context: PlanContext) -> None:
    """Raise ValidationError if a pool has less than `need` free bytes."""
    free = context.pool_free(pool)
    if free < need:
        raise ValidationError(
            f"VM '{vm}': pool '{pool}' has {free // MIB} MiB of free space, but {-(-need // MIB)} MiB are required; "
            "free up space, or use another pool."
        )


def _check_overcommit(vm: str, disk: DeviceSpec, pool: str, size: int, context: PlanContext) -> None:
    """Raise ValidationError if a disk may need more space than its pool has, unless `overcommit` is set."""
    free = context.pool_free(pool)
    if size > free and not disk.extra.get("overcommit"):
        raise ValidationError(
            f"VM '{vm}': disk {disk.name} may use up to {format_size(size)}, but pool '{pool}' has {free // MIB} MiB "
            "of free space; reduce its size, free up space, or set 'overcommit: true'."
        )


def seed_volume(vm: str) -> str:
    """Return the name of the cloud-init seed volume of a VM."""
    return f"{vm}-{SEED}.iso"


def plan_resize(spec: VmSpec, disk: DeviceSpec, node: Any, running: str | None, context: PlanContext) -> list[Change]:
    """Return the changes that resize the image of an attached disk.

    Raise ValidationError if the disk would shrink, or if its image differs from the specification. `running` is the
    name of the VM if it is running.
    """
    _check_immutable(spec.name, disk, node)
    current = {**image_location(node), "format": format_of(node) or "raw"}
    changed = {key: value for key, value in disk.extra.items() if key not in CREATE_ONLY and current.get(key) != value}
    if not changed or (changed.keys() == {"size"} and context.capacity_at(source_of(node)) == changed["size"]):
        return []
    volume = volume_of(node, context)
    if volume is None and changed.keys() - {"path", "format"}:
        raise ValidationError(
            f"VM '{spec.name}': {source_of(node)} of disk {disk.name} is not in an active pool; start its pool, or "
            "remove the size, pool, and volume of the disk."
        )
    images = list(_images(node, volume, context))
    paths = [image["path"] for image in images if "path" in image]
    for option in ("path", "format", "pool", "volume"):
        if option in changed and not (option in ("path", "volume") and stands_for(node, paths, changed[option])):
            _check_image(spec.name, disk, option, images)
    return _growth(spec.name, disk, volume, running, context)


def volume_of(node: Any, context: PlanContext) -> VolumeState | None:
    """Return the volume of a disk, read in the format of the disk, or None if it is in no active pool."""
    source = image_location(node)
    has_volume = "volume" in source
    volume = context.volume(source["pool"], source["volume"]) if has_volume else volume_at(source_of(node), context)
    return read_as(volume, format_of(node) or "raw") if volume else None


def volume_at(path: str, context: PlanContext) -> VolumeState | None:
    """Return the volume at a path, even if libvirt knows it by another path, or has not detected it yet."""
    volume = context.volume_at(path)
    if volume or not path:
        return volume
    image = context.image_of(path)
    same = [volume for volume in context.all_volumes() if context.image_of(volume.path) == image]
    # Other volumes can be links to the file.
    return min(same, key=lambda volume: volume.path != image, default=None)


def _check_immutable(vm: str, disk: DeviceSpec, node: Any) -> None:
    """Raise ValidationError if the image of a network disk would be replaced, or an existing disk encrypted."""
    current = Disk.read(node)
    if "encryption" in disk.fields and "encryption" not in current:
        raise ValidationError(
            f"VM '{vm}': disk {disk.name} is not encrypted, and encrypting an existing disk is not supported; remove "
            "'encryption'."
        )
    source, current_source = disk.fields.get("source"), current.get("source", {})
    if source and _network_image(source) != _network_image(
        {**current_source, "name": current_source.get("name") if "name" in source else None}
    ):
        raise ValidationError(
            f"VM '{vm}': disk {disk.name} uses {_network_image(current_source) or source_of(node)}, not "
            f"{_network_image(source)}; replacing the image of an existing disk is not supported, correct 'source'."
        )


def _network_image(source: Mapping[str, Any]) -> str:
    """Return the protocol and name of an image on a server, such as "rbd pool/image"."""
    return " ".join(source[key] for key in ("protocol", "name") if source.get(key))


def _growth(
    vm: str, disk: DeviceSpec, volume: VolumeState | None, running: str | None, context: PlanContext
) -> list[Change]:
    if volume is None or "size" not in disk.extra:
        return []
    size = disk.extra["size"]
    if volume.has_capacity(size):
        return []
    if size < volume.capacity:
        raise ValidationError(
            f"VM '{vm}': disk {disk.name} cannot shrink from {format_size(volume.capacity)} to {format_size(size)}, "
            "because this would destroy data; set its current size or a larger one."
        )
    check_resize_support(f"VM '{vm}': disk {disk.name}", volume.pool, context.pool_type(volume.pool))
    _check_overcommit(vm, disk, volume.pool, size - volume.capacity, context)
    return [ResizeVolume(volume.pool, volume.name, volume.capacity, size, volume.format, running=running)]


def _images(node: Any, volume: VolumeState | None, context: PlanContext) -> Iterator[Mapping[str, str]]:
    """Yield the images in the backing chain of a disk, in the format of the options.

    After a snapshot, the image that the user has specified is the backing file of the active image. Template images are
    skipped.
    """
    yield {**image_location(node), "format": format_of(node) or "raw", **_location(volume)}
    seen: set[str] = set()
    while volume and volume.backing and volume.backing.path not in seen:
        path, image_format = volume.backing.path, volume.backing.format
        seen.add(path)
        backing = volume_at(path, context)
        volume = read_as(backing, image_format) if backing else None
        if not path.endswith(IMAGE):
            yield {"path": path, "format": image_format, **_location(volume)}


def _location(volume: VolumeState | None) -> dict[str, str]:
    return {"path": volume.path, "pool": volume.pool, "volume": volume.name} if volume else {}


def _check_image(vm: str, disk: DeviceSpec, option: str, images: Sequence[Mapping[str, str]]) -> None:
    """Raise ValidationError unless one of the images in the backing chain of a disk has the desired value."""
    desired, current = disk.extra[option], [image[option] for image in images if option in image]
    if desired not in current:
        raise ValidationError(
            f"VM '{vm}': disk {disk.name} has {option} {current[0] if current else 'none'}, not {desired}. Changing it "
            "is not supported; correct the option, or move the disk with kvm_migrate."
        )


def unreferenced_volumes(vm: str, volume_refs: Sequence[str], context: PlanContext, plan: Plan) -> list[str]:
    """Return the volumes ("pool/name") of an interrupted run that can be deleted. `plan` gets a warning for the others.

    Volumes can have other users, because somebody may have attached them to another VM since that run.
    """
    unused = []
    for volume_ref in volume_refs:
        volume = listed_volume(volume_ref, context)
        users = context.use_of(volume.path, vm).users if volume else ()
        if users:
            plan.warnings.append(f"kept volume {volume_ref} of an interrupted run: it is used by {', '.join(users)}.")
        else:
            unused.append(volume_ref)
    return unused


def listed_volume(volume_ref: str, context: PlanContext) -> VolumeState | None:
    """Return the volume "pool/name", or None if it does not exist or its pool is not active."""
    pool, _slash, name = volume_ref.partition("/")
    try:
        return context.volume(pool, name)
    except ValidationError:
        # The pool is missing or inactive. A change that deletes the volume reports this as an error.
        return None

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hard disks of a VM, and the base class of all drives."""

from __future__ import annotations

import string
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, ClassVar

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._core.options import option
from ..._core.units import parse_size
from ..._libvirt.preallocation import PREALLOCATIONS, check_preallocation
from ..._xml.composite_fields import Group
from ..._xml.field_types import OnOff, PatternText, PositiveInteger, Presence, Text
from ..._xml.fields import PropertyChange
from ..._xml.xml import Path, remove_all, remove_element
from .common import boot_order_field
from .controller import Controller, scsi_controller
from .device import SEED, Device, DeviceSpec, alias, alias_of, has_user_alias, name_of, set_alias
from .iotune import IoTune
from .network_disk import READ_ONLY, Encryption, NetworkSource, NetworkSourceField
from .scsi import needs_address, provide_controller

# Name of the boot disk, which is created from the template.
ROOT = "root"
# Cache modes that bypass the page cache of the host.
DIRECT_CACHES = ("none", "directsync")

_TARGET_PREFIXES = {"virtio": "vd", "scsi": "sd", "sata": "sd", "usb": "sd", "ide": "hd", "fdc": "fd"}
_SOURCE_ATTRIBUTES = ("file", "dev", "name", "volume", "dir")
# Attributes of `<source>` that select the image. Others, such as security labels, are preserved.
_IMAGE_ATTRIBUTES = ("file", "dev", "pool", "volume", "mode")

# Sources of an image by the option that selects them: a description for errors, and the options that are supported.
# _vm/devices/disk_backends.py provides the images.
_IMAGE_SOURCES: Mapping[str, tuple[str, tuple[str, ...]]] = {
    "source": ("an image on a network server", ("format",)),
    "path": ("the path '{}'", ("path", "format")),
    "volume": ("the existing volume '{}'", ("volume", "pool", "format")),
    "": ("a new volume", ("size", "pool", "format", "preallocation", "overcommit")),
}

# Options that only apply when a volume is created, with their defaults.
CREATE_ONLY: Mapping[str, Any] = {"preallocation": "none", "overcommit": False}

_IMAGE_OPTIONS: Mapping[str, Any] = {
    "size": option(
        "Size of the disk, such as V(20GiB).\n"
        "Disks can grow while the VM is running. They are never shrunk.\n"
        "The root disk of a VM from a template defaults to the size of the template image."
    ),
    "pool": option("Storage pool of the volume. Defaults to O(pool) of the VM."),
    "format": option(
        "Format of the image. Defaults to V(qcow2) for a new volume and to V(raw) on a network server.\n"
        "Required for an existing image that looks like V(qcow2) or is not in an active pool, unless a VM on the host "
        "uses it as a disk or this collection has recorded its format. The format cannot be detected safely, because a "
        "guest can write a V(qcow2) header to a V(raw) disk.",
        choices=["qcow2", "raw"],
    ),
    "path": option("Path of an existing image file or block device to attach instead of a new volume."),
    "volume": option("Name of an existing volume to attach instead of a new one. Requires O(disks[].pool)."),
    "preallocation": option(
        "Preallocation of a new empty volume. Only used at creation. Defaults to V(none).\n"
        "V(none) - allocate space when the guest writes to the disk.\n"
        "V(metadata) - allocate only the metadata. Requires the format V(qcow2).\n"
        "V(falloc) - reserve the full size without writing it.\n"
        "V(full) - write zeros to the full size. Requires the format V(raw).",
        choices=list(PREALLOCATIONS),
    ),
    "overcommit": option(
        "Allow O(disks[].size) to exceed the free space of the pool. If the pool is full, the guest is paused or gets "
        "I/O errors.",
        "bool",
    ),
}


class Bus(Text):
    """Bus of a disk. A change removes the address and assigns a free target of the new bus."""

    def write(self, node: Any, value: Any) -> None:
        is_new = self.read(node) is None
        super().write(node, value)
        if not is_new:
            # Only USB disks support the attribute `removable`.
            remove_all(node, "address | target/@removable")
            domain = _domain_of(node)
            node.find("target").set("dev", free_target(domain, value))
            provide_controller(domain, node)


class CacheMode(Text):
    """Cache mode of a disk. QEMU only supports native I/O without the page cache."""

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value)
        if value not in DIRECT_CACHES:
            remove_all(node, "driver/@io[.='native']")


def _domain_of(node: Any) -> Any:
    return next(node.iterancestors("domain"), node)


def written_disks(domain: Any) -> list[Any]:
    """Return the disks in a domain XML that the guest can write to."""
    return list(domain.xpath("devices/disk[not(@device) or @device='disk'][not(readonly)]"))


def is_stateless(domain: Any) -> bool:
    """Return whether all disks that the guest can write to lose their changes when the VM stops."""
    disks = written_disks(domain)
    return bool(disks) and all(disk.find("transient") is not None for disk in disks)


class Drive(Device):
    """Base class of hard disks, CD-ROM drives, and floppy drives, for which libvirt uses the same element."""

    tag = "disk"
    # Name of the first drive in the list, if it has no name.
    default_name: ClassVar[str] = ""

    @classmethod
    def with_default_name(cls, position: int, name: str | None, device: DeviceSpec) -> DeviceSpec:
        """Return the drive with its name. All drives except the first must be named."""
        if not name and position > 0:
            raise ValidationError(
                f"{cls.option}, entry {position + 1}: name is required for every {cls.noun.split()[-1]} except the "
                "first; set 'name'."
            )
        return replace(device, name=name or cls.default_name, has_alias=True)

    @classmethod
    def prerequisites(cls, live: Any, node: Any) -> list[tuple[type[Device], Any]]:
        """Return the SCSI controller that the running VM needs for the drive, if it has none."""
        if Path("target/@bus").get(node) != "scsi" or scsi_controller(live) is not None:
            return []
        configured = scsi_controller(_domain_of(node))
        return [(Controller, configured)] if configured is not None else []

    @classmethod
    def has_slot_address(cls, node: Any) -> bool:
        return super().has_slot_address(node) and not needs_address(_domain_of(node), node)

    @classmethod
    def change(cls, node: Any, device: DeviceSpec) -> list[PropertyChange]:
        """Update a drive. If its target changes, it gets an alias so that later runs find it."""
        before = target_of(node)
        edits = cls.edit(node, device.fields)
        if target_of(node) != before and not has_user_alias(node):
            remove_all(node, "alias")
            set_alias(node, device.name)
        return edits

    @classmethod
    def name_at(cls, node: Any) -> str:
        """Return the name in the alias of a drive, or its target."""
        return name_of(node, target_of(node))

    @classmethod
    def fact_of(cls, node: Any) -> dict[str, Any]:
        return {"name": cls.name_at(node), **cls.facts(node)}


def _has_serial(node: Any, device: DeviceSpec) -> bool:
    serial = Disk.serial.read(node)
    return bool(serial) and not has_user_alias(node) and serial in (device.name, device.fields.get("serial"))


def is_named_after_target(node: Any, device: DeviceSpec) -> bool:
    """Return whether the name of the requested drive is the target of an existing one."""
    return target_of(node) == device.name


def is_at_target(node: Any, device: DeviceSpec) -> bool:
    """Return whether a drive without a user-defined alias has the requested target."""
    return not has_user_alias(node) and target_of(node) == device.fields.get("target")


class Disk(Drive):
    """Source: https://libvirt.org/formatdomain.html#hard-drives-floppy-disks-cdroms."""

    option = "disks"
    noun = "disk"
    always_reported = True
    keeps_data = True
    doc = (
        "Hard disks of the VM. Disks that are not listed are detached. Their volumes are kept.\n"
        "The boot disk is kept if it is not listed. Only an empty list detaches it."
    )
    default_name = ROOT
    # Without the cloud-init seed.
    predicate = f"[not(@device) or @device='disk'][not(alias/@name='{alias(SEED)}')]"
    hotplug = "target/@bus='virtio' or target/@bus='scsi' or target/@bus='usb'"
    match_rules = (_has_serial, is_named_after_target, is_at_target)
    extra = _IMAGE_OPTIONS
    name_doc = (
        "Name that identifies the disk in later runs. Required except for the first disk, which defaults to V(root).\n"
        "Disks that were attached by other programs are identified by their target, such as V(vda)."
    )
    bus = Bus(
        "target/@bus",
        "Bus of the disk. Defaults to V(virtio).\n"
        "If the bus changes, the disk gets a new target unless O(disks[].target) is set.",
        choices=("virtio", "scsi", "sata", "usb", "ide"),
    )
    target = PatternText(
        "target/@dev",
        "Target that sets the order of the disks on a bus, such as V(vdb). Defaults to the next free target. Device "
        "names in the guest can differ.",
        r"(vd|sd|hd|xvd)[a-z]{1,2}",
        "vdb",
    )
    boot_order = boot_order_field("disk", most=1024)
    source = NetworkSourceField(
        ".",
        NetworkSource,
        "Existing image on a network server, to be attached instead of a local volume.\n"
        "Images are never created on the server.\n"
        "The name of the image cannot be changed later. Changes to the connection take effect at the next boot.",
    )
    encryption = Group(
        ".",
        Encryption,
        "LUKS encryption of the image by QEMU. New volumes are created encrypted; existing images must already be "
        "encrypted.\n"
        "Encryption cannot be added or removed later, but the secret can be changed.",
    )
    cache = CacheMode(
        "driver/@cache",
        "Cache mode of the host. V(default) uses the default of QEMU. New disks on block devices and on shared file "
        "systems get V(none).",
        choices=("default", "none", "writeback", "writethrough", "directsync", "unsafe"),
        default_word="default",
    )
    io = Text(
        "driver/@io",
        "I/O mode of the host. V(default) uses the default of QEMU. V(native) requires O(disks[].cache=none) or "
        "O(disks[].cache=directsync), and ends with them. New disks on block devices get V(native).",
        choices=("default", "native", "threads", "io_uring"),
        default_word="default",
    )
    discard = Text(
        "driver/@discard",
        "Pass discard requests of the guest to the storage (V(unmap)) or ignore them (V(ignore)). V(default) uses the "
        "default of QEMU. New volumes get V(unmap), unless they are preallocated or encrypted.",
        choices=("default", "unmap", "ignore"),
        default_word="default",
    )
    detect_zeroes = Text(
        "driver/@detect_zeroes",
        "Detect writes of zeros and store them efficiently. V(unmap) also frees the space, and requires "
        "O(disks[].discard=unmap). V(default) uses the default of QEMU.",
        choices=("default", "off", "on", "unmap"),
        default_word="default",
    )
    error_policy = Text(
        "driver/@error_policy",
        "Reaction to write errors on the host. V(default) uses the default of QEMU. V(enospace) pauses the VM if the "
        "storage is full and reports other errors to the guest.",
        choices=("default", "stop", "report", "ignore", "enospace"),
        default_word="default",
    )
    rerror_policy = Text(
        "driver/@rerror_policy",
        "Reaction to read errors on the host. V(default) uses the value of O(disks[].error_policy).",
        choices=("default", "stop", "report", "ignore"),
        default_word="default",
    )
    copy_on_read = OnOff(
        "driver/@copy_on_read", "Copy data that is read from the backing image into the image of the disk."
    )
    iothread = PositiveInteger(
        "driver/@iothread",
        "ID of the I/O thread that serves the disk. Only for the bus V(virtio). V(0) removes the setting.",
    )
    queues = PositiveInteger(
        "driver/@queues", "Number of queues. Only for the bus V(virtio). V(0) restores the default of QEMU.", most=1024
    )
    rotation_rate = PositiveInteger(
        "target/@rotation_rate",
        "Rotation rate that the guest sees, in revolutions per minute. V(1) identifies an SSD. Only for the buses "
        "V(scsi), V(sata), and V(ide). V(0) removes the setting.",
        most=65534,
    )
    serial = Text(
        "serial", "Serial number that the guest sees. It also identifies disks that were attached by other programs."
    )
    wwn = PatternText(
        "wwn",
        "World Wide Name that the guest sees, as 16 hexadecimal digits in quotes. Only for the buses V(scsi) "
        "and V(ide).",
        r"[0-9a-fA-F]{16}",
        "'5000c50015ea71aa'",
    )
    vendor = PatternText(
        "vendor",
        "Vendor name that the guest sees, up to 8 characters. Only for the bus V(scsi).",
        r"[ -~]{1,8}",
        "ACME",
    )
    product = PatternText(
        "product",
        "Product name that the guest sees, up to 16 characters. Only for the bus V(scsi).",
        r"[ -~]{1,16}",
        "ST3000",
    )
    logical_block_size = PositiveInteger(
        "blockio/@logical_block_size",
        "Logical block size in bytes, such as V(512) or V(4096). V(0) restores the default of QEMU.",
        most=65536,
    )
    physical_block_size = PositiveInteger(
        "blockio/@physical_block_size",
        "Physical block size in bytes, which guests use to align writes. V(0) restores the default of QEMU.",
        most=65536,
    )
    readonly = Presence("readonly", "Attach the disk read-only.")
    shareable = Presence(
        "shareable",
        "Allow several VMs to write to the image at the same time. Requires the format V(raw) and guests that "
        "coordinate their writes. If not set, images that another VM uses are rejected.",
    )
    transient = Presence("transient", "Discard all writes of the guest when the VM stops.")
    iotune = Group(
        "iotune",
        IoTune,
        "I/O limits of the disk. Limits that are not set are left unchanged. V(0) removes a limit. Changes apply "
        "immediately to a running VM.",
    )

    @classmethod
    def parse_entry(cls, position: int, params: Mapping[str, Any]) -> DeviceSpec:
        """Return one entry with its size in bytes. Raise ValidationError for conflicting image options."""
        disk = super().parse_entry(position, params)
        extra = dict(disk.extra)
        if "size" in extra:
            extra["size"] = parse_size(extra["size"], f"size of disk {disk.name}")
        check_image_source(disk)
        return replace(disk, extra=extra)

    @classmethod
    def match(cls, nodes: Sequence[Any], requested: Sequence[DeviceSpec]) -> dict[str, Any]:
        """Match the root disk to the first disk of a VM without user-defined aliases, unless it matches another."""
        matches = super().match(nodes, requested)
        is_missing = ROOT in [device.name for device in requested] and ROOT not in matches
        if is_missing and nodes and nodes[0] not in matches.values() and not any(map(has_user_alias, nodes)):
            matches[ROOT] = nodes[0]
        return matches

    @classmethod
    def to_detach(cls, nodes: Sequence[Any], matches: Mapping[str, Any], requested: Sequence[DeviceSpec]) -> list[Any]:
        """Return the disks that are not in the requested list. The boot disk is only detached by an empty list."""
        kept = boot_disk(nodes) if requested else None
        return [node for node in super().to_detach(nodes, matches, requested) if node is not kept]

    @classmethod
    def new(cls, domain: Any, device: DeviceSpec) -> Any:
        """Return the element of a new disk. `device.extra` contains the path, format, and kind of its image.

        The kind is the disk type of libvirt: file, block, or network.
        """
        fields = {"bus": "virtio", **device.fields}
        protocol = fields.get("source", {}).get("protocol")
        if protocol in READ_ONLY and not fields.get("readonly"):
            raise ValidationError(f"Disk {device.name}: protocol {protocol} is read-only; set 'readonly: true'.")
        disk_type = device.extra.get("kind", "file")
        node = etree.Element(cls.tag, {"type": disk_type, "device": "disk"})
        etree.SubElement(node, "driver", {"name": "qemu", "type": device.extra["format"]})
        if disk_type != "network":
            etree.SubElement(node, "source", {"file" if disk_type == "file" else "dev": device.extra["path"]})
        etree.SubElement(node, "target", {"dev": fields.get("target") or free_target(domain, fields["bus"])})
        set_alias(node, device.name)
        cls.edit(node, fields)
        provide_controller(domain, node)
        return node

    @classmethod
    def describe(cls, node: Any) -> str:
        return source_of(node)

    @classmethod
    def facts(cls, node: Any) -> dict[str, Any]:
        """Return a disk in the format of the option, including the path or volume of its image."""
        return {**image_location(node), **super().facts(node)}


def image_source(disk: DeviceSpec) -> str:
    """Return the option that selects the existing image of a disk, or "" for a new volume."""
    return next((option for option in _IMAGE_SOURCES if option in {*disk.extra, *disk.fields}), "")


def check_image_source(disk: DeviceSpec) -> None:
    """Raise ValidationError if image options of a disk conflict or have invalid values."""
    source, options = image_source(disk), disk.extra
    description, supported = _IMAGE_SOURCES[source]
    unsupported = [key for key, value in options.items() if key not in supported and value != CREATE_ONLY.get(key)]
    if unsupported:
        names = " and ".join(unsupported)
        image, alternative = description.format(options.get(source)), f", or {source}" if source else ""
        raise ValidationError(
            f"Disk {disk.name}: {names} cannot be combined with {image}; remove {names}{alternative}."
        )
    if not source:
        encrypted = bool(disk.fields.get("encryption"))
        check_preallocation(f"Disk {disk.name}", preallocation(disk), options.get("format", "qcow2"), encrypted)
    elif source == "path" and not options["path"].startswith("/"):
        raise ValidationError(f"Disk {disk.name}: path '{options['path']}' must be absolute; start it with '/'.")
    elif source == "volume" and "pool" not in options:
        raise ValidationError(
            f"Disk {disk.name}: pool is required for the existing volume '{options['volume']}'; set 'pool'."
        )


def preallocation(disk: DeviceSpec) -> str:
    """Return the preallocation of a new volume for a disk."""
    return str(disk.extra.get("preallocation", "none"))


def boot_disk(nodes: Sequence[Any]) -> Any | None:
    """Return the boot disk: the disk named "root", else the first disk without a user-defined alias, else None."""
    root = next((node for node in nodes if alias_of(node) == alias(ROOT)), None)
    return root if root is not None else next((node for node in nodes if not has_user_alias(node)), None)


def target_of(node: Any) -> str:
    """Return the target of a disk, such as "vda"."""
    return Path("target/@dev").get(node) or ""


def free_target(domain: Any, bus: str) -> str:
    """Return the first free target of a bus: vda, vdb … vdz, vdaa …"""
    used = {node.get("dev") for node in domain.iterfind("devices/disk/target")}
    letters = string.ascii_lowercase
    names = [*letters, *(a + b for a in letters for b in letters)]
    prefix = _TARGET_PREFIXES[bus]
    return next(prefix + name for name in names if prefix + name not in used)


def source_of(node: Any) -> str:
    """Return the path, volume name, or network name of a disk's image. Return an empty string for an empty drive."""
    source = node.find("source")
    return next((source.get(key) for key in _SOURCE_ATTRIBUTES if source.get(key)), "") if source is not None else ""


def image_location(node: Any) -> dict[str, str]:
    """Return the options that name the local image of a disk: its path, or its pool and volume."""
    source = node.find("source")
    if source is None or node.get("type") not in (None, "file", "block", "volume"):
        return {}
    if source.get("volume"):
        return {"pool": source.get("pool", ""), "volume": source.get("volume")}
    path = source.get("file") or source.get("dev")
    return {"path": path} if path else {}


def format_of(node: Any) -> str:
    """Return the image format of a disk, or an empty string if it is not set."""
    return Path("driver/@type").get(node) or ""


def source_at(path: str) -> tuple[str, Any]:
    """Return the disk type of libvirt and the source element for a path."""
    disk_type, attribute = ("block", "dev") if path.startswith("/dev/") else ("file", "file")
    return disk_type, etree.Element("source", {attribute: path})


def source_element(disk_type: str, path: str) -> Any:
    """Return the `<source>` element for an image."""
    return etree.Element("source", {"dev" if disk_type == "block" else "file": path})


def set_disk_source(disk: Any, path: str, image_format: str, disk_type: str) -> bool:
    """Set the image in the XML of a disk. Return whether it has changed."""
    if source_of(disk) == path:
        return False
    disk.set("type", disk_type)
    Path("driver/@type").set(disk, image_format)
    for backing in disk.findall("backingStore"):
        remove_element(backing)
    source = disk.find("source")
    for attribute in _IMAGE_ATTRIBUTES:
        source.attrib.pop(attribute, None)
    source.attrib.update(source_element(disk_type, path).attrib)
    return True


def new_seed(path: str) -> Any:
    """Return the element of the read-only disk with the cloud-init seed.

    It is a virtio disk instead of a CD-ROM drive, because the kernels of cloud images have no SATA driver. Its target
    vdz leaves the first targets to other disks.
    """
    disk_type, source = source_at(path)
    node = etree.Element("disk", {"type": disk_type, "device": "disk"})
    etree.SubElement(node, "driver", {"name": "qemu", "type": "raw"})
    node.append(source)
    etree.SubElement(node, "target", {"dev": "vdz", "bus": "virtio"})
    etree.SubElement(node, "readonly")
    set_alias(node, SEED)
    return node


def seed_disk(domain: Any) -> Any | None:
    """Return the element of the cloud-init seed in the domain XML, or None."""
    return next((node for node in domain.iterfind("devices/disk") if alias_of(node) == alias(SEED)), None)

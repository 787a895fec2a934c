# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats of images. They are never detected from the content of the image.

A guest can write any data to its raw disk, including a qcow2 header with a file of the host as its backing file.
libvirt would report such a volume as qcow2 after the next refresh. So the format is taken from the XML of VMs, from an
extended attribute of the file, which guests cannot access, or from the user.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Any
from urllib.parse import urlsplit

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._libvirt.domains import all_domain_xml
from ..contents.state import VolumeState, described_volume
from .identity import Identities, path_of

_ATTRIBUTE = "user.kvmops.format"
# Only this collection creates volumes with this suffix, always as qcow2.
TEMPLATE_IMAGE = ".template.qcow2"
_HARD_DISKS = (None, "disk", "lun")


def is_here(host: Hypervisor, path: str) -> bool:
    """Return whether this process can access the file at a path of the hypervisor."""
    return os.path.exists(path) and not urlsplit(host.connection.getURI()).netloc


def known_format(host: Hypervisor, path: str) -> str | None:
    """Return the format of the image at a path, or None if neither a VM of this host nor a record has it.

    Return None as well if two VMs use the image in different formats.
    """
    identities, known = host.cached("formats of disks", lambda: _formats_of_disks(host))
    formats = known.get(identities.of(path))
    if formats:
        return next(iter(formats)) if len(formats) == 1 else None
    if path.endswith(TEMPLATE_IMAGE):
        return "qcow2"
    return recorded_format(path) if is_here(host, path) else None


def opened_as(label: str, volume: VolumeState | None, known: str | None, requested: str | None) -> str:
    """Return the format to open an image in. Raise ValidationError if it is unknown or not the requested one.

    `label` names the image in messages. `known` is the result of `known_format`.
    """
    if known and requested and known != requested:
        raise ValidationError(
            f"{label} has the format {known} according to the VMs or records of this host, not {requested}; correct "
            "'format'."
        )
    if known or requested:
        return str(known or requested)
    if volume is None or volume.guessed:
        detail = (
            f"the content looks like {volume.format}, but a guest can write that"
            if volume
            else "it is not in an active pool"
        )
        raise ValidationError(
            f"{label} has an unknown format ({detail}); set 'format', to raw if it was a raw disk of a VM."
        )
    return _format_of(volume)


def read_as(volume: VolumeState, image_format: str) -> VolumeState:
    """Return the state of a volume in the given format, regardless of the format that libvirt has detected."""
    if not volume.guessed or image_format == volume.format:
        return replace(volume, format=image_format, guessed=False)
    size = volume.physical or volume.capacity
    return replace(volume, format=image_format, capacity=size, backing=None, encrypted=False, guessed=False)


def confirmed_format(host: Hypervisor, volume: VolumeState, requested: str | None = None) -> VolumeState:
    """Return a volume in its known or else the requested format. Without either, `guessed` stays set."""
    image_format = (known_format(host, volume.path) or requested) if volume.guessed else None
    return read_as(volume, image_format) if image_format else volume


def detected_format(volume: Any) -> str:
    """Return the format that libvirt has detected for a virStorageVol, and in which it opens the volume."""
    return _format_of(described_volume("", volume))


def _format_of(volume: VolumeState) -> str:
    """Return the QEMU name of the format of a volume."""
    return "raw" if volume.format == "iso" else volume.format


def misread(volume_ref: str, image_format: str) -> KvmError:
    """Return the error for a volume that only libvirt can change or copy, if it detects the wrong format."""
    return KvmError(
        f"Volume '{volume_ref}' has the format {image_format}, but libvirt detects another one and would misread it; "
        "run the module on the host of the volume, without encryption."
    )


def record_format(host: Hypervisor, path: str, image_format: str) -> None:
    """Record the format of an image on its file, for the time when no VM uses it.

    Devices, remote hosts, missing permissions, and file systems without extended attributes are ignored.
    """
    if is_here(host, path) and recorded_format(path) != image_format:
        with suppress(OSError):
            os.setxattr(path, _ATTRIBUTE, image_format.encode())


def record_formats(host: Hypervisor, domain: Any) -> None:
    """Record the formats of all disks of a VM before its definition is changed or deleted."""
    for disk in domain.iterfind("devices/disk"):
        path = path_of(host, disk) if disk.get("device") in _HARD_DISKS else ""
        if path.startswith("/"):
            record_format(host, path, _driver_format(disk))


def recorded_format(path: str) -> str | None:
    """Return the recorded format of the image file at a path, or None."""
    try:
        return os.getxattr(path, _ATTRIBUTE).decode("ascii", "replace")
    except OSError:
        return None


def _formats_of_disks(host: Hypervisor) -> tuple[Identities, dict[str, set[str]]]:
    identities = Identities(host)
    formats: dict[str, set[str]] = {}
    for tree in all_domain_xml(host):
        for image, image_format in _images(tree):
            formats.setdefault(identities.of(image), set()).add(image_format)
    return identities, formats


def _images(domain: Any) -> Iterator[tuple[Any, str]]:
    """Yield the elements and formats of all images of a VM: disks, backing chains, and targets of block copies."""
    for disk in domain.iterfind("devices/disk"):
        yield disk, _driver_format(disk)
        for image in (*disk.iter("backingStore"), *disk.iter("mirror")):
            image_format = image.find("format")
            if image_format is not None:
                yield image, image_format.get("type")


def _driver_format(disk: Any) -> str:
    """Return the format of a disk in the XML. The default is raw."""
    driver = disk.find("driver")
    return "raw" if driver is None else driver.get("type") or "raw"

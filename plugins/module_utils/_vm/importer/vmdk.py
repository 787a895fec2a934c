# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk of VMware: a VMDK in one file, or a descriptor with the extents next to it."""

from __future__ import annotations

import re
import struct
from dataclasses import replace

from ..._core.errors import ValidationError
from ..._storage.blocks.layered_image import path_to
from ..._storage.image.formats import SECTOR
from .files import Files, Part
from .model import ForeignDisk
from .vmware_text import Text

_EXTENT = re.compile(r'(?:RW|RDONLY)\s+([0-9]{1,15})\s+(FLAT|VMFS|SPARSE)\s+"([^"]+)"(?:\s+([0-9]{1,15}))?')
_SPARSE = b"KDMV"
_MAX_EXTENTS = 512


def read_vmdk(files: Files, key: str, name: str) -> ForeignDisk:
    """Return a disk. QEMU never gets the descriptor of the source, but one that names the files opened here."""
    part = files.part(name)
    if part.read(0, len(_SPARSE)) == _SPARSE:
        return ForeignDisk(key, [part])
    lines = Text(part.label, files.read(name)).lines
    if any(line.lower().startswith("parentfilenamehint") for line in lines):
        raise ValidationError(f"{part.label} belongs to a snapshot; delete the snapshots of the VM in VMware first.")
    extents = [_EXTENT.fullmatch(line) for line in lines if line.startswith(("RW", "RDONLY", "NOACCESS"))]
    if not (0 < len(extents) <= _MAX_EXTENTS and all(extents)):
        raise ValidationError(
            f"{part.label} is not a VMDK with 1 to {_MAX_EXTENTS} flat or sparse extents; export the VM as an OVA."
        )
    directory = name[: name.rfind("/") + 1]
    found = [_extent(files.part(directory + extent[3]), extent) for extent in extents if extent]
    header = '# Disk DescriptorFile\nversion=1\nCID=fffffffe\nparentCID=ffffffff\ncreateType="monolithicFlat"\n'
    descriptor = header + "".join(f"{line}\n" for _part, line in found)
    return ForeignDisk(key, [extent for extent, _line in found], "vmdk", descriptor=descriptor)


def _extent(part: Part, extent: re.Match[str]) -> tuple[Part, str]:
    sectors, start, path = int(extent[1]), int(extent[4] or 0), path_to(part.descriptor)
    if extent[2] != "SPARSE":
        if (start + sectors) * SECTOR > part.size:
            raise ValidationError(f"{part.label} is truncated; copy it again.")
        return replace(part, size=sectors * SECTOR), f'RW {sectors} FLAT "{path}" {start}'
    # Without a capacity in the header, QEMU would follow a descriptor in the extent.
    magic, capacity = struct.unpack("<4s8xQ", part.read(0, 20).ljust(20, b"\0"))
    if magic != _SPARSE or not capacity:
        raise ValidationError(f"{part.label} is not a sparse extent of a VMDK; copy it again.")
    return part, f'RW {sectors} SPARSE "{path}"'

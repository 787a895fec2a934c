# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats of image files, detected by their content and never by their name.

Formats of disks have the names that qemu-img uses. Compressed files and OVA files contain a disk. Images that refer to
other files are rejected before any program opens them.
"""

from __future__ import annotations

import re
import struct
from collections.abc import Callable
from functools import partial

from ..._core.errors import ValidationError
from ..._core.units import MIB
from .image import QCOW2_MAGIC, check_readable, check_standalone, reject_formats

COMPRESSED_FORMATS = ("gzip", "xz", "lzma", "bzip2", "zstd")
# Any tar archive, including Vagrant boxes.
OVA = "ova"
# Files that contain a disk.
CONTAINER_FORMATS = (*COMPRESSED_FORMATS, OVA)
SECTOR = 512

_COMPRESSION_SIGNATURES = (
    (b"\x1f\x8b", "gzip"),
    (b"\xfd7zXZ\x00", "xz"),
    (b"]\x00\x00", "lzma"),
    (b"BZh", "bzip2"),
    (b"(\xb5/\xfd", "zstd"),
    # A skippable frame, with which pzstd begins its files.
    *((bytes([0x50 + number]) + b"*M\x18", "zstd") for number in range(16)),
)
_UNSUPPORTED_COMPRESSION = (
    (b"\x04\x22M\x18", "lz4", "unlz4"),
    (b"LZIP", "lzip", "lzip -d"),
    (b"\x1f\x9d", "compress", "uncompress"),
    (b"PK\x03\x04", "zip", "unzip"),
    (b"7z\xbc\xaf\x27\x1c", "7z", "7z x"),
)
_VMDK = b"KDMV"
_VHD = b"conectix"
_DISKS = ((0, _VMDK, "vmdk"), (0, b"vhdxfile", "vhdx"), (0, _VHD, "vpc"), (0x40, b"\x7f\x10\xda\xbe", "vdi"))
# Signatures of raw disks: boot sector or partition table, ext4, XFS, Btrfs, LVM physical volume.
_RAW_SIGNATURES = (
    (510, b"\x55\xaa"),
    (1080, b"\x53\xef"),
    (0, b"XFSB"),
    (0x10040, b"_BHRfS_M"),
    (SECTOR, b"LABELONE"),
)
_TAR_OFFSET, _TAR = 257, b"ustar"

# Source: https://www.vmware.com/app/vmdk/?src=vmdk, and block/vmdk.c of QEMU. Fields: magic, version, flags, capacity,
# grain size, descriptor offset and size in sectors.
_SPARSE_HEADER = struct.Struct("<4sIIQQQQ")
_VMDK_TYPES = ("monolithicSparse", "streamOptimized")
# QEMU searches this many bytes from the second sector on for a parent image.
_MAX_DESCRIPTOR_SIZE = 64 * 1024
_EXTENT = re.compile(r"^(?:RW|RDONLY|NOACCESS)\s", re.MULTILINE)
# The disk type is a field of the VHD footer. Dynamic disks have a copy of the footer in their first sector.
_VHD_TYPE, _VHD_FIXED, _VHD_DYNAMIC = (">I", 60), 2, 3
_VDI_TYPE, _VDI_STANDALONE = ("<I", 0x4C), (1, 2)


def image_format(label: str, header: bytes, size: int) -> str:
    """Return the format of a file of `size` bytes: that of a disk, one of COMPRESSED_FORMATS, or OVA.

    Raise ValidationError for all other files, and for images that refer to other files.
    """
    if not size:
        raise ValidationError(f"{label} is empty; use another file.")
    format_name = next(
        (format_name for magic, format_name in _COMPRESSION_SIGNATURES if header.startswith(magic)), None
    ) or _disk_format_or_none(label, header, size)
    if format_name is None and header[_TAR_OFFSET:].startswith(_TAR):
        return OVA
    if format_name is None:
        raise ValidationError(
            f"{label} is not a disk image: it has no known format (qcow2, VMDK, VHD, VHDX, VDI, OVA), and no boot "
            "sector or file system of a raw disk."
        )
    return format_name


def disk_format(label: str, header: bytes, size: int) -> str:
    """Return the format of a disk like `image_format`. Raise ValidationError for compressed files and OVA files."""
    format_name = image_format(label, header, size)
    if format_name in CONTAINER_FORMATS:
        raise ValidationError(
            f"{label} contains a {format_name} file instead of a disk image; unpack the outer file first."
        )
    return format_name


def _disk_format_or_none(label: str, header: bytes, size: int) -> str | None:
    _reject_unsupported(label, header)
    if header.startswith(QCOW2_MAGIC):
        check_standalone(label, header)
        check_readable(label, header)
        return "qcow2"
    for offset, magic, format_name in _DISKS:
        if header[offset:].startswith(magic):
            _CHECKS.get(format_name, _check_sectors_only)(label, header, size)
            return format_name
    if size % SECTOR == 0 and any(header[offset:].startswith(signature) for offset, signature in _RAW_SIGNATURES):
        return "raw"
    return None


def _reject_unsupported(label: str, header: bytes) -> None:
    for magic, format_name, program in _UNSUPPORTED_COMPRESSION:
        if header.startswith(magic):
            raise ValidationError(
                f"{label} is compressed with {format_name}, which is not supported; unpack it first ({program})."
            )
    if not header.startswith(_VMDK):
        reject_formats(label, header, ("VMDK", "QED"))
    if header.startswith(b"LUKS\xba\xbe"):
        raise ValidationError(f"{label} is encrypted (LUKS), which is not supported; decrypt it first.")
    if header[0x8001:].startswith(b"CD001"):
        raise ValidationError(f"{label} is a CD-ROM image (ISO 9660); use the disk image of an installed system.")


def _check_sectors(label: str, size: int) -> None:
    """Raise ValidationError if the last sector is incomplete; programs that create images pad it."""
    if size % SECTOR:
        raise ValidationError(f"{label} is truncated ({size} bytes is not a multiple of {SECTOR}); download it again.")


def _check_sectors_only(label: str, header: bytes, size: int) -> None:
    _check_sectors(label, size)


def _check_vmdk(label: str, header: bytes, size: int) -> None:
    """Raise ValidationError if a VMDK is not a single file; its descriptor can name other files."""
    if len(header) < _SPARSE_HEADER.size:
        raise ValidationError(f"{label} is truncated within its header; download it again.")
    *_fields, capacity, _grain, offset, length = _SPARSE_HEADER.unpack_from(header)
    # If the capacity is 0, QEMU reads a descriptor of other files anywhere in the file.
    if not capacity or offset != 1 or not 0 < length <= _MAX_DESCRIPTOR_SIZE // SECTOR:
        raise ValidationError(f"{label} is a VMDK without an embedded descriptor; {_USE_SINGLE_FILE}.")
    _check_sectors(label, size)
    text = header[SECTOR : SECTOR + _MAX_DESCRIPTOR_SIZE].decode("latin-1")
    descriptor = text[: length * SECTOR].split("\0", 1)[0]
    disk_type = re.search(r'^createType\s*=\s*"(\w*)"', descriptor, re.MULTILINE)
    if disk_type is None or disk_type[1] not in _VMDK_TYPES or len(_EXTENT.findall(descriptor)) != 1:
        raise ValidationError(
            f"{label} is a VMDK of type {disk_type[1] if disk_type else 'unknown'}, which consists of several files; "
            f"{_USE_SINGLE_FILE}."
        )
    if "parentfilenamehint" in text.lower():
        raise ValidationError(f"{label} is a VMDK with a parent image; {_USE_SINGLE_FILE}.")


def _check_type(
    type_field: tuple[str, int],
    standalone_types: tuple[int, ...],
    format_name: str,
    label: str,
    header: bytes,
    size: int,
) -> None:
    """Raise ValidationError if the disk type in a header is not one of the types without a parent image."""
    layout, offset = type_field
    if len(header) < SECTOR:
        raise ValidationError(f"{label} is truncated within its header; download it again.")
    if struct.unpack_from(layout, header, offset)[0] not in standalone_types:
        raise ValidationError(f"{label} is a {format_name} with a parent image; flatten it first.")
    _check_sectors(label, size)


_USE_SINGLE_FILE = "use a single-file VMDK (monolithicSparse or streamOptimized)"
_CHECKS: dict[str, Callable[[str, bytes, int], None]] = {
    "vmdk": _check_vmdk,
    "vpc": partial(_check_type, _VHD_TYPE, (_VHD_DYNAMIC,), "VHD"),
    "vdi": partial(_check_type, _VDI_TYPE, _VDI_STANDALONE, "VDI"),
}


def is_fixed_vhd(last_sector: bytes) -> bool:
    """Return whether a raw disk is a VHD of fixed size: its last sector is a footer and not part of the disk."""
    layout, offset = _VHD_TYPE
    return last_sector.startswith(_VHD) and struct.unpack_from(layout, last_sector, offset)[0] == _VHD_FIXED


_VDI_LAYOUT = (("<I", 0x158), ("<I", 0x178), ("<I", 0x184))


def check_end(label: str, format_name: str, header: bytes, last_sector: bytes, size: int) -> None:
    """Raise ValidationError if a VHD or VDI is truncated; qemu-img would read the missing part as zeros."""
    if format_name == "vpc" and not last_sector.startswith(_VHD):
        raise ValidationError(f"{label} is truncated: its last sector is not a VHD footer; download it again.")
    if format_name == "vdi":
        start, block, blocks = (struct.unpack_from(layout, header, offset)[0] for layout, offset in _VDI_LAYOUT)
        missing = start + block * blocks - size
        if missing > 0:
            raise ValidationError(f"{label} is truncated: {-(-missing // MIB)} MiB are missing; download it again.")

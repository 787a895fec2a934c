# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disk image files, checked by their first bytes before any program opens them.

Images are untrusted: a program that detects the format follows the backing files, data files and extents that the image
names, on this host. Therefore the format is detected here, references to other files are rejected, and programs always
get the format as an argument.
"""

from __future__ import annotations

import hashlib
import os
import stat
import struct
from collections.abc import Collection

from ..._core.errors import ValidationError

# Covers the signatures of all formats below.
HEADER_BYTES = 128 * 1024
_CHUNK = 4 * 1024 * 1024

# https://gitlab.com/qemu-project/qemu/-/blob/master/docs/interop/qcow2.rst
_QCOW2 = struct.Struct(">4sIQIIQI")
QCOW2_MAGIC = b"QFI\xfb"
_FEATURES = struct.Struct(">Q")
_FEATURES_OFFSET = 72
_CORRUPT = 2
_DATA_FILE = 4

# Header fields with the virtual size: layout, offset, unit in bytes.
_CAPACITY = {"qcow2": (">Q", 24, 1), "vmdk": ("<Q", 12, 512), "vdi": ("<Q", 0x170, 1)}

# Signatures of formats: offset, bytes, name.
_SIGNATURES = (
    (0, b"KDMV", "VMDK"),
    (0, b"COWD", "VMDK"),
    (0, b"# Disk DescriptorFile", "VMDK"),
    (0, b"vhdxfile", "VHDX"),
    (0, b"conectix", "VHD"),
    (0x40, b"\x7f\x10\xda\xbe", "VDI"),
    (0, b"QED\x00", "QED"),
)
# Formats that can refer to other files.
_WITH_REFERENCES = ("VMDK", "QED")


def file_format(label: str, header: bytes, size: int) -> str:
    """Return the format of a volume's file of `size` bytes: qcow2, or raw for everything else.

    Raise ValidationError if the file is empty, or if its format can refer to other files: libvirt detects the format of
    volumes by their first bytes, so QEMU would read those files of the host for a VM.
    """
    if not size:
        raise ValidationError(f"{label} is empty; use another file.")
    reject_formats(label, header, _WITH_REFERENCES)
    if not header.startswith(QCOW2_MAGIC):
        return "raw"
    check_standalone(label, header)
    return "qcow2"


def reject_formats(label: str, header: bytes, formats: Collection[str]) -> None:
    """Raise ValidationError if a file has one of the given formats."""
    for offset, magic, name in _SIGNATURES:
        if name in formats and header[offset:].startswith(magic):
            raise ValidationError(
                f"{label} has the format {name}, which is not supported; convert it first (qemu-img convert -O qcow2)."
            )


def check_standalone(label: str, header: bytes) -> None:
    """Raise ValidationError if a qcow2 image refers to other files, or if its header is invalid."""
    if len(header) < _FEATURES_OFFSET + _FEATURES.size:
        raise ValidationError(f"{label} is truncated within its header; download it again.")
    _magic, version, backing_offset, *_rest = _QCOW2.unpack_from(header)
    if version not in (2, 3):
        raise ValidationError(
            f"{label} has qcow version {version}, which is not supported; convert it first (qemu-img convert -O qcow2)."
        )
    if backing_offset:
        raise ValidationError(
            f"{label} has a backing file, which is not supported; flatten it first (qemu-img convert -O qcow2)."
        )
    if _features(header) & _DATA_FILE:
        raise ValidationError(
            f"{label} has an external data file, which is not supported; flatten it first (qemu-img convert -O qcow2)."
        )


def check_readable(label: str, header: bytes) -> None:
    """Raise ValidationError if a qcow2 image is encrypted or marked as corrupt."""
    if _QCOW2.unpack_from(header)[6]:
        raise ValidationError(f"{label} is encrypted, which is not supported; decrypt it first.")
    if _features(header) & _CORRUPT:
        raise ValidationError(f"{label} is marked as corrupt; download it again, or repair it (qemu-img check -r all).")


def _features(header: bytes) -> int:
    """Return the incompatible features of a qcow2 image; 0 for version 2."""
    version = _QCOW2.unpack_from(header)[1]
    return int(_FEATURES.unpack_from(header, _FEATURES_OFFSET)[0]) if version == 3 else 0


def capacity_of(format_name: str, header: bytes, size: int) -> int:
    """Return the virtual size of an image in bytes, or 0 if its header does not contain it."""
    if format_name == "raw":
        return size
    if format_name not in _CAPACITY:
        return 0
    layout, offset, unit = _CAPACITY[format_name]
    return int(struct.unpack_from(layout, header, offset)[0]) * unit


def read_header(label: str, path: str) -> tuple[bytes, os.stat_result]:
    """Return the first bytes of a regular file, and its status. Raise ValidationError if it cannot be read."""
    try:
        status = os.stat(path)
        if stat.S_ISDIR(status.st_mode):
            raise ValidationError(f"{label} is a directory; set the path of the image file in it.")
        if not stat.S_ISREG(status.st_mode):
            raise ValidationError(f"{label} is not a regular file; copy the image to a file first.")
        with open(path, "rb") as file:
            return file.read(HEADER_BYTES), status
    except PermissionError as error:
        raise ValidationError(
            f"{label} cannot be read ({error.strerror}); check its permissions, or set 'become: true' for a file of "
            "the host."
        ) from error
    except OSError as error:
        raise ValidationError(
            f"{label} cannot be read ({error.strerror}); check the path and its permissions."
        ) from error


def digests_of(label: str, path: str, algorithms: Collection[str]) -> dict[str, str]:
    """Return the digests of a file by algorithm; the file is read once. Raise ValidationError if it cannot be read."""
    read_header(label, path)
    hashes = {algorithm: hashlib.new(algorithm) for algorithm in sorted(algorithms)}
    try:
        with open(path, "rb") as file:
            for chunk in iter(lambda: file.read(_CHUNK), b""):
                for digest in hashes.values():
                    digest.update(chunk)
    except OSError as error:
        raise ValidationError(
            f"{label} cannot be read ({error.strerror}); check the path and its permissions."
        ) from error
    return {algorithm: digest.hexdigest() for algorithm, digest in hashes.items()}

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Length check of qcow2 files by their own tables. `qemu-img check` finds the same, but cannot read all images.

Source: https://gitlab.com/qemu-project/qemu/-/blob/master/docs/interop/qcow2.rst (L1 table, L2 table entries).
"""

from __future__ import annotations

import os
import struct
import sys
from array import array
from typing import BinaryIO

from ..._core.errors import ValidationError

_SECTOR = 512
# Header fields: version; cluster_bits; L1 table: entries and offset; refcount table: offset and clusters; features
# (version 3).
_HEADER = struct.Struct(">4xI12xI12xIQQI12xQ")
_EXTENDED_L2 = 1 << 4
_OFFSET, _COMPRESSED = 0x00FFFFFFFFFFFE00, 1 << 62
# Limits of QEMU: cluster_bits, bytes of the L1 table, bytes of the refcount table.
_CLUSTER_BITS, _MAX_L1_SIZE, _MAX_REFCOUNT_SIZE = range(9, 22), 32 * 1024 * 1024, 8 * 1024 * 1024


def check_length(label: str, path: str, header: bytes, size: int, start: int = 0) -> None:
    """Raise ValidationError if a qcow2 image is truncated: its tables refer to data after its end.

    `header` is the beginning of the file and `size` its length in bytes. The last cluster may be incomplete because
    some programs do not pad it. An image that ends within a sector is truncated, unless its last cluster is compressed.
    An empty image ends with its L1 table. In an archive, the image begins at the offset `start`.
    """
    version, bits, l1_entries, l1_offset, refcount_offset, refcount_clusters, features = _HEADER.unpack_from(header)
    if bits not in _CLUSTER_BITS or l1_entries * 8 > _MAX_L1_SIZE:
        raise ValidationError(f"{label} has a damaged header; download it again.")
    cluster_size, step = 1 << bits, 2 if version > 2 and features & _EXTENDED_L2 else 1
    with open(path, "rb") as file:
        tables = {entry & _OFFSET for entry in _read_entries(file, start + l1_offset, l1_entries * 8)}
        refcount_size = min(refcount_clusters * cluster_size, _MAX_REFCOUNT_SIZE)
        last_offset = max({*tables, *_read_entries(file, start + refcount_offset, refcount_size)}, default=0)
        last_compressed = 0
        # Tables are aligned to clusters, so no part of the file is read twice.
        for table in (offset for offset in tables if offset and not offset % cluster_size):
            entries = _read_entries(file, start + table, cluster_size)[::step]
            sectors = (_last_sector(entry, bits) for entry in entries if entry & _COMPRESSED)
            last_offset = max([last_offset, *(entry & _OFFSET for entry in entries if not entry & _COMPRESSED)])
            last_compressed = max([last_compressed, *sectors])
    needed = max(l1_offset + l1_entries * 8, last_offset + 1, last_compressed + 1)
    if size < needed or (size % _SECTOR and last_offset < size < last_offset + cluster_size):
        raise ValidationError(
            f"{label} is truncated: its tables refer to data after the {size} bytes of the file; download it again."
        )


def _read_entries(file: BinaryIO, offset: int, size: int) -> array[int]:
    """Return the 64-bit big-endian integers in a part of a file, fewer if the file ends there."""
    file.seek(min(offset, os.fstat(file.fileno()).st_size))
    content = file.read(size)
    numbers = array("Q", content[: len(content) // 8 * 8])
    if sys.byteorder == "little":
        numbers.byteswap()
    return numbers


def _last_sector(entry: int, bits: int) -> int:
    """Return the offset of the last sector of a compressed cluster."""
    width = 62 - (bits - 8)
    offset, sectors = entry & ((1 << width) - 1), (entry & (_COMPRESSED - 1)) >> width
    return (offset // _SECTOR + sectors) * _SECTOR

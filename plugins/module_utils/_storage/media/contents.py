# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Comparison of small volumes with expected content: text, or the files of an ISO 9660 image.

Reads are limited to the length of the expected content. Sources: ECMA-119, 9.1 (directory records), and the Joliet
Specification for file names.
"""

from __future__ import annotations

import struct
from collections.abc import Iterator, Mapping
from functools import partial

from ..._core.hypervisor import Hypervisor
from ..._libvirt.streams import download_part
from ..contents.state import refresh_active_pools
from .iso9660 import DESCRIPTORS_OFFSET, SECTOR, ReadFunction

# Covers the descriptors, directories and short files of an image written by xorriso or genisoimage.
_HEADER_SIZE = 32 * SECTOR
_JOLIET, _END = 2, 255
_ROOT_OFFSET, _RECORD_SIZE = 156, 33
_DIRECTORY_FLAG = 2


def has_content(host: Hypervisor, path: str, content: str | Mapping[str, str]) -> bool:
    """Return whether a volume has the given text, or is an ISO 9660 image of the given files.

    False if there is no volume.
    """
    volume = host.volume_at(path)
    if volume is None:
        # libvirt only detects files of other hosts after a refresh.
        refresh_active_pools(host)
        volume = host.volume_at(path)
    if volume is None:
        return False
    read = partial(download_part, host, volume)
    return has_text(read, content) if isinstance(content, str) else has_files(read, content)


def file_in(host: Hypervisor, path: str, name: str) -> bytes | None:
    """Return a short file from the top directory of an ISO 9660 image, or None if there is no volume or no such
    file.
    """
    volume = host.volume_at(path)
    if volume is None:
        return None
    read = partial(download_part, host, volume)
    extents = dict(_files(read, read(0, _HEADER_SIZE))).get(name)
    return read(*extents) if extents else None


def has_text(read: ReadFunction, text: str) -> bool:
    """Return whether a volume contains exactly this text."""
    content = text.encode()
    return read(0, len(content) + 1) == content


def has_files(read: ReadFunction, files: Mapping[str, str]) -> bool:
    """Return whether an ISO 9660 image has exactly these files in its top directory."""
    header = read(0, _HEADER_SIZE)

    def read_part(offset: int, count: int) -> bytes:
        return header[offset : offset + count] if offset + count <= len(header) else read(offset, count)

    expected = {name: text.encode() for name, text in files.items()}
    existing = dict(_files(read_part, header))
    if {name: size for name, (_offset, size) in existing.items()} != {
        name: len(text) for name, text in expected.items()
    }:
        return False
    return all(read_part(existing[name][0], len(text)) == text for name, text in expected.items())


def _files(read_part: ReadFunction, header: bytes) -> Iterator[tuple[str, tuple[int, int]]]:
    """Yield the file names of the top directory, each with offset and size."""
    root = _root(header)
    if root is None:
        return
    offset, size = root
    # One sector is sufficient: larger directories have more files than are ever compared.
    sector = read_part(offset, min(size, SECTOR))
    position = 0
    while position + _RECORD_SIZE < len(sector) and sector[position]:
        record = sector[position : position + sector[position]]
        if len(record) > _RECORD_SIZE and not record[25] & _DIRECTORY_FLAG:
            name = record[_RECORD_SIZE : _RECORD_SIZE + record[32]].decode("utf-16-be", "replace")
            yield name.partition(";")[0], _extent(record)
        position += sector[position]


def _root(header: bytes) -> tuple[int, int] | None:
    """Return offset and size of the top directory with Joliet names, or None."""
    for offset in range(DESCRIPTORS_OFFSET, len(header) - SECTOR + 1, SECTOR):
        descriptor_type, magic = header[offset], header[offset + 1 : offset + 6]
        if magic != b"CD001" or descriptor_type == _END:
            return None
        if descriptor_type == _JOLIET:
            return _extent(header[offset + _ROOT_OFFSET : offset + _ROOT_OFFSET + _RECORD_SIZE + 1])
    return None


def _extent(record: bytes) -> tuple[int, int]:
    """Return offset and size of the extent in a directory record."""
    return struct.unpack_from("<I", record, 2)[0] * SECTOR, struct.unpack_from("<I", record, 10)[0]

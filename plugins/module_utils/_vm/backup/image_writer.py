# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write a qcow2 image from its first to its last byte, so that its checksum is ready when it is written.

QEMU changes the tables at the beginning of an image until the end, so a checksum would have to read it again from the
target. Here, the parts are known in advance, and the file has the header, the reference counts, the L1 table, the L2
tables, and the data, in this order. Source: https://www.qemu.org/docs/master/interop/qcow2.html.
"""

from __future__ import annotations

import os
import struct
import tempfile
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from hashlib import sha256
from itertools import chain, groupby
from typing import BinaryIO

from ..._core.units import MIB
from .manifest import File
from .transfer import CLUSTER, REQUEST, Part

# What a cluster holds: offsets of 64 bits, or reference counts of 16 bits.
_OFFSETS, _COUNTS = CLUSTER // 8, CLUSTER // 2
_TABLE_SPAN = _OFFSETS * CLUSTER
_IN_USE, _IS_ZERO = 1 << 63, 1
_HEADER, _PART = struct.Struct(">4sIQIIQIIQQI36xII"), struct.Struct("QQ?")
_BACKING_FORMAT = struct.pack(">II8s8x", 0xE2792ACA, len("qcow2"), b"qcow2")
_ZEROS, _WRITE_BACK, _DEPTH = bytes(REQUEST), 64 * MIB, 8


def write_image(
    file: BinaryIO, size: int, backing: str, parts: Iterable[Part], read: Callable[[Iterable[Part]], Iterable[bytes]]
) -> File:
    """Write a disk of `size` bytes to an empty file, and wait for the storage. `read` yields the data of parts."""
    with tempfile.TemporaryFile() as spool:  # A large disk can have millions of parts.
        for start, end, has_data in parts:
            for table in range(start - start % _TABLE_SPAN, end, _TABLE_SPAN):
                spool.write(_PART.pack(max(start, table), min(end, table + _TABLE_SPAN), has_data))

        def saved() -> Iterator[Part]:
            spool.seek(0)
            return map(_PART.unpack, iter(partial(spool.read, _PART.size), b""))

        def data() -> Iterator[bytes]:
            yield from read(part for part in saved() if part[2])

        return _write(file.fileno(), map(_padded, chain(_metadata(size, os.fsencode(backing), saved), data())))


def _clusters(size: int, each: int = CLUSTER) -> int:
    return -(-size // each)


def _padded(content: bytes) -> bytes:
    return content + bytes(-len(content) % CLUSTER) if len(content) % CLUSTER else content


def _table(entries: list[int]) -> bytes:
    return struct.pack(f">{len(entries)}Q", *entries)


def _metadata(size: int, backing: bytes, parts: Callable[[], Iterator[Part]]) -> Iterator[bytes]:
    """Yield what precedes the data. Positions and lengths are in clusters."""
    tables = sorted({start // _TABLE_SPAN for start, _end, _has_data in parts()})
    data = sum(_clusters(end - start) for start, end, has_data in parts() if has_data)
    l1_table = [0] * _clusters(size, _TABLE_SPAN)
    l1_length, blocks, total = _clusters(len(l1_table), _OFFSETS), 0, 1
    # The reference counts also count their own clusters.
    while blocks * _COUNTS < total:
        blocks = _clusters(total, _COUNTS)
        first_block = 1 + _clusters(blocks, _OFFSETS)
        total = first_block + blocks + l1_length + len(tables) + data
    l1_position = first_block + blocks
    name = (_HEADER.size + len(_BACKING_FORMAT) if backing else 0, len(backing))
    places = (len(l1_table), l1_position * CLUSTER, CLUSTER, first_block - 1)
    header = _HEADER.pack(b"QFI\xfb", 3, *name, CLUSTER.bit_length() - 1, size, 0, *places, 4, _HEADER.size)
    yield header + (_BACKING_FORMAT + backing if backing else b"")
    yield _table([position * CLUSTER for position in range(first_block, l1_position)])
    for counted in range(0, total, _COUNTS):
        yield b"\0\1" * min(_COUNTS, total - counted)
    for position, index in enumerate(tables, l1_position + l1_length):
        l1_table[index] = _IN_USE | position * CLUSTER
    yield _table(l1_table)
    yield from _l2_tables(parts(), total - data)


def _l2_tables(parts: Iterable[Part], position: int) -> Iterator[bytes]:
    """Yield the tables for parts whose data begins at a cluster of the file."""
    for _index, of_table in groupby(parts, lambda part: part[0] // _TABLE_SPAN):
        entries = [0] * _OFFSETS
        for start, end, has_data in of_table:
            first, count, entry = start % _TABLE_SPAN // CLUSTER, _clusters(end - start), _IN_USE | position * CLUSTER
            found = range(entry, entry + count * CLUSTER, CLUSTER) if has_data else [_IS_ZERO] * count
            entries[first : first + count] = found
            position += count * has_data
        yield _table(entries)


def _write(descriptor: int, pieces: Iterable[bytes]) -> File:
    """Write while a thread computes the checksum. Zeros become holes, and the page cache is left to the guests."""
    digest, size = sha256(), 0
    pending: deque[Future[None]] = deque()
    with ThreadPoolExecutor(1) as executor:
        for piece in pieces:
            pending.append(executor.submit(digest.update, piece))
            written = len(piece) if piece == _ZEROS else 0
            while written < len(piece):
                written += os.pwrite(descriptor, memoryview(piece)[written:], size + written)
            size += written
            if size % _WRITE_BACK < written:
                os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
            if len(pending) > _DEPTH:
                pending.popleft().result()
    os.ftruncate(descriptor, size)
    os.fsync(descriptor)
    return File(size, digest.hexdigest())

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy the data or the changes of a disk between NBD servers, with constant memory.

Sources: https://libguestfs.org/libnbd-python.3.html, https://www.qemu.org/docs/master/interop/nbd.html.
"""

from __future__ import annotations

import heapq
import os
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from itertools import islice
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import import_or_stub
from ..._core.text import printable
from ..._core.units import GIB, KIB, MIB
from .background import Program, in_background

# Of the images in backups. Only whole clusters are written, because their backing files are not open.
CLUSTER = 64 * KIB
REQUEST, _WINDOW, _DEPTH = MIB, GIB, 4
_ALLOCATION, _ZERO, _DIRTY = "base:allocation", 2, 1
_START_SECONDS = 600

# The start and the end in bytes.
Span = tuple[int, int]
# Also whether it has data. Otherwise, it is zero.
Part = tuple[int, int, bool]
# The offset, the length, and the data, or None for zeros.
Piece = tuple[int, int, Any]
# Gets the position and the bytes that were read so far. It can wait, or raise an error.
Progress = Callable[[int, int], None]


def libnbd() -> Any:
    """Return the library, or a stub that names its package."""
    return import_or_stub("nbd", "python3-libnbd")


def require_libnbd() -> None:
    """Raise KvmError if the library is missing."""
    libnbd().NBD()


class Export:
    """A connection to an NBD export. `label` begins its errors. With `bitmap`, it also reports the changed blocks."""

    def __init__(self, label: str, socket: str, name: str = "", bitmap: str = "") -> None:
        self._label, self.handle, self.bytes_read = label, libnbd().NBD(), 0
        self._changes = f"qemu:dirty-bitmap:{bitmap}" if bitmap else ""
        # The parts that are copied although the bitmap does not have them, see unrecorded.py.
        self.unrecorded: Sequence[Part] = ()
        self._contexts = list(filter(None, (_ALLOCATION, self._changes)))
        with self.errors():
            self.handle.set_export_name(name)
            for context in self._contexts:
                self.handle.add_meta_context(context)
            self.handle.connect_unix(socket)
            self.size = int(self.handle.get_size())
            if not all(map(self.handle.can_meta_context, self._contexts)):
                raise KvmError(f"{label} (the server does not report its blocks)")

    @contextmanager
    def errors(self) -> Iterator[None]:
        """Convert errors of libnbd in the block."""
        try:
            yield
        except libnbd().Error as error:
            raise KvmError(f"{self._label} ({os.strerror(error.errnum) if error.errnum else error.string})") from error

    def blocks(self) -> Iterator[Part]:
        """Return the parts that are copied, in ascending order. They do not overlap."""
        return iter(heapq.merge(self.changes(0, self.size), self.unrecorded))

    def changes(self, start: int, stop: int) -> Iterator[Part]:
        """Yield the dirty parts of a range of clusters. Without a bitmap, these are the parts with data."""
        return self._parts(start, stop, self._changes)

    def data(self, start: int, stop: int) -> Iterator[Part]:
        """Yield the parts of a range of clusters that have data."""
        return self._parts(start, stop, "")

    def cluster(self, offset: int) -> bytes:
        """Return the content of a cluster."""
        with self.errors():
            return bytes(self.handle.pread(min(CLUSTER, self.size - offset), offset))

    def _parts(self, start: int, stop: int, changes: str) -> Iterator[Part]:
        done = start
        while start < stop:
            found = self._status(start, min(_WINDOW, stop - start))
            end = min(stop, *(start + sum(entries[::2]) for entries in found.values()))
            for low, high, has_data in parts_to_copy(start, end, self.size, found[_ALLOCATION], found.get(changes)):
                if high > done:
                    yield max(low, done), high, has_data
                    done = high
            start = end

    def _status(self, start: int, length: int) -> dict[str, Sequence[int]]:
        """Return lengths and flags by context. They can end before `length`, but not before the end of a cluster."""
        found: dict[str, Sequence[int]] = {}
        with self.errors():
            self.handle.block_status(length, start, lambda name, _at, entries, _error: found.update({name: entries}))
        if not all(sum(found.get(context, ())[::2]) for context in self._contexts):
            raise KvmError(f"{self._label} (the server does not report its blocks)")
        return found

    def close(self) -> None:
        """End the connection."""
        with self.errors():
            self.handle.shutdown()


def parts_to_copy(
    start: int, end: int, size: int, allocation: Sequence[int], changes: Sequence[int] | None
) -> Iterator[Part]:
    """Yield the parts between `start` and `end`, as `Export.blocks` does, rounded to clusters of a disk with `size`.

    A cluster that `start` or `end` divides always counts as data if it is copied, because the rest of it is unknown.
    """
    first, count = start // CLUSTER, -(-end // CLUSTER) - start // CLUSTER
    data = _clusters(first, count, _spans(start, allocation, lambda flags: not flags & _ZERO))
    wanted = data if changes is None else _clusters(first, count, _spans(start, changes, lambda f: bool(f & _DIRTY)))
    if changes is not None:
        data[0] |= bool(start % CLUSTER)
        data[-1] |= bool(end % CLUSTER)
    position = wanted.find(1)
    while position >= 0:
        ends = (wanted.find(0, position), data.find(1 - data[position], position), count)
        stop = min(index for index in ends if index >= 0)
        yield (first + position) * CLUSTER, min((first + stop) * CLUSTER, size), bool(data[position])
        position = wanted.find(1, stop)


def _spans(start: int, entries: Sequence[int], matches: Callable[[int], bool]) -> Iterator[Span]:
    for length, flags in zip(entries[::2], entries[1::2]):
        if matches(flags):
            yield start, start + length
        start += length


def _clusters(first: int, count: int, spans: Iterable[Span]) -> bytearray:
    """Return a byte for each of `count` clusters, which is 1 if a span touches it."""
    clusters = bytearray(count)
    for start, end in spans:
        low, high = start // CLUSTER - first, min(-(-end // CLUSTER) - first, count)
        clusters[low:high] = b"\1" * (high - low)
    return clusters


@contextmanager
def served(host: Hypervisor, label: str, arguments: Sequence[str], bitmap: str = "") -> Iterator[Export]:
    """Provide a connection to a new qemu-nbd. After the block, it has closed its image."""
    with ExitStack() as directory:
        socket = f"{directory.enter_context(tempfile.TemporaryDirectory(prefix='kvmops-nbd', dir='/run'))}/socket"
        command = ["qemu-nbd", "-k", socket, *(["--bitmap", bitmap] if bitmap else []), *arguments]
        with in_background(host, command) as server:
            export = _connect(label, socket, bitmap, server)
            if export is None:
                raise _failure(label, server)
            directory.close()
            try:
                yield export
                export.close()
                if server.code():
                    raise _failure(label, server)
            finally:
                server.kill()


def _failure(label: str, server: Program) -> KvmError:
    return KvmError(f"{label} ({printable(' '.join(server.output()[:400].split()))})")


def _connect(label: str, socket: str, bitmap: str, server: Program) -> Export | None:
    """Return the connection as soon as a server listens, or None if it has ended."""
    deadline = time.monotonic() + _START_SECONDS
    while not server.has_ended():
        try:
            return Export(label, socket, bitmap=bitmap)
        except KvmError:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.005)
    return None


def read(source: Export, parts: Iterable[Part], progress: Progress) -> Iterator[Piece]:
    """Yield the pieces of the parts, in their order.

    A thread reads ahead, and always takes the answers to its requests, even if the target hangs or fails. While an
    answer waits, QEMU cannot end the job or a snapshot, and blocks its guest.
    """
    pieces = (
        (offset, min(REQUEST, end - offset) if has_data else end - start, has_data)
        for start, end, has_data in parts
        for offset in (range(start, end, REQUEST) if has_data else [start])
    )

    def batch() -> list[Piece]:
        with source.errors():
            # aio_pread of libnbd 1.22 never frees its buffers.
            pread = source.handle.pread
            return [(at, length, pread(length, at) if data else None) for at, length, data in islice(pieces, _DEPTH)]

    with ThreadPoolExecutor(1) as executor:
        following = executor.submit(batch)
        while found := following.result():
            following = executor.submit(batch)
            for offset, length, buffer in found:
                yield offset, length, buffer
                source.bytes_read += 0 if buffer is None else length
                progress(offset + length, source.bytes_read)


def copy(source: Export, sink: Export, progress: Progress) -> None:
    """Copy the blocks of an export to another one."""
    with sink.errors():
        for offset, length, buffer in read(source, source.blocks(), progress):
            if buffer is None:
                sink.handle.zero(length, offset)
            else:
                sink.handle.pwrite(buffer, offset)
        sink.handle.flush()

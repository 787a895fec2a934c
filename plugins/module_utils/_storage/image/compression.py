# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decompression of images as a stream, limited to the available space."""

from __future__ import annotations

import bz2
import io
import lzma
import os
import select
import shutil
import threading
import time
import zlib
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from types import SimpleNamespace
from typing import BinaryIO, Union, cast

from ..._core.errors import KvmError, ValidationError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.units import GIB, KIB, MIB
from .formats import COMPRESSED_FORMATS, SECTOR, image_format
from .image import HEADER_BYTES
from .scratch_space import ScratchSpace

_CHUNK = MIB
# The rest of a read is copied at the end of each stream, and some programs write many small streams.
_READ_SIZE = 64 * KIB
# Covers the largest dictionary of xz, and the largest window of zstd (--long=31).
_MEMORY_LIMIT = 2 * GIB
# The first bytes that have the signatures of all formats.
_SIGNATURE_BYTES = 68 * KIB
# gzip and bzip2 ignore data after a stream, unless it begins like another stream. xz and zstd reject it.
_NEXT_STREAM = {"gzip": b"\x1f\x8b", "bzip2": b"BZh"}
_CORRUPT_DATA_ERRORS = (EOFError, OSError, lzma.LZMAError, zlib.error)
# Milliseconds between two checks that zstd is running.
_POLL_INTERVAL = 200
# Exit status of timeout(1).
_TIMED_OUT = 124


class _Gunzip:
    """Decompressor for gzip with the interface of bz2 and lzma."""

    def __init__(self) -> None:
        self._decoder = zlib.decompressobj(16 + zlib.MAX_WBITS)

    @property
    def eof(self) -> bool:
        return self._decoder.eof

    @property
    def needs_input(self) -> bool:
        return not self._decoder.unconsumed_tail

    @property
    def unused_data(self) -> bytes:
        return self._decoder.unused_data

    def decompress(self, data: bytes, max_length: int) -> bytes:
        """Return at most `max_length` bytes of decompressed data."""
        return self._decoder.decompress(self._decoder.unconsumed_tail + data, max_length)


_Decoder = Union[_Gunzip, bz2.BZ2Decompressor, lzma.LZMADecompressor]
_DECODERS: dict[str, Callable[[], _Decoder]] = {
    "gzip": _Gunzip,
    "bzip2": bz2.BZ2Decompressor,
    "xz": lambda: lzma.LZMADecompressor(lzma.FORMAT_XZ, memlimit=_MEMORY_LIMIT),
    "lzma": lambda: lzma.LZMADecompressor(lzma.FORMAT_ALONE, memlimit=_MEMORY_LIMIT),
}


def peek(compression: str, header: bytes) -> bytes:
    """Return the first bytes of the decompressed file, as far as `header`, the first bytes of the file, contains them.

    Return nothing if these are too few to detect the format, for zstd, which Python does not support, and for corrupt
    data, which `unpack` reports.
    """
    if compression not in _DECODERS:
        return b""
    content = b""
    with suppress(ValidationError):
        for block in _decompress("", compression, io.BytesIO(header), lambda _warning: None):
            content += block
            if len(content) >= HEADER_BYTES:
                break
        if len(header) < HEADER_BYTES:
            return content[:HEADER_BYTES]
    return content[:HEADER_BYTES] if len(content) >= _SIGNATURE_BYTES else b""


def content_format(label: str, header: bytes) -> str:
    """Return the format of a compressed file's content by its first bytes.

    Raise ValidationError if it is compressed again.
    """
    content = f"The content of {label}"
    format_name = image_format(content, header, SECTOR)
    if format_name in COMPRESSED_FORMATS:
        raise ValidationError(f"{content} is compressed again ({format_name}); unpack the outer file first.")
    return format_name


def unpack(
    host: Hypervisor, label: str, compression: str, source: str, target: str, scratch: ScratchSpace, timeout: int
) -> None:
    """Decompress the file `source` into the new file `target`; `timeout` in seconds for the whole operation.

    Raise ValidationError if the file is corrupt or truncated, is not a disk image, or exceeds the available space.
    """
    deadline = time.monotonic() + timeout
    if compression not in _DECODERS:
        _unzstd(host, label, source, target, scratch, timeout)
        return
    warn = host.warnings.append
    with open(source, "rb") as file:
        scratch.write(label, target, _check_blocks(label, _decompress(label, compression, file, warn), deadline))


def gunzipped(label: str, blocks: Iterator[bytes], warn: Callable[[str], None]) -> Iterator[bytes]:
    """Yield the decompressed data of a gzip file in blocks. Raise ValidationError if it is corrupt."""
    return _decompress(label, "gzip", cast("BinaryIO", SimpleNamespace(read=lambda _size: next(blocks, b""))), warn)


def _decompress(label: str, compression: str, file: BinaryIO, warn: Callable[[str], None]) -> Iterator[bytes]:
    """Yield the decompressed data of all concatenated streams in a file; zero padding is ignored."""
    data = file.read(_READ_SIZE)
    while data:
        decoder = _DECODERS[compression]()
        try:
            yield from _decompress_stream(decoder, data, file)
        except _CORRUPT_DATA_ERRORS as error:
            raise _corrupt_error(label, compression, str(error)) from error
        data, signature = decoder.unused_data.lstrip(b"\0"), _NEXT_STREAM.get(compression, b"")
        while len(data) <= len(signature) and (more := file.read(_READ_SIZE)):
            data = (data + more).lstrip(b"\0")
        if not signature.startswith(data[: len(signature)]):
            warn(
                f"{label} has other data after its {compression} stream, such as a signature. It is ignored, as "
                f"{compression} does; set checksum to detect a damaged file."
            )
            return


def _decompress_stream(decoder: _Decoder, data: bytes, file: BinaryIO) -> Iterator[bytes]:
    while not decoder.eof:
        if decoder.needs_input and not data:
            data = file.read(_READ_SIZE)
        block = decoder.decompress(data, _CHUNK)
        if not (data or block or decoder.eof):
            raise EOFError("the file is truncated")
        yield block
        data = b""


def _corrupt_error(label: str, compression: str, reason: str) -> ValidationError:
    advice = f"download it again, or unpack it with {compression} first"
    if "memory" in reason.lower():
        advice = f"it needs too much memory (at most {_MEMORY_LIMIT // GIB} GiB), so unpack it first"
    return ValidationError(f"{label} cannot be unpacked ({compression}: {' '.join(reason.split())}); {advice}.")


def _unzstd(host: Hypervisor, label: str, source: str, target: str, scratch: ScratchSpace, timeout: int) -> None:
    """Decompress with the program zstd through a pipe, which is only read up to the available space."""
    if shutil.which("zstd") is None:
        raise KvmError(
            f"{label} is compressed with zstd, which is not installed on this host; install the package zstd."
        )
    pipe = f"{target}.pipe"
    os.mkfifo(pipe, 0o600)
    command = ["timeout", str(timeout), "sh", "-c", 'exec zstd -dcq --long=31 <"$0" >"$1"', source, pipe]
    results: list[tuple[int, str, str]] = []
    thread = threading.Thread(target=lambda: results.append(host.run_unchecked(command)))
    read_end = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    try:
        thread.start()
        scratch.write(label, target, _check_blocks(label, _read_pipe(read_end, thread), time.monotonic() + timeout))
    finally:
        # zstd exits when the read end is closed.
        os.close(read_end)
        thread.join()
        os.unlink(pipe)
    for code, _output, errors in results:
        if code == _TIMED_OUT:
            raise _timeout_error(label)
        if code:
            raise _corrupt_error(label, "zstd", errors)


def _read_pipe(read_end: int, thread: threading.Thread) -> Iterator[bytes]:
    """Yield the data that a thread writes to a pipe, and empty blocks while it writes nothing."""
    poll = select.poll()
    poll.register(read_end, select.POLLIN)
    while True:
        finished = not thread.is_alive()
        if poll.poll(_POLL_INTERVAL):
            block = os.read(read_end, _CHUNK)
            if not block:
                return
            yield block
        elif finished:
            return
        else:
            yield b""


def _check_blocks(label: str, blocks: Iterator[bytes], deadline: float) -> Iterator[bytes]:
    """Yield blocks until the deadline. Raise ValidationError if the first bytes are not those of a disk image."""
    header: bytes | None = b""
    for block in until_deadline(label, blocks, deadline):
        if header is not None:
            header += block
            if len(header) >= HEADER_BYTES:
                content_format(label, header)
                header = None
        yield block


def until_deadline(label: str, blocks: Iterable[bytes], deadline: float) -> Iterator[bytes]:
    """Yield blocks. Raise WaitTimeoutError after `deadline`, a value of the monotonic clock."""
    for block in blocks:
        if time.monotonic() > deadline:
            raise _timeout_error(label)
        yield block


def _timeout_error(label: str) -> WaitTimeoutError:
    return WaitTimeoutError(f"{label} was not unpacked in time; raise 'timeout'.")

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extraction of files from untrusted installation media, and creation of initrds with additional files."""

from __future__ import annotations

import gzip
import os
import shutil
import stat
from collections.abc import Mapping, Sequence

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.units import GIB, format_size

# Kernels and initrds have at most some hundred MiB. The limit protects the file system of the host.
_MAX_SIZE = GIB
# File types in the output of `ls -l`.
_FILE_TYPES = {"d": "a directory", "l": "a symbolic link"}
_REGULAR_FILE = "-"
# Prefix of error messages of xorriso.
_FAILURE_PREFIX = " : FAILURE : "


def extracted(host: Hypervisor, image: str, paths: Sequence[str], directory: str) -> list[str]:
    """Copy files from an ISO 9660 image into a directory, and return their paths.

    `image` is a file or block device and is only read. Only regular files are copied, because links could refer to
    files of the host. Existing files are never replaced. Raise KvmError if the image or a file is missing or invalid,
    or if xorriso is not installed.
    """
    if shutil.which("xorriso") is None:
        raise KvmError(
            "xorriso is not installed on this host and is required to read installation media; install the package "
            "xorriso."
        )
    limit = min(_size(image), _MAX_SIZE)
    return [_extract(host, image, path, limit, os.path.join(directory, str(index))) for index, path in enumerate(paths)]


def _size(image: str) -> int:
    try:
        descriptor = os.open(image, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
    except OSError as error:
        raise KvmError(f"The image {image} cannot be read ({error.strerror}); check the path.") from error
    try:
        return os.lseek(descriptor, 0, os.SEEK_END)
    finally:
        os.close(descriptor)


def _extract(host: Hypervisor, image: str, path: str, limit: int, target: str) -> str:
    source, label = f"/{path.lstrip('/')}", f"The image {image}"
    listing = _run_xorriso(host, image, ["-lsdl", source, "--"]).split()
    if not listing:
        raise KvmError(f"{label} has no file {path}; it may be damaged, or an unexpected medium.")
    file_type = listing[0][0]
    if file_type != _REGULAR_FILE:
        raise KvmError(
            f"{path} in the image {image} is {_FILE_TYPES.get(file_type, 'not a regular file')}; download the image "
            "again."
        )
    size = int(listing[4])
    if size > limit:
        raise KvmError(
            f"{path} in the image {image} has a size of {size} bytes, which exceeds the limit of {format_size(limit)}; "
            "download the image again."
        )
    _run_xorriso(host, image, ["-overwrite", "off", "-osirrox", "on", "-extract", source, target])
    if not _is_regular_file(target, size):
        raise KvmError(f"{path} in the image {image} does not match its directory entry; download the image again.")
    return target


def _run_xorriso(host: Hypervisor, image: str, command: Sequence[str]) -> str:
    """Return the output of xorriso. User settings and patterns are disabled."""
    options = ["xorriso", "-no_rc", "-iso_rr_pattern", "off", "-indev", f"stdio:{os.path.abspath(image)}"]
    code, output, errors = host.run_unchecked([*options, *command])
    if code:
        failures = [line.partition(_FAILURE_PREFIX)[2] for line in errors.splitlines() if _FAILURE_PREFIX in line]
        reason = failures[0] if failures else f"exit status {code}"
        raise KvmError(f"Files of the image {image} cannot be extracted (xorriso: {reason}); the image may be damaged.")
    return output


def _is_regular_file(path: str, size: int) -> bool:
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC)
    except OSError:
        return False
    try:
        status = os.fstat(descriptor)
    finally:
        os.close(descriptor)
    return stat.S_ISREG(status.st_mode) and status.st_size == size


def initrd_with(initrd: bytes, files: Mapping[str, str]) -> bytes:
    """Return an initrd with additional files in its top directory, readable only by root. The result is reproducible.

    The kernel unpacks concatenated archives. The archive is created here and not by cpio, so that passwords are never
    in temporary files. Source: https://docs.kernel.org/driver-api/early-userspace/buffer-format.html. Raise
    ValidationError if a name is invalid.
    """
    records = [_record(number, name, text.encode()) for number, (name, text) in enumerate(sorted(files.items()), 1)]
    archive = b"".join([*records, _cpio_entry(0, 0, _TRAILER, b"")])
    return _pad(initrd) + gzip.compress(archive, mtime=0)


_TRAILER = "TRAILER!!!"
_MODE = stat.S_IFREG | 0o600


def _record(number: int, name: str, content: bytes) -> bytes:
    if name in ("", ".", "..", _TRAILER) or "/" in name or "\0" in name:
        raise ValidationError(f"The file '{name}' cannot be added to an initrd; use a name without directories.")
    return _cpio_entry(number, _MODE, name, content)


def _cpio_entry(number: int, mode: int, name: str, content: bytes) -> bytes:
    """Return a file in cpio format (newc): header, name, content. Owner is root, the modification time is 0."""
    path = name.encode() + b"\0"
    fields = (number, mode, 0, 0, 1, 0, len(content), 0, 0, 0, 0, len(path), 0)
    header = b"070701" + b"".join(b"%08X" % value for value in fields)
    return _pad(header + path) + _pad(content)


def _pad(content: bytes) -> bytes:
    return content + bytes(-len(content) % 4)

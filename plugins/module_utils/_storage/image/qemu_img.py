# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks and conversions with qemu-img. The format is always passed and never detected by qemu-img."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Sequence
from dataclasses import dataclass

from ..._core.errors import KvmError, ValidationError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from .clusters import check_length
from .formats import SECTOR, check_end, disk_format, is_fixed_vhd
from .image import read_header
from .scratch_space import ScratchSpace

# Exit status of timeout(1).
_TIMED_OUT = 124
# Exit status of qemu-img check: errors found; no errors, leaked clusters, format not supported.
_CORRUPT, _ACCEPTED = 2, (0, 3, 63)
# Exit status after the signal SIGXFSZ: from the system, and from a shell.
_FILE_TOO_LARGE = (-25, 128 + 25)


@dataclass(frozen=True)
class ImageFile:
    """A disk image in a file.

    All sizes in bytes: `size` of the file, `allocated` on disk, `capacity` as seen by a VM.
    """

    path: str
    format: str
    size: int
    allocated: int
    capacity: int


def inspect(host: Hypervisor, label: str, path: str, timeout: int) -> ImageFile:
    """Return the facts about the image at `path`; `timeout` in seconds for each run of qemu-img.

    Raise ValidationError if it is not a disk image, is damaged, or refers to other files.
    """
    header, status = read_header(label, path)
    format_name = disk_format(label, header, status.st_size)
    last_sector = _last_sector(path)
    check_end(label, format_name, header, last_sector, status.st_size)
    if format_name == "qcow2":
        check_length(label, path, header, status.st_size)
    if format_name == "raw" and is_fixed_vhd(last_sector):
        format_name = "vpc"
    capacity = checked_capacity(host, label, format_name, path, timeout)
    return ImageFile(path, format_name, status.st_size, status.st_blocks * 512, capacity)


def checked_capacity(host: Hypervisor, label: str, format_name: str, path: str, timeout: int) -> int:
    """Return the virtual size of an image that refers to no other file. Raise ValidationError if it is damaged."""
    code, output, errors = _qemu_img(host, ["info", "--output=json", "-f", format_name, path], timeout)
    if code:
        raise ValidationError(
            f"{label} cannot be opened as {format_name} (qemu-img: {_reason(errors)}); download it again."
        )
    if format_name != "raw":
        _check_structure(host, label, format_name, path, timeout)
    return int(json.loads(output)["virtual-size"])


def _last_sector(path: str) -> bytes:
    with open(path, "rb") as file:
        file.seek(max(0, os.path.getsize(path) - SECTOR))
        return file.read(SECTOR)


def _check_structure(host: Hypervisor, label: str, format_name: str, path: str, timeout: int) -> None:
    """Raise ValidationError if the metadata of an image is damaged, or if the image is truncated."""
    code, _output, errors = _qemu_img(host, ["check", "--output=json", "-f", format_name, path], timeout)
    if code == _CORRUPT:
        raise ValidationError(f"{label} is damaged or truncated (qemu-img: {_reason(errors)}); download it again.")
    if code not in _ACCEPTED:
        raise ValidationError(
            f"{label} cannot be checked (qemu-img: {_reason(errors)}); it may be in use or truncated."
        )


def convert(host: Hypervisor, label: str, image: ImageFile, target: str, scratch: ScratchSpace, timeout: int) -> None:
    """Convert an image to qcow2. Raise ValidationError if the result exceeds the available space.

    The size of the file is limited with prlimit(1), RLIMIT_FSIZE, because a qcow2 file is as long as its data.
    """
    limit = scratch.available()
    arguments = ["convert", "-f", image.format, "-O", "qcow2", image.path, target]
    code, _output, errors = _qemu_img(host, arguments, timeout, ["prlimit", f"--fsize={limit}"])
    if code in _FILE_TOO_LARGE or "File too large" in errors:
        raise scratch.out_of_space(label, limit)
    _require_converted(label, "qcow2", code, errors)


def flatten(host: Hypervisor, label: str, image: tuple[str, str], target: tuple[str, str], timeout: int) -> None:
    """Copy an image with its backing chain into a standalone image (qemu-img convert).

    Each image is a path and a format.
    """
    (path, format_name), (target_path, target_format) = image, target
    code, _output, errors = _qemu_img(
        host, ["convert", "-f", format_name, "-O", target_format, path, target_path], timeout
    )
    _require_converted(label, target_format, code, errors)


def _require_converted(label: str, format_name: str, code: int, errors: str) -> None:
    if code:
        raise KvmError(
            f"{label} cannot be converted to {format_name} (qemu-img: {_reason(errors)}); the pool was not changed."
        )


def _qemu_img(
    host: Hypervisor, arguments: Sequence[str], timeout: int, limits: Sequence[str] = ()
) -> tuple[int, str, str]:
    if shutil.which("qemu-img") is None:
        raise KvmError(
            "qemu-img is not installed on this host; install the package qemu-utils (Debian, Ubuntu) or qemu-img."
        )
    code, output, errors = host.run_unchecked([*limits, "timeout", str(timeout), "qemu-img", *arguments])
    if code == _TIMED_OUT:
        raise WaitTimeoutError(f"qemu-img {arguments[0]} did not finish within {timeout} s; raise 'timeout'.")
    return code, output, errors


def _reason(errors: str) -> str:
    """Return the first line of an error output."""
    return next(iter(errors.strip().splitlines()), "no error message").removeprefix("qemu-img: ")

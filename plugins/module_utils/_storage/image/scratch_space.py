# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Temporary space for imports. Compressed files can be much larger than they claim, so writes are limited."""

from __future__ import annotations

import glob
import math
import os
import shutil
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from ..._core.errors import KvmError, ValidationError
from ..._core.units import GIB, MIB

# Bytes that stay free for other programs.
_RESERVED = 64 * MIB
# Zeros need no space, but time. A file can expand to the larger one of this size and this multiple of its own size.
_ALWAYS_ALLOWED, _MAX_RATIO = 8 * GIB, 10_000


@dataclass(frozen=True)
class ScratchSpace:
    """A directory for temporary files, and the free bytes of the pool that gets the image."""

    path: str
    pool: int
    # Maximum size of a file in bytes, including its holes.
    max_size: float = math.inf

    def for_content_of(self, path: str) -> ScratchSpace:
        """Return the space for all that is unpacked from a file."""
        return ScratchSpace(self.path, self.pool, max(_ALWAYS_ALLOWED, _MAX_RATIO * os.path.getsize(path)))

    def check_expansion(self, label: str, size: int) -> None:
        """Raise ValidationError if `size` bytes are too many for an unpacked file."""
        if size > self.max_size:
            raise ValidationError(
                f"{label} expands to more than {_ALWAYS_ALLOWED // GIB} GiB and {_MAX_RATIO} times its size; if you "
                "trust it, unpack it first."
            )

    def available(self) -> int:
        """Return how many bytes an image can use, in both the directory and the pool."""
        return max(0, min(shutil.disk_usage(self.path).free - _RESERVED, self.pool))

    def out_of_space(self, label: str, limit: int) -> ValidationError:
        """Return the error for an image that exceeds `limit` bytes."""
        where = "the pool" if limit >= self.pool else f"the temporary directory {self.path}"
        return ValidationError(
            f"{label} needs more than the {limit // MIB} MiB available in {where}; check the image, or free space "
            "there."
        )

    def write(self, label: str, target: str, blocks: Iterable[bytes]) -> None:
        """Write blocks to a new sparse file. Raise ValidationError if they exceed the available space."""
        limit, written, size = self.available(), 0, 0
        try:
            with open(target, "xb") as file:
                for block in _split(blocks):
                    size += len(block)
                    self.check_expansion(label, size)
                    if block == bytes(len(block)):
                        file.seek(len(block), 1)
                        continue
                    written += len(block)
                    if written > limit:
                        raise self.out_of_space(label, limit)
                    file.write(block)
                file.truncate()
        except OSError as error:
            raise KvmError(f"{label} cannot be written to {self.path} ({error.strerror}); free space there.") from error


def _split(blocks: Iterable[bytes], size: int = 64 * 1024) -> Iterator[bytes]:
    for block in blocks:
        for start in range(0, len(block), size):
            yield block[start : start + size]


@contextmanager
def scratch_directory(workdir: str) -> Iterator[str]:
    """Yield a new directory in `workdir`, the temporary directory that Ansible creates for each task.

    Ansible does not delete it if the run is killed. Therefore, directories of processes that no longer exist are
    deleted first. Their names contain the host, because hosts can share a home directory.
    """
    prefix = f"image-{os.uname().nodename}-"
    for path in glob.glob(os.path.join(workdir, os.pardir, "*", f"{prefix}*")):
        pid = path.rpartition(prefix)[2].partition("-")[0]
        if not os.path.exists(f"/proc/{pid}"):
            shutil.rmtree(path, ignore_errors=True)
    with tempfile.TemporaryDirectory(prefix=f"{prefix}{os.getpid()}-", dir=workdir) as directory:
        yield directory


def require_space(directory: str, size: int) -> None:
    """Raise ValidationError if the file system of a temporary directory has less than `size` bytes free."""
    free = shutil.disk_usage(directory).free
    if free < size:
        raise ValidationError(
            f"The temporary directory {directory} has {free // MIB} MiB free, but {-(-size // MIB)} MiB are required; "
            "free space there, or set ansible_remote_tmp to a larger directory."
        )

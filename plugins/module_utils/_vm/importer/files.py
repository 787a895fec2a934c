# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a foreign VM, in a tar archive or in a directory. Names in them never lead anywhere else.

Each file is opened once. Checks and programs use that descriptor, so the file cannot be exchanged between them.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple, Union

from ..._core.errors import ValidationError
from ..._core.units import MIB
from ..._storage.image.archive import MAX_TEXT_SIZE, Archive, member_name
from ..._storage.image.digest_lines import DigestLine

EXPORT_AGAIN = "export the VM again"
_READ = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC


@dataclass(frozen=True)
class Part:
    """The `size` bytes from `offset` on in the open file at `path`. `allocated` of them are no holes.

    A sparse member of an archive is not in one piece, and has `content` instead.
    """

    label: str
    path: str
    descriptor: int
    offset: int
    size: int
    allocated: int
    modified: int
    digest: DigestLine | None = None
    content: Callable[[], Iterator[bytes]] | None = field(default=None, compare=False)

    def read(self, position: int, count: int) -> bytes:
        """Return bytes of a part that is in one piece."""
        with readable(self.label):
            return os.pread(self.descriptor, max(0, min(count, self.size - position)), self.offset + position)

    def blocks(self) -> Iterator[bytes]:
        """Yield all bytes."""
        return self.content() if self.content else (self.read(start, MIB) for start in range(0, self.size, MIB))


@contextmanager
def readable(label: str) -> Iterator[None]:
    """Convert errors of the system in the block to ValidationError."""
    try:
        yield
    except OSError as error:
        cure = "set 'become: true'" if isinstance(error, PermissionError) else "check the path on this host"
        raise ValidationError(f"{label} cannot be read ({error.strerror}); {cure}.") from error


class Tar(Archive):
    """An archive that stays open as long as `stack`."""

    cure = EXPORT_AGAIN

    def __init__(self, whole: Part, stack: ExitStack) -> None:
        self._whole = whole
        super().__init__(whole.label, stack.enter_context(os.fdopen(whole.descriptor, "rb", closefd=False)))

    def part(self, name: str) -> Part:
        """Return a file. Raise ValidationError if it is missing."""
        member, whole = self.files.get(member_name(name)), self._whole
        if member is None:
            raise ValidationError(f"{self.label} does not contain {name[:80]!a}; {self.cure}.")
        allocated = min(member.size, whole.allocated)
        content = partial(self.blocks, member_name(name)) if member.issparse() else None
        place = (whole.path, whole.descriptor, member.offset_data, member.size)
        return Part(f"{name[:80]!a} in {self.label}", *place, allocated, int(member.mtime), None, content)


class _Entry(NamedTuple):
    name: str
    size: int


class Folder:
    """A directory. Its files stay open as long as `stack`."""

    cure = EXPORT_AGAIN

    def __init__(self, path: str, stack: ExitStack) -> None:
        self.label = self.path = path
        self.stack = stack
        with readable(path), os.scandir(path) as entries:
            found = (entry for entry in entries if not entry.name.startswith("._"))
            self.files = {member_name(e.name): _Entry(e.name, e.stat(follow_symlinks=False).st_size) for e in found}

    def ending_with(self, *suffixes: str) -> list[str]:
        """Return the names of the files with one of the suffixes, in any case."""
        return sorted(name for name in self.files if name.lower().endswith(suffixes))

    def part(self, name: str) -> Part:
        """Return a regular file in or below the directory. Raise ValidationError for all other names, and for links."""
        entry = self.files.get(member_name(name))
        *folders, last = steps = (entry.name if entry else name).split("/")
        if {"", ".."} & set(steps) or "\0" in name:
            raise ValidationError(
                f"{self.label}: the VM names the file {name[:80]!a}, which is not in this directory; copy the file "
                "there, and correct its name in the configuration."
            )
        path = os.path.join(self.path, *steps)
        with readable(path), ExitStack() as directories:
            parent = os.open(self.path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
            directories.callback(os.close, parent)
            for folder in folders:
                parent = _open(path, folder, parent, stat.S_ISDIR, directories)
            descriptor = _open(path, last, parent, stat.S_ISREG, self.stack)
        status = os.fstat(descriptor)
        return Part(path, path, descriptor, 0, status.st_size, status.st_blocks * 512, int(status.st_mtime))

    def read(self, name: str) -> bytes:
        """Return the content of a small file."""
        part = self.part(name)
        if part.size > MAX_TEXT_SIZE:
            raise ValidationError(
                f"{part.label} has more than {MAX_TEXT_SIZE // MIB} MiB, so it is no description of a VM; correct src."
            )
        return part.read(0, part.size)


def _open(path: str, name: str, parent: int, is_expected: Callable[[int], bool], stack: ExitStack) -> int:
    """Open an entry of a directory. A device is not opened, because that alone can have an effect."""
    if is_expected(os.lstat(name, dir_fd=parent).st_mode):
        descriptor = os.open(name, _READ, dir_fd=parent)
        stack.callback(os.close, descriptor)
        if is_expected(os.fstat(descriptor).st_mode):
            return descriptor
    raise ValidationError(f"{path} is not a regular file, or is reached through a link; put a copy of the file there.")


Files = Union[Tar, Folder]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tar archives with images. File names in an archive are never used as paths: content is copied into new files."""

from __future__ import annotations

import posixpath
import tarfile
from collections.abc import Iterator
from contextlib import contextmanager
from typing import BinaryIO, cast
from unicodedata import normalize

from ..._core.errors import ValidationError
from ..._core.units import MIB
from .digest_lines import decode_text

_CHUNK = MIB
_MAX_MEMBERS = 1000
# Limit for each text file, and for the metadata of all members.
MAX_TEXT_SIZE = 8 * MIB


class _LimitedReader:
    """A file for tarfile that limits the total size of all reads, which comes from the archive itself."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self._remaining = MAX_TEXT_SIZE
        self.seek, self.tell = file.seek, file.tell

    def read(self, size: int) -> bytes:
        if not 0 <= size <= self._remaining:
            raise tarfile.ReadError("the metadata of a member is too large")
        self._remaining -= size
        return self._file.read(size)


def member_name(name: str) -> str:
    """Return the form in which names are compared. macOS stores accents as separate characters."""
    return posixpath.normpath(normalize("NFC", name))


class Archive:
    """The regular files of a tar archive.

    Raise ValidationError if it is damaged, or has links, devices, or paths that lead out of it.
    """

    # What to do with an archive that cannot be used.
    cure = "extract the disk, and set path to it"

    def __init__(self, label: str, file: BinaryIO) -> None:
        self.label = label
        self.files: dict[str, tarfile.TarInfo] = {}
        self._size = file.seek(0, 2)
        file.seek(0)
        with self._errors():
            self._tar = tarfile.TarFile(fileobj=cast("BinaryIO", _LimitedReader(file)), encoding="utf-8")
            for count, member in enumerate(iter(self._tar.next, None)):
                if count == _MAX_MEMBERS:
                    raise ValidationError(f"{label} contains more than {count} files; an OVA has only a few.")
                self._add(member)
            file.seek(self._tar.offset)
            end = file.read(tarfile.BLOCKSIZE)
        if any(end):
            raise ValidationError(f"{label} is damaged or truncated between two files; download it again.")
        # Without the end-of-archive block, which some exporters omit, further files may be missing.
        self.has_end = bool(end)
        self._tar.fileobj = file

    @contextmanager
    def _errors(self) -> Iterator[None]:
        try:
            yield
        except (tarfile.TarError, OSError, ValueError, OverflowError, EOFError, IndexError, RecursionError) as error:
            raise ValidationError(
                f"{self.label} is a damaged tar archive ({' '.join(str(error).split())[:80]}); download it again."
            ) from error

    def _add(self, member: tarfile.TarInfo) -> None:
        name = member_name(decode_text(member.name.encode("utf-8", "surrogateescape")))
        if not (member.isreg() or member.isdir()):
            raise ValidationError(
                f"{self.label} contains {name[:80]!a}, which is not a regular file; archives with links or devices "
                "are not supported."
            )
        if name.partition("/")[0] in ("", ".."):
            raise ValidationError(
                f"{self.label} contains {name[:80]!a}, which is in another directory than the archive; {self.cure}."
            )
        if member.size < 0 or not member.offset_data <= self._tar.offset <= self._size:
            raise ValidationError(f"{self.label} is truncated within {name[:80]!a}; download it again.")
        # tar of macOS stores the attributes of each file in one with this prefix.
        if member.isreg() and not posixpath.basename(name).startswith("._"):
            self.files[name] = member

    def ending_with(self, *suffixes: str) -> list[str]:
        """Return the names of the files with one of the suffixes, in any case."""
        return [name for name in self.files if name.lower().endswith(suffixes)]

    def blocks(self, name: str) -> Iterator[bytes]:
        """Yield the content of a file."""
        with self._errors(), cast("BinaryIO", self._tar.extractfile(self.files[name])) as content:
            yield from iter(lambda: content.read(_CHUNK), b"")

    def read(self, name: str) -> bytes:
        """Return the content of a small file."""
        size = self.files[name].size
        if size > MAX_TEXT_SIZE:
            raise ValidationError(
                f"{self.label} contains {name[:80]!a} with {size // MIB} MiB, but a descriptor or manifest can have "
                f"{MAX_TEXT_SIZE // MIB} MiB; {self.cure}."
            )
        return b"".join(self.blocks(name))

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the directory of an export. It is built in a hidden directory next to it, and a rename completes it."""

from __future__ import annotations

import errno
import os
import shutil
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from hashlib import sha256
from typing import BinaryIO

from ..._core.errors import DamagedError, KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.progress import Report
from ..._core.text import printable
from ..._core.wait import wait_for
from ..._storage.gate.gate import unused
from ..._storage.usage.in_use import read_image_use
from ..backup.job import is_almost_full
from ..backup.manifest import File
from ..backup.progress import Meter
from ..backup.store import checksum
from ..backup.store_changes import try_lock
from .manifest import MANIFEST, SUMS, Manifest, read_manifest

_LOCK, _NEW, _OLD = "lock", "new", "old"
_LOCK_SECONDS = 30


def partial_of(directory: str) -> str:
    """Return the directory in which an export is built."""
    parent, name = os.path.split(directory)
    return os.path.join(parent, f".{name}.partial")


def existing_export(directory: str) -> Manifest | None:
    """Return the export in a directory, or None if that does not exist. Raise ValidationError for other content."""
    if not os.path.lexists(directory):
        return None
    try:
        if os.path.islink(directory):
            raise DamagedError("it is a symbolic link")
        return read_manifest(directory)
    except DamagedError as error:
        raise ValidationError(f"{directory} is not an export: {error}; remove it, or set another dest.") from error


def replaced_files(host: Hypervisor, directory: str) -> list[str]:
    """Return the paths in an export that is to be replaced. Raise ValidationError if one of them must stay."""
    manifest = existing_export(directory)
    names = sorted(os.listdir(directory)) if manifest else []
    for name in (name for name in names if manifest and name not in (*manifest.files, MANIFEST, SUMS)):
        raise ValidationError(f"{directory} has the file {printable(name)}, which no export has written; move it.")
    paths = [os.path.join(directory, name) for name in names]
    images = read_image_use(host) if paths else None
    for path in paths:
        if images and (use := images.use_of(path, "", [])).users:
            raise ValidationError(f"{path} cannot be replaced: {use.reason.rstrip('.')}; set another dest.")
    return paths


class NewExport:
    """The files of an export while it is written. Only root can read them."""

    def __init__(self, directory: str, report: Report) -> None:
        self._final, self._partial, self._report = directory, partial_of(directory), report
        self._new = os.path.join(self._partial, _NEW)
        self.files: dict[str, File] = {}

    @contextmanager
    def locked(self) -> Iterator[None]:
        """Keep out the tasks of all hosts, and remove what an interrupted one has left."""
        with suppress(FileExistsError):
            os.mkdir(self._partial, 0o700)
        if os.path.islink(self._partial):
            raise KvmError(f"{self._partial} is a symbolic link; remove it")
        descriptor = os.open(os.path.join(self._partial, _LOCK), os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
        try:
            # The child of a killed run keeps the lock until it has cleaned up.
            busy = f"another task is still writing {self._final}"
            wait_for(lambda: try_lock(descriptor), _LOCK_SECONDS, busy, interval=0.05)
            self._discard()
            os.mkdir(self._new, 0o700)
            try:
                yield
            finally:
                self.remove_partial()
        finally:
            os.close(descriptor)
            with suppress(OSError):
                os.rmdir(self._partial)

    def remove_partial(self) -> None:
        """Remove the hidden directory, as far as that is possible. On NFS, it stays until the lock is closed."""
        with suppress(OSError):
            self._discard()
            os.unlink(os.path.join(self._partial, _LOCK))
            os.rmdir(self._partial)

    def _discard(self) -> None:
        """Remove what is incomplete or replaced. An export that nothing has replaced yet gets its name back."""
        old = os.path.join(self._partial, _OLD)
        if os.path.isdir(old) and os.path.isdir(self._new) and not os.path.lexists(self._final):
            os.rename(old, self._final)
        for directory in filter(os.path.isdir, (old, self._new)):
            shutil.rmtree(directory)

    def path(self, name: str) -> str:
        """Return the path of a file."""
        return os.path.join(self._new, name)

    def create(self, name: str) -> BinaryIO:
        """Return a new, empty file."""
        return open(os.open(self.path(name), os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb")

    def check_room(self) -> None:
        """Raise OSError before the file system is full, because VMs with disks on it would be paused."""
        if is_almost_full(self._new):
            raise OSError(errno.ENOSPC, "it is almost full")

    def write(self, name: str, blocks: Iterable[bytes], size: int = 0) -> None:
        """Add a file. `size` is for the progress."""
        digest, meter = sha256(), Meter(self._report, name, size)
        with self.create(name) as file:
            for block in blocks:
                self.check_room()
                file.write(block)
                digest.update(block)
                meter.advance(min(file.tell(), size))
            file.flush()
            os.fsync(file.fileno())
            self.files[name] = File(file.tell(), digest.hexdigest())

    def checksum(self, name: str) -> File:
        """Return the size and the checksum of a file that another program has written."""
        with open(self.path(name), "rb") as file:
            return checksum(file, Meter(self._report, f"checksum of {name}", os.fstat(file.fileno()).st_size).advance)

    def keep(self, name: str) -> None:
        """Add a file that another program has written."""
        _sync(self.path(name))
        self.files[name] = self.checksum(name)

    @contextmanager
    def consumed(self, name: str) -> Iterator[BinaryIO]:
        """Provide a file for reading, and remove it afterwards."""
        with open(self.path(name), "rb") as file:
            yield file
        os.unlink(self.path(name))

    def complete(self, host: Hypervisor, manifest: Manifest, replaces: bool) -> None:
        """Write the manifest. The export exists afterwards, also after a power failure."""
        content = manifest.render()
        digests = {**{name: file.sha256 for name, file in self.files.items()}, MANIFEST: sha256(content).hexdigest()}
        self.write(SUMS, ["".join(f"{digest}  {name}\n" for name, digest in sorted(digests.items())).encode()])
        self.write(MANIFEST, [content])
        _sync(self._new)
        if replaces and os.path.lexists(self._final):
            with unused(host, replaced_files(host, self._final), assume_unused=True):
                os.rename(self._final, os.path.join(self._partial, _OLD))
        # This fails if another task has created the directory meanwhile.
        os.rename(self._new, self._final)
        _sync(os.path.dirname(self._final))


def _sync(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write and remove backups. A rename of its directory completes a backup, and begins its removal."""

from __future__ import annotations

import fcntl
import os
import re
import shutil
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from hashlib import sha256
from typing import BinaryIO

from ..._core.errors import KvmError, WaitTimeoutError
from ..._core.wait import wait_for
from .manifest import ID, File, Manifest, render
from .store import DAMAGED, LINE, PARTIAL, PROTECTED, History, history_of, subdirectories, target_errors

_LOCK, _LOCK_SECONDS = ".lock", 900
_FLAGS = os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW


def try_lock(descriptor: int) -> bool:
    """Lock a file unless another process has done so. A child process inherits the lock (flock(2))."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


@contextmanager
def locked_file(path: str) -> Iterator[int]:
    """Provide a locked file, which is created if necessary."""
    descriptor = os.open(path, _FLAGS, 0o600)
    try:
        try:
            wait_for(lambda: try_lock(descriptor), _LOCK_SECONDS, "", interval=0.05)
        except WaitTimeoutError as error:
            raise WaitTimeoutError("another task still writes its backups; run this one again later.") from error
        yield descriptor
    finally:
        os.close(descriptor)


@contextmanager
def writing(target: str, vm: str, uuid: str) -> Iterator[History]:
    """Provide the backups of a VM, and lock them against the tasks of all hosts. Remove what those have left."""
    directory = history_of(target, vm, uuid).directory
    with target_errors(target):
        with suppress(FileExistsError):
            os.mkdir(directory, 0o700)
        if os.path.islink(directory):
            raise KvmError(f"{directory} is a symbolic link; replace it with a directory.")
        with locked_file(os.path.join(directory, _LOCK)):
            history = history_of(target, vm, uuid)
            remove_partial(history)
            yield history


def rename_history(history: History, vm: str) -> History:
    """Give the directory of a locked history the name of its VM. Nothing may use its images."""
    renamed = History(history.target, vm, history.uuid)
    os.rename(history.directory, renamed.directory)
    return renamed


def partial_backups(history: History) -> list[str]:
    """Return the directories of backups that are being written or removed, or were when a run was interrupted."""
    with target_errors(history.target):
        names = subdirectories(history.directory) if os.path.isdir(history.directory) else []
    return [os.path.join(history.directory, name) for name in names if re.fullmatch(ID + re.escape(PARTIAL), name)]


def remove_partial(history: History) -> None:
    """Remove the incomplete backups of a locked history."""
    for directory in partial_backups(history):
        shutil.rmtree(directory)


def discard_backup(history: History, backup: str) -> None:
    """Make a backup of a locked history an incomplete one, for `remove_partial`. Nothing may need it."""
    directory = os.path.join(history.directory, backup)
    os.rename(directory, directory + PARTIAL)
    _sync(history.directory)


def remove_history(history: History) -> None:
    """Remove the directory of a locked history without backups. Raise OSError if it has other files."""
    names = os.listdir(history.directory)
    if {_LOCK, LINE}.issuperset(names):
        for name in names:
            os.unlink(os.path.join(history.directory, name))
        os.rmdir(history.directory)


def replace_file(history: History, name: str, content: bytes | None) -> None:
    """Replace a file of a history in one step, or remove it for None."""
    path, temporary = (os.path.join(history.directory, part) for part in (name, f".new-{os.urandom(6).hex()}"))
    try:
        if content is None:
            with suppress(FileNotFoundError):
                os.unlink(path)
        else:
            _write(temporary, content)
            os.replace(temporary, path)
    finally:
        with suppress(FileNotFoundError):
            os.unlink(temporary)
    _sync(os.path.dirname(path))


def set_marks(history: History, backup: str, problems: Mapping[str, str]) -> None:
    """Record the damaged files of a backup, so that no later one is based on them."""
    path = os.path.join(history.directory, backup, DAMAGED)
    with suppress(FileNotFoundError):
        os.unlink(path)
    if problems:
        _write(path, "".join(f"{name} {problem}\n" for name, problem in problems.items()).encode())


class NewBackup:
    """The directory of a backup of a locked history, while it is written."""

    def __init__(self, history: History, backup: str) -> None:
        self._history, self._final = history, os.path.join(history.directory, backup)
        self._directory = self._final + PARTIAL
        self.files: dict[str, File] = {}
        os.mkdir(self._directory, 0o700)

    def create(self, name: str) -> BinaryIO:
        """Return a new, empty file."""
        return _create(os.path.join(self._directory, name))

    def add(self, name: str, content: bytes) -> None:
        """Write a small file."""
        _write(os.path.join(self._directory, name), content)
        self.files[name] = File(len(content), sha256(content).hexdigest())

    def protect(self) -> None:
        """Keep the backup from being removed."""
        _write(os.path.join(self._directory, PROTECTED), b"")

    def complete(self, manifest: Manifest) -> None:
        """Write the manifest. The backup exists afterwards, also after a power failure."""
        for name, content in render(manifest).items():
            _write(os.path.join(self._directory, name), content)
        _sync(self._directory)
        os.rename(self._directory, self._final)
        _sync(self._history.directory)
        _sync(self._history.target)


def _create(path: str) -> BinaryIO:
    return open(os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o600), "rb+")


def _write(path: str, content: bytes) -> None:
    with _create(path) as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())


def _sync(directory: str) -> None:
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the backups in a target. Symbolic links below the target are never followed.

    TARGET/NAME_UUID/ID/manifest.json   see manifest.py
    TARGET/NAME_UUID/ID/vda.qcow2       a full image, or an overlay on ../PARENT/vda.qcow2
    TARGET/NAME_UUID/ID/damaged         why the last verification has failed
    TARGET/NAME_UUID/ID/protected       if it exists, the backup is not removed
    TARGET/NAME_UUID/line.json          see descent.py
    TARGET/NAME_UUID/used-by.HOST.json  see users.py
    TARGET/NAME_UUID/ID.partial/        a backup that is being written or removed

The files of a backup never change.
"""

from __future__ import annotations

import os
import re
import stat
import struct
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from functools import cached_property
from hashlib import sha256
from typing import BinaryIO

from ..._core.errors import DamagedError, KvmError
from ..._core.text import printable
from ..._core.units import MIB
from .manifest import (
    ID,
    MANIFEST,
    MAX_CHAIN,
    MAX_FILE,
    SUMS,
    UUID,
    File,
    Manifest,
    parse,
)

DAMAGED, PROTECTED, PARTIAL, LINE = "damaged", "protected", ".partial", "line.json"
_DIRECTORY = re.compile(f"(.+)_({UUID})", re.DOTALL)
# Magic number and version, offset and length of the backing file, size, encryption, and incompatible features.
_QCOW2 = struct.Struct(">8sQI4xQI36xQ")
_LUKS = 2


@contextmanager
def target_errors(target: str) -> Iterator[None]:
    """Convert errors of the file system in the block."""
    try:
        yield
    except OSError as error:
        raise KvmError(
            f"the target {target} cannot be used ({error.strerror}); check that it is mounted, writable, and not full, "
            "and run the task again."
        ) from error


def subdirectories(path: str) -> list[str]:
    """Return the sorted names of the directories in a directory."""
    with os.scandir(path) as entries:
        return sorted(entry.name for entry in entries if entry.is_dir(follow_symlinks=False))


def histories_in(target: str) -> list[History]:
    """Return the backups of each VM in a target."""
    with target_errors(target):
        matches = filter(None, map(_DIRECTORY.fullmatch, subdirectories(target)))
        return [History(target, match[1], match[2]) for match in matches]


def history_of(target: str, name: str, uuid: str) -> History:
    """Return the backups of a VM, which can be none. It may have had another name."""
    found = sorted((item for item in histories_in(target) if item.uuid == uuid), key=lambda item: item.vm != name)
    return found[0] if found else History(target, name, uuid)


def backing_name(parent: str, file: str) -> str:
    """Return the backing file in the header of an increment. It is relative, so that the target can be copied."""
    return f"../{parent}/{file}"


def checksum(file: BinaryIO, progress: Callable[[int], None] = lambda _size: None) -> File:
    """Return the size and the checksum of an open file."""
    digest, size = sha256(), 0
    while block := os.pread(file.fileno(), MIB, size):
        digest.update(block)
        size += len(block)
        progress(size)
    return File(size, digest.hexdigest())


def is_plain_image(head: bytes, backing: str = "", size: int | None = None, encrypted: bool = False) -> bool:
    """Return whether the beginning of a qcow2 image has this backing file and size, and no external data file."""
    magic, offset, length, capacity, encryption, features = _QCOW2.unpack_from(head.ljust(_QCOW2.size, b"\0"))
    is_expected = (magic, capacity if size is None else size, encryption) == (
        b"QFI\xfb\0\0\0\3",
        capacity,
        _LUKS * encrypted,
    )
    has_backing = head[offset : offset + length] == backing.encode() if backing else not offset
    return is_expected and has_backing and not features


class History:
    """The backups of one VM. They are read once."""

    def __init__(self, target: str, vm: str, uuid: str) -> None:
        self.target, self.vm, self.uuid = target, vm, uuid
        self.directory = os.path.join(target, f"{vm}_{uuid}")
        self._checked: dict[tuple[str, str], str] = {}

    @cached_property
    def ids(self) -> list[str]:
        """Return the IDs of the complete backups, the oldest first."""
        with target_errors(self.target):
            names = subdirectories(self.directory) if os.path.lexists(self.directory) else []
        return [name for name in names if re.fullmatch(ID, name)]

    @cached_property
    def last_name(self) -> str:
        """Return the name of the VM at its last backup. A directory whose images are in use keeps an earlier one."""
        newest = self._read_manifest(self.ids[-1]) if self.ids else None
        return newest.vm if isinstance(newest, Manifest) else self.vm

    @cached_property
    def _read(self) -> Mapping[str, Manifest | DamagedError]:
        return {backup: self._read_manifest(backup) for backup in self.ids}

    def _read_manifest(self, backup: str) -> Manifest | DamagedError:
        try:
            manifest = parse(self._content(backup, MANIFEST, MIB), self._content(backup, SUMS, MIB))
        except DamagedError as error:
            return error
        is_own = (manifest.id, manifest.uuid) == (backup, self.uuid)
        return manifest if is_own else DamagedError(f"{MANIFEST} belongs to another backup")

    @cached_property
    def manifests(self) -> dict[str, Manifest]:
        """Return the manifests that can be read by ID, the oldest first."""
        return {backup: found for backup, found in self._read.items() if isinstance(found, Manifest)}

    @contextmanager
    def open(self, backup: str, name: str) -> Iterator[BinaryIO]:
        """Provide a regular file of a backup. Raise DamagedError, also for errors while it is read."""
        try:
            with ExitStack() as stack:
                descriptor = None
                for part in (self.directory, backup, name):
                    descriptor = os.open(part, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=descriptor)
                    stack.callback(os.close, descriptor)
                if descriptor is None or not stat.S_ISREG(os.fstat(descriptor).st_mode):
                    raise DamagedError(f"{backup}/{name} is not a regular file")
                yield stack.enter_context(open(descriptor, "rb", buffering=0, closefd=False))
        except OSError as error:
            raise DamagedError(f"{backup}/{name} cannot be read ({error.strerror})") from error

    def _content(self, backup: str, name: str, limit: int) -> bytes:
        with self.open(backup, name) as file:
            if os.fstat(file.fileno()).st_size > limit:
                raise DamagedError(f"{backup}/{name} is larger than {limit // MIB} MiB")
            return file.read()

    def read_own(self, name: str) -> bytes:
        """Return the content of a small file beside the backups. Raise DamagedError."""
        return self._content(os.curdir, name, MIB)

    def is_protected(self, backup: str) -> bool:
        """Return whether a backup must not be removed."""
        return os.path.lexists(os.path.join(self.directory, backup, PROTECTED))

    def content(self, backup: str, name: str) -> bytes:
        """Return the verified content of a small file. Raise DamagedError."""
        content = self._content(backup, name, MAX_FILE)
        if sha256(content).hexdigest() != self.manifests[backup].files[name].sha256:
            raise DamagedError(f"{backup}/{name} has a wrong checksum")
        return content

    def chain(self, backup: str, target: str) -> list[str]:
        """Return the backups that make up a disk, beginning with this one. Raise DamagedError if one is missing."""
        chain, disk = [backup], self.manifests[backup].disk(target)
        while disk and disk.parent:
            parent, found = disk.parent, self._read.get(disk.parent.backup, DamagedError("it is missing"))
            if isinstance(found, DamagedError):
                raise DamagedError(f"disk {disk.name} needs backup {parent.backup}, but {found}")
            lower = found.disk(target)
            expected = (parent.sha256, disk.capacity, disk.secret)
            if lower is None or (found.files[lower.file].sha256, lower.capacity, lower.secret) != expected:
                raise DamagedError(f"disk {disk.name} needs backup {parent.backup}, but that has another image")
            if len(chain) > MAX_CHAIN:
                raise DamagedError(f"disk {disk.name} has more than {MAX_CHAIN} increments")
            chain.append(parent.backup)
            disk = lower
        return chain

    def needed_files(self, backup: str) -> list[tuple[str, str]]:
        """Return the backup and the name of each file that a restore reads. Raise DamagedError."""
        found = self._read[backup]
        if isinstance(found, DamagedError):
            raise found
        lower = [(link, disk.file) for disk in found.disks for link in self.chain(backup, disk.target)[1:]]
        return [*((backup, name) for name in found.files), *lower]

    def check_file(self, backup: str, name: str, file: BinaryIO) -> None:
        """Raise DamagedError unless an open file has its size, and an image refers to nothing but its parent."""
        manifest = self.manifests[backup]
        if os.fstat(file.fileno()).st_size != manifest.files[name].size:
            raise DamagedError(f"{backup}/{name} has a wrong size")
        for disk in (disk for disk in manifest.disks if disk.file == name):
            backing = backing_name(disk.parent.backup, name) if disk.parent else ""
            if not is_plain_image(os.pread(file.fileno(), 4096, 0), backing, disk.capacity, bool(disk.secret)):
                raise DamagedError(f"{backup}/{name} has a wrong header")

    def marks(self, backup: str) -> dict[str, str]:
        """Return the problems that the last verification has found in the files of a backup, by file."""
        try:
            lines = self._content(backup, DAMAGED, MIB).decode(errors="replace").splitlines()
        except DamagedError:
            return {}
        return {name: printable(problem[:200]) for name, _space, problem in (line.partition(" ") for line in lines)}

    def problem(self, backup: str) -> str:
        """Return why a backup cannot be restored, or "". Of its images, only sizes and headers are read."""
        try:
            return next(filter(None, (self._file_problem(*file) for file in self.needed_files(backup))), "")
        except DamagedError as error:
            return str(error)

    def _file_problem(self, backup: str, name: str) -> str:
        if (backup, name) not in self._checked:
            try:
                with self.open(backup, name) as file:
                    self.check_file(backup, name, file)
                self._checked[backup, name] = self.marks(backup).get(name, "")
            except DamagedError as error:
                self._checked[backup, name] = str(error)
        return self._checked[backup, name]

    def good(self) -> list[Manifest]:
        """Return the backups without a known problem, the oldest first."""
        return [manifest for backup, manifest in self.manifests.items() if not self.problem(backup)]

    def last_good(self) -> Manifest | None:
        """Return the newest backup without a known problem."""
        return next((item for item in reversed(self.manifests.values()) if not self.problem(item.id)), None)

    def reread(self) -> History:
        """Return the present backups of the same VM."""
        return history_of(self.target, self.vm, self.uuid)

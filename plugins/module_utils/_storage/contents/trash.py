# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The trash of pools of files: its layout, its records, and its space. Only the gate changes it.

    POOL/.kvmops-trash/ID/record.json       what was deleted, whose it was, when, and why
    POOL/.kvmops-trash/ID/volumes/NAME      the files, which were renamed
    POOL/.kvmops-trash/ID/definition.json   of a deleted VM, in one of its pools

An entry has a part with the same ID in each pool that it has files in. The record is written first.
"""

from __future__ import annotations

import json
import os
import re
import stat
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ..._core.hypervisor import NO_STORAGE_POOL, Hypervisor, lookup_or_none
from ..._core.libs import libvirt
from ..._libvirt.pool_types import DIRECTORIES
from ..._xml.xml import parse_xml

TRASH, RECORD, VOLUMES, DEFINITION = ".kvmops-trash", "record.json", "volumes", "definition.json"
FORMAT = 1
VM, TEMPLATE, VOLUME = "vm", "template", "volume"
MIN_FREE_PERCENT = 15
DAY = 24 * 3600
_CACHE_SECONDS, _CACHE_ATTEMPTS = 1.2, 4
_ID = re.compile(r"\d{8}-\d{6}-[0-9a-f]{8}")


def new_id() -> str:
    """Return the ID of a new entry."""
    return f"{time.strftime('%Y%m%d-%H%M%S', time.gmtime())}-{os.urandom(4).hex()}"


@dataclass(frozen=True)
class Deletion:
    """What goes to the trash, and why. `vm` is the VM that it belongs to, and `labels` select a deleted VM."""

    kind: str
    name: str
    reason: str
    vm: str = ""
    labels: Mapping[str, Any] = field(default_factory=dict)
    id: str = field(default_factory=new_id, compare=False)


@dataclass(frozen=True)
class Part:
    """The part of an entry in one pool. `record` is empty if it cannot be read."""

    id: str
    pool: str
    pool_directory: str
    record: Mapping[str, Any]

    @property
    def directory(self) -> str:
        """Return the directory with the record."""
        return os.path.join(self.pool_directory, TRASH, self.id)

    @property
    def is_known(self) -> bool:
        """Return whether the record has a format that this version knows. Other parts never expire."""
        return self.record.get("format") == FORMAT

    def path_of(self, volume: str) -> str:
        """Return the path of a volume while it is in the trash."""
        return os.path.join(self.directory, VOLUMES, volume)

    def volumes(self) -> dict[str, int]:
        """Return the allocated bytes of the volumes that are in the trash, by name."""
        files = {}
        for name in _names_in(os.path.join(self.directory, VOLUMES)):
            with suppress(OSError):
                files[name] = os.lstat(self.path_of(name))
        _wait_for_old_names({os.path.join(self.pool_directory, name): file for name, file in files.items()})
        return {name: file.st_blocks * 512 for name, file in files.items()}


def _wait_for_old_names(files: Mapping[str, os.stat_result]) -> None:
    """Wait until the former paths of renamed files no longer lead to them, so that these names are free.

    A client of GlusterFS remembers the name of a file that another host has renamed, as long as it caches the file.
    """

    def is_stale(path: str) -> bool:
        try:
            return files[path].st_nlink == 1 and os.path.samestat(os.lstat(path), files[path])
        except OSError:
            return False

    for _attempt in range(_CACHE_ATTEMPTS):
        if not list(filter(is_stale, files)):
            return
        time.sleep(_CACHE_SECONDS)


def directory_of(host: Hypervisor, pool: Any) -> str:
    """Return the directory of a virStoragePool, or "" if it is not a pool of files on this machine."""
    xml = lookup_or_none(lambda _name: pool.XMLDesc(), "", NO_STORAGE_POOL) if host.is_local else None
    tree = parse_xml(xml or "<pool/>")
    return (tree.findtext("target/path") or "") if tree.get("type") in DIRECTORIES else ""


def pool_directories(host: Hypervisor) -> dict[str, str]:
    """Return the directories of all active pools of files, by the name of the pool."""
    pools = host.connection.listAllStoragePools(libvirt.VIR_CONNECT_LIST_STORAGE_POOLS_ACTIVE) if host.is_local else ()
    found = {pool.name(): directory_of(host, pool) for pool in pools}
    return {name: found[name] for name in sorted(found) if found[name]}


def read_parts(directories: Mapping[str, str]) -> list[Part]:
    """Return the parts in the trash of pools, the oldest first. Pools with the same directory count once."""
    unique = {_key(os.path.join(directory, TRASH)): pool for pool, directory in reversed(list(directories.items()))}
    parts = (part for key, pool in unique.items() if key for part in _parts_in(pool, directories[pool]))
    return sorted(parts, key=lambda part: (part.record["deleted"] if part.is_known else 0, part.id))


def _key(trash: str) -> tuple[int, int] | None:
    """Return the identity of a trash, or None if it does not exist. A link is not followed: QEMU may own the pool."""
    try:
        status = os.lstat(trash)
    except OSError:
        return None
    return (status.st_dev, status.st_ino) if stat.S_ISDIR(status.st_mode) else None


def _parts_in(pool: str, directory: str) -> Iterator[Part]:
    for name in filter(_ID.fullmatch, _names_in(os.path.join(directory, TRASH))):
        if _key(os.path.join(directory, TRASH, name)):
            yield read_part(name, pool, directory)


def read_part(entry_id: str, pool: str, directory: str) -> Part:
    """Return a part of an entry, whether it exists or not."""
    record = read_json(os.path.join(directory, TRASH, entry_id, RECORD))
    is_damaged = record.get("format") == FORMAT and not all(
        isinstance(record.get(key), kind) for key, kind in _RECORD_TYPES.items()
    )
    return Part(entry_id, pool, directory, {} if is_damaged else record)


_RECORD_TYPES: dict[str, Any] = {
    **dict.fromkeys(("kind", "name", "reason", "vm", "host"), str),
    **dict.fromkeys(("deleted", "expires"), (int, float)),
    **dict.fromkeys(("labels", "backing"), dict),
    "pools": list,
}


def read_json(path: str) -> dict[str, Any]:
    """Return the content of a record, or nothing if it is missing or damaged."""
    try:
        with open(path, "rb") as file:
            content = json.load(file)
    except (OSError, ValueError):
        return {}
    return content if isinstance(content, dict) else {}


def _names_in(directory: str) -> list[str]:
    try:
        return sorted(os.listdir(directory))
    except OSError:
        return []


def stamp(path: str) -> list[int] | None:
    """Return values that change with the content of a file but not with its name, or None if it does not exist."""
    try:
        status = os.stat(path)
    except OSError:
        return None
    return [status.st_size, status.st_mtime_ns]


def space_of(directory: str) -> tuple[int, int]:
    """Return the free bytes of a file system, and the bytes that should stay free. Reserved blocks do not count."""
    status = os.statvfs(directory)
    usable = status.f_blocks - status.f_bfree + status.f_bavail
    return status.f_bavail * status.f_frsize, usable * status.f_frsize * MIN_FREE_PERCENT // 100


def parts_beside(host: Hypervisor, directory: str) -> list[Part]:
    """Return the parts that take space from a directory, the oldest first. Pools can share a file system."""
    device = _device(directory)
    same = {pool: other for pool, other in pool_directories(host).items() if device and _device(other) == device}
    return [part for part in read_parts(same) if part.is_known]


def _device(directory: str) -> int | None:
    try:
        return os.stat(directory).st_dev
    except OSError:
        return None


def free_without_trash(host: Hypervisor, directory: str) -> int | None:
    """Return the free bytes of a directory after the trash was emptied, or None if there is nothing in it."""
    sizes = [size for part in parts_beside(host, directory) for size in part.volumes().values()]
    return space_of(directory)[0] + sum(sizes) if sizes else None


def is_writable(directory: str) -> bool:
    """Return whether this process can move files between the directory of a pool and its trash."""
    paths = filter(os.path.exists, [os.path.join(directory, TRASH)])
    return all(os.access(path, os.R_OK | os.W_OK | os.X_OK) for path in (directory, *paths))


def warn_without_trash(host: Hypervisor, reason: str) -> None:
    """Add a warning for a result of `why_no_trash`, because playbooks do not print plans."""
    if reason and host.trash_days and host.is_local:
        host.warnings.append(f"A deletion of this task cannot be undone: {reason}.")


def why_no_trash(host: Hypervisor, pool: str) -> str:
    """Return why files of a pool are deleted at once, or "" if they go to its trash."""
    found = host.pool(pool)
    directory = "" if found is None else directory_of(host, found)
    if not host.trash_days:
        return "trash_days is 0"
    if not host.is_local:
        return "the trash requires that the module runs on the hypervisor"
    if not directory:
        return f"pool {pool} has no trash, because it is not a pool of files"
    if not is_writable(directory):
        return f"the module cannot write to the trash in {directory}"
    free, reserve = space_of(directory)
    if free < reserve and (free_without_trash(host, directory) or free) < reserve:
        return f"pool {pool} has less than {MIN_FREE_PERCENT} % free, so it keeps no trash"
    return ""

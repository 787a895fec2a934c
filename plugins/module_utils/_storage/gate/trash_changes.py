# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of the gate that changes the trash: move files into it and back, and remove its entries."""

from __future__ import annotations

import json
import os
import shutil
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext, suppress
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..contents.state import try_refresh
from ..contents.trash import (
    DAY,
    DEFINITION,
    FORMAT,
    MIN_FREE_PERCENT,
    RECORD,
    TRASH,
    VOLUMES,
    Deletion,
    Part,
    directory_of,
    parts_beside,
    pool_directories,
    read_part,
    read_parts,
    space_of,
    stamp,
)
from ..usage.trash_use import TrashUse
from .gate_lock import trash_lock


@contextmanager
def _errors(problem: str, advice: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise KvmError(f"{problem} ({error.strerror}); {advice}.") from error


def write_record(
    host: Hypervisor, deletion: Deletion, pool: str, backing: Mapping[str, Sequence[str]], pools: Sequence[str] = ()
) -> Part:
    """Create the part of an entry in a pool, or extend that of an interrupted run.

    `backing` has the backing chain of each volume that is about to be moved. Their stamps show later whether the
    volume still has the same content. `pools` have the other parts.
    """
    directory = directory_of(host, host.require_active_pool(pool))
    make_room(host, pool)
    part, now = read_part(deletion.id, pool, directory), time.time()
    stamps = {name: {path: stamp(path) for path in paths} for name, paths in backing.items()}
    record = {
        "format": FORMAT,
        **{key: getattr(deletion, key) for key in ("kind", "name", "reason", "vm")},
        "labels": {**part.record.get("labels", {}), **deletion.labels},
        "pools": sorted({pool, *pools, *part.record.get("pools", ())}),
        "host": host.connection.getHostname(),
        "deleted": now,
        "expires": now + host.trash_days * DAY,
        "backing": {**stamps, **part.record.get("backing", {})},
    }
    with _errors(f"The trash of pool '{pool}' cannot be written", "correct this, or set 'trash_days: 0'"):
        _make_directories(part)
        _write(os.path.join(part.directory, RECORD), record)
    return Part(part.id, pool, directory, record)


def _make_directories(part: Part, attempts: int = 3) -> None:
    try:
        for directory in (os.path.dirname(part.directory), part.directory, os.path.join(part.directory, VOLUMES)):
            with suppress(FileExistsError):
                os.mkdir(directory, 0o700)
            if os.path.islink(directory):
                raise OSError(0, f"{directory} is a link")
    except FileNotFoundError:
        # Another run has just removed the empty trash.
        if attempts == 1:
            raise
        _make_directories(part, attempts - 1)


def _write(path: str, content: Mapping[str, Any]) -> None:
    """Replace a file atomically. Definitions contain passwords, so only the owner can read it."""
    with open(os.open(f"{path}.new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, 0o600), "wb") as file:
        file.write(json.dumps(content, indent=1).encode())
        file.flush()
        os.fsync(file.fileno())
    os.replace(f"{path}.new", path)


def write_definition(part: Part, definition: Mapping[str, Any]) -> None:
    """Store the definition of a deleted VM."""
    with _errors(f"The trash of pool '{part.pool}' cannot be written", "correct this, or set 'trash_days: 0'"):
        _write(os.path.join(part.directory, DEFINITION), definition)


def move_in(part: Part, volume: str) -> None:
    """Rename a volume into the trash, unless it was just moved as a volume of another pool with the same directory.

    The gate has checked that it is unused.
    """
    path = os.path.join(part.pool_directory, volume)
    with _errors(f"Volume '{part.pool}/{volume}' was not moved to the trash", "correct this, or set 'trash_days: 0'"):
        if not os.path.lexists(part.path_of(volume)):
            os.rename(path, part.path_of(volume))
        elif os.path.lexists(path):
            raise OSError(0, "its entry has a volume with this name")


def move_out(part: Part, volume: str) -> None:
    """Rename a volume back into its pool. Raise KvmError if its name is taken."""
    path = os.path.join(part.pool_directory, volume)
    if os.path.lexists(path):
        if not os.path.lexists(part.path_of(volume)):
            # Another host has restored it, such as the template of VMs on several hosts.
            return
        raise KvmError(f"Volume '{part.pool}/{volume}' was created by another process during this run; run it again.")
    with _errors(f"Volume '{part.pool}/{volume}' was not restored", "list the trash, and run the task again"):
        os.rename(part.path_of(volume), path)


def remove_parts(host: Hypervisor, parts: Sequence[Part]) -> None:
    """Delete parts with their files. Raise KvmError instead if an entry is or may be in use."""
    with trash_lock():
        use = TrashUse(host)
        for reason in filter(None, (use.why_kept(part.id) for part in parts)):
            raise KvmError(reason)
        for part in parts:
            _remove_part(part)


def forget_part(part: Part) -> None:
    """Delete a part after its volumes were restored. It stays if it still has one."""
    if not part.volumes():
        _remove_part(part)


def _remove_part(part: Part) -> None:
    """Delete a part with its files. The record goes last, so that the next run completes an interrupted removal."""
    with _errors(f"Entry {part.id} was not removed from the trash of pool '{part.pool}'", "run the task again"):
        for directory in (os.path.join(part.directory, VOLUMES), part.directory):
            # Another host may remove it at the same time.
            with suppress(FileNotFoundError):
                shutil.rmtree(directory)
    with suppress(OSError):
        os.rmdir(os.path.join(part.pool_directory, TRASH))


def make_room(host: Hypervisor, pool: str, need: int = 0, dry_run: bool = False) -> None:
    """Remove the oldest unused entries until a pool has its reserve, and `need` bytes if that is possible at all."""
    found = host.pool(pool) if host.is_local else None
    directory = "" if found is None else directory_of(host, found)
    if not (directory and os.path.isdir(directory)):
        return
    free, reserve = space_of(directory)
    if free >= max(reserve, need) or not parts_beside(host, directory):
        return
    with nullcontext() if dry_run else trash_lock():
        for part in _parts_to_give_up(host, TrashUse(host, for_plan=dry_run), directory, need):
            if not dry_run:
                _remove_part(part)
                # libvirt reports the free space as of the last refresh.
                with suppress(libvirt.libvirtError):
                    try_refresh(found)


def _parts_to_give_up(host: Hypervisor, use: TrashUse, directory: str, need: int) -> Iterator[Part]:
    """Yield the parts that `make_room` removes. Add a warning for each, and for older ones that must stay."""
    parts = parts_beside(host, directory)
    free, reserve = space_of(directory)
    removable = sum(sum(part.volumes().values()) for part in parts if not use.why_kept(part.id))
    if need > free + removable:
        host.warnings += filter(None, (use.why_kept(part.id) for part in parts))
        need = 0
    reason = "a new volume needs the room" if need > reserve else f"less than {MIN_FREE_PERCENT} % are free"
    for part in parts:
        if free >= max(need, reserve):
            break
        if use.keeps(part.id):
            continue
        # Some file systems report the new free space with a delay.
        free += sum(part.volumes().values())
        what = f"{part.record['kind']} {part.record['name']}"
        host.warnings.append(f"The trash of pool '{part.pool}' gives up {what} early, because {reason}.")
        yield part


def tidy(host: Hypervisor, dry_run: bool = False) -> None:
    """Remove expired entries, and the oldest ones of pools that are almost full. Entries in use stay."""
    parts = read_parts(pool_directories(host))
    remove_expired(host, parts, dry_run)
    for pool in dict.fromkeys(part.pool for part in parts):
        make_room(host, pool, dry_run=dry_run)


def remove_expired(host: Hypervisor, parts: Sequence[Part], dry_run: bool) -> None:
    """Remove those of the parts that have expired. Add a warning for each that must stay."""
    expired = list(filter(_has_expired, parts))
    with trash_lock() if expired and not dry_run else nullcontext():
        use = TrashUse(host, for_plan=dry_run)
        for part in expired:
            if not use.keeps(part.id) and not dry_run:
                _remove_part(part)


def _has_expired(part: Part) -> bool:
    if part.is_known:
        return bool(part.record["expires"] <= time.time())
    # A run was killed before it wrote the record.
    is_empty = not (part.record or part.volumes() or os.path.exists(os.path.join(part.directory, DEFINITION)))
    return is_empty and (stamp(part.directory) or [0, 0])[1] / 1e9 + DAY <= time.time()

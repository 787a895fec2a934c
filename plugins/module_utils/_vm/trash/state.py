# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entries in the trash of all pools of a host."""

from __future__ import annotations

import os
import tempfile
import time
import zlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._storage.contents.trash import DEFINITION, TRASH, Part, pool_directories, read_json, read_parts
from ..current.definition import Definition

UNKNOWN = "unknown"


@dataclass(frozen=True)
class Entry:
    """What one deletion has moved to the trash. `volumes` has the part, the name, and the bytes of each file."""

    id: str
    parts: Sequence[Part]
    volumes: Sequence[tuple[Part, str, int]]

    @property
    def record(self) -> Mapping[str, Any]:
        """Return the record of the deletion. It has no details if it is damaged, or from a later version."""
        known = (part.record for part in self.parts if part.is_known)
        return next(known, {"kind": UNKNOWN, "name": self.id, "vm": "", "labels": {}})

    @property
    def kind(self) -> str:
        """Return vm, template, volume, or unknown."""
        return str(self.record["kind"])

    @property
    def name(self) -> str:
        """Return the name of the VM or the volume, or "name:version" of the template."""
        return str(self.record["name"])

    @property
    def label(self) -> str:
        """Return the beginning of a message about the entry."""
        return f"{'VM' if self.kind == 'vm' else self.kind.capitalize()} '{self.name}'"

    def origin(self) -> list[str]:
        """Return what tells the entry from others with its name."""
        record = self.record
        uuid = [f"UUID {record['labels']['uuid']}"] if "uuid" in record["labels"] else []
        return [*uuid, f"deleted {_time(record['deleted'])} on {record['host']}"] if "host" in record else []

    def missing_pools(self) -> list[str]:
        """Return the pools whose part was not found."""
        return sorted(
            {pool for part in self.parts for pool in part.record["pools"]} - {part.pool for part in self.parts}
        )

    def facts(self) -> dict[str, Any]:
        """Return the entry for the result of the module."""
        record = self.record
        return {
            "id": self.id,
            **{key: record.get(key) or None for key in ("kind", "name", "vm", "reason", "host")},
            **{key: _time(record[key]) if key in record else None for key in ("deleted", "expires")},
            **{key: record["labels"][key] for key in ("uuid", "fleet", "project", "tags") if key in record["labels"]},
            "size": sum(size for _part, _name, size in self.volumes),
            "pools": [part.pool for part in self.parts],
            "volumes": [f"{part.pool}/{name}" for part, name, _size in self.volumes],
        }

    def definition(self) -> Definition | None:
        """Return the definition of a VM, or None if no part has it. Raise ValidationError if it cannot be used."""
        path = next(filter(os.path.exists, (os.path.join(part.directory, DEFINITION) for part in self.parts)), None)
        if path is None:
            return None
        try:
            if not _is_own_file(path):
                raise ValidationError(f"VM '{self.name}': {path} was written by another user; run the task as root.")
            return Definition.from_json(read_json(path))
        except ValidationError:
            raise
        except (KvmError, OSError, KeyError, TypeError, ValueError, SyntaxError, zlib.error) as error:
            raise ValidationError(
                f"VM '{self.name}': {path} is damaged or unreadable; move the files from the directory 'volumes' next "
                "to it back to their pool, and attach them to a new VM."
            ) from error


def _time(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def _is_own_file(path: str) -> bool:
    """Return whether root or this user has written a file. QEMU often owns the pool, and must not define VMs."""
    owner = os.stat(path).st_uid
    if owner in (0, os.geteuid()):
        return True
    # NFS may map root to another user.
    with tempfile.TemporaryFile(dir=os.path.dirname(path)) as own:
        return os.fstat(own.fileno()).st_uid == owner


def read_entries(host: Hypervisor) -> list[Entry]:
    """Return the entries of all active pools, the oldest first. Raise KvmError if a trash cannot be read."""
    directories = pool_directories(host)
    for pool, trash in ((pool, os.path.join(directory, TRASH)) for pool, directory in directories.items()):
        if os.path.exists(trash) and not os.access(trash, os.R_OK | os.X_OK):
            raise KvmError(f"The trash of pool '{pool}' cannot be read; run the task as root (become: true).")
    parts: dict[str, list[Part]] = {}
    for part in read_parts(directories):
        parts.setdefault(part.id, []).append(part)
    return [
        Entry(entry_id, found, [(part, name, size) for part in found for name, size in part.volumes().items()])
        for entry_id, found in parts.items()
    ]

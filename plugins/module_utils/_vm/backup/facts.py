# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups in the results of modules."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timezone
from typing import Any

from ..._core.text import printable
from .manifest import Manifest, SavedDisk
from .store import History, histories_in


def named_histories(target: str, names: Sequence[str] | None, uuids: Sequence[str] = ()) -> list[History]:
    """Return the histories with backups of the VMs with these names or UUIDs, or of all VMs."""
    histories, wanted = histories_in(target), {*(names or ()), *uuids}
    found = [item for item in histories if (names is None or not wanted.isdisjoint((item.vm, item.uuid))) and item.ids]
    return found or [item for item in histories if names and item.ids and item.last_name in wanted]


def backup_facts(history: History, backup: str) -> dict[str, Any]:
    """Return one backup. If its manifest cannot be read, only the problem is known."""
    manifest = history.manifests.get(backup)
    known = {"id": backup, "problem": history.problem(backup) or None, "protected": history.is_protected(backup)}
    return {**known, **(_details(manifest) if manifest else {})}


def _details(manifest: Manifest) -> dict[str, Any]:
    return {
        "created": manifest.created,
        "host": printable(manifest.host),
        "consistency": manifest.consistency,
        "size": sum(file.size for file in manifest.files.values()),
        "disks": [_disk_facts(disk) for disk in manifest.disks],
        "excluded_disks": list(manifest.excluded),
    }


def _disk_facts(disk: SavedDisk) -> dict[str, Any]:
    return {
        **{key: getattr(disk, key) for key in ("name", "target", "capacity", "bytes_read")},
        "mode": "incremental" if disk.parent else "full",
        "parent": disk.parent and disk.parent.backup,
        "reason": disk.reason or None,
        "secret": disk.secret or None,
    }


def _labels(manifest: Manifest) -> dict[str, Any]:
    texts = {key: printable(getattr(manifest, key)) or None for key in ("host", "fleet", "project")}
    return {**texts, "tags": list(map(printable, manifest.tags))}


def history_facts(history: History, with_backups: bool = True) -> dict[str, Any]:
    """Return a VM with its last good backup, and the age of that in seconds."""
    last = history.last_good()
    return {
        "name": printable(history.last_name),
        "uuid": history.uuid,
        "directory": history.directory,
        "last_good": last and last.id,
        "age": last and max(int((datetime.now(timezone.utc) - last.time).total_seconds()), 0),
        "ids": history.ids,
        **(_labels(last) if last else {}),
        **({"backups": [backup_facts(history, backup) for backup in history.ids]} if with_backups else {}),
    }

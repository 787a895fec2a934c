# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The journal of a VM: the volumes of operations in progress.

An operation lists its volumes before it changes anything, and removes them from the list at the end. If it is
interrupted, the next run finds them and completes or undoes the operation, see recovery.py. The journal is part of the
metadata of the VM, so it is available to all control nodes, and is deleted with the VM.

To make a new operation safe against interruptions, add a constant, write the volumes with `with_volumes` and
`SetMetadata`, and handle them in recovery.py. If only the module of the operation can complete it, recovery.py must
refuse the changes that are unsafe until then.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import urlsplit

from .._core.errors import ValidationError

# The VM has no disks until all of its volumes are complete.
CREATE = "create"
# The volumes are complete but not attached yet, or detached but not deleted yet.
UPDATE = "update"
# The volumes are deleted before the VM itself.
DELETE = "delete"
# A disk is copied to another volume.
MOVE = "move"
# A disk is copied to a volume on another host. The VM also has the metadata field `migration`.
MIGRATE = "migrate"
# Volumes that a snapshot or its deletion may leave. An image stays here as long as several others are based on it.
SNAPSHOT = "snapshot"

Entry = Mapping[str, Any]


def entries_of(record: Mapping[str, Any], operation: str) -> list[Entry]:
    """Return the entries of an operation in the metadata of a VM."""
    return [entry for entry in record.get("journal") or () if entry["operation"] == operation]


def volumes_of(record: Mapping[str, Any], operation: str) -> list[str]:
    """Return the volumes ("pool/name") of an operation in the metadata of a VM."""
    return sorted(entry["volume"] for entry in entries_of(record, operation))


def with_volumes(record: Mapping[str, Any], operation: str, volume_refs: Iterable[str]) -> list[Entry] | None:
    """Return the journal in the metadata of a VM, with these volumes for an operation instead of the current ones."""
    others = [entry for entry in record.get("journal") or () if entry["operation"] != operation]
    return [*others, *({"operation": operation, "volume": volume_ref} for volume_ref in volume_refs)] or None


def is_incomplete(record: Mapping[str, Any]) -> bool:
    """Return whether a VM was not completely created, or not completely deleted."""
    return any(entry["operation"] in (CREATE, DELETE) for entry in record.get("journal") or ())


def is_leaving(record: Mapping[str, Any], hostname: str) -> bool:
    """Return whether a migration of a VM from this host has begun, and is neither complete nor undone."""
    return bool(record.get("migration", {}).get("source") == hostname)


def destination_of(record: Mapping[str, Any]) -> str:
    """Return the host that a VM is being migrated to."""
    uri: str = record["migration"]["destination"]
    return urlsplit(uri).hostname or uri


def check_not_migrating(vm: str, record: Mapping[str, Any]) -> None:
    """Raise ValidationError if a migration of a VM has begun, and is neither complete nor undone."""
    if migration := record.get("migration"):
        raise ValidationError(
            f"VM '{vm}' has an interrupted migration; run kvm_migrate for it on {migration['source']} first, with "
            f"destination {destination_of(record)}."
        )

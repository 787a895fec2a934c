# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The journal of a VM: the volumes of operations in progress.

An operation lists its volumes before it changes anything, and removes them from the list at the end. If it is
interrupted, the next run finds them and completes or undoes the operation, see recovery.py. The journal is part of the
metadata of the VM, so it is available to all control nodes, and is deleted with the VM.

Until then, other operations refuse the VM (`check_idle`), because the entries would no longer mean the same afterwards.

To make a new operation safe against interruptions, add a constant and an entry in `_ADVICE`, write the volumes with
`with_volumes` and `SetMetadata`, call `check_idle` in its plan, and complete or undo its entries there.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import host_of
from .state import VmState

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
# The VM has its new name, but its snapshots may not. This is the metadata field `rename`, without volumes.
RENAME = "rename"

_RUN_VM = "run kvm_vm or kvm_fleet for it first"
_ADVICE = {
    CREATE: f"is incomplete, because its creation was interrupted; {_RUN_VM}",
    DELETE: f"is incomplete, because its deletion was interrupted; {_RUN_VM}",
    UPDATE: f"has an interrupted update; {_RUN_VM}",
    RENAME: f"has an interrupted rename; {_RUN_VM}",
    MOVE: "has an interrupted disk move; run kvm_migrate with move_disks for it first",
    MIGRATE: "has an interrupted migration; run kvm_migrate for it on {source} first, with destination {destination}",
    SNAPSHOT: "has an interrupted change of its snapshots; run this task of kvm_snapshot again first",
}

Entry = Mapping[str, Any]


def entries_of(record: Mapping[str, Any], operation: str) -> list[Entry]:
    """Return the entries of an operation in the metadata of a VM."""
    return [entry for entry in record.get("journal") or () if entry["operation"] == operation]


def volumes_of(record: Mapping[str, Any], operation: str) -> list[str]:
    """Return the volumes ("pool/name") of an operation in the metadata of a VM."""
    return sorted(entry["volume"] for entry in entries_of(record, operation))


def with_volumes(
    record: Mapping[str, Any], operation: str, volume_refs: Iterable[str], **more: Any
) -> list[Entry] | None:
    """Return the journal in the metadata of a VM, with these volumes for an operation instead of the current ones."""
    others = [entry for entry in record.get("journal") or () if entry["operation"] != operation]
    return [*others, *({"operation": operation, "volume": volume_ref, **more} for volume_ref in volume_refs)] or None


def trash_id(record: Mapping[str, Any]) -> str:
    """Return the entry in the trash that an interrupted deletion has begun, or ""."""
    return next((entry["trash"] for entry in entries_of(record, DELETE) if entry.get("trash")), "")


def is_incomplete(record: Mapping[str, Any]) -> bool:
    """Return whether a VM was not completely created, or not completely deleted."""
    return any(entry["operation"] in (CREATE, DELETE) for entry in record.get("journal") or ())


def is_leaving(record: Mapping[str, Any], hostname: str) -> bool:
    """Return whether a migration of a VM from this host has begun, and is neither complete nor undone."""
    return bool(record.get("migration", {}).get("source") == hostname)


def destination_of(record: Mapping[str, Any]) -> str:
    """Return the host that a VM is being migrated to, or ""."""
    return host_of(record.get("migration", {}).get("destination", ""))


def interrupted_operations(state: VmState) -> set[str]:
    """Return the operations of a VM that have begun, and are neither complete nor undone."""
    found = {entry["operation"] for entry in state.record.get("journal") or ()} - {SNAPSHOT}
    if state.record.get("migration"):
        found.add(MIGRATE)
    if state.record.get(RENAME, {}).get("name") == state.name:
        found.add(RENAME)
    # Backing images can stay in the journal after a complete operation, but not the images that the VM writes to.
    trees = [tree for tree in (state.config, state.live) if tree is not None]
    sources = (node for tree in trees for node in tree.iterfind("devices/disk/source"))
    attached = {node.get("volume") or node.get("file", "").rpartition("/")[2] for node in sources}
    if any(volume_ref.partition("/")[2] in attached for volume_ref in volumes_of(state.record, SNAPSHOT)):
        found.add(SNAPSHOT)
    return found


def check_idle(state: VmState, *allowed: str) -> None:
    """Raise ValidationError if a VM has an interrupted operation other than the allowed ones."""
    operations = sorted(interrupted_operations(state).difference(allowed))
    if operations:
        source = state.record.get("migration", {}).get("source")
        advice = _ADVICE[operations[0]].format(source=source, destination=destination_of(state.record))
        raise ValidationError(f"VM '{state.name}' {advice}.")

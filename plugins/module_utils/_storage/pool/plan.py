# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan for a storage pool: the changes from its current to its desired state."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.errors import ValidationError
from ..._core.plan import Change, Plan
from ..._libvirt.changes import MakePersistent, SetAutostart, Start, Stop, Undefine
from ..._libvirt.pool_types import POOL_TYPES
from ..._xml.fields import PropertyChange
from .changes import DefinePool, EditPool
from .defaults import new_source, new_target, plan_build
from .definition import PoolSource, PoolTarget
from .spec import PoolSpec
from .state import POOLS, PoolState
from .validation import check_edits, check_new, check_target, check_type

# Changes of these do not move any volume.
_PERMISSIONS = frozenset({"mode", "owner", "group"})


def plan_pool(
    spec: PoolSpec, current: PoolState | None, others: Sequence[PoolState] = (), users: Sequence[str] = ()
) -> Plan:
    """Return the plan of one pool.

    `others` are the other pools of the host, and `users` the VMs that have disks in this pool.
    """
    if spec.state == "absent":
        return Plan(spec.name, _plan_delete(spec, current, users))
    if current is None:
        check_new(spec)
        check_target(spec, others)
        return Plan(spec.name, _plan_create(spec))
    check_type(spec, current)
    edits = definition_changes(spec, current)
    check_edits(spec, current, edits)
    if any(edit.field == "target" for edit in edits):
        check_target(spec, others)
    if current.active and users and not _is_safe_while_used(current, edits):
        raise ValidationError(
            f"Pool '{spec.name}': {_fields(edits)} cannot be changed while VMs have disks in it ({', '.join(users)}); "
            "move or remove them first."
        )
    return Plan(spec.name, _plan_update(spec, current, edits))


def definition_changes(spec: PoolSpec, current: PoolState) -> list[PropertyChange]:
    """Return the required changes to the definition of a pool."""
    return PoolSource.differences(current.tree, spec.source) + PoolTarget.differences(current.tree, spec.target)


def _is_safe_while_used(current: PoolState, edits: Sequence[PropertyChange]) -> bool:
    """Return whether a pool can be stopped while VMs use it. Only a directory that is not mounted stays available."""
    return current.pool_type == "dir" and {edit.field for edit in edits} <= _PERMISSIONS


def _fields(edits: Sequence[PropertyChange]) -> str:
    return " and ".join(sorted({edit.field for edit in edits}))


def _plan_delete(spec: PoolSpec, current: PoolState | None, users: Sequence[str]) -> list[Change]:
    if current is None:
        return []
    if users:
        raise ValidationError(
            f"Pool '{spec.name}' cannot be removed: VMs refer to it by name ({', '.join(users)}); remove or change "
            "them first."
        )
    stop: list[Change] = [Stop(POOLS, spec.name, before_undefine=True)] if current.active else []
    return stop + ([Undefine(POOLS, spec.name)] if current.persistent else [])


def _plan_create(spec: PoolSpec) -> list[Change]:
    """Return the changes that create a pool. Autostart defaults to true for a pool that is started."""
    pool_type = spec.new_type
    source, target = new_source(spec, pool_type), new_target(spec, pool_type)
    changes: list[Change] = [DefinePool(spec.name, pool_type.name, target, source)]
    if spec.state == "active":
        changes += _plan_start(spec, pool_type.name, source)
    autostart = spec.state == "active" if spec.autostart is None else spec.autostart
    return changes + ([SetAutostart(POOLS, spec.name, True)] if autostart else [])


def _plan_start(spec: PoolSpec, pool_type: str, source: Mapping[str, Any]) -> list[Change]:
    return [*plan_build(spec, POOL_TYPES.get(pool_type), source), Start(POOLS, spec.name)]


def _plan_update(spec: PoolSpec, current: PoolState, edits: Sequence[PropertyChange]) -> list[Change]:
    """Return the changes to an existing pool. A new definition only applies to an active pool after a restart."""
    stop = current.active and (bool(edits) or spec.state == "inactive")
    start = spec.state == "active" or (spec.state == "present" and current.active)
    changes: list[Change] = [] if current.persistent else [MakePersistent(POOLS, spec.name)]
    changes += [Stop(POOLS, spec.name)] if stop else []
    changes += [EditPool(spec.name, tuple(edits), spec.source, spec.target)] if edits else []
    if start and (stop or not current.active):
        changes += _plan_start(spec, current.pool_type, {**current.source, **spec.source})
    if spec.autostart is not None and spec.autostart != current.autostart:
        changes.append(SetAutostart(POOLS, spec.name, spec.autostart))
    return changes

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validation of pool options against the pool type and the existing pool."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.errors import ValidationError
from ..._libvirt.pool_types import AUTO_FORMATS, POOL_TYPES, PoolType, option_names
from ..._xml.fields import PropertyChange
from .defaults import fixed_target
from .spec import PoolSpec
from .state import PoolState


def check_new(spec: PoolSpec) -> None:
    """Raise ValidationError if options for a new pool are missing or not supported by its type."""
    pool_type = spec.new_type
    if pool_type.directory and not spec.target.get("target"):
        raise ValidationError(f"Pool '{spec.name}' does not exist; set 'target' to the directory to create it in.")
    missing = [name for name in pool_type.required if not spec.source.get(name)]
    if missing:
        raise ValidationError(
            f"Pool '{spec.name}': type {pool_type.name} requires {option_names(missing)} in 'source'."
        )
    default_target = {"target"} if spec.target.get("target") == fixed_target(spec, pool_type) else set()
    check_supported(spec, pool_type, spec.given_options("source"), spec.given_options("target") - default_target)


def check_type(spec: PoolSpec, current: PoolState) -> None:
    """Raise ValidationError if the type of an existing pool would change."""
    if spec.pool_type and spec.pool_type != current.pool_type:
        raise ValidationError(
            f"Pool '{spec.name}' is of type {current.pool_type}, which cannot be changed to {spec.pool_type}; remove "
            "the pool (state absent keeps its files) and create it again."
        )


def check_edits(spec: PoolSpec, current: PoolState, edits: Sequence[PropertyChange]) -> None:
    """Raise ValidationError for changes that the pool type does not support."""
    pool_type = POOL_TYPES.get(current.pool_type)
    if pool_type is None:
        return
    changed = {edit.field.partition(".")[0] for edit in edits}
    check_supported(spec, pool_type, changed & set(spec.source), changed & set(spec.target))
    for edit in edits:
        new_devices = edit.field == "format" and "devices" in changed
        if edit.field in pool_type.immutable and not new_devices and not _is_unspecified(edit.before):
            raise ValidationError(f"Pool '{spec.name}': {edit.field} cannot be changed: {_IMMUTABLE[edit.field]}.")


def check_supported(spec: PoolSpec, pool_type: PoolType, source: set[str], target: set[str]) -> None:
    """Raise ValidationError for options and values that the pool type does not support."""
    unsupported = sorted(source - set(pool_type.source_options)) + sorted(target - set(pool_type.target_options))
    if unsupported == ["target"] and pool_type.fixed_target:
        raise ValidationError(
            f"Pool '{spec.name}': target is not supported for type {pool_type.name}, because libvirt derives it from "
            "the name in 'source'; remove target."
        )
    if unsupported:
        raise ValidationError(
            f"Pool '{spec.name}': type {pool_type.name} does not support {option_names(unsupported)}; remove it."
        )
    if "format" in source:
        _check_format(spec, pool_type)
    for name in sorted({"hosts", "devices"} & source - set(pool_type.multi_valued)):
        if len(spec.source[name] or ()) > 1:
            raise ValidationError(f"Pool '{spec.name}': {name} must have a single entry for type {pool_type.name}.")


def _check_format(spec: PoolSpec, pool_type: PoolType) -> None:
    source_format = spec.source["format"]
    if source_format not in pool_type.formats:
        raise ValidationError(
            f"Pool '{spec.name}': format {source_format} is not supported for type {pool_type.name}; use one of "
            f"{', '.join(pool_type.formats)}."
        )


# Reasons and solutions for properties that cannot be changed.
_IMMUTABLE: Mapping[str, str] = {
    "format": "existing devices are not reformatted; remove the option, or use another device",
    "devices": "libvirt cannot add or remove devices; use the LVM tools, and remove the option",
    "adapter.type": "remove the pool (state absent) and create it again",
}


def _is_unspecified(value: Any) -> bool:
    return value is None or value in AUTO_FORMATS


def check_target(spec: PoolSpec, others: Sequence[PoolState]) -> None:
    """Raise ValidationError if another pool uses the same directory."""
    owner = next((other.name for other in others if _directory(other) == spec.target.get("target")), None)
    if owner and spec.target.get("target"):
        raise ValidationError(
            f"Pool '{spec.name}': the target is already used by pool '{owner}'; use another directory."
        )


def _directory(pool: PoolState) -> str | None:
    """Return the directory of a pool, or None if pools of its type can share one."""
    pool_type = POOL_TYPES.get(pool.pool_type)
    return None if pool_type is not None and not pool_type.directory else pool.target.get("target")

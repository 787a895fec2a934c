# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Defaults and build steps of new storage pools."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.plan import Change
from ..._libvirt.pool_types import AUTO_FORMATS, NO_OVERWRITE, PoolType, option_names
from .changes import BuildPool
from .spec import PoolSpec


def new_source(spec: PoolSpec, pool_type: PoolType) -> dict[str, Any]:
    """Return the source of a new pool. The name of a volume group or ZFS pool defaults to that of the pool."""
    source = {name: value for name, value in spec.source.items() if value is not None}
    return {"name": spec.name, **source} if pool_type.fixed_target else source


def new_target(spec: PoolSpec, pool_type: PoolType) -> dict[str, Any]:
    """Return the target of a new pool."""
    if pool_type.fixed_target:
        return {"target": fixed_target(spec, pool_type)}
    return {**({"target": pool_type.device_directory} if pool_type.device_directory else {}), **spec.target}


def fixed_target(spec: PoolSpec, pool_type: PoolType) -> str | None:
    """Return the target that libvirt always uses for a pool of this type, or None if the target can be chosen."""
    name = spec.source.get("name") or spec.name
    return pool_type.device_directory.format(name=name) if pool_type.fixed_target else None


def plan_build(spec: PoolSpec, pool_type: PoolType | None, source: Mapping[str, Any]) -> list[Change]:
    """Return the changes that build a pool before it is started.

    A missing directory is created unless `build` is false. Devices are only formatted if `build` is true.
    """
    if pool_type is None or spec.build is False:
        return []
    if spec.build and pool_type.build_result:
        return [BuildPool(spec.name, NO_OVERWRITE, _build_description(spec, pool_type, source))]
    if spec.build and not pool_type.directory:
        raise ValidationError(f"Pool '{spec.name}': build is not supported for type {pool_type.name}; remove build.")
    return [BuildPool(spec.name)] if pool_type.directory else []


def _build_description(spec: PoolSpec, pool_type: PoolType, source: Mapping[str, Any]) -> str:
    missing = [
        name
        for name in ("devices", "format")
        if f"{{{name}}}" in pool_type.build_result and _is_unspecified(source.get(name))
    ]
    if missing:
        raise ValidationError(
            f"Pool '{spec.name}': build requires {option_names(missing)} in 'source' for type {pool_type.name}; set "
            "it, or remove build."
        )
    created = pool_type.build_result.format(format=source.get("format"), devices=", ".join(source["devices"]))
    return f"create {'directory and ' if pool_type.directory else ''}{created} if empty"


def _is_unspecified(value: Any) -> bool:
    return not value or value in AUTO_FORMATS

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Support for volumes in each pool type. Pools of unknown types are not checked."""

from __future__ import annotations

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._libvirt.pool_types import POOL_TYPES, PoolType
from .state import pool_tree


def type_of_pool(host: Hypervisor, pool: str) -> PoolType | None:
    """Return the type of an active or assumed pool, or None if it is unknown."""
    name = host.cached(f"type of pool {pool}", lambda: pool_tree(host, pool).get("type"))
    return POOL_TYPES.get(name)


def check_volume_support(label: str, pool: str, pool_type: PoolType | None, image_format: str) -> None:
    """Raise ValidationError if a new volume is not supported in a pool. `label` names the volume in the message."""
    if pool_type is None:
        return
    if pool_type.create_hint:
        raise ValidationError(
            f"{label} cannot be created: libvirt cannot create volumes in pool '{pool}' of type {pool_type.name}; "
            f"{pool_type.create_hint}."
        )
    if pool_type.raw and image_format != "raw":
        raise ValidationError(
            f"{label} cannot be {image_format}: pool '{pool}' of type {pool_type.name} only supports raw volumes; set "
            "'format: raw', or use a pool of files."
        )


def check_resize_support(label: str, pool: str, pool_type: PoolType | None) -> None:
    """Raise ValidationError if libvirt cannot resize volumes in a pool. `label` names the volume in the message."""
    if pool_type and pool_type.resize_hint:
        raise ValidationError(
            f"{label} cannot be resized: libvirt does not support it in pool '{pool}' of type {pool_type.name}; "
            f"{pool_type.resize_hint}, or keep the current size."
        )


def default_format(pool_type: PoolType | None) -> str:
    """Return the default format of new volumes."""
    return "raw" if pool_type and pool_type.raw else "qcow2"


def initial_allocation(host: Hypervisor, pool: str) -> int | None:
    """Return the initial allocation of a new volume in bytes, or None for its full capacity.

    Logical volumes need their full capacity. With less, libvirt creates a snapshot, which fails when it is full.
    """
    pool_type = type_of_pool(host, pool)
    return None if pool_type and pool_type.preallocated else 0

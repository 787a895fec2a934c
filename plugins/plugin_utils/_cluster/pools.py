# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Storage pools of a cluster as defined in an inventory: shared pools, and the pool for each role."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils._core.errors import ValidationError
from .._variables.entries import check_entries, with_known_choices

ROLES = ("images", "templates", "iso", "backup")
# Options that only exist in inventories.
_INVENTORY_OPTIONS = ("shared", "role", "read_only")

Pool = Mapping[str, Any]


def storage_layout(pools: Sequence[Pool]) -> dict[str, Any]:
    """Return the pools in groups; raise ValidationError if an entry is invalid.

    `pools` contains all pools in the format of kvm_pool, `shared` the pools that hosts share, `checked` the shared
    pools to compare between hosts in the format of kvm_pool_check, and `roles` the name of the first pool of each role.
    """
    _check_all(pools)
    pools = with_known_choices("pool", pools)
    shared = [pool for pool in pools if _flag(pool, "shared")]
    roles = {pool["role"]: pool["name"] for pool in reversed(pools) if pool.get("role") and not _is_absent(pool)}
    return {
        "pools": [{key: pool[key] for key in pool if key not in _INVENTORY_OPTIONS} for pool in pools],
        "shared": shared,
        "checked": [
            {"name": pool["name"], "read_only": _flag(pool, "read_only")}
            for pool in shared
            if pool.get("state") in (None, "active")
        ],
        "roles": roles,
    }


def takes_disks(pool: Pool) -> bool:
    """Return whether a pool is meant for new disks of VMs."""
    return not _flag(pool, "read_only") and pool.get("role") not in ("iso", "backup")


def _flag(pool: Pool, option: str) -> bool:
    try:
        return bool(boolean(pool.get(option) or False))
    except TypeError:
        raise ValidationError(
            f"Pool '{pool['name']}': {option} is '{pool[option]}'; set it to true or false."
        ) from None


def _is_absent(pool: Pool) -> bool:
    return pool.get("state") == "absent"


def _check_all(pools: Sequence[Pool]) -> None:
    check_entries("pool", pools)
    names: set[str] = set()
    for pool in pools:
        _check(pool)
        if pool["name"] in names:
            raise ValidationError(f"Pool '{pool['name']}' is defined twice; remove one of the entries.")
        names.add(pool["name"])


def _check(pool: Pool) -> None:
    for option in ("shared", "read_only"):
        _flag(pool, option)
    role = pool.get("role")
    if role is not None and role not in ROLES:
        raise ValidationError(
            f"Pool '{pool['name']}': role '{role}' is not supported; use {', '.join(ROLES[:-1])} or {ROLES[-1]}."
        )

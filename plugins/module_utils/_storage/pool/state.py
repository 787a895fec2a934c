# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Current state of storage pools, as plain data and as module options."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.units import MIB, format_size
from ..._libvirt.objects import ObjectType, inactive_xml
from ..._libvirt.pool_types import POOL_TYPES
from ..._xml.xml import parse_xml
from .definition import PoolSource, PoolTarget

POOLS = ObjectType(
    "pool",
    Hypervisor.pool,
    lambda host, xml: host.connection.storagePoolDefineXML(xml, 0),
    remainder=" (its volumes stay)",
)


@dataclass(frozen=True)
class PoolState:
    """Current state of a pool. Sizes are in bytes, and 0 if the pool is not active."""

    name: str
    tree: Any
    active: bool
    persistent: bool = True
    autostart: bool = False
    capacity: int = 0
    allocation: int = 0
    available: int = 0

    @property
    def pool_type(self) -> str:
        """Return the libvirt name of the pool type."""
        return str(self.tree.get("type"))

    @property
    def target(self) -> dict[str, Any]:
        return PoolTarget.read(self.tree)

    @property
    def source(self) -> dict[str, Any]:
        return PoolSource.read(self.tree)


def pool_state(pool: Any) -> PoolState:
    """Return the state of a virStoragePool."""
    active = bool(pool.isActive())
    _state, capacity, allocation, available = pool.info() if active else (0, 0, 0, 0)
    return PoolState(
        name=pool.name(),
        tree=parse_xml(inactive_xml(pool)),
        active=active,
        persistent=bool(pool.isPersistent()),
        autostart=bool(pool.autostart()),
        capacity=capacity,
        allocation=allocation,
        available=available,
    )


def read_pool(host: Hypervisor, name: str) -> PoolState | None:
    """Return the state of a pool, or None if it does not exist."""
    pool = host.pool(name)
    return None if pool is None else pool_state(pool)


def other_pools(host: Hypervisor, name: str) -> list[PoolState]:
    """Return the state of all pools except the named one."""
    return [pool_state(pool) for pool in host.connection.listAllStoragePools() if pool.name() != name]


def pool_facts(state: PoolState | None, name: str) -> dict[str, Any]:
    """Return a pool as module options, with its UUID and its sizes in bytes."""
    if state is None:
        return {"name": name, "state": "absent"}
    source = PoolSource.facts(state.tree)
    return {
        "name": state.name,
        "type": state.pool_type,
        **PoolTarget.display_value(state.target),
        **({"source": source} if source else {}),
        "state": "active" if state.active else "inactive",
        "autostart": state.autostart,
        "uuid": state.tree.findtext("uuid"),
        "capacity": state.capacity,
        "allocation": state.allocation,
        "available": state.available,
    }


def usage_warnings(facts: Mapping[str, Any], limit: int | None) -> list[str]:
    """Return a warning if the usage of an active pool exceeds a percentage.

    All space that is not available counts as used, because other pools may share the file system.
    """
    pool_type, capacity = POOL_TYPES.get(facts.get("type", "")), facts.get("capacity")
    if limit is None or not capacity or (pool_type and not pool_type.reports_usage):
        return []
    used, free = 100 * (1 - facts["available"] / capacity), facts["available"] // MIB * MIB
    if used <= limit:
        return []
    return [f"{used:.0f} % of the pool is in use, more than {limit} %; {format_size(free)} free."]

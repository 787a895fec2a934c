# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Storage pools as a resource for `converge`."""

from __future__ import annotations

from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Plan, Resource
from ..contents.state import refresh
from ..usage.users import pool_in_use_by, pool_referrers
from .backends import require_backend
from .plan import definition_changes, plan_pool
from .spec import PoolSpec
from .state import PoolState, other_pools, pool_facts, read_pool


def _plan(host: Hypervisor, spec: PoolSpec) -> Plan:
    pool = host.pool(spec.name)
    if spec.refresh and pool is not None and pool.isActive():
        # A refresh does not change the pool, only what libvirt reports, so it is part of reading the state.
        refresh(pool)
        host.refreshed.add(spec.name)
    current = read_pool(host, spec.name)
    if current is None and spec.state != "absent":
        require_backend(host, spec.name, spec.new_type.name)
    return plan_pool(spec, current, other_pools(host, spec.name), _users(host, spec, current))


def _users(host: Hypervisor, spec: PoolSpec, current: PoolState | None) -> list[str]:
    """Return the VMs that prevent the change. They are only determined if the change could affect them."""
    if current is None:
        return []
    if spec.state == "absent":
        return pool_referrers(host, spec.name)
    return pool_in_use_by(host, spec.name) if current.active and definition_changes(spec, current) else []


def _facts(host: Hypervisor, spec: PoolSpec) -> dict[str, Any]:
    return pool_facts(read_pool(host, spec.name), spec.name)


POOL: Resource[PoolSpec] = Resource(name=lambda spec: spec.name, plan=_plan, facts=_facts)

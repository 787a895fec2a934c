# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disk moves as a resource for `converge`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..._core.errors import NotFoundError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.plan import Outcome, Plan, Resource, converge
from ..._domain.devices.disk import Disk, format_of, source_of
from ..._failover.coordination import with_cluster
from ..._failover.operation import Operation
from ..._libvirt.domain_status import status_of
from ..current.state import VmState, read_domain
from ..devices.disks import volume_of
from .plan import plan_moves
from .plan_context import DiskMoveContext
from .spec import DiskMoveSpec


def _read(host: Hypervisor, vm: str) -> VmState:
    domain = host.domain(vm)
    if domain is None:
        raise NotFoundError(f"VM '{vm}' does not exist on {host.uri}; correct the name or the host.")
    return read_domain(status_of(domain))


def _plan(host: Hypervisor, spec: DiskMoveSpec) -> Plan:
    return plan_moves(spec, _read(host, spec.name), DiskMoveContext(host))


def _facts(host: Hypervisor, spec: DiskMoveSpec) -> dict[str, Any]:
    """Return the disks of a VM with their volumes and formats."""
    context = DiskMoveContext(host)
    nodes = Disk.nodes(_read(host, spec.name).config)
    return {"name": spec.name, "disks": [_disk(node, context) for node in nodes]}


def _disk(node: Any, context: DiskMoveContext) -> dict[str, Any]:
    volume = volume_of(node, context) if source_of(node) else None
    location = (
        {"pool": volume.pool, "volume": volume.name, "path": volume.path} if volume else {"path": source_of(node)}
    )
    return {"name": Disk.name_at(node), **location, "format": format_of(node) or "raw"}


DISK_MOVE: Resource[DiskMoveSpec] = Resource(name=lambda spec: spec.name, plan=_plan, facts=_facts)


def converge_moves(host: Hypervisor, specs: Sequence[DiskMoveSpec], dry_run: bool) -> list[Outcome]:
    """Move the disks of all VMs as requested, one VM after the other."""
    with lock_vms(host, [spec.name for spec in specs], dry_run):
        resource = with_cluster(host, DISK_MOVE, lambda spec, _plan: Operation(pools=[m.pool for m in spec.moves]))
        return converge(host, resource, specs, dry_run)

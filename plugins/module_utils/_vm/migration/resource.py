# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Migrations of VMs as a resource for `converge`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.plan import Outcome, Plan, Resource, converge
from ..._core.progress import Report
from ..._failover.coordination import with_cluster
from ..._failover.operation import Operation
from ..._failover.records import following
from .job import durations, statistics
from .peer import peer, peers_of
from .plan import MigrationPlanner
from .spec import MigrationSpec
from .state import find_vm


def _facts(host: Hypervisor, spec: MigrationSpec) -> dict[str, Any]:
    """Return where a VM is. libvirt only knows the values of its last migration as long as it runs."""
    here = find_vm(host, spec.name)
    there = peer(host, spec.uri)
    found = here or find_vm(there, spec.name)
    if found is None:
        return {"name": spec.name, "host": None, "state": "absent"}
    location = (host if here else there).connection.getHostname()
    seconds = durations(host).get(spec.name)
    last = {} if here or not (found.is_active or seconds) else {"migration": statistics(found.domain, seconds)}
    return {"name": spec.name, "host": location, "state": found.state.power, **last}


def converge_migrations(
    host: Hypervisor, specs: Sequence[MigrationSpec], dry_run: bool, parallel: int, report: Report
) -> list[Outcome]:
    """Migrate VMs to another host, up to `parallel` at the same time."""
    planner = MigrationPlanner(host, dry_run, report)
    resource: Resource[MigrationSpec] = Resource(
        name=lambda spec: spec.name,
        plan=lambda _host, spec: planner.plan(spec),
        facts=_facts,
        around=lambda outcomes: following(host, [item.name for item in outcomes], lambda: peer(host, specs[0].uri)),
    )

    def operation(spec: MigrationSpec, _plan: Plan) -> Operation:
        destination = spec.uri, peer(host, spec.uri).connection.getHostname()
        return Operation(destination=destination, companions=[other.name for other in specs])

    def elsewhere(spec: MigrationSpec) -> Plan | None:
        return Plan(spec.name) if find_vm(peer(host, spec.uri), spec.name) else None

    with lock_vms(host, [spec.name for spec in specs], dry_run), peers_of(host):
        return converge(host, with_cluster(host, resource, operation, elsewhere), specs, dry_run, parallel)

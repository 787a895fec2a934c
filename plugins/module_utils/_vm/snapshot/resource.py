# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshots of VMs as a resource for `converge`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from datetime import datetime
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.plan import Outcome, Resource, converge, errors_of
from ..._failover.coordination import with_cluster
from ..._failover.operation import Operation
from ..._storage.contents.state import refresh
from ..current.snapshots import read_snapshots, snapshot_facts
from .create import pauses, stale_pools
from .plan import SnapshotPlanner
from .spec import FROZEN, REVERTED, SnapshotSpec


def _facts(host: Hypervisor, spec: SnapshotSpec) -> dict[str, Any]:
    while stale_pools(host):
        refresh(host.require_active_pool(stale_pools(host).pop()))
    domain = host.domain(spec.vm)
    snapshots = [] if domain is None else list(snapshot_facts(host, domain))
    pause = {"pause_ms": pauses(host)[spec.vm]} if spec.vm in pauses(host) else {}
    return {"name": spec.vm, "snapshots": snapshots, **pause}


def _operation(host: Hypervisor, spec: SnapshotSpec) -> Operation:
    snapshots = read_snapshots(host.domain(spec.vm)) if spec.state == REVERTED else []
    xml = next((snapshot.domain for snapshot in snapshots if snapshot.name == spec.name), None)
    return Operation(may_stop=spec.state == REVERTED, xml=xml)


def converge_snapshots(
    host: Hypervisor, specs: Sequence[SnapshotSpec], now: datetime, dry_run: bool, parallel: int, consistent: bool
) -> list[Outcome]:
    """Create, delete, or revert to snapshots, for up to `parallel` VMs at the same time.

    With `consistent`, the guests of all VMs are frozen before the first snapshot is created.
    """
    resource: Resource[SnapshotSpec] = Resource(
        name=lambda spec: spec.vm, plan=lambda host, spec: SnapshotPlanner(host, spec, now).plan(), facts=_facts
    )
    with lock_vms(host, [spec.vm for spec in specs], dry_run):
        guarded = resource
        if any(spec.state != FROZEN for spec in specs):
            guarded = with_cluster(host, resource, lambda spec, _plan: _operation(host, spec))

        @contextmanager
        def frozen(outcomes: Sequence[Outcome]) -> Iterator[None]:
            """Freeze the guests as late as possible. If this fails for one, no snapshot is created."""
            changed = {outcome.name for outcome in outcomes}
            freezes = [replace(spec, state=FROZEN) for spec in specs if spec.vm in changed]
            with guarded.around(outcomes):
                with errors_of([outcome for outcome in outcomes if not outcome.error]):
                    _require_success(outcomes)
                    _require_success(converge(host, resource, freezes, dry_run, parallel=len(freezes)))
                yield

        return converge(host, replace(guarded, around=frozen) if consistent else guarded, specs, dry_run, parallel)


def _require_success(outcomes: Sequence[Outcome]) -> None:
    errors = [str(outcome.error) for outcome in outcomes if outcome.error]
    if errors:
        raise KvmError(" ".join(errors))

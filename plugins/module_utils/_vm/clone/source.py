# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Work with the source of a clone. The cluster neither starts nor moves it meanwhile."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import datetime, timezone
from threading import Lock
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change, Plan, Resource, converge
from ..._core.text import printable
from ..._failover.coordination import with_cluster
from ..._failover.operation import Operation
from ..current.state import require_domain
from ..guest.addresses import agent_responds
from ..snapshot.freeze import FrozenTime, freeze, thaw

# The host thaws a guest after this time, even if the run was killed.
_FROZEN_SECONDS = 60
# A VM has one backup job at a time, and the records of a host have one writer.
_LOCK = Lock()


def on_source(host: Hypervisor, source: str, plan: Callable[[], Plan], dry_run: bool = False) -> None:
    """Apply the plan for a source that this run has locked, or only check it. Raise its error."""
    resource: Resource[str] = Resource(name=str, plan=lambda _host, _name: plan(), facts=lambda _host, _name: {})
    with _LOCK:
        (outcome,) = converge(host, with_cluster(host, resource, lambda _name, _plan: Operation()), [source], dry_run)
    if outcome.error:
        raise outcome.error


@contextmanager
def frozen_if_possible(host: Hypervisor, domain: Any, copy: str = "clone") -> Iterator[FrozenTime]:
    """Freeze the file systems of a running guest for the block. If that is impossible, add a warning about its `copy`.

    The time stays 0 unless the guest was frozen for the whole block.
    """
    problem = _freeze(host, domain) if domain.state()[0] == libvirt.VIR_DOMAIN_RUNNING else None
    times, start = FrozenTime(), time.monotonic()
    try:
        yield times
    finally:
        if problem == "":
            try:
                thaw(host, domain)
                times.seconds = time.monotonic() - start
            except KvmError:
                problem = f"it was thawed after {_FROZEN_SECONDS} s"
    if problem:
        host.warnings.append(
            f"{domain.name()}: its file systems were not frozen, because {problem}. Its {copy} starts as after a power "
            "failure."
        )


def _freeze(host: Hypervisor, domain: Any) -> str:
    """Freeze a guest, or return why that is impossible."""
    if not agent_responds(domain):
        return "no guest agent responds"
    try:
        freeze(host, domain, _FROZEN_SECONDS)
    except KvmError as error:
        # The guest may have been too slow to answer.
        with suppress(libvirt.libvirtError):
            domain.fsThaw()
        return f"that has failed ({printable(str(error.__cause__ or error))[:200]})"
    return ""


def snapshot_plan(host: Hypervisor, source: str, name: str) -> Plan:
    """Return the plan for the snapshot that linked clones are based on. It also completes an interrupted one."""
    from ..snapshot.plan import SnapshotPlanner
    from ..snapshot.spec import PRESENT, SnapshotSpec

    spec = SnapshotSpec(source, PRESENT, name, "Base of linked clones")
    plan = SnapshotPlanner(host, spec, datetime.now(timezone.utc)).plan()
    if name not in require_domain(host, source).snapshotListNames():
        plan.changes.append(_WhileFrozen(source, plan.changes.pop()))
    return plan


@dataclass(frozen=True)
class _WhileFrozen(Change):
    vm: str
    change: Change

    @property
    def summary(self) -> str:
        return self.change.summary

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.change.difference

    def apply(self, host: Hypervisor) -> None:
        with frozen_if_possible(host, require_domain(host, self.vm)):
            self.change.apply(host)

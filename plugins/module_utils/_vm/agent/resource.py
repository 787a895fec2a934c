# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Guests as a resource for `converge`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.module import Result
from ..._core.plan import Outcome, Plan, Resource, converge
from ..._core.resource_module import bulk_result
from ..._libvirt.domain_status import DomainStatus, all_statuses
from ..._xml.xml import parse_xml
from ..guest.survey import ask_agents
from ..snapshot.freeze import check_local, is_frozen
from .changes import results
from .plan import plan_changes
from .spec import FROZEN, GuestSpec
from .state import GuestState, read_state


def converge_guests(
    host: Hypervisor, names: Sequence[str], spec: GuestSpec, dry_run: bool, parallel: int
) -> list[Outcome]:
    """Apply a task to guests. A VM that is missing, stopped, or silent fails, and does not stop the others."""
    with lock_vms(host, names, dry_run):
        statuses = all_statuses(host.connection)
        running = [name for name in names if name in statuses and statuses[name].power == "running"]
        states = ask_agents(host, running, partial(read_state, spec=spec), spec.timeout)
        # The threads of the changes must share one dictionary.
        results(host)
        resource: Resource[str] = Resource(
            name=str,
            plan=lambda host, name: _plan(host, name, spec, statuses.get(name), states.get(name)),
            facts=lambda _host, name: {"name": name},
        )
        return converge(host, resource, names, dry_run, parallel)


def _plan(
    host: Hypervisor, name: str, spec: GuestSpec, status: DomainStatus | None, state: GuestState | KvmError | None
) -> Plan:
    if status is None:
        raise KvmError(f"VM '{name}' does not exist on {host.uri}; correct the name, or run the task on its host.")
    if spec.fsfreeze and status.power == "stopped":
        return Plan(name)
    if state is None:
        raise KvmError(f"VM '{name}' is {status.power}; set its state to running first.")
    if isinstance(state, KvmError):
        raise state
    if spec.fsfreeze == FROZEN:
        check_local(host, name)
    return Plan(name, list(plan_changes(name, spec, state)), warnings=list(_warnings(host, spec, status, state)))


def _warnings(host: Hypervisor, spec: GuestSpec, status: DomainStatus, state: GuestState) -> Iterator[str]:
    if spec.fsfreeze == FROZEN and state.frozen and not is_frozen(host, status.domain):
        yield "the guest was frozen by another tool or on another host, so 'thaw_after' does not apply."
    if spec.trim and parse_xml(status.domain.XMLDesc(0)).find("devices/disk/driver[@discard='unmap']") is None:
        yield "trim frees no space on the host; set 'discard: unmap' for the disks, and restart the VM."


def guests_result(host: Hypervisor, outcomes: Sequence[Outcome], is_single: bool, diff: bool) -> Result:
    """Return the result of the module. Unlike other results, it includes VMs that failed, for their output."""
    returned = results(host)
    result = bulk_result(outcomes, "vms", diff)
    result["vms"] = [{"name": outcome.name, **returned.get(outcome.name, {})} for outcome in outcomes]
    result["changed"] = result["changed"] or bool(returned)
    if host.warnings:
        result["warnings"] = [*result.get("warnings", ()), *host.warnings]
    return {**result, **returned.get(outcomes[0].name, {})} if is_single else result

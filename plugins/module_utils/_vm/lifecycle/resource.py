# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs as a resource for `converge`, which reads the current state, computes a plan, and applies it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

from ..._core.check_mode import assumed_option
from ..._core.errors import NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.other_hosts import deletion_options
from ..._core.plan import Change, Outcome, Plan, Resource, converge, read_specs
from ..._core.progress import Report
from ..._domain.argument_spec import member_arguments
from ..._libvirt.domain_status import all_statuses
from ..._libvirt.record_store import read_store
from ..current.facts import read_current_facts, read_facts
from ..current.migrated import ForgetMigrated, migrated_to
from ..current.state import VmState, read_domain, require_domain
from ..options.spec import VmSpec, check_list, cluster_macs_option
from .ha import with_ha
from .plan import plan_vm

# States without a running VM.
_INACTIVE_STATES = ("stopped", "saved", "absent")


def plan_for(host: Hypervisor, spec: VmSpec, brief: bool = False) -> Plan:
    """Read the current state of a VM, and plan the changes to its desired state. `brief` selects summary facts."""
    statuses = host.cached("domain statuses", lambda: all_statuses(host.connection))
    state = read_domain(statuses[spec.name]) if spec.name in statuses else None
    with vm_name_in_errors(spec.name):
        plan = _plan_on(host, spec, state)
    if spec.wait_for == "none":
        plan.facts = read_facts(statuses.get(spec.name), state, spec.name, brief=brief)
    return plan


def _plan_on(host: Hypervisor, spec: VmSpec, state: VmState | None) -> Plan:
    destination = migrated_to(host, spec.name) if state is None else ""
    if destination and spec.state != "absent":
        raise ValidationError(
            f"VM '{spec.name}' was migrated to {destination}; manage it there. To create another VM with this name "
            "here, run kvm_vm with 'state: absent' first."
        )
    if state is None and spec.state != "absent" and read_store(host):
        from ..._failover.records import check_not_recorded

        check_not_recorded(host, spec.name)
    forget: list[Change] = [ForgetMigrated(spec.name, destination)] if destination else []
    if spec.state == "absent" and state is None and not _has_kept_disks(host, spec):
        return Plan(spec.name, forget)
    from ..context.plan_context import PlanContext

    if spec.renamed_from or (state is not None and state.record.get("rename")):
        from .rename import plan_with_rename

        plan = plan_with_rename(host, spec, state, PlanContext(host))
    else:
        plan = plan_vm(spec, state, PlanContext(host))
    plan.changes += forget
    return plan


def _has_kept_disks(host: Hypervisor, spec: VmSpec) -> bool:
    if not spec.remove_disks:
        return False
    from ..._storage.usage.kept_disks import kept_disks

    return bool(kept_disks(host, spec.name))


@contextmanager
def vm_name_in_errors(name: str) -> Iterator[None]:
    """Add the name of the VM to validation errors that do not contain it."""
    try:
        yield
    except NotFoundError:
        raise
    except ValidationError as error:
        if f"'{name}'" in str(error):
            raise
        raise ValidationError(f"VM '{name}': {error}") from error


def needs_wait(spec: VmSpec) -> bool:
    """Return whether to wait for a VM. Only VMs that will be running are waited for."""
    return (spec.wait_for != "none" or bool(spec.health_check)) and spec.state in ("running", "restarted", "reset")


def _current_name(host: Hypervisor, spec: VmSpec) -> str:
    return spec.new_name if spec.new_name and host.domain(spec.name) is None else spec.name


def wait_until_ready(host: Hypervisor, spec: VmSpec, report: Report) -> None:
    """Wait until a VM meets its `wait_for` condition and passes its health checks.

    Raise KvmError immediately if it is not running, or has kept the address of another subnet.
    """
    from ..guest.waiting import GuestWait

    domain = require_domain(host, _current_name(host, spec))
    if spec.wait_for != "none":
        from ..guest import addresses

        condition, error = addresses.WAIT_CONDITIONS[spec.wait_for]
        wait = GuestWait(domain, f"wait_for: {spec.wait_for}", spec.wait_for != "agent", report)
        wait.until(lambda: condition(domain), error, spec.timeout)
    if spec.health_check:
        from ..guest.health import HealthCheck

        checks = {name: value for name, value in spec.health_check.items() if name != "timeout"}
        error = f"did not pass its health check ({' and '.join(f'{name} {value}' for name, value in checks.items())})"
        timeout = spec.health_check.get("timeout", spec.timeout)
        wait = GuestWait(domain, "health_check", "port" in checks, report)
        wait.until(HealthCheck(domain, **checks).passes, error, timeout)


def order(spec: VmSpec) -> tuple[int, int]:
    """Return the sort key of a VM: first VMs that are stopped or deleted, in reverse start order, then all others."""
    return (0, -spec.start_order) if spec.state in _INACTIVE_STATES else (1, spec.start_order)


def delay_after(spec: VmSpec, plan: Plan) -> float:
    """Return the delay in seconds before the next VMs, which applies only if this VM is started."""
    from ..changes import power

    return spec.start_delay if any(map(power.is_start, plan.changes)) else 0


def vm_resource(brief: bool, report: Report) -> Resource[VmSpec]:
    """Return the resource definition of VMs. `brief` selects summary facts."""
    return Resource(
        name=lambda spec: spec.name,
        plan=lambda host, spec: plan_for(host, spec, brief),
        facts=lambda host, spec: read_current_facts(host, _current_name(host, spec), brief),
        needs_wait=needs_wait,
        plans_last=lambda spec: spec.state == "absent",
        wait_until_ready=lambda host, spec: wait_until_ready(host, spec, report),
        order=order,
        delay_after=delay_after,
    )


def converge_vms(
    host: Hypervisor,
    specs: Sequence[VmSpec],
    dry_run: bool,
    parallel: int = 1,
    brief: bool = False,
    turn: Sequence[int] | None = None,
    skip_moved: bool = False,
    report: Report = lambda _text: None,
) -> list[Outcome]:
    """Bring VMs to their desired state, and return an outcome for each.

    With `turn`, only VMs with this sort key are changed. Raise ValidationError if the list is inconsistent.
    """
    check_list(specs)
    nics = [(nic.fields, spec.name) for spec in specs for nic in spec.devices.get("nics", ())]
    host.mac_owners = {**{nic["mac"]: vm for nic, vm in nics if "mac" in nic}, **host.mac_owners}
    names = [name for spec in specs for name in (spec.name, spec.renamed_from, spec.clone_of) if name]
    with lock_vms(host, names, dry_run):
        if any(spec.renamed_from for spec in specs):
            from .rename import with_current_names

            specs = with_current_names(host, specs)
        _check_uuids(host, specs)
        resource = with_ha(host, vm_resource(brief, report), skip_moved)
        outcomes = converge(host, resource, specs, dry_run, parallel, tuple(turn) if turn else None)
    listed = {spec.name: spec.new_name for spec in specs}
    return [replace(outcome, name=listed[outcome.name] or outcome.name) for outcome in outcomes]


def _check_uuids(host: Hypervisor, specs: Sequence[VmSpec]) -> None:
    """Raise ValidationError if a VM would get the UUID of another one, unless this task deletes that VM first."""
    names = {spec.uuid: spec.name for spec in specs if spec.uuid and spec.state != "absent"}
    if not names:
        return
    deleted = {spec.name for spec in specs if spec.state == "absent"}
    for owner, status in host.cached("domain statuses", lambda: all_statuses(host.connection)).items():
        uuid = status.domain.UUIDString()
        if names.get(uuid, owner) != owner and owner not in deleted:
            raise ValidationError(f"VM '{names[uuid]}': UUID {uuid} belongs to VM '{owner}'; change or remove uuid.")


def turns_of(specs: Sequence[VmSpec], outcomes: Sequence[Outcome]) -> list[tuple[int, int]]:
    """Return the sort keys of VMs that have changes, are waited for, or failed."""
    pairs = zip(specs, outcomes)
    return sorted({order(spec) for spec, outcome in pairs if outcome.changed or outcome.error or needs_wait(spec)})


def restarted_vms(outcomes: Sequence[Outcome]) -> list[str]:
    """Return the names of the VMs that a plan stops and starts again."""
    return [
        outcome.name
        for outcome in outcomes
        if any(getattr(change, "after", "") == "stopped" for change in outcome.plan.changes)
        and any(getattr(change, "creates_process", False) for change in outcome.plan.changes)
    ]


def usage_of(host: Hypervisor, pending: Sequence[Outcome]) -> list[dict[str, Any]]:
    """Return what the VMs of a host use of quotas, before and after the plans that were not applied."""
    from .usage import host_usage

    return host_usage(host, {outcome.plan.object_name: outcome.plan.changes for outcome in pending})


def fleet_options() -> dict[str, Any]:
    """Return the argument spec of a fleet: a list of VMs with common defaults."""
    member = member_arguments()
    defaults = {name: option for name, option in member.items() if name != "name"}
    return {
        "vms": {"type": "list", "elements": "dict", "required": True, "options": member},
        "defaults": {"type": "dict", "options": defaults},
        "fleet": {"type": "str"},
        "purge": {"type": "bool", "default": False},
        "purge_all": {"type": "bool", "default": False},
        "purge_limit": {"type": "int", "default": 50},
        "listed_elsewhere": {"type": "list", "elements": "str", "default": []},
        "must_exist": {"type": "list", "elements": "str"},
        "parallel": {"type": "int", "default": 4},
        "turn": {"type": "list", "elements": "int"},
        "usage": {"type": "bool", "default": False},
        **cluster_macs_option(),
        "cluster_cpu": {
            "type": "dict",
            "options": {"model": {"type": "str"}, "hosts": {"type": "list", "elements": "dict"}},
        },
        **assumed_option(),
        **deletion_options("other_hosts", "trash_days"),
    }


def set_cluster_macs(host: Hypervisor, option: Mapping[str, Any] | None) -> None:
    """Store the option cluster_macs for the plans of this run. Raise ValidationError if it is invalid."""
    if not option:
        return
    position, hosts = option["position"] or 0, option["hosts"] or 1
    if not 1 <= hosts <= 10000:
        raise ValidationError(f"cluster_macs.hosts {hosts} is out of range; choose 1 to 10000.")
    if not 0 <= position < hosts:
        raise ValidationError(
            f"cluster_macs.position {position} is out of range; set 0 to the number of hosts minus 1."
        )
    host.mac_owners = {mac.lower(): str(vm) for mac, vm in (option["owners"] or {}).items()}
    host.mac_share = position, hosts


def fleet_specs(params: Mapping[str, Any]) -> list[VmSpec]:
    """Return the specifications of the members of a fleet, completed with the common defaults.

    Raise ValidationError, with the errors of all members, if any of them is invalid.
    """
    defaults = _set_options(params["defaults"])
    members = (
        {"fleet": params["fleet"], **defaults, **own, "inherited": tuple(name for name in defaults if name not in own)}
        for own in map(_set_options, params["vms"])
    )
    return read_specs(VmSpec.from_params, members)


def _set_options(params: Mapping[str, Any] | None) -> dict[str, Any]:
    return {key: value for key, value in (params or {}).items() if value is not None}

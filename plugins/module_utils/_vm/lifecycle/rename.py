# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan to rename a VM.

As long as the VM has its former name, it is planned and changed under that name. The rename comes after all other
changes, and before the start. The metadata field `rename` is its journal, see _vm/changes/rename.py.
"""

from __future__ import annotations

from collections.abc import Sequence
from copy import deepcopy
from dataclasses import replace
from typing import Any

from ..._core.errors import NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.names import check_unique
from ..._core.plan import Change, Plan
from ..._domain.metadata import edit_metadata
from ..._libvirt.domain_status import DomainStatus, all_statuses
from ..._libvirt.record_store import read_store
from ..changes import power
from ..changes.rename import BeginRename, CompleteRename, EndRename, RenameVm
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.migrated import migrated_to
from ..current.saved_memory import is_editable
from ..current.state import VmState, read_domain
from ..current.state_files import is_named_after, variables_file, variables_for
from ..options.spec import VmSpec
from .ha import is_in_cluster
from .plan import plan_vm


def with_current_names(host: Hypervisor, specs: Sequence[VmSpec]) -> list[VmSpec]:
    """Return the specifications with the names that the VMs have now. Raise ValidationError if that is ambiguous."""
    statuses = host.cached("domain statuses", lambda: all_statuses(host.connection))
    current = [_with_current_name(host, spec, statuses) if spec.renamed_from else spec for spec in specs]
    check_unique("renamed_from", [spec.name for spec in current if spec.new_name])
    pending = {spec.name: spec.new_name for spec in current if spec.new_name}
    for spec in (spec for spec in specs if spec.name in pending):
        raise ValidationError(
            f"VM '{spec.name}' is in the list, and is also to be renamed to '{pending[spec.name]}'; remove its entry "
            "until it is renamed."
        )
    former = {new: old for old, new in pending.items()}
    host.mac_owners = {mac: former.get(vm, vm) for mac, vm in host.mac_owners.items()}
    return current


def _with_current_name(host: Hypervisor, spec: VmSpec, statuses: dict[str, DomainStatus]) -> VmSpec:
    old = str(spec.renamed_from)
    if spec.state == "absent":
        if old in statuses and spec.name not in statuses:
            host.warnings.append(f"{spec.name}: VM '{old}' is not deleted, because it still has its former name.")
        return replace(spec, renamed_from=None)
    if spec.name not in statuses:
        return replace(spec, name=old, new_name=spec.name) if old in statuses else spec
    if old not in read_domain(statuses[spec.name]).names:
        if old in statuses:
            raise ValidationError(
                f"VM '{old}' cannot be renamed, because another VM has the name '{spec.name}'; choose another name, or "
                "remove renamed_from."
            )
        host.warnings.append(f"{spec.name}: renamed_from is ignored, because the VM never had the name '{old}'.")
    return spec


def plan_with_rename(host: Hypervisor, spec: VmSpec, state: VmState | None, context: PlanContext) -> Plan:
    """Return the plan for a VM that has `renamed_from`, or whose rename was interrupted."""
    if state is None:
        problem = f"VM '{spec.name}' does not exist, and neither does '{spec.renamed_from}'"
        host.assume(NotFoundError(f"{problem}; correct renamed_from or the host, or remove it to create the VM."))
        return Plan(spec.name, [RenameVm(str(spec.renamed_from), spec.name)])
    begun = state.record.get(journal.RENAME) or {}
    if spec.state == "present" and (state.power == "stopped" or (spec.new_name and state.active)):
        spec = replace(spec, state=begun.get("power", "present"))
    if spec.new_name:
        _check_rename(host, spec.new_name, state, context)
        may_restart = spec.apply == "restart" and spec.state in ("present", "running", "paused")
        if state.power == "stopped" or (state.active and (spec.shuts_down or may_restart)):
            return _plan_rename(host, spec, spec.new_name, state, context)
    plan = _plan_after_interruption(spec, state, context) if begun else plan_vm(spec, state, context)
    if spec.new_name:
        plan.restart_required.append(f"name is {spec.name} and will be {spec.new_name}")
    return plan


def _check_rename(host: Hypervisor, name: str, state: VmState, context: PlanContext) -> None:
    """Raise ValidationError if a VM cannot get a name."""
    journal.check_idle(state, journal.UPDATE)
    with_memory = (snapshot for snapshot in context.snapshots(state.name) if snapshot.memory_file)
    unknown = ", ".join(snapshot.name for snapshot in with_memory if not is_editable(host, snapshot.memory_file))
    reasons = {
        "it is transient; define it first": not state.persistent,
        "it is being installed; wait until the installation has ended": state.record.get("installation"),
        f"the memory of its snapshots {unknown} cannot be read; run as root on its host, or delete them": unknown,
        "another VM of the cluster has that name; choose another one": is_in_cluster(host, name),
        f"a VM with that name was migrated to {migrated_to(host, name)}; choose another one": migrated_to(host, name),
    }
    for reason in filter(reasons.get, reasons):
        raise ValidationError(f"VM '{state.name}' cannot be renamed to '{name}', because {reason}.")
    if read_store(host):
        from ..._failover.records import check_not_recorded

        check_not_recorded(host, name)


def _plan_rename(host: Hypervisor, spec: VmSpec, name: str, state: VmState, context: PlanContext) -> Plan:
    desired = state.power if spec.state == "present" else spec.state
    start = power.plan_power(spec.name, "stopped", desired, spec.timeout, spec.force)
    start = power.with_boot_override(start, "stopped", spec.boot_once)
    # This also checks that the VM can start.
    plan = plan_vm(replace(spec, state="restarted" if start else "stopped"), state, context)
    changes = [change for change in plan.changes if not getattr(change, "creates_process", False)]
    entry = {
        "name": name,
        "power": ("paused" if desired == "paused" else "running") if start else None,
        "variables": _variables_to_move(host, name, state, context),
    }
    stops = (index for index, change in enumerate(changes) if isinstance(change, power.PowerTransition))
    changes.insert(next(stops, len(changes)), BeginRename(spec.name, entry, tuple(sorted(state.names))))
    plan.changes = [*changes, RenameVm(spec.name, name), CompleteRename(name)]
    plan.changes += [*(_for_vm(step, name) for step in start), EndRename(name)] if start else []
    return plan


def _for_vm(change: Any, name: str) -> Change:
    moved: Change = replace(change, vm=name)
    return moved


def _variables_to_move(host: Hypervisor, name: str, state: VmState, context: PlanContext) -> str | None:
    """Return the file with the firmware variables if it is named after the VM. A later VM would get the same file."""
    file: str = state.record.get(journal.RENAME, {}).get("variables") or variables_file(state.config)
    if not is_named_after(file, state.name):
        return None
    problem = f"VM '{state.name}' cannot be renamed to '{name}', because"
    if not host.is_local:
        raise ValidationError(f"{problem} its UEFI variables must be moved; run the module on its host.")
    users = context.use_of(variables_for(name, file), state.name, [state.name]).users
    if users:
        raise ValidationError(f"{problem} {', '.join(users)} uses {variables_for(name, file)}; choose another name.")
    return file


def _plan_after_interruption(spec: VmSpec, state: VmState, context: PlanContext) -> Plan:
    """Return the plan for a VM that keeps its current name, with what remains of a rename."""
    # The plan cannot see snapshots that are only in the metadata.
    if state.record.get("snapshots") and (spec.state == "absent" or spec.rebuild):
        journal.check_idle(state)
    config = deepcopy(state.config)
    edit_metadata(config, {journal.RENAME: None})
    plan = plan_vm(spec, replace(state, config=config), context)
    if journal.RENAME in journal.interrupted_operations(state):
        plan.changes.insert(0, CompleteRename(state.name, is_resumed=True))
    if spec.state != "absent":
        plan.changes.append(EndRename(state.name, is_resumed=True))
    return plan

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan for one VM: create, update, or delete it, and change its power state."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from ..._core.errors import ConflictError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Plan
from ..._core.units import format_size
from ..current.install_status import RUNNING, phase_of
from ..current.state import VmState
from ..options.spec import VmSpec

if TYPE_CHECKING:
    from ..context.plan_context import PlanContext


class VmPlan(Plan):
    """Plan for a VM."""

    def apply(self, host: Hypervisor) -> None:
        """Apply all changes in order. Volumes that another process created since planning are never deleted."""
        try:
            super().apply(host)
        except ConflictError:
            from ..changes import config

            config.unlist_foreign_volumes(host, self.object_name)
            raise


def plan_vm(spec: VmSpec, state: VmState | None, context: PlanContext) -> Plan:
    """Return the plan for a VM. `state` is None if it does not exist. The host is accessed only through `context`."""
    plan = _plan_changes(spec, state, context)
    if state is not None and (state.record.get("journal") or state.record.get("migration")):
        from . import recovery

        recovery.check_other_operations(spec, state, context, plan)
    return plan


def _plan_changes(spec: VmSpec, state: VmState | None, context: PlanContext) -> Plan:
    from . import delete

    plan = VmPlan(spec.name)
    context.pending_deletions = ()
    _check_expected(spec, state)
    found = state
    if state is not None and state.record.get("journal"):
        from . import recovery

        state = recovery.plan_recovery(spec, state, context, plan)
    if spec.state == "absent":
        delete.plan_delete(spec, state, context, plan)
        return plan
    from . import create

    effective = spec if state is not None or spec.plan_clone else create.with_template(spec, context)
    if state is None:
        spec = _plan_creation(spec, effective, found, context, plan)
    else:
        spec, state = _with_origin(spec, state, context, plan)
        if spec.rebuild or not spec.keep_previous:
            from . import rebuild

            spec, state = rebuild.plan_rebuild(spec, state, context, plan, spec.shuts_down or _may_restart(spec, state))
        state = _stop_first(spec, state, plan)
        from . import update

        reasons = update.plan_update(spec, state, context, plan)
        plan.restart_required += [] if spec.shuts_down else reasons
        plan.warnings += _warn_template_mismatch(spec, state)
    plan.changes += _power_and_autostart(spec, state, plan.changes)
    if state is not None and state.active and plan.restart_required and _may_restart(spec, state):
        from ..changes import power

        desired = state.power if spec.state == "present" else spec.state
        plan.changes += power.plan_restart(spec.name, desired, spec.timeout, spec.force)
        plan.restart_required = []
    if state is not None and state.active:
        _check_interruption(state, plan, context)
        _keep_transient(spec, state, plan)
    _check_memory(effective, plan.changes, context)
    if state is None or _starts_vm(plan.changes):
        context.check_maintenance(spec.name)
    return plan


def _plan_creation(
    spec: VmSpec, effective: VmSpec, earlier: VmState | None, context: PlanContext, plan: Plan
) -> VmSpec:
    """Plan a new VM, and return the specification for the rest of the plan. `earlier` is an incomplete VM."""
    from . import create

    if spec.plan_clone:
        spec.plan_clone(spec, earlier, context, plan)
        return replace(spec, install=None)
    plan.warnings += _warn_no_boot_device(spec)
    plan.changes += create.plan_creation(spec, effective, context)
    return spec


def _with_origin(spec: VmSpec, state: VmState, context: PlanContext, plan: Plan) -> tuple[VmSpec, VmState]:
    """Return the specification and the state of an existing VM that has no template, or a renamed one.

    The root disk of a clone is that of its source, so no template may replace it.
    """
    spec = replace(spec, template=None) if spec.clone_of else spec
    if spec.inherited:
        from .adopted import without_creation_defaults

        spec = without_creation_defaults(spec, state)
    template = (spec.template or "").partition(":")[0]
    if template and state.record.get("template", template) != template:
        from .template_name import follow_template

        state = follow_template(template, state, context, plan)
    return spec, state


def _check_expected(spec: VmSpec, state: VmState | None) -> None:
    """Raise ValidationError if another run has changed the owner or the state of a VM since `expected` was read.

    If the VM already has the desired owner, an earlier call of this run has changed it.
    """
    if not spec.expected or state is None:
        return
    current = {"owner": state.record.get("owner") or "", "state": state.power}
    changed = [f"{key} is '{current[key]}'" for key, value in spec.expected.items() if current[key] != value]
    if changed and current["owner"] != (spec.record.get("owner") or ""):
        raise ValidationError(
            f"VM '{spec.name}' was changed by another run: its {' and its '.join(changed)}. Run the play again."
        )


def _stop_first(spec: VmSpec, state: VmState, plan: Plan) -> VmState:
    """Plan to stop a running VM before the update if files that it uses are deleted; return its state after that."""
    from ..devices import guest_payloads

    if not (state.active and spec.shuts_down and guest_payloads.deletes_payload(spec, state.config)):
        return state
    from ..changes import power

    plan.changes += power.plan_power(spec.name, state.power, "stopped", spec.timeout, spec.force)
    return replace(state, live=None, power="stopped")


def _check_interruption(state: VmState, plan: Plan, context: PlanContext) -> None:
    """Raise ValidationError if a running VM cannot be saved, or would not start again after a restart."""
    if not plan.changes or state.live is None:
        return
    from ..._libvirt.monitor import PAUSED_SINCE_SAVE
    from ..changes import power

    saves = any(isinstance(change, power.Save) for change in plan.changes)
    if saves and context.has_inactive_images(state.name):
        raise ValidationError(f"VM '{state.name}' {PAUSED_SINCE_SAVE}.")
    if saves and state.live.xpath("devices/disk/transient"):
        raise ValidationError(
            f"VM '{state.name}' has a transient disk, whose changes cannot be saved; pause it, or shut it down."
        )
    if state.live.findtext("on_reboot") == "destroy" and any(isinstance(step, power.Reset) for step in plan.changes):
        raise ValidationError(
            f"VM '{state.name}' runs with 'on_reboot: destroy', so a reset would power it off; set 'state: restarted'."
        )
    only_restarts = _starts_vm(plan.changes) and all(
        isinstance(change, power.PowerTransition) for change in plan.changes
    )
    for path in context.missing_files(state.config) if only_restarts else ():
        raise ValidationError(
            f"VM '{state.name}' would not start again, because {path} does not exist; restore the file, or remove it "
            "from the VM."
        )


def _keep_transient(spec: VmSpec, state: VmState, plan: Plan) -> None:
    """Plan to define a transient VM before it stops. Raise ValidationError if it stays transient with autostart."""
    if state.persistent:
        return
    from ..changes import power

    if any(isinstance(change, (power.Shutdown, power.PowerOff, power.Save)) for change in plan.changes):
        plan.changes.insert(0, power.DefineTransient(spec.name))
        plan.warnings.append("it is transient, and becomes persistent; to remove it, set 'state: absent'.")
    elif spec.autostart:
        raise ValidationError(
            f"VM '{spec.name}' is transient, and cannot start with its host; remove autostart, or define it with virsh."
        )


def _check_memory(spec: VmSpec, changes: Sequence[Change], context: PlanContext) -> None:
    """Raise ValidationError if a VM would be started with more memory than its host has."""
    size = max(spec.machine.get(option) or 0 for option in ("memory", "memory_max"))
    if size and _starts_vm(changes) and size > context.memory():
        raise ValidationError(
            f"VM '{spec.name}': memory {format_size(size)} exceeds the memory of the host "
            f"({format_size(context.memory())}); reduce memory or memory_max, or use another host."
        )


def _starts_vm(changes: Sequence[Change]) -> bool:
    """Return whether any of the changes starts the VM."""
    return any(getattr(change, "creates_process", False) for change in changes)


def _may_restart(spec: VmSpec, state: VmState) -> bool:
    allowed = spec.apply == "restart" and spec.state in ("present", "running", "paused")
    return allowed and phase_of(state) != RUNNING


def _power_and_autostart(spec: VmSpec, state: VmState | None, earlier: Sequence[Change]) -> list[Change]:
    """Return the changes of autostart and power state, which come last. `earlier` are the changes before them."""
    autostart: list[Change] = []
    if spec.autostart is not None and spec.autostart != (state.autostart if state else False):
        from ..changes import config

        autostart.append(config.SetAutostart(spec.name, spec.autostart))
    steps = _power(spec, state.power if state else "stopped")
    phase = phase_of(state) if state else ""
    if not phase and (state or not spec.install):
        return [*autostart, *steps]
    from ..install.plan import initial_steps, remaining_steps

    if state and phase:
        return [*autostart, *remaining_steps(spec, state, phase, steps)]
    return [*autostart, *initial_steps(spec, earlier, steps)]


def _power(spec: VmSpec, current: str) -> list[Change]:
    if spec.state == "present":
        return []
    from ..changes import power

    steps = power.plan_power(spec.name, current, spec.state, spec.timeout, spec.force)
    return power.with_boot_override(steps, current, spec.boot_once)


# Options that configure a boot device. `disks: []` creates a VM without one on purpose.
_BOOT_OPTIONS = ("disks", "cdroms", "floppies", "kernel", "boot")


def _warn_no_boot_device(spec: VmSpec) -> list[str]:
    """Return a warning if a new VM has no boot device, which is probably a misspelled name of an existing VM.

    Raise ValidationError if the VM would be started.
    """
    if spec.template or spec.boot_once or spec.custom_xml or {*spec.devices, *spec.machine} & {*_BOOT_OPTIONS}:
        return []
    advice = "check the name, or set template, disks, or cdroms ('disks: []' for a VM without disks)."
    if spec.state in ("running", "paused", "restarted", "reset"):
        raise ValidationError(f"VM '{spec.name}' does not exist, and a new VM needs a boot device; {advice}")
    return [f"new VM without a boot device; {advice}"]


def _warn_template_mismatch(spec: VmSpec, state: VmState) -> list[str]:
    """Return a warning if an existing VM was not created from the given template, and is not rebuilt from it."""
    current = state.record.get("template")
    if not spec.template or spec.template.partition(":")[0] == current:
        return []
    origin = f"was created from template {current}" if current else "was not created from a template"
    return [f"it {origin}; template '{spec.template}' is ignored, because it is only used at creation."]

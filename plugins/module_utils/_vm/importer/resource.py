# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Import a VM, unless the host already has it from the same source."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Mapping
from contextlib import ExitStack
from typing import Any

from ..._core.entries import vm_entry
from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.module import Result
from ..._core.plan import Plan
from ..._core.resource_module import single_result
from ..._domain.metadata import read_metadata
from ..._storage.contents.state import pool_free
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.facts import vm_facts
from ..current.state import VmState, config_of, require_domain
from ..lifecycle.resource import converge_vms
from ..options.spec import VmSpec
from .changes import Run
from .firmware import read_state
from .model import ForeignVm
from .native_xml import drop_lost_xml
from .options import name_for
from .plan import ImportPlanner
from .source import location_of, read_source
from .spec import ImportSpec
from .v2v import read_remote

_MAX_LISTED = 12


def import_vm(host: Hypervisor, spec: ImportSpec, run: Run, dry_run: bool, diff: bool) -> Result:
    """Return the result of kvm_import. In check mode, its facts are those of the planned VM."""
    if not host.is_local:
        raise ValidationError(
            "An import needs the files of the hypervisor; run the task there, without a remote 'uri'."
        )
    planned: list[Any] = []
    with ExitStack() as stack:
        vm, origin = _read(host, spec, stack)
        name = name_for(spec, vm)
        _check_origin(host, name, origin)
        read_state(host, vm, stack)

        def plan_import(_spec: VmSpec, _earlier: VmState | None, context: PlanContext, plan: Plan) -> None:
            changes, domain = ImportPlanner(host, spec, name, origin, run, stack).plan(vm, context)
            plan.changes += changes
            planned.append(domain)

        (outcome,) = converge_vms(host, [VmSpec(name, plan_clone=plan_import)], dry_run)
    if not (planned or outcome.error):
        # Another run may have created the VM while this one has waited for its lock.
        _check_origin(host, name, origin)
    if planned and dry_run:
        outcome.facts = vm_facts(VmState(name, planned[0]), {})
    if vm.definition is not None and not outcome.error:
        drop_lost_xml(vm, planned[0] if planned else config_of(require_domain(host, name)))
    dropped = list(dict.fromkeys(vm.dropped))
    if planned and dropped:
        more = f", and {len(dropped) - _MAX_LISTED} more in the result 'dropped'" if dropped[_MAX_LISTED:] else ""
        outcome.plan.warnings.append(f"it does not get these settings: {', '.join(dropped[:_MAX_LISTED])}{more}.")
        outcome.plan.warnings += vm.warnings
    result = single_result(outcome, "vm", diff)
    facts: dict[str, Any] = {"disks": [], "nics": [], **outcome.facts}
    # Without their images, the disks stay valid after a snapshot. Outside of a fleet, no purge deletes the VM.
    entry = {"name": name, "uuid": facts["uuid"], "fleet": facts["fleet"] or "", **vm_entry(facts, has_snapshots=True)}
    if spec.usage:
        from .usage import usage_of

        result["usage"] = usage_of(host, name, outcome.plan.changes if dry_run else ())
    return {**result, "entry": entry, "dropped": dropped, "space": _space(host, outcome.plan)}


def _space(host: Hypervisor, plan: Plan) -> list[dict[str, Any]]:
    needs: Counter[str] = Counter()
    for room in (change.room for change in plan.changes if change.room):
        needs[room.pool] += room.now
    return [{"pool": pool, "needed": needs[pool], "free": pool_free(host, pool)} for pool in sorted(needs)]


def _read(host: Hypervisor, spec: ImportSpec, stack: ExitStack) -> tuple[ForeignVm, dict[str, str]]:
    """Return the source and its identity. After an import, a server is not asked again, and files can be deleted."""
    origin = {"location": location_of(spec)}
    if not spec.scheme and os.path.lexists(origin["location"]):
        vm, fingerprint = read_source(spec, stack)
        return vm, {**origin, "fingerprint": fingerprint}
    names = [spec.name] if spec.name else [domain.name() for domain in host.connection.listAllDomains()]
    for name in names:
        record = _record(host, name)
        if record and record.get("imported_from", {}).get("location") == origin["location"]:
            return ForeignVm(name), origin
    return read_remote(host, spec) if spec.scheme else read_source(spec, stack)[0], origin


def _record(host: Hypervisor, name: str) -> Mapping[str, Any] | None:
    """Return the metadata of a VM, or None unless it was created completely."""
    domain = host.domain(name)
    record = None if domain is None else read_metadata(config_of(domain))
    return None if record is None or journal.volumes_of(record, journal.CREATE) else record


def _check_origin(host: Hypervisor, name: str, origin: Mapping[str, str]) -> None:
    """Raise ValidationError if the name belongs to a VM from another source, or from an earlier state of this one."""
    record = _record(host, name)
    key = "fingerprint" if "fingerprint" in origin else "location"
    if record is None or record.get("imported_from", {}).get(key) == origin[key]:
        return
    # A source can be named by its file, or by its directory.
    earlier, present = record.get("imported_from", {}).get("location", ""), origin["location"]
    if earlier == present or os.path.dirname(earlier) == present or earlier == os.path.dirname(present):
        raise ValidationError(
            f"VM '{name}' was imported before {origin['location']} has changed; to import it again, delete the VM "
            "first, or set another name."
        )
    raise ValidationError(f"VM '{name}' exists, and was not imported from {origin['location']}; set another name.")

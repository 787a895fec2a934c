# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prepare the specifications of clones for `converge_vms`. The other files are only imported to create a clone."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Plan
from ..options.spec import VmSpec

if TYPE_CHECKING:
    from ..context.plan_context import PlanContext
    from ..current.state import VmState


def with_clones(host: Hypervisor, specs: Sequence[VmSpec]) -> list[VmSpec]:
    """Return the specifications with their `plan_clone`, and without clones whose source only exists after the task."""
    listed = {spec.name: spec for spec in specs}
    # VMs that the task takes away. This happens before clones are created, or at the same time.
    leaving = {spec.renamed_from: "renamed" for spec in specs if spec.renamed_from and not host.domain(spec.name)}
    leaving.update({spec.name: "deleted" for spec in specs if spec.state == "absent"})
    prepared = []
    for spec in specs:
        if not spec.clone_of or spec.renamed_from or spec.state == "absent":
            prepared.append(spec)
        elif _waits(host, spec.name, listed.get(spec.clone_of)):
            host.warnings.append(
                f"{spec.name}: skipped, because its source '{spec.clone_of}' does not exist yet; run the task again."
            )
        else:
            prepared.append(replace(spec, plan_clone=partial(_plan, host, leaving.get(spec.clone_of, ""))))
    return prepared


def _waits(host: Hypervisor, clone: str, source: VmSpec | None) -> bool:
    return source is not None and source.state != "absent" and not (host.domain(source.name) or host.domain(clone))


def _plan(host: Hypervisor, fate: str, spec: VmSpec, earlier: VmState | None, context: PlanContext, plan: Plan) -> None:
    if fate:
        raise ValidationError(
            f"VM '{spec.name}': its source '{spec.clone_of}' is {fate} by the same task; create the clone in an "
            "earlier run."
        )
    from .plan import plan_clone

    plan_clone(host, spec, earlier, context, plan)

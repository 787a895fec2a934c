# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs whose template was renamed."""

from __future__ import annotations

from copy import deepcopy
from dataclasses import replace
from typing import Any

from ..._core.plan import Plan
from ..._domain.metadata import edit_metadata
from ..changes.config import SetMetadata
from ..context.plan_context import PlanContext
from ..current.state import VmState


def follow_template(name: str, state: VmState, context: PlanContext, plan: Plan) -> VmState:
    """Plan to store the `name` of the template if the VM has an earlier one, and return the state after that.

    Otherwise, a rebuild would take it for another template, and replace the root disk.
    """
    before = state.record["template"]
    if not state.persistent or not context.is_renamed_template(before, name):
        return state
    fields: dict[str, Any] = {}
    previous = state.record.get("previous") or {}
    if previous.get("template", "").startswith(f"{before}:"):
        fields["previous"] = {**previous, "template": name + previous["template"].removeprefix(before)}
        plan.changes.append(
            SetMetadata(state.name, "previous", None, fields["previous"], "rename the previous template")
        )
    plan.changes.append(SetMetadata(state.name, "template", before, name))
    config = deepcopy(state.config)
    edit_metadata(config, {**fields, "template": name})
    return replace(state, config=config)

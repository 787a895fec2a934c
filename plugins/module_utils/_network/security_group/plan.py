# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan for a security group: create it, or replace its rules."""

from __future__ import annotations

from typing import Any

from ..._core.plan import Change, PlanEntry
from ..._libvirt.filters import GROUP, content_of
from ..._xml.xml import to_xml
from .changes import DefineGroup
from .definition import group_filter, rules_in
from .spec import GroupSpec


def plan_rules(spec: GroupSpec, current: Any | None) -> list[Change]:
    """Return the change of a group. `current` is the XML of its filter, or None if it does not exist."""
    desired = group_filter(spec.name, spec.rules or ())
    if current is not None and (spec.rules is None or content_of(current) == content_of(desired)):
        return []
    before, after = [] if current is None else rules_in(current), rules_in(desired)
    entries = [PlanEntry("create security group", "state", "absent", "present")] if current is None else []
    entries += [PlanEntry(f"remove rule {rule}", str(rule), "allowed", None) for rule in before if rule not in after]
    entries += [PlanEntry(f"add rule {rule}", str(rule), None, "allowed") for rule in after if rule not in before]
    return [DefineGroup(GROUP + spec.name, to_xml(desired), tuple(entries))]

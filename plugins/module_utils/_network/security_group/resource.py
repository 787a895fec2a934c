# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Security groups as a resource for `converge`."""

from __future__ import annotations

from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Plan, Resource
from ..._libvirt.filters import GROUP, read_filter
from .changes import DeleteGroup, unused_filters
from .definition import rules_in
from .host import plan_host
from .plan import plan_rules
from .spec import GroupSpec


def _plan(host: Hypervisor, spec: GroupSpec) -> Plan:
    current = read_filter(host, GROUP + spec.name)
    if spec.state == "absent":
        exists = current is not None and unused_filters(host, spec.name)
        return Plan(spec.name, [DeleteGroup(spec.name)] if exists else [])
    is_first = host.cached("first security group", lambda: spec.name) == spec.name
    return Plan(spec.name, [*(plan_host(host) if is_first else ()), *plan_rules(spec, current)])


def _facts(host: Hypervisor, spec: GroupSpec) -> dict[str, Any]:
    current = read_filter(host, GROUP + spec.name)
    if current is None:
        return {"name": spec.name, "state": "absent"}
    return {"name": spec.name, "state": "present", "rules": [rule.to_option() for rule in rules_in(current)]}


SECURITY_GROUP: Resource[GroupSpec] = Resource(name=lambda spec: spec.name, plan=_plan, facts=_facts)

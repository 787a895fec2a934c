# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: _as_loop
short_description: Add the results of a loop to the result for a list of objects (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the roles of this collection use this filter, for their deprecated results. It can change in any release.
positional: key, items
options:
  _input:
    description: Registered result of a module for a list of objects.
    type: dict
    required: true
  key:
    description: Name of the result for one object, such as V(pool).
    type: str
    required: true
  items:
    description: Options of the objects.
    type: list
    elements: dict
    default: []
"""

EXAMPLES = r"""
- name: Show one result for each pool
  ansible.builtin.debug:
    msg: "{{ (result | kvmops.datacenter._as_loop('pool', pools)).results }}"
"""

RETURN = r"""
_value:
  description: The input, with one entry for each object in C(results).
  type: dict
"""

from collections.abc import Mapping, Sequence
from typing import Any, Callable


def as_loop(result: Mapping[str, Any], key: str, items: Sequence[Mapping[str, Any]] = ()) -> dict[str, Any]:
    """Return a result with `results`. The `item` of an object without options only has its name."""
    options = {str(item["name"]): item for item in items}
    results = []
    for facts in result.get(f"{key}s", ()):
        name = facts["name"]
        plan = [line for line in result["plan"] if line["name"] in (name, f"{name}:{facts.get('version')}")]
        results.append({"item": options.get(name, {"name": name}), key: facts, "plan": plan, "changed": bool(plan)})
    return {**result, "results": results}


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"_as_loop": as_loop}

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Results of roles in the format of the first release, which used a loop for each list."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

# The result of a task that did not run on a host.
SKIPPED: Mapping[str, Any] = {"changed": False, "skipped": True}


def as_loop(result: Mapping[str, Any], key: str, items: Sequence[Mapping[str, Any]] = ()) -> dict[str, Any]:
    """Return a result with `results`. The `item` of an object without options only has its name."""
    options = {str(item["name"]): item for item in items}
    results = []
    for facts in result.get(f"{key}s", ()):
        name = facts["name"]
        plan = [line for line in result["plan"] if line["name"] in (name, f"{name}:{facts.get('version')}")]
        results.append({"item": options.get(name, {"name": name}), key: facts, "plan": plan, "changed": bool(plan)})
    return {**result, "results": results}

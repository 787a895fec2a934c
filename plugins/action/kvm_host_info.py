# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of all info modules with the option `query`. meta/runtime.yml assigns it to the others."""

from __future__ import annotations

import json
from typing import Any

from ansible.utils.display import Display

from ..plugin_utils._actions.module_action import ModuleAction, Result

_KEPT = ("result", "changed", "warnings", "deprecations", "invocation", "ansible_facts")


class ActionModule(ModuleAction):
    def execute(self, task_vars: Any) -> Result:
        """Run the module. If it answers a query, show only the answer, but keep all values that a play can read."""
        result, task = super().execute(task_vars), self._task
        if "result" not in result or result.get("failed") or task.no_log:
            return result
        if not (task.register or task.until or task.failed_when or task.changed_when):
            return {key: value for key, value in result.items() if key in _KEPT or key.startswith("_ansible")}
        if Display().verbosity > 2:
            return result
        Display().v(f"result: [{task_vars['inventory_hostname']}] => {json.dumps(result['result'])}")
        return {**result, "_ansible_verbose_override": True}

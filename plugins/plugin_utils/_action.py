# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class of the action plugins of modules."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from . import _summary
from ._typed_text import TypedText

Result = dict[str, Any]


class ModuleAction(ActionBase):
    """Runs a module. In the playbooks of the collection, it records the changes for their summary."""

    _supports_async = True
    # Set for a plan that is computed before all hosts have agreed to it.
    is_preview = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        """Run the module, and record its changes."""
        super().run(tmp, task_vars)
        result = self.execute(task_vars)
        if (task_vars or {}).get(_summary.ENABLED) and not self.is_preview:
            module = (self._task.resolved_action or self._task.action).rpartition(".")[2]
            _summary.record(_summary.changes_in(module, self._task.args, result, task_vars["inventory_hostname"]))
        return result

    def execute(self, task_vars: Any) -> Result:
        """Return the result of the module. Subclasses add the part of the control node."""
        result: Result = self._execute_module(task_vars=task_vars, wrap_async=self._task.async_val)
        return result

    def _execute_module(self, module_name: Any = None, module_args: Any = None, *more: Any, **named: Any) -> Any:
        """Run a module, and send it the text of numbers and booleans."""
        arguments = self._task.args if module_args is None else module_args
        typed = TypedText(self._loader, named.get("task_vars") or {}).added_to(arguments)
        return super()._execute_module(module_name, typed, *more, **named)

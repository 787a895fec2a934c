# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class of the action plugins of modules."""

from __future__ import annotations

import json
from typing import Any

from ansible.plugins.action import ActionBase

from ...module_utils._core.check_mode import CREATED
from ...module_utils._core.plan import WITH_VALUES
from .._ansible.typed_text import TypedText
from .._engine import created
from .._engine import summary as _summary
from .._engine.drift import record

Result = dict[str, Any]


class ModuleAction(ActionBase):
    """Runs a module. In the playbooks of the collection, it records the changes for their summary."""

    _supports_async = True
    # Set for a plan that is computed before all hosts have agreed to it.
    is_preview = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        """Run the module, and record its changes."""
        super().run(tmp, task_vars)
        if record.ENABLED in (task_vars or {}):
            return self._compare(self._short_name(), task_vars)
        result = self._execute_in_run(task_vars)
        if (task_vars or {}).get(_summary.ENABLED) and not self.is_preview:
            host = task_vars["inventory_hostname"]
            _summary.record(_summary.changes_in(self._short_name(), self._task.args, result, host))
        return result

    def _short_name(self) -> str:
        # With ansible-core 2.18, resolved_action is the action plugin, which several modules share.
        return str(self._task.action).rpartition(".")[2]

    def _compare(self, module: str, task_vars: Any) -> Result:
        """Run the module in check mode for the playbook drift, and record the differences in its plan."""
        from .._engine.drift.plans import findings_in
        from .._engine.drift.refusals import without_refused

        def run(arguments: Result) -> Result:
            self._task.args = arguments
            return self._execute_in_run(task_vars)

        self._task.check_mode = True
        if self.is_preview:
            result = without_refused(run, self._task.args)
            # The step for the changes then runs, and records the errors.
            return {**result, "changed": True} if result.get("errors") else result
        self._task.environment = [*(self._task.environment or ()), {WITH_VALUES: "1"}]
        result = without_refused(run, self._task.args)
        record.record(findings_in(module, self._task.args, result, task_vars["inventory_hostname"]))
        # The values of the plan can be whole files.
        return {**result, "changed": False, "plan": []}

    def _execute_in_run(self, task_vars: Any) -> Result:
        """Run the module. In check mode, tell it what earlier tasks would create, if all of that is known.

        A preview precedes the tasks of its own role, so it may assume anything.
        """
        if not self._task.check_mode or self.is_preview or not created.is_known(self._loader):
            return self.execute(task_vars)
        host = task_vars["inventory_hostname"]
        self._task.environment = [*(self._task.environment or ()), {CREATED: json.dumps(created.on_host(host))}]
        result = self.execute(task_vars)
        created.record(self._short_name(), self._task.args, result, host)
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

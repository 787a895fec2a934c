# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _request. It runs a phase of a request, and returns nothing about other people's VMs."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._core.facts import Facts
from ..plugin_utils._actions.module_action import Result
from ..plugin_utils._engine.play import Play
from ..plugin_utils._jobs.self_service.phases import Phases
from . import _read


class ActionModule(_read.ActionModule):
    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        """Run the phase. The request is taken from the extra variables as it is, so no template sees it."""
        ActionBase.run(self, tmp, task_vars)
        discovered: Result = {}

        def call(name: str, arguments: Facts, check_mode: bool) -> Facts:
            module = f"kvmops.datacenter.{name}"
            if name == "_request":
                result = self._execute_module(module, dict(arguments), task_vars=task_vars)
            else:
                result = self.run_module(module, dict(arguments), task_vars, check_mode)
            discovered.update(result.pop("ansible_facts", {}))
            return dict(result)

        play = Play(self._task, self._templar, task_vars)
        phases = Phases(play, call, bool(self._task.check_mode), self._task.get_variable_manager().extra_vars)
        self._task.environment = [*(self._task.environment or ()), phases.environment()]
        result = phases.run(self._task.args["phase"])
        return {"changed": False, **result, **({"ansible_facts": discovered} if discovered else {})}

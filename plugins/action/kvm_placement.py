# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_placement. It does not connect to a host."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils._core.errors import KvmError, ValidationError
from ..plugin_utils._actions.module_action import Result
from ..plugin_utils._engine.results import failure
from ..plugin_utils._placement.options import validated
from ..plugin_utils._placement.requests import answer


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        """Return the answer of the planner. The task fails if the request is impossible."""
        super().run(tmp, task_vars)
        try:
            options = validated(self._task.args)
            if "python" in options.get("policy", {}):
                options["policy"]["python"] = self._file(options["policy"]["python"])
            result = answer(options)
        except KvmError as error:
            return failure(error)
        for warning in result.pop("warnings"):
            Display().warning(warning)
        problems = result["problems"]
        more = f" See problems for {len(problems) - 5} more." if len(problems) > 5 else ""
        return {
            "changed": False,
            **result,
            **({"failed": True, "msg": " ".join(problems[:5]) + more} if problems else {}),
        }

    def _file(self, name: str) -> str:
        try:
            return str(self._find_needle("files", name))
        except AnsibleError:
            raise ValidationError(
                f"Policy: {name} does not exist; put it beside the playbook, or into files."
            ) from None

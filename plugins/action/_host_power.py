# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _host_power. Tasks pass only the names of hosts, so that no fact has the secrets of their BMCs."""

from __future__ import annotations

from typing import Any

from ..module_utils._core.errors import KvmError
from ..plugin_utils._actions.module_action import ModuleAction, Result
from ..plugin_utils._engine import survey
from ..plugin_utils._engine.bmcs import bmcs_of
from ..plugin_utils._engine.play import Play
from ..plugin_utils._engine.results import failure


class ActionModule(ModuleAction):
    _supports_async = False
    # The planners add the changes to the summary, under the host that is switched.
    is_preview = True

    def execute(self, task_vars: Any) -> Result:
        """Run the module. After a change, the next reader surveys the hosts again."""
        arguments, play = dict(self._task.args), Play(self._task, self._templar, task_vars)
        try:
            devices = bmcs_of(play, arguments.pop("_devices_of", ()))
        except KvmError as error:
            return failure(error)
        if not self._task.check_mode:
            survey.repeat()
        arguments |= {"name": play.host, "devices": devices}
        result: Result = self._execute_module("kvmops.datacenter._host_power", arguments, task_vars=task_vars)
        return result

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_host_check. It compares the clock of the host with that of the control node."""

from __future__ import annotations

import time
from typing import Any

from ..plugin_utils._actions.module_action import ModuleAction


class ActionModule(ModuleAction):
    _supports_async = False

    def execute(self, task_vars: Any) -> dict[str, Any]:
        """Run the module. It reads the clock of the host at some moment between its start and its end."""
        start = time.time()
        result: dict[str, Any] = self._execute_module("kvmops.datacenter.kvm_host_check", task_vars=task_vars)
        if "host" in result:
            result["host"]["clock_offset"] = [round(result["host"]["time"] - own, 3) for own in (time.time(), start)]
        return result

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugins that show the progress of a module while it runs."""

from __future__ import annotations

import os
import shlex
import time
import uuid
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from .module_action import ModuleAction, Result
from .transfer_progress import call_repeatedly

_INTERVAL = 2.0  # seconds


class ProgressAction(ModuleAction):
    """Shows the lines that a module writes to its `progress_file`. Each look at that file is a command on the host."""

    # Seconds before the first look.
    progress_delay = 0.0

    def execute_with_progress(self, arguments: Result, task_vars: Any, has_progress: bool) -> Result:
        """Return the result of the module. Check mode and tasks in the background have no progress."""
        task = self._task
        if not has_progress or task.check_mode or task.async_val or task.no_log:
            return dict(self._execute_module(module_args=arguments, task_vars=task_vars, wrap_async=task.async_val))
        # The temporary directory of the task would need commands to create and to delete it.
        path = f"{self.get_shell_option('system_tmpdirs')[0]}/kvmops-progress-{uuid.uuid4().hex}"
        label = f"{task.action.rpartition('.')[2]}: [{task_vars['inventory_hostname']}]"
        first, shown = time.monotonic() + self.progress_delay, 0

        def show() -> None:
            nonlocal shown
            for line in self._lines_in(path)[shown:] if time.monotonic() >= first else ():
                # With JSON, the standard output has only that document.
                Display().display(f"{label} {line}", stderr="KVMOPS_JSON" in os.environ)
                shown += 1

        with call_repeatedly(show, _INTERVAL):
            return dict(self._execute_module(module_args={**arguments, "progress_file": path}, task_vars=task_vars))

    def _lines_in(self, path: str) -> list[str]:
        try:
            output = self._low_level_execute_command(f"cat {shlex.quote(path)} 2>/dev/null || true", sudoable=False)
        except AnsibleError:
            # The task itself reports a host that is lost.
            return []
        return str(output.get("stdout", "")).splitlines()


class VmAction(ProgressAction):
    """Shows the progress while kvm_vm or kvm_fleet waits for guests."""

    # A task whose guests are ready ends before that.
    progress_delay = 10.0

    def execute(self, task_vars: Any) -> Result:
        return self.execute_with_progress(self._task.args, task_vars, may_wait(self._task.args))


def may_wait(arguments: Mapping[str, Any]) -> bool:
    """Return whether a task has options to wait for a guest. The module has not validated them yet."""
    members = arguments.get("vms")
    vms = [arguments, arguments.get("defaults"), *(members if isinstance(members, list) else ())]
    return arguments.get("turn") != [] and any(
        vm.get("wait_for") not in (None, "none") or vm.get("health_check") for vm in vms if isinstance(vm, Mapping)
    )

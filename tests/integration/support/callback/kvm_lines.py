# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Callback plugin that writes the result of each task on each host to a file, as JSON lines."""

from __future__ import annotations

import json
import os
import subprocess
from typing import Any

from ansible.plugins.callback import CallbackBase

DOCUMENTATION = r"""
name: kvm_lines
type: notification
short_description: Results as lines of JSON
description:
  - Appends the result of every task on every host to the file that the environment variable E(KVM_LINES) names.
  - When the role vm_fleet has planned, it runs the command in E(KVM_BEFORE_FLEET), if any. What a test wants to happen
    between two tasks happens then, whatever the speed of the machine.
"""


class CallbackModule(CallbackBase):
    """Writes task results and the final statistics."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "kvm_lines"
    CALLBACK_NEEDS_ENABLED = True

    def _write(self, line: dict[str, Any]) -> None:
        with open(os.environ["KVM_LINES"], "a", encoding="utf-8") as file:
            file.write(json.dumps(line, default=str) + "\n")

    def _note(self, status: str, result: Any) -> None:
        task, host = result._task, result._host.get_name()
        line = {"status": status, "host": host, "task": task.get_name(), "action": task.action}
        self._write({**line, "result": result._result})

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        if task.get_name().endswith(": Order the changes of all hosts") and "KVM_BEFORE_FLEET" in os.environ:
            subprocess.run(os.environ["KVM_BEFORE_FLEET"], shell=True, check=True, stdin=subprocess.DEVNULL)

    def v2_runner_on_ok(self, result: Any) -> None:
        self._note("ok", result)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._note("failed", result)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._note("unreachable", result)

    def v2_runner_on_skipped(self, result: Any) -> None:
        self._note("skipped", result)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        for host in sorted(stats.processed):
            self._write({"status": "sum", "host": host, "result": stats.summarize(host)})

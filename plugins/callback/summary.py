# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
name: summary
type: stdout
short_description: Show only results, warnings, and errors
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Shows the tables and the summary of the playbooks of this collection, the progress of long operations, warnings,
    errors, and with C(--diff) the differences. It shows no plays, tasks, or recap.
  - In your own playbooks, it shows the tasks of M(ansible.builtin.debug).
requirements:
  - Set as C(stdout_callback).
options:
  json:
    description:
      - Print one JSON document at the end, with C(messages), C(errors), the recap as C(hosts), and the results of
        M(ansible.builtin.set_stats) as C(data). Warnings and progress go to the error output.
    type: bool
    default: false
    env:
      - name: KVMOPS_JSON
"""

import json
import sys
import time
from collections.abc import Mapping
from typing import Any

from ansible.plugins.callback import CallbackBase

from ..module_utils._core.text import printable
from ..plugin_utils._ansible.internals import parts_of

_DEBUG = ("debug", "ansible.builtin.debug", "ansible.legacy.debug")
# Seconds without output after which a terminal shows the next task.
_PATIENCE = 5
_NO_HOSTS = "The play has no hosts; check -i and --limit. The playbooks of kvmops.datacenter need the group kvm_hosts."


def _lines(message: Any) -> list[str]:
    """Return a message as lines without control characters. Tables are lists of lines."""
    if isinstance(message, Mapping):
        return json.dumps(message, indent=2, default=str).splitlines()
    texts = message if isinstance(message, (list, tuple)) else [message]
    return [printable(line.expandtabs()) for text in texts for line in str(text).split("\n")]


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "kvmops.datacenter.summary"

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._messages: list[str] = []
        self._errors: list[dict[str, str]] = []
        self._failed_items: dict[str, list[Mapping[str, Any]]] = {}
        self._last_output = time.monotonic()

    def _show(self, lines: list[str]) -> None:
        self._messages += lines
        self._last_output = time.monotonic()
        if lines and not self.get_option("json"):
            self._display.display("\n".join(lines))

    def _show_error(self, host: str, message: Any) -> None:
        text = "\n".join(_lines(message))
        self._errors.append({"host": host, "message": text})
        if not self.get_option("json"):
            self._display.display(f"Error{' on ' * bool(host)}{host}: {text}", color="red", stderr=True)

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        if sys.stderr.isatty() and time.monotonic() - self._last_output > _PATIENCE:
            self._last_output = time.monotonic()
            self._display.display(f"... {task.get_name().rpartition(' : ')[2]}", color="dark gray", stderr=True)

    def v2_runner_on_ok(self, result: Any) -> None:
        _host, task, values = parts_of(result)
        self._handle_warnings(values)
        if task.action in _DEBUG:
            for each in values.get("results", [values]) if task.loop else [values]:
                self._show_debug(each, task.args.get("var"))

    def _show_debug(self, values: Mapping[str, Any], variable: str | None) -> None:
        if variable and variable in values:
            self._show(_lines({variable: values[variable]}))
        elif "msg" in values:
            self._show(_lines(values["msg"]))

    def v2_runner_item_on_failed(self, result: Any) -> None:
        host, _task, values = parts_of(result)
        self._failed_items.setdefault(host, []).append(values)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        host, task, values = parts_of(result)
        self._handle_warnings(values)
        failed = self._failed_items.pop(host, [])
        if ignore_errors:
            return
        for each in failed or [values]:
            # An error of a task for all hosts is none of the host on which it has run.
            message = _lines(each.get("msg") or f"'{task.get_name()}' has failed.")
            self._show_error("" if task.run_once else host, [*message, *each.get("stderr_lines", ())])
            if each.get("exception") and self._display.verbosity >= 3:
                self._show_error(host, each["exception"])

    def v2_runner_on_unreachable(self, result: Any) -> None:
        host, _task, values = parts_of(result)
        self._show_error(host, f"it is unreachable ({' '.join(str(values.get('msg')).split())}).")

    def v2_playbook_on_no_hosts_matched(self) -> None:
        self._display.warning(_NO_HOSTS)

    def v2_on_file_diff(self, result: Any) -> None:
        _host, task, values = parts_of(result)
        for each in values.get("results", [values]) if task.loop else [values]:
            if each.get("changed") and each.get("diff") and not self.get_option("json"):
                self._display.display(self._get_diff(each["diff"]).rstrip())

    def v2_playbook_on_stats(self, stats: Any) -> None:
        if self.get_option("json"):
            hosts = {name: stats.summarize(name) for name in sorted(stats.processed)}
            document = {"messages": self._messages, "errors": self._errors, "hosts": hosts}
            self._display.display(json.dumps({**document, "data": stats.custom.get("_run", {})}, indent=2, default=str))

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _drift. It begins a comparison with the inventory, records its failures, and returns its result."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KvmError, ValidationError
from ..module_utils._core.text import to_json
from ..plugin_utils._actions.atomic_download import AtomicDownload
from ..plugin_utils._actions.module_action import Result
from ..plugin_utils._engine.drift import record
from ..plugin_utils._engine.drift.findings import Expected, Unknown
from ..plugin_utils._engine.play import Play
from ..plugin_utils._engine.results import failure
from ..plugin_utils._jobs.drift import text
from ..plugin_utils._jobs.drift.result import summarize

_FAILED = "ansible_failed_result"


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        """Run a phase."""
        super().run(tmp, task_vars)
        phase = {"begin": self._begin, "failed": self._failed, "result": self._result}[self._task.args["phase"]]
        try:
            return {"changed": False, **phase(Play(self._task, self._templar, task_vars))}
        except KvmError as error:
            return failure(error)

    def _begin(self, play: Play) -> Result:
        # Even with invalid rules, the result is incomplete from here on.
        record.forget()
        record.record([Expected(list(play.all), [])])
        groups: dict[int, Expected] = {}
        for host in play.all:
            rules = play.settings(host)["drift_accept"]
            groups.setdefault(id(rules), Expected([], list(map(_rule, rules or ())))).hosts.append(host)
        record.record(groups.values())
        return {}

    def _failed(self, play: Play) -> Result:
        message = play.variables(play.host).get(_FAILED, {}).get("msg") or "stopped by the error of another host"
        reason = " ".join(map(str, message)) if isinstance(message, list) else str(message)
        record.record([Unknown(play.host, self._task.args["part"], reason)])
        return {}

    def _result(self, play: Play) -> Result:
        settings = play.settings(play.host)
        drift = summarize(record.recorded()) or {}
        output = drift if settings["drift_format"] == "json" else text.lines(drift)
        if settings["drift_file"]:
            path = Path(settings["drift_file"]).expanduser().absolute()
            AtomicDownload.to(str(path), "drift.json").write(to_json(drift).encode())
        return {"status": drift["status"], "output": output, "verdict": text.verdict(drift)}


def _rule(entry: dict[str, Any]) -> dict[str, str]:
    rule = {key: str(value) for key, value in entry.items() if value is not None}
    if not rule:
        raise ValidationError("kvm_drift_accept: an empty entry would accept everything; set its kind and name.")
    return rule

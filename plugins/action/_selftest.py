# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _selftest. It finds the destination of migrations in the inventory, and has the phase `report`."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KvmError
from ..module_utils._core.text import to_json
from ..plugin_utils._actions.module_action import Result
from ..plugin_utils._engine.play import Play
from ..plugin_utils._jobs.selftest import report
from ..plugin_utils._jobs.selftest.planner import SELFTEST, report_file
from ..plugin_utils._variables.declarations import versions
from .kvm_migrate import destination_options

_RESULTS = {name: f"__kvm_selftest_{name}" for name in ("checks", "data", "links", "end")}


class ActionModule(ActionBase):
    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        """Run a phase."""
        super().run(tmp, task_vars)
        arguments = dict(self._task.args)
        if arguments["phase"] == "report":
            return self._report(task_vars)
        if "part" in arguments:
            arguments.update(arguments.pop("part"))
        if migration := arguments.get("migration"):
            name = migration["destination"]
            route = destination_options(name, task_vars["hostvars"][name], migration)
            arguments["migration"] = {**migration, **route, "destination_name": name}
        result: Result = self._execute_module("kvmops.datacenter._selftest", arguments, task_vars=task_vars)
        return result

    def _report(self, task_vars: Any) -> Result:
        """Return the `lines` for the user, and the `problem` with which the playbook fails."""
        play = Play(self._task, self._templar, task_vars)
        clusters = play.clusters(SELFTEST, play.registered("__kvm_read"), _RESULTS)
        document = report.document(clusters, versions(task_vars))
        lines = report.lines(document)
        problem = f"Failed checks: {document['failures']}. See the table above." if document["failures"] else ""
        try:
            file = report_file(play.settings(play.host))
            file.write(to_json(document).encode())
            lines.append(f"For a bug report: {file.path}")
        except (KvmError, OSError) as error:
            problem = f"{problem} kvm_selftest_report was not written: {error}".strip()
        return {"changed": False, "lines": lines, "problem": problem}

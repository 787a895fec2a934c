# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _report. Unlike _plan, it sees all clusters at once, also those of which no host has answered."""

from __future__ import annotations

import time
from dataclasses import replace
from typing import Any, Optional, cast

from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KvmError
from ..plugin_utils._actions.module_action import Result
from ..plugin_utils._ansible import internals
from ..plugin_utils._engine.drift.record import recorded
from ..plugin_utils._engine.picture import Cluster
from ..plugin_utils._engine.plan import refuse
from ..plugin_utils._engine.planner import PLAYBOOK
from ..plugin_utils._engine.play import Play
from ..plugin_utils._engine.results import failure
from ..plugin_utils._jobs.drift.result import summarize
from ..plugin_utils._jobs.report import files, text
from ..plugin_utils._jobs.report.build import build_report
from ..plugin_utils._jobs.report.model import Drift
from ..plugin_utils._jobs.report.options import Options, read_options
from ..plugin_utils._jobs.report.questions import questions
from ..plugin_utils._jobs.report.site import Site, site_of

_OVERVIEW, _DETAILS = "__kvm_report_overview", "__kvm_report_details"


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        super().run(tmp, task_vars)
        phase = self._task.args["phase"]
        if phase == "leave":
            return {"changed": False, **task_vars[_OVERVIEW]["silent"]}
        play = Play(self._task, self._templar, task_vars)
        try:
            refuse(play.problems(play.batch, PLAYBOOK))
            options = read_options(play.settings(play.host))
            site = self._site(play, {"details": _DETAILS} if phase == "write" else {})
            if phase == "write":
                return self._write(site, options)
            return {"changed": False, "questions": questions(site, options, int(time.time()))}
        except KvmError as error:
            return failure(error)

    def _site(self, play: Play, results: dict[str, str]) -> Site:
        clusters = play.clusters(PLAYBOOK, play.registered(_OVERVIEW), results)
        refuse(host.facts.get("invalid", "") for cluster in clusters for host in cluster.hosts.values())
        # An earlier task of the play can have lost all hosts of a cluster.
        known = {name for cluster in clusters for name in (*cluster.members, *cluster.off)}
        lost = dict.fromkeys(tuple(play.members(name, PLAYBOOK)) for name in play.all if name not in known)
        empty = Cluster((), {}, settings_of=play.settings)
        empty = replace(empty, groups=play.variables(play.host)["groups"])
        clusters += [replace(empty, members=names, outside=set(names) - set(play.all)) for names in lost]
        groups = internals.inventory_of(self._task).groups
        return site_of(clusters, {name: [up.name for up in group.parent_groups] for name, group in groups.items()})

    def _write(self, site: Site, options: Options) -> Result:
        directory, is_check = options.directory, self._task.check_mode
        earlier = files.earlier_vms(directory) if options.formats and site.silent else {}
        report = build_report(site, options, int(time.time()), earlier)
        report["drift"] = cast(Optional[Drift], summarize(recorded()))
        lines = text.lines_of(report)
        paths, problem = files.write_files(report, lines, directory, options.formats, is_check)
        written = [f"{'Would write' if is_check else 'Written:'} {path}" for path in paths]
        return {"changed": bool(paths), "lines": [*lines, *([""] if paths else []), *written], "problem": problem}

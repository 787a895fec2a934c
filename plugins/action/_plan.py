# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _plan. It calls a planner for each cluster, and turns its steps into files to include."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KvmError
from ..module_utils._core.facts import Facts
from ..plugin_utils._actions.module_action import Result
from ..plugin_utils._cluster import waking
from ..plugin_utils._engine import summary
from ..plugin_utils._engine.drift import record
from ..plugin_utils._engine.drift.findings import Unknown
from ..plugin_utils._engine.drift.plans import planned_changes
from ..plugin_utils._engine.drift.refusals import without_failed
from ..plugin_utils._engine.picture import Cluster
from ..plugin_utils._engine.plan import Plan, Step, refuse
from ..plugin_utils._engine.planner import Planner, load_planner
from ..plugin_utils._engine.play import Play
from ..plugin_utils._engine.results import failure, with_variables
from ..plugin_utils._engine.steps import joint_steps, steps_by_host, wake_steps


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        """Return the `steps` and the part of each host."""
        super().run(tmp, task_vars)
        try:
            plans = self._plans(task_vars)
        except KvmError as error:
            return failure(error)
        first = wake_steps(plans, self._task.check_mode)
        if first and not self._task.check_mode:
            # All clusters are planned again, so only the reasons for waking hosts remain.
            plans = [(cluster, Plan(changes=plan.changes)) for cluster, plan in plans if plan.wake is not None]
        steps = steps_by_host(plans, task_vars["ansible_play_batch"], first)
        result: Result = {"changed": False, "steps": steps, "hosts": {}}
        if joint := joint_steps(plans):
            result.update(steps={**steps, **joint}, inner_steps=steps)
        variables: dict[str, dict[str, Any]] = {}
        for _cluster, plan in plans:
            result["hosts"].update(plan.parts)
            for name, value in plan.variables.items():
                variables.setdefault(name, {}).update(value)
            _add_to_summary(plan, task_vars)
        return with_variables(self, result, variables)

    def _plans(self, task_vars: Any) -> list[tuple[Cluster, Plan]]:
        """Plan all clusters. In a step, only the cluster of that step is planned."""
        arguments = self._task.args
        planner = load_planner(arguments["planner"])
        step = arguments.get("step") or {}
        play = Play(self._task, self._templar, task_vars)
        read = play.registered(arguments.get("read") or f"__{planner.role}_read")
        clusters = play.clusters(planner, read, arguments.get("results"), step)
        if step:
            clusters = [cluster for cluster in clusters if play.host in cluster.members]
        if record.ENABLED in task_vars:
            return list(_compared(planner, clusters))
        if step:
            return [(cluster, _planned(planner, cluster)) for cluster in clusters]
        return [(cluster, _checked(planner, cluster, play, len(clusters) == 1)) for cluster in clusters]


def _checked(planner: Planner, cluster: Cluster, play: Play, is_alone: bool) -> Plan:
    """Check the variables, and plan. One of several clusters fails in a step, so that the others continue."""
    try:
        refuse(play.problems(list(cluster.hosts), planner))
        refuse(host.facts.get("invalid", "") for host in cluster.hosts.values())
        return _planned(planner, cluster)
    except KvmError as error:
        if is_alone:
            raise
        first = cluster.first.name
        messages = {first: failure(error)["msg"]}
        return Plan([Step("playbooks/tasks/steps/fail.yml", messages=messages, message=f"See the error of {first}.")])


def _planned(planner: Planner, cluster: Cluster) -> Plan:
    """Return the plan. It begins by correcting the records of the hosts that are off."""
    with waking.naming_hosts_off(cluster):
        first = [] if cluster.step or planner.is_read_only else waking.record_steps(cluster)
        plan = planner.plan(cluster)
    plan.steps[:0] = first
    return plan


def _compared(planner: Planner, clusters: list[Cluster]) -> Iterator[tuple[Cluster, Plan]]:
    """Plan for the playbook drift, and record the findings. A refusal only ends this part for its cluster."""
    for cluster, unknown in map(without_failed, clusters):
        record.record(entry._replace(name=planner.role) for entry in unknown)
        if not cluster.hosts:
            continue
        try:
            plan = planner.plan(cluster)
        except KvmError as error:
            record.record(Unknown(host, planner.role, str(error)) for host in cluster.hosts)
            continue
        record.record([*plan.findings, *planned_changes(plan.changes)])
        yield cluster, plan


def _add_to_summary(plan: Plan, task_vars: Facts) -> None:
    if summary.ENABLED not in task_vars:
        return
    # With tags, a step for the hosts may not run.
    if "all" in task_vars["ansible_run_tags"] and not task_vars["ansible_skip_tags"]:
        summary.record(summary.Change("", host, text) for host, text in plan.changes)
    summary.record(summary.Change(vm, "", text, True) for vm, text in plan.vms)

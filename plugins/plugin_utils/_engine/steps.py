# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that each host includes. playbooks/tasks/steps.yml loops over them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...module_utils._core.facts import Facts
from .picture import Cluster
from .plan import Plan, Step

Plans = Sequence[tuple[Cluster, Plan]]
Steps = dict[str, list[Facts]]


def steps_by_host(plans: Plans, hosts: Sequence[str], first: Sequence[Step]) -> Steps:
    """Return the steps of the hosts of a play. All of them begin with the `first` ones."""
    # Ansible warns about subclasses of dict in a result.
    common: list[Facts] = [dict(step) for step in first]
    steps: Steps = dict.fromkeys(hosts, common)
    for cluster, plan in plans:
        own = [*common, *_of_cluster(cluster, plan)]
        steps.update(dict.fromkeys(cluster.hosts, own))
    return steps


def _of_cluster(cluster: Cluster, plan: Plan) -> Iterator[Facts]:
    """Yield the same steps for all hosts of a cluster, because Ansible would change the order of different ones.

    Those of different clusters differ, so that `run_once` in a step means once for each cluster.
    """
    for step in (*_notes(plan.notes), *plan.steps):
        hosts = step.get("hosts", cluster.hosts)
        item = {**step, "cluster": cluster.first.name}
        if len(hosts) == len(cluster.hosts):
            yield item
        elif hosts:
            selection = Step("playbooks/tasks/steps/some_hosts.yml")
            yield {**item, "file": selection["file"], "own_file": step["file"]}


def _notes(lines: Sequence[str]) -> list[Step]:
    return [Step("playbooks/tasks/steps/notes.yml", lines=lines)] if lines else []


def joint_steps(plans: Plans) -> Steps:
    """Return the step of each host that has a joint one. It is equal in all clusters, so they run it together."""
    steps: Steps = {}
    for cluster, plan in plans:
        if plan.joint:
            item = {key: value for key, value in plan.joint.items() if key != "hosts"}
            for host in plan.joint.get("hosts", cluster.hosts):
                steps[host] = [item]
    return steps


def wake_steps(plans: Plans, check_mode: bool) -> list[Step]:
    """Return the steps with which all hosts of the play switch some on, and then plan again."""
    waking = [plan for _cluster, plan in plans if plan.wake is not None]
    if not waking:
        return []
    switches = {name: hosts for plan in waking for name, hosts in (plan.wake or {}).items()}
    started = [name for hosts in switches.values() for name in hosts]
    steps = [Step("playbooks/tasks/steps/wake.yml", switches=switches, started=started)]
    if check_mode:
        return steps
    if waking[0].after_wake:
        steps.append(waking[0].after_wake)
    return [*_notes([line for plan in waking for line in plan.notes]), *steps]

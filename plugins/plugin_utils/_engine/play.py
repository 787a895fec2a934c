# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts of a play as the planners see them: their variables, their clusters, and the checks of all roles."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from .._ansible import internals
from .._variables.declarations import PLAYBOOKS, variable_errors
from .._variables.settings import Memory, Settings
from . import survey
from .picture import Cluster, Host
from .planner import PLAYBOOK, Planner

# With these strategies, hosts do not wait for each other.
_FREE = ("free", "host_pinned")


class Play:
    """The play of a task. Variables of other hosts are those that the task would have there."""

    def __init__(self, task: Any, templar: Any, task_vars: Mapping[str, Any]) -> None:
        self._task, self._templar = task, templar
        self._variables = {task_vars["inventory_hostname"]: task_vars}
        self._memory: Memory = {}
        self.host: str = task_vars["inventory_hostname"]
        self.all: list[str] = task_vars["ansible_play_hosts_all"]
        self.batch: list[str] = task_vars["ansible_play_batch"]
        self.active = set(task_vars["ansible_play_hosts"])

    def variables(self, host: str) -> Mapping[str, Any]:
        """Return the variables of a host, not yet templated."""
        if host not in self._variables:
            self._variables[host] = internals.variables_of(self._task, host, self.batch, self.all)
        return self._variables[host]

    def settings(self, host: str, planner: Planner = PLAYBOOK) -> Settings:
        """Return the variables of the role of a planner on a host, by default those of the playbooks."""
        variables, loader = self.variables(host), self._task.get_loader()
        return Settings(self._templar, variables, planner.role, planner.entry_point, self._memory, loader=loader)

    def members(self, host: str, planner: Planner) -> list[str]:
        """Return all hosts of the cluster of a host. Raise ValidationError if they do not include it."""
        role, settings = planner.role, self.settings(host, planner)
        members = self.variables(host)["groups"].get(settings["cluster"]) if role == PLAYBOOKS else settings["hosts"]
        if host not in (members or ()):
            label = (
                "the group that kvm_cluster names"
                if role == PLAYBOOKS
                else f"{role}_hosts, which must be a list of names"
            )
            raise ValidationError(
                f"{host} is not in {label}. Add the host. The playbooks take the hosts of a cluster from the "
                "group that kvm_cluster names."
            )
        return list(members)

    def is_enabled(self, host: str, planner: Planner) -> bool:
        """Return whether a role manages a host. In check mode, one without libvirt cannot be planned."""
        is_bare = self.variables(host).get("host_onboarding_result_bare") and planner.role != "host_onboarding"
        return not is_bare and planner.is_enabled(self.settings(host, planner))

    def is_lost(self, host: str) -> bool:
        """Return whether the user has told the playbooks not to connect to a host."""
        settings = self.settings(host)
        # The role that uses these variables reports their mistakes.
        with suppress(ValidationError):
            is_retired = settings["retire_unreachable"] and settings["retire_host"] == host
            return bool(is_retired or settings["ha_state"] == "lost")
        return False

    def check_together(self, planner: Planner) -> None:
        """Raise ValidationError if the hosts of the cluster do not run the tasks of a role at the same time."""
        waiting = self.active.intersection(self.members(self.host, planner)).difference(self.batch)
        is_free = str(self._task.get_play().strategy).endswith(_FREE)
        if (is_free or waiting) and planner.is_joint(self.settings(self.host, planner), is_free):
            name = "playbook" if planner.role == PLAYBOOKS else f"role {planner.role}"
            raise ValidationError(
                f"The {name} plans for all hosts of a cluster, so they must run together. Remove 'serial' from the "
                "play, or make its batches as large as the cluster, and use the strategy 'linear'."
            )

    def problems(self, hosts: Sequence[str], planner: Planner) -> Iterator[str]:
        """Yield the problems of the variables of a role on some hosts."""
        for names in {frozenset(self.variables(host)) for host in hosts}:
            yield from variable_errors(names)
        for host in hosts:
            settings = self.settings(host, planner)
            # The planners of playbooks use few of their variables, and check them when they read them.
            problems = [] if planner.role == PLAYBOOKS else settings.problems()
            yield from problems or planner.check(settings)

    def registered(self, name: str) -> dict[str, Facts]:
        """Return a registered result of each host that is still in the play."""
        return {host: self.variables(host).get(name) or {} for host in self.batch if host in self.active}

    def clusters(
        self, planner: Planner, facts: Mapping[str, Facts], results: Facts | None = None, step: Facts | None = None
    ) -> list[Cluster]:
        """Return the picture of each cluster, from what its hosts have read. `results` names registered variables."""
        task = facts[self.host]["task"]
        hosts = {}
        for name, found in facts.items():
            # A host that has not run the task can still have the result of an earlier one.
            if found.get("task") == task and found["enabled"]:
                later = {key: self.variables(name).get(variable, {}) for key, variable in (results or {}).items()}
                hosts[name] = Host(name, self.settings(name, planner), found, later)
        bare = [name for name in facts if self.variables(name).get("host_onboarding_result_bare")]
        everyone = set(self.all)
        answers = survey.read(facts[self.host]["survey"])
        groups = dict.fromkeys(tuple(self.members(name, planner)) for name in hosts)
        all_off = [
            name for group in groups for name in answers.power(group).off if name in self.active or name not in everyone
        ]

        def cluster(group: Sequence[str]) -> Cluster:
            power = answers.power(group)
            failed = [name for name in group if name in everyone and name not in self.active]
            off = [name for name in power.off if name in all_off]
            members = [name for name in group if name not in off]
            return Cluster(
                members,
                {name: hosts[name] for name in members if name in hosts},
                outside=[name for name in members if name not in everyone],
                # The records that were read later can contradict those for which a host was skipped.
                dead=[name for name in members if name in failed or facts.get(name, {}).get("skipped_as_off")],
                check_mode=bool(self._task.check_mode),
                others={name: hosts.get(name) for name in self.all if name not in group},
                step=step or {},
                groups=self.variables(self.host)["groups"],
                settings_of=lambda name: self.settings(name, planner),
                empty=[*bare, *all_off],
                off={name: Host(name, self.settings(name, planner), {"in_play": name in everyone}) for name in off},
                power=power,
            )

        return list(map(cluster, groups))

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _read. It gives the reader of a planner access to its host."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KvmError, ValidationError
from ..module_utils._core.facts import Facts
from ..module_utils._core.interpreter import SYSTEM_PYTHON
from ..plugin_utils._actions.module_action import Result
from ..plugin_utils._ansible import internals
from ..plugin_utils._engine import survey
from ..plugin_utils._engine.picture import Power
from ..plugin_utils._engine.planner import load_planner
from ..plugin_utils._engine.play import Play
from ..plugin_utils._engine.results import failure, with_variables

# ssh has the same exit code for a machine that is off, and for one that runs and rejects the login.
_REJECTED = ("Permission denied", "Host key verification failed")
# The distributions build python3-libvirt only for their default, and Ansible would prefer a newer one.
_PYTHONS = [SYSTEM_PYTHON, "python3"]


class _Host:
    """The `Reader` of plugin_utils/_engine/plan.py."""

    def __init__(self, action: ActionModule, task_vars: Any, settings: Facts, active: Sequence[str]) -> None:
        self._action, self._variables = action, task_vars
        self.name: str = task_vars["inventory_hostname"]
        self.settings, self.active = settings, active
        self.power = Power()
        self.values: Facts = action._task.args.get("values") or {}
        # What Ansible must get from the results of the modules, such as the discovered interpreter.
        self.passed: Result = {"modules": []}
        self._failure: AnsibleConnectionFailure | None = None

    def variables_of(self, host: str) -> Facts:
        variables: Facts = self._variables["hostvars"][host]
        return variables

    def preview(self, module: str, **arguments: Any) -> Facts:
        uri = self.settings["uri"] or self._action._task.args.get("uri")
        given = {name: value for name, value in {**arguments, "uri": uri}.items() if value is not None}
        # A dead host costs one timeout.
        if self._failure:
            raise self._failure
        try:
            result = self._action.run_module(f"kvmops.datacenter.{module}", given, self._variables)
        except AnsibleConnectionFailure as error:
            self._failure = error
            raise
        result.pop("invocation", None)
        self.passed["modules"].append(module)
        self.passed.setdefault("ansible_facts", {}).update(result.pop("ansible_facts", {}))
        messages = {key: result.pop(key, ()) for key in ("warnings", "deprecations")}
        # Otherwise, the real task shows them. Those of check mode would be wrong there.
        for key in () if result.get("changed") else filter(messages.get, messages):
            self.passed.setdefault(key, []).extend(messages[key])
        return result

    def answers(self) -> bool:
        try:
            return not self.preview("_host_state").get("unreachable")
        except AnsibleConnectionFailure as error:
            return any(text in str(error) for text in _REJECTED)

    def require(self, module: str, **arguments: Any) -> Facts:
        result = self.preview(module, **arguments)
        if result.get("failed"):
            raise KvmError(str(result.get("msg")))
        return result


class ActionModule(ActionBase):
    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        """Call the reader. Invalid variables are no failure here: the planner reports them once for all hosts."""
        super().run(tmp, task_vars)
        planner = load_planner(self._task.args["planner"])
        play = Play(self._task, self._templar, task_vars)
        result: Result = {"changed": False, "task": internals.id_of(self._task), "enabled": False, "survey": -1}
        try:
            play.check_together(planner)
        except KvmError as error:
            return failure(error)
        try:
            members = play.members(play.host, planner)
            host = _Host(self, task_vars, play.settings(play.host, planner), [])
            batch = [name for name in play.batch if name in play.active and name in members]
            answers = survey.take_part(host, members, batch, lambda: play.is_lost(play.host))
            host.power, result["survey"] = answers.power(members), answers.number
            off = host.power.off
            if play.host in off or not play.is_enabled(play.host, planner):
                return {**result, "skipped_as_off": play.host in off}
            host.active = [name for name in members if name in play.active and name not in off]
            facts = dict(planner.read(host))
        except ValidationError as error:
            return {**result, "enabled": True, "invalid": str(error)}
        except KvmError as error:
            return failure(error)
        variables = facts.pop("variables", {})
        passed = {key: value for key, value in host.passed.items() if value}
        return with_variables(self, {**result, "enabled": True, **facts, **passed}, variables)

    def run_module(self, name: str, arguments: dict[str, Any], task_vars: Any, check_mode: bool = True) -> Result:
        """Run a module, by default in check mode, with its action plugin."""
        task, loader = self._task.copy(), self._shared_loader_obj.action_loader
        task.action, task.args, task.check_mode, task.diff = name, arguments, check_mode, False
        routed = self._shared_loader_obj.module_loader.find_plugin_with_context(name).action_plugin
        own = name if loader.has_plugin(name) else "ansible.builtin.normal"
        action = loader.get(
            routed or own,
            task=task,
            connection=self._connection,
            play_context=self._play_context,
            loader=self._loader,
            templar=self._templar,
            shared_loader_obj=self._shared_loader_obj,
        )
        action.is_preview = True
        # This is the first contact with a host, at which Ansible chooses its Python.
        return dict(action.run(task_vars={"ansible_interpreter_python_fallback": _PYTHONS, **task_vars}))

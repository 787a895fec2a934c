# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_host_network. It confirms a change through a new connection, or waits for the rollback."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Any

from ansible.errors import AnsibleActionFail, AnsibleError
from ansible.utils.display import Display

from ..module_utils._network.host.trial import APPLIED, CONFIRMED, PENDING, RESTORED
from ..plugin_utils._actions.module_action import ModuleAction

Result = dict[str, Any]

# Time in seconds that a host may need in addition to its timer, for the rollback or for a reboot.
_GRACE = 300


class ActionModule(ModuleAction):
    _supports_async = False

    def execute(self, task_vars: Any) -> Result:
        """Run the module, and follow the change that it has started."""
        self._variables, self._name = task_vars, task_vars["inventory_hostname"]
        if self._connection.transport == "ssh":
            # A change can interrupt a connection without closing it.
            options = self._connection.get_option("ssh_extra_args") or ""
            self._connection.set_option("ssh_extra_args", f"{options} -o ServerAliveInterval=5")
        result = self._module()
        while "trial" in result.get("host", ()) and not result["changed"]:
            self._wait_for_other_run(result["host"]["trial"]["id"])
            result = self._module()
        return self._confirm(result) if "trial" in result.get("host", ()) else result

    def _module(self, **more: Any) -> Result:
        arguments = {"host": self._name, **self._task.args, "trial": None, **more}
        name = "kvmops.datacenter.kvm_host_network"
        return dict(self._execute_module(name, module_args=arguments, task_vars=self._variables))

    def _answers(self, request: Result) -> Iterator[Result]:
        """Yield the facts of the host, each from a new connection. An attempt that fails yields nothing."""
        seconds = int(self._task.args.get("timeout") or 120) + _GRACE
        deadline, error = time.monotonic() + seconds, "the change is still pending"
        while time.monotonic() < deadline:
            self._connection.reset()
            time.sleep(0 if request["confirm"] else 2)
            try:
                answer = self._module(trial=request)
            except AnsibleError as failure:
                # With become, ansible-core 2.18 does not report a timeout as AnsibleConnectionFailure.
                answer = {"msg": str(failure)}
            error = answer.get("msg", error)
            yield answer.get("host", {"trial": {}})
        raise AnsibleActionFail(
            f"{self._name}: the network change was neither confirmed nor rolled back within {seconds} s "
            f"({error.strip()}); log in at the console, and run 'journalctl -u kvmops-network-rollback'."
        )

    def _wait_for_other_run(self, trial_id: str) -> None:
        Display().display(f"{self._name}: waiting until the network change of another run is confirmed or rolled back")
        for facts in self._answers({"id": trial_id, "confirm": False}):
            if facts["trial"] and facts["trial"]["status"] not in PENDING:
                return

    def _confirm(self, result: Result) -> Result:
        """Confirm the change through a connection that was opened after the host had reported it as complete."""
        request: Result = {"id": result["host"].pop("trial")["id"], "confirm": False}
        reports: list[list[str]] = []
        for facts in self._answers(request):
            trial = facts.pop("trial")
            if trial.get("id", request["id"]) != request["id"]:
                raise AnsibleActionFail(f"{self._name}: another run has changed the network; run the task again.")
            reports += [trial["differences"]] if "differences" in trial else []
            request["confirm"] = trial.get("status") == APPLIED and not reports[-1]
            if trial.get("status") in (CONFIRMED, RESTORED):
                break
        if trial["status"] == CONFIRMED:
            return {**result, "host": {**result["host"], "networks": facts["networks"]}}
        # A single report may come from a connection that was open before the change.
        message = rollback_message(self._name, trial, reports[-1] if len(reports) > 1 else [])
        return {"failed": True, "msg": message, "plan": result["plan"], "rollback_seconds": trial["seconds"]}


def rollback_message(host: str, trial: Result, differences: list[str]) -> str:
    """Return the error for a change that the host has rolled back."""
    if trial["errors"]:
        problem, advice = f"the network change failed ({trial['errors']})", "Correct this error on the host."
    elif differences:
        problem = f"the network change was incomplete ({', '.join(differences)})"
        advice = "See the journal of the network service on the host."
    else:
        problem = "the control node did not reach the host in time after the network change"
        advice = "Check VLAN, address, gateway, and MTU of the management network, or increase the timeout."
    if trial["rollback_errors"]:
        return (
            f"{host}: {problem}. The host restored its files, but could not activate all of them "
            f"({trial['rollback_errors']}). Check its interfaces, correct the error, and run the task again."
        )
    return f"{host}: {problem}. The host restored its previous configuration after {trial['seconds']} s. {advice}"

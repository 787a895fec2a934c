# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _registration.

Tokens and requests never become results or variables: the answers of the hosts go to the store of the run, and
the action shows its text itself. A callback would also quote and fold the text that users must copy.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterable
from functools import cached_property
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils._core.errors import KvmError, ValidationError
from ..module_utils._core.facts import Facts
from ..module_utils._core.selection import words_of
from ..module_utils._host.registration.request import fingerprint
from ..plugin_utils._actions.module_action import Result
from ..plugin_utils._ansible import internals
from ..plugin_utils._engine import store, summary
from ..plugin_utils._engine.plan import refuse
from ..plugin_utils._engine.play import Play
from ..plugin_utils._engine.results import failure
from ..plugin_utils._jobs.registration import invitations
from ..plugin_utils._jobs.registration.approver import Approver
from ..plugin_utils._jobs.registration.files import create_file
from ..plugin_utils._jobs.registration.hosts import Hosts
from ..plugin_utils._jobs.registration.openssh import new_token
from ..plugin_utils._jobs.registration.snippets import framed, snippets
from ..plugin_utils._variables.declarations import variable_errors

_NOBODY = "!all"
_ANSWER: store.Value[Facts] = store.Value("registration")


def _show(lines: Iterable[str]) -> None:
    text = "\n".join(lines)
    if text:
        Display().display(text)


class ActionModule(ActionBase):
    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        """Run a phase."""
        super().run(tmp, task_vars)
        self._variables, self._play = task_vars, Play(self._task, self._templar, task_vars)
        self._settings = self._play.settings(self._play.host)
        self._hosts = Hosts(internals.inventory_of(self._task), task_vars)
        try:
            return {"changed": False, **PHASES[self._task.args["phase"]](self)}
        except KvmError as error:
            return failure(error)
        except OSError as error:
            return failure(KvmError(f"{error.filename}: {error.strerror}; correct this on the control node."))

    def _module(self, **arguments: Any) -> Result:
        arguments["phase"] = self._task.args["phase"]
        result: Result = self._execute_module("kvmops.datacenter._registration", arguments, task_vars=self._variables)
        summary.record(summary.changes_in("_registration", arguments, result, self._play.host))
        return result

    @cached_property
    def _answers(self) -> dict[str, Facts]:
        found = {host: _ANSWER.get(host) for host in self._play.batch}
        if not any(found.values()):
            raise KvmError(f"{', '.join(found)} did not answer; add a machine that runs to the group kvm_receivers.")
        return {host: answer for host, answer in found.items() if answer}

    @property
    def _silent(self) -> list[str]:
        return [host for host in self._play.all if host not in self._answers]

    def _begin(self) -> None:
        refuse(variable_errors(self._variables))
        _show(f"{host} did not answer. Its invitations and requests are unknown." for host in self._silent)

    def read(self) -> Result:
        """A host that does not answer stays in the play."""
        try:
            result = self._module()
        except AnsibleConnectionFailure as error:
            result = {"skipped": True, "msg": str(error)}
        _ANSWER.put(result.pop("host", {}), self._play.host)
        return result

    def remove(self) -> Result:
        return self._module(remove=self._task.args["remove"])

    def choose(self) -> Result:
        self._begin()
        entries, words = invitations.read_entries(self._answers), words_of(self._settings["invite_revoke"])
        if words:
            found, notes = invitations.to_revoke(entries, words, self._silent)
            _show(notes)
            return {"receiver": "", "remove": invitations.by_receiver(found)}
        if self._settings["invite_list"]:
            _show([entry.line for entry in entries] or ["No invitations."])
            return {"receiver": "", "remove": {}}
        servers = [host for host, answer in self._answers.items() if answer["keys"]]
        if not servers:
            raise ValidationError(f"{', '.join(self._answers)}: no SSH server for new hosts; install OpenSSH.")
        return {"receiver": servers[0], "remove": {}}

    def invite(self) -> Result:
        host, seconds, dest = self._play.host, self._settings["invite_valid_for"], self._settings["invite_dest"]
        clients = self._hosts.client(host), self._answers[host]["keys"], self._hosts.typical_client()
        values = invitations.invitation_values(self._settings, *clients)
        name, (token, key) = f"inv-{secrets.token_hex(4)}", new_token(store.new_directory())
        files, directory = snippets(token, **values), Path(dest or "", name).expanduser().absolute()
        # A token that cannot be saved must not become valid.
        for file, text in files.items() if dest and not self._task.check_mode else ():
            create_file(directory / file, text, 0o600)
        result = self._module(add={"id": name, "key": key, "valid_for": seconds})
        if result.get("failed") or self._task.check_mode:
            return result
        shown = [f"Saved {directory / file}" if dest else framed(file, text) for file, text in files.items()]
        head = (
            f"Invitation {name} lets one host register at {values['address']} within {invitations.duration(seconds)}."
        )
        trust = [f"The host lets the key {fingerprint(each)} log in as {values['user']}." for each in values["keys"]]
        _show([*shown, head, *trust, "Use one of the four texts on the host as root, then run the playbook approve."])
        return result

    def approve(self) -> Result:
        self._begin()
        if (
            self._settings["approve_fingerprints"]
            and self._settings["approve_onboard"]
            and self._variables.get("ansible_limit")
        ):
            raise ValidationError("All hosts of a cluster must trust the new one; onboard it without --limit.")
        approver = Approver(self._settings, self._hosts, self._answers)
        writes = approver.plan()
        if not self._task.check_mode:
            writes.apply()
        summary.record(summary.Change("", "control node", text) for text in writes.summaries)
        _show(approver.notes)
        diff = [{"before": "", "after": text, "after_header": str(path)} for path, text in writes.files.items()]
        return {"changed": bool(writes.summaries), "files": [str(path) for path in writes.files], "diff": diff}

    def confirm(self) -> Result:
        approver = Approver(self._settings, self._hosts, self._answers)
        remove, clusters = approver.confirm(self._task.check_mode)
        _show(approver.notes)
        return {"remove": remove, "onboard": ",".join(clusters) or _NOBODY}


PHASES = {
    "read": ActionModule.read,
    "choose": ActionModule.choose,
    "invite": ActionModule.invite,
    "approve": ActionModule.approve,
    "confirm": ActionModule.confirm,
    "remove": ActionModule.remove,
}

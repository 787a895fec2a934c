# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run of the playbook approve: the files that it writes, and what follows once Ansible has read them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import words_of
from ..._engine.plan import refuse
from .approval import Approval, Machine, approvals, describe, fingerprints, inventory_text
from .files import append_line, create_file
from .hosts import Hosts
from .invitations import by_receiver, read_entries
from .openssh import Client
from .snippets import framed


@dataclass
class Writes:
    """The `lines` for known_hosts, and the new inventory `files`."""

    lines: list[tuple[Path, str]] = field(default_factory=list)
    files: dict[Path, str] = field(default_factory=dict)

    @property
    def summaries(self) -> list[str]:
        added = [f"add {line.split()[0]} to {path}" for path, line in self.lines]
        return [*added, *(f"create {path}" for path in self.files)]

    def apply(self) -> None:
        for path, line in self.lines:
            append_line(path, line)
        for path, text in self.files.items():
            create_file(path, text, 0o644)


class Approver:
    """The requests in the `answers` of the receivers, and the user's decision. Methods add their output to `notes`."""

    def __init__(self, settings: Facts, hosts: Hosts, answers: Mapping[str, Facts]) -> None:
        self._settings, self._hosts, self._answers = settings, hosts, answers
        self._wanted = fingerprints("kvm_approve_fingerprints", words_of(settings["approve_fingerprints"]))
        self._unwanted = fingerprints("kvm_approve_reject", words_of(settings["approve_reject"]), with_ids=True)
        used = [entry for entry in read_entries(answers) if entry.is_used]
        self._rejected = [entry for entry in used if entry.id in self._unwanted or entry.fingerprint in self._unwanted]
        self._pending = [entry for entry in used if entry not in self._rejected]
        self._directory = hosts.directory(settings["approve_dest"])
        self.notes: list[str] = []

    def _approvals(self) -> list[Approval]:
        if not self._wanted:
            return []
        name, address = (self._settings[f"approve_{option}"] or "" for option in ("name", "address"))
        return approvals(self._pending, self._hosts.taken(self._answers), self._wanted, name, address)

    def plan(self) -> Writes:
        """Return what must be written. Without a decision, list the requests."""
        found = {word for entry in self._rejected for word in (entry.id, entry.fingerprint)}
        self.notes += [
            f"{word}: no such request, so nothing is rejected." for word in self._unwanted if word not in found
        ]
        if not self._wanted and not self._unwanted:
            self._list()
        writes = Writes()
        for host, _entries, is_listed in self._approvals():
            if is_listed:
                client = self._hosts.client(host.name)
            else:
                group = self._hosts.group(self._settings["approve_group"])
                client = self._hosts.typical_client(group).to(host.address)
                writes.files |= self._new_file(host, inventory_text(host, group, client.pinning(host.pinned_key)))
            writes.lines += self._new_lines(client, host.pinned_key)
        return writes

    def _list(self) -> None:
        if not self._pending:
            self.notes.append("No host waits for approval.")
            return
        taken = self._hosts.taken(self._answers)
        self.notes += [line for entry in self._pending for line in describe(entry, taken)]
        self.notes.append("Compare the fingerprint with the one on the host, then set kvm_approve_fingerprints to it.")

    def _new_file(self, host: Machine, text: str) -> dict[Path, str]:
        name = f"registered_{host.name}.yml"
        if not self._directory:
            self.notes.append(framed(name, text))
            return {}
        path = self._directory / name
        if path.exists() and path.read_bytes() != text.encode():
            raise ValidationError(f"{path} exists, and is kept; move it away, or set kvm_approve_name.")
        return {} if path.exists() else {path: text}

    def _new_lines(self, client: Client, key: str) -> list[tuple[Path, str]]:
        """The inventory plugin, and connections to guests, run ssh without the arguments of the host."""
        known, name = client.known_keys(), client.known_as
        if key in known or not client.known_hosts or self._settings["awx_job_id"]:
            return []
        refuse(
            f"{file} has another key for {name}; if that machine is gone, run ssh-keygen -f {file} -R '{name}'."
            for file in known.values()
        )
        return [(Path(client.known_hosts), f"{name} {key}")]

    def confirm(self, check_mode: bool) -> tuple[dict[str, list[str]], list[str]]:
        """Return the invitations to delete by receiver, and the clusters to onboard.

        A request stays until the inventory has its host, so that the next run can complete the approval.
        """
        try:
            found = self._approvals()
        except ValidationError as error:
            raise ValidationError(
                "Other variables replace ansible_host or ansible_ssh_args of the new inventory file, so the key is not "
                f"pinned; remove them from host_vars and --extra-vars, and approve again. The result now is: {error}"
            ) from error
        listed = [each.host.name for each in found if each.is_listed]
        refuse(f"{name} is not in kvm_hosts; add it." for name in listed if name not in self._hosts.members)
        would_be_listed = check_mode and self._hosts.is_source(self._directory)
        self._report_missing(", ".join(each.host.name for each in found if not each.is_listed), would_be_listed)
        done = [entry for each in found if each.is_listed or would_be_listed for entry in each.entries]
        clusters = {self._hosts.cluster_of(name) for name in listed if self._settings["approve_onboard"]}
        return by_receiver([*self._rejected, *done]), sorted(clusters)

    def _report_missing(self, names: str, would_be_listed: bool) -> None:
        text = f"{names}: not in the inventory yet; add the file above to it, and run the playbook again."
        if names and not would_be_listed:
            if self._settings["approve_onboard"]:
                raise ValidationError(text)
            self.notes.append(text)
        elif names and self._settings["approve_onboard"]:
            self.notes.append(f"Check mode cannot show the onboarding of {names}.")

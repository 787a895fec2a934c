# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of the playbook approve: which request becomes which host, and what it must not take from others."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

import yaml

from ....module_utils._core.errors import ValidationError
from ....module_utils._host.registration.request import fingerprint, is_host_name
from ....module_utils._host.registration.store import ID
from ....module_utils._system.names import is_address, resolve
from .invitations import Entry, check_address


class Machine(NamedTuple):
    """A host of the inventory, with all `names` and addresses and all `keys` by which it is known."""

    name: str
    address: str = ""
    pinned_key: str = ""
    names: Collection[str] = ()
    keys: Collection[str] = ()


class Approval(NamedTuple):
    """A host with the `entries` that it has registered with. It `is_listed` if the inventory already has it."""

    host: Machine
    entries: Sequence[Entry]
    is_listed: bool


@dataclass
class Inventory:
    """What is taken: the names of the groups, and the hosts."""

    groups: Collection[str]
    machines: list[Machine] = field(default_factory=list)

    def has(self, new: Machine) -> bool:
        """Return whether an earlier approval has added exactly this host."""
        return any(old[:3] == new[:3] for old in self.machines)

    def check(self, new: Machine) -> None:
        """Raise ValidationError if a new host has the name, the address, or the key of something else."""
        problem = next(self._conflicts(new), "")
        if problem:
            raise ValidationError(f"{new.name}: {problem}.")

    def _conflicts(self, new: Machine) -> Iterator[str]:
        rename, addresses = "set another kvm_approve_name, or reject the request", {new.address, *resolve(new.address)}
        if new.name in map(str.lower, self.groups) or new.name.partition(".")[0] == "localhost":
            yield f"this name belongs to a group or to the control node; {rename}"
        for old in self.machines:
            names = {old.name.lower(), old.address.lower(), *map(str.lower, old.names)}
            if new.pinned_key in (old.pinned_key, *old.keys):
                yield f"the host {old.name} has this key; reject the request, and create new host keys on a clone"
            if any(_is_same_name(new.name, name) for name in names):
                yield f"this name belongs to the host {old.name}; {rename}"
            if addresses & names:
                yield f"{new.address} belongs to the host {old.name}; set kvm_approve_address, or reject the request"


def _is_same_name(new: str, old: str) -> bool:
    """A name without a domain can mean each name that begins with it."""
    return not is_address(old) and (new in (old, old.partition(".")[0]) or old == new.partition(".")[0])


def fingerprints(variable: str, words: Sequence[str], with_ids: bool = False) -> list[str]:
    """Return fingerprints in the spelling of ssh-keygen. Raise ValidationError for anything else."""
    found = []
    for word in words:
        match = re.fullmatch(r"(?i:SHA256:)?([A-Za-z0-9+/]{43})=?", word)
        if not match and not (with_ids and re.fullmatch(ID, word)):
            raise ValidationError(
                f"{variable}: {word[:60]!r} is no fingerprint; use the whole text that starts with SHA256: from "
                "ssh-keygen -l -f /etc/ssh/ssh_host_ed25519_key.pub on the new host."
            )
        found.append(f"SHA256:{match[1]}" if match else word)
    return list(dict.fromkeys(found))


def new_host(entry: Entry, name: str = "", address: str = "") -> Machine:
    """Return the host of a request, with another name or address if they are given."""
    if not entry.request:
        raise ValidationError(f"{entry.id}: the request is damaged; reject it.")
    if name and not is_host_name(name):
        raise ValidationError("kvm_approve_name is no host name; use letters, digits, hyphens, and dots.")
    address = check_address("kvm_approve_address", address or entry.address)
    return Machine(name.lower() or entry.request.name, address, entry.request.key)


def approvals(
    entries: Sequence[Entry], inventory: Inventory, wanted: Sequence[str], name: str = "", address: str = ""
) -> list[Approval]:
    """Return the hosts with some fingerprints. Raise ValidationError if one of them cannot be approved."""
    if (name or address) and len(wanted) > 1:
        raise ValidationError("kvm_approve_name and kvm_approve_address apply to one host; approve one at a time.")
    taken, found = Inventory(inventory.groups, list(inventory.machines)), []
    for word in wanted:
        own = [entry for entry in entries if entry.fingerprint == word]
        listed = [old for old in inventory.machines if old.pinned_key and fingerprint(old.pinned_key) == word]
        if len({(entry.request.name, entry.address) for entry in own if entry.request}) > 1:
            ids = ", ".join(f"{entry.id} from {entry.address}" for entry in own)
            raise ValidationError(f"{word}: several hosts have sent this key ({ids}); reject all but one by their IDs.")
        if not own and not listed:
            raise ValidationError(f"{word}: no request has this fingerprint; run the playbook without it for a list.")
        host = new_host(own[0], name, address) if own else listed[0]
        found.append(Approval(host, own, inventory.has(host)))
        if not found[-1].is_listed:
            taken.check(host)
            taken.machines.append(host)
    return found


def describe(entry: Entry, inventory: Inventory) -> list[str]:
    """Return the lines of a request for the list."""
    facts = entry.request.facts if entry.request else {}
    head = f"{entry.request.name} from {entry.address}" if entry.request else "damaged request"
    lines = [
        f"{head} ({entry.id} on {entry.receiver})",
        *([f"  fingerprint: {entry.fingerprint}"] if entry.request else []),
    ]
    lines += [f"  {name}: {value}" for name, value in facts.items()]
    try:
        host = new_host(entry)
        if inventory.has(host):
            return [*lines, "  The inventory has this host. Approve it again to complete the approval."]
        inventory.check(host)
    except ValidationError as error:
        lines.append(f"  Problem: {error}")
    return lines


def inventory_text(host: Machine, group: str, ssh_args: str) -> str:
    """Return the inventory file of a host."""
    document = {group: {"hosts": {host.name: {"ansible_host": host.address, "ansible_ssh_args": ssh_args}}}}
    head = f"---\n# Approved with the host key {fingerprint(host.pinned_key)}. ansible_ssh_args pins it.\n"
    return head + yaml.safe_dump(document, width=10_000)

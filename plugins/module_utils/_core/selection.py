# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The words that select VMs: in kvm_select, backup policies, grants, and rules of affinity.

Groups have the names that the inventory plugin gives them. docs/inventory.md has the grammar for users.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from fnmatch import fnmatchcase
from functools import cached_property
from typing import Any

from .errors import ValidationError
from .facts import Facts

_KINDS = {
    "vm": "a VM",
    "tag": "a tag",
    "fleet": "a fleet",
    "project": "a project",
    "owner": "an owner",
    "on": "a host",
    "template": "a template",
}
# These kinds also work without their prefix.
BARE = ("tag", "on")
# The meaning of a word with a prefix, of a pattern, and of "all".
GROUP = "group"
# A VM with the name of its host, which is empty if the VM does not exist yet.
Located = tuple[str, Facts]


def words_of(value: Any, names: Collection[str] = ()) -> list[str]:
    """Return the words of a list, or of a text with commas. Each of the `names` is one word, even with a comma."""
    texts = map(str, value if isinstance(value, (list, tuple)) else ["" if value is None else value])
    split = ([text] if text in names else re.split("[,\n]", text) for text in texts)
    return list(dict.fromkeys(word.strip() for words in split for word in words if word.strip()))


class Selector:
    """Finds the VMs of words. Sets of numbers are positions in `vms`.

    The kinds in `bare` compete with the names of VMs. Other tags and hosts only count if a word means nothing else.
    `hint` says why a word may match nothing.
    """

    def __init__(
        self, vms: Iterable[Located], hosts: Iterable[str] = (), bare: Collection[str] = BARE, hint: str = ""
    ) -> None:
        self.vms = list(vms)
        self._hosts = list(hosts)
        self._bare = bare
        self._hint = hint

    @cached_property
    def _groups(self) -> dict[str, dict[str, set[int]]]:
        groups: dict[str, dict[str, set[int]]] = {kind: {} for kind in _KINDS}
        groups["on"] = {host: set() for host in self._hosts}
        for index, (host, vm) in enumerate(self.vms):
            for kind, value in _groups_of(host, vm):
                if value not in (None, ""):
                    groups[kind].setdefault(str(value), set()).add(index)
        return groups

    @cached_property
    def _with_prefix(self) -> dict[str, set[int]]:
        found: dict[str, set[int]] = {}
        for kind, groups in self._groups.items():
            for name, vms in groups.items():
                for word in _spellings(kind, name):
                    found.setdefault(word, set()).update(vms)
        return found

    def words(self, value: Any) -> list[str]:
        """Return the words of a variable."""
        return words_of(value, self._groups["vm"])

    def select(self, value: Any, label: str = "kvm_select") -> list[list[Located]]:
        """Return the VMs of each word. Raise ValidationError if a word matches nothing, or has several meanings."""
        meanings = {word: self.meanings(word) for word in self.words(value)}
        problems = [_ambiguity(label, word, found) for word, found in meanings.items()]
        unknown = [f"'{word}'" for word, found in meanings.items() if not found]
        if unknown:
            problems.append(
                f"{label}: nothing matches {', '.join(unknown)}; use the name of a VM, a pattern such as web*, "
                f"tag_NAME, fleet_NAME, project_NAME, owner_NAME, on_HOST, or all.{self._hint}"
            )
        if any(problems):
            raise ValidationError(f"{' '.join(filter(None, problems))} Nothing was changed.")
        return [[self.vms[index] for index in sorted(set().union(*found.values()))] for found in meanings.values()]

    def hosts(self, value: Any) -> list[str]:
        """Return the hosts that the words name."""
        names = {word: host for host in self._groups["on"] for word in (host, *_spellings("on", host))}
        return list(dict.fromkeys(names[word] for word in self.words(value) if word in names))

    def meanings(self, word: str) -> dict[str, set[int]]:
        """Return the VMs of a word for each of its meanings: "vm", `GROUP`, or a kind without its prefix."""
        found = self._without_prefix(word, ("vm", *self._bare))
        if word in self._with_prefix:
            found[GROUP] = set(self._with_prefix[word])
        if word == "all":
            found[GROUP] = set(range(len(self.vms)))
        if not found and (matches := self._matching(word)):
            found[GROUP] = matches
        return found or self._without_prefix(word, BARE)

    def strictly(self, word: str) -> set[int]:
        """Return the VMs of the one meaning that a word has, whichever VMs exist. Groups need their exact name."""
        kind, _underscore, name = word.partition("_")
        if word == "all":
            return set(range(len(self.vms)))
        if kind in _KINDS and name:
            return self._groups[kind].get(name, set())
        return self._groups["vm"].get(word, set()) | self._matching(word)

    def _matching(self, word: str) -> set[int]:
        if not re.search(r"[*?\[]", word):
            return set()
        return {index for index, (_host, vm) in enumerate(self.vms) if fnmatchcase(str(vm["name"]), word)}

    def _without_prefix(self, word: str, kinds: Iterable[str]) -> dict[str, set[int]]:
        return {kind: self._groups[kind][word] for kind in kinds if word in self._groups[kind]}


def _groups_of(host: str, vm: Facts) -> Iterator[tuple[str, object]]:
    yield "vm", vm["name"]
    yield "vm", vm.get("id")
    yield "on", host
    yield "template", str(vm.get("template") or "").partition(":")[0]
    for kind in ("fleet", "project", "owner"):
        yield kind, vm.get(kind)
    for tag in words_of(vm.get("tags")):
        yield "tag", tag


def _spellings(kind: str, name: str) -> tuple[str, str]:
    """Return the name of a group as it is, and as Ansible writes it."""
    group = f"{kind}_{name}"
    return group, re.sub(r"\W", "_", group)


def _ambiguity(label: str, word: str, found: dict[str, set[int]]) -> str:
    """Return a message if a word is the name of a VM, and also selects other VMs."""
    others = [kind for kind, vms in found.items() if "vm" in found and not vms <= found["vm"]]
    if not others:
        return ""
    group = "the names of its VMs" if others[0] == GROUP else f"{others[0]}_{word}"
    return f"{label}: '{word}' is both a VM and {_KINDS.get(others[0], 'a group')}; write vm_{word}, or {group}."

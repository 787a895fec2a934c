# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The selection of VMs in all playbooks. Its words are the names of the inventory plugin."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from fnmatch import fnmatchcase
from typing import Any

from ...module_utils._core.errors import ValidationError
from .picture import Cluster, Facts, words_of
from .plan import refuse

_KINDS = {
    "vm": "a VM",
    "tag": "a tag",
    "fleet": "a fleet",
    "project": "a project",
    "on": "a host",
    "template": "a template",
}
# A VM with the name of its host, which is empty if the VM does not exist yet.
Located = tuple[str, Facts]


class Selector:
    """Finds the VMs of words. `bare` are the kinds of groups that a playbook accepts without their prefix.

    Tags and hosts are always accepted without it, if the word means nothing else. `hint` says why a word may
    match nothing.
    """

    def __init__(
        self, vms: Iterable[Located], hosts: Iterable[str] = (), bare: Collection[str] = ("tag", "on"), hint: str = ""
    ) -> None:
        self.vms, self._bare, self._hint = list(vms), bare, hint
        self._groups: dict[str, dict[str, set[int]]] = {kind: {} for kind in _KINDS}
        self._groups["on"] = {host: set() for host in hosts}
        for index, (host, vm) in enumerate(self.vms):
            for kind, value in _groups_of(host, vm):
                self._groups[kind].setdefault(str(value), set()).add(index)

    def words(self, value: Any) -> list[str]:
        """Return the words of a variable."""
        return words_of(value, self._groups["vm"])

    def select(self, value: Any, label: str = "kvm_select") -> list[list[Located]]:
        """Return the VMs of each word. Raise ValidationError if a word matches nothing, or has several meanings."""
        meanings = {word: self._meanings(word) for word in self.words(value)}
        unknown = [f"'{word}'" for word, found in meanings.items() if not found]
        problems = [_ambiguity(label, word, found) for word, found in meanings.items()]
        if unknown:
            problems.append(
                f"{label}: nothing matches {', '.join(unknown)}; use the name of a VM, a pattern such as web*, "
                f"tag_NAME, fleet_NAME, project_NAME, on_HOST, or all.{self._hint}"
            )
        refuse(problems)
        return [[self.vms[index] for index in sorted(set().union(*found.values()))] for found in meanings.values()]

    def hosts(self, value: Any) -> list[str]:
        """Return the hosts that the words name."""
        names = {word: host for host in self._groups["on"] for word in (host, f"on_{host}", _safe(f"on_{host}"))}
        return list(dict.fromkeys(names[word] for word in self.words(value) if word in names))

    def _meanings(self, word: str) -> dict[str, set[int]]:
        """Return the VMs of a word for each of its meanings."""
        found = self._without_prefix(word, ("vm", *self._bare))
        kind, _underscore, _name = word.partition("_")
        groups = [vms for name, vms in self._groups.get(kind, {}).items() if word in _spellings(kind, name)]
        if groups:
            found["group"] = set().union(*groups)
        if word == "all":
            found["group"] = set(range(len(self.vms)))
        if not found and re.search(r"[*?\[]", word):
            matches = {index for index, (_host, vm) in enumerate(self.vms) if fnmatchcase(str(vm["name"]), word)}
            return {"group": matches} if matches else {}
        return found or self._without_prefix(word, ("tag", "on"))

    def _without_prefix(self, word: str, kinds: Iterable[str]) -> dict[str, set[int]]:
        return {kind: self._groups[kind][word] for kind in kinds if word in self._groups[kind]}


def _groups_of(host: str, vm: Facts) -> Iterator[tuple[str, Any]]:
    values = [
        ("vm", vm["name"]),
        ("vm", vm.get("id")),
        ("on", host),
        *(("tag", tag) for tag in words_of(vm.get("tags"))),
    ]
    values += [(kind, vm.get(kind)) for kind in ("fleet", "project")]
    values.append(("template", str(vm.get("template") or "").partition(":")[0]))
    return ((kind, value) for kind, value in values if value not in (None, ""))


def _safe(name: str) -> str:
    return re.sub(r"\W", "_", name)


def _spellings(kind: str, name: str) -> tuple[str, str]:
    """Return the name of a group as it is, and as Ansible writes it."""
    return f"{kind}_{name}", _safe(f"{kind}_{name}")


def _ambiguity(label: str, word: str, found: dict[str, set[int]]) -> str:
    """Return a message if a word is the name of a VM, and also selects other VMs."""
    others = [kind for kind, vms in found.items() if "vm" in found and not vms <= found["vm"]]
    if not others:
        return ""
    group = "the names of its VMs" if others[0] == "group" else f"{others[0]}_{word}"
    return f"{label}: '{word}' is both a VM and {_KINDS.get(others[0], 'a group')}; write vm_{word}, or {group}."


def play_selector(cluster: Cluster, bare: Collection[str] = ("tag", "on")) -> Selector:
    """Return the selector for all clusters of the play, because a word only has to match in one of them."""
    play = cluster.play
    silent = ", ".join([*cluster.silent, *(name for name, host in cluster.others.items() if not host)])
    hint = f" VMs on {silent} were not read." if silent else ""
    return Selector(
        ((name, vm) for name, host in play.items() if host for vm in host.vms), [*play, *cluster.off], bare, hint
    )


def selection_of(value: Any, earlier: Any, alias: str) -> tuple[Any, str]:
    """Return the value and the name of kvm_select, or of the `alias` that a playbook has had before."""
    if value and earlier and words_of(value) != words_of(earlier):
        raise ValidationError(f"kvm_select and {alias} differ; set only one of them. Nothing was changed.")
    return (earlier, alias) if earlier else (value, "kvm_select")


def names_by_host(cluster: Cluster, groups: Sequence[Sequence[Located]]) -> dict[str, list[str]]:
    """Return the names of the selected VMs on each host of the cluster."""
    names: dict[str, dict[str, None]] = {host: {} for host in cluster.hosts}
    for host, vm in (located for group in groups for located in group):
        names.get(host, {})[vm["name"]] = None
    return {host: list(found) for host, found in names.items()}


def silence_notes(cluster: Cluster) -> list[str]:
    """Return a note if a selection may lack the VMs of dead hosts."""
    return [f"Not read: {', '.join(cluster.dead)}. VMs on these hosts are not selected."] if cluster.dead else []

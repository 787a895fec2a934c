# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Affinity: read the rules, find contradictions, and list the rules that are broken."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, Generic, TypeVar

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.selection import Selector
from .inputs import named, number_of
from .model import APART, NOT_ON_HOSTS, ON_HOSTS, TOGETHER, UNREACHABLE, Entry, Host, Rule, Vm, names_of

Item = TypeVar("Item", Host, Vm)


class Contradiction(ValidationError):
    """No placement can keep all hard rules."""


class Names(Generic[Item]):
    """Finds hosts or VMs. A name comes before all other meanings, and no word depends on the present host of a VM."""

    def __init__(self, items: Sequence[Item]) -> None:
        self._items: Sequence[Item] = items
        self._names: dict[str, Item] = {item.name: item for item in items}
        self._selector = Selector((("", item.entry) for item in items), bare=())

    def find(self, words: Sequence[str], missing: list[str]) -> list[Item]:
        """Return the matches in the order of the words. Words without any are added to `missing`."""
        found: list[Item] = []
        for text in words:
            word = text if text in self._names else text.strip()
            if word in self._names:
                found.append(self._names[word])
            elif positions := set().union(*self._selector.meanings(word).values()):
                found += [self._items[index] for index in sorted(positions)]
            else:
                missing.append(word)
        return list(dict.fromkeys(found))


def read_rules(entries: Sequence[Entry], hosts: Sequence[Host], vms: Sequence[Vm], warnings: list[str]) -> list[Rule]:
    """Return the rules, with those of the option `ha`, and give each VM its own.

    Raise ValidationError if they contradict each other.
    """
    host_names, vm_names, rules = Names(hosts), Names(vms), []
    for entry in sorted([*entries, *(entry for vm in vms for entry in _of_ha(vm))], key=_label):
        with named(f"Rule '{_label(entry)}'"):
            rules.append(_rule(entry, host_names, vm_names, warnings))
    if silent := [host for host in hosts if host.state == UNREACHABLE]:
        warnings[:] = [f"{text} It may be on {names_of(silent)}." for text in warnings]
    rules = [*_joined([rule for rule in rules if _binds(rule)]), *(rule for rule in rules if not _binds(rule))]
    for rule in rules:
        rule.places.update(vm.host for vm in rule.vms if vm.host)
        rule.placed = rule.places.total()
        for vm in rule.vms:
            vm.rules.append(rule)
    problems = sorted(set(_contradictions(rules, hosts, vms)))
    if problems:
        raise Contradiction(f"These rules contradict each other; change one, or make it soft. {' '.join(problems)}")
    return rules


def _label(entry: Entry) -> str:
    hosts = sorted(entry.get("hosts") or ())
    return entry.get("name") or " ".join(
        filter(None, [", ".join(sorted(entry["vms"])), entry["type"], ", ".join(hosts)])
    )


def _of_ha(vm: Vm) -> Iterator[dict[str, Any]]:
    ha = vm.entry.get("ha") or {}
    for option, kind in (("keep_with", TOGETHER), ("keep_apart", APART)):
        for other in ha.get(option) or ():
            yield {"name": f"ha.{option} of {vm.name}: {other}", "type": kind, "vms": [vm.name, other], "hard": False}
    for option, kind in (("prefer", ON_HOSTS), ("avoid", NOT_ON_HOSTS)):
        if ha.get(option):
            rule = {"name": f"ha.{option} of {vm.name}", "type": kind, "vms": [vm.name], "hosts": ha[option]}
            yield {**rule, "hard": option == "avoid", "ranked": option == "prefer"}


def broken_pins(vms: Sequence[Vm]) -> list[Entry]:
    """Return a rule for each VM that is on a host to which it is not pinned."""
    return [
        {"name": f"pinned_to of {vm.name}", "type": ON_HOSTS, "vms": [vm.name], "hosts": sorted(vm.pins)}
        for vm in vms
        if vm.pins and vm.host and vm.host.name not in vm.pins
    ]


def _rule(entry: Entry, host_names: Names[Host], vm_names: Names[Vm], warnings: list[str]) -> Rule:
    if bool(entry.get("hosts")) != (entry["type"] in (ON_HOSTS, NOT_ON_HOSTS)):
        raise ValidationError("hosts is required for the types on_hosts and not_on_hosts, and only for them.")
    missing: list[str] = []
    hosts = host_names.find(entry.get("hosts") or (), missing)
    if missing:
        raise ValidationError(f"no host matches '{missing[0]}'; correct the name, or write a tag as tag_NAME.")
    vms = sorted(vm_names.find(entry["vms"], missing), key=lambda vm: vm.name)
    warnings += [f"Rule '{_label(entry)}': no VM matches '{word}'." for word in sorted(missing)]
    ranks = {host: number / len(hosts) if entry.get("ranked") else 0 for number, host in enumerate(hosts)}
    hard, priority = entry.get("hard") is not False, number_of(entry, "priority", 1, 1, 1000)
    return Rule(_label(entry), entry["type"], hard, vms, ranks, priority)


def _binds(rule: Rule) -> bool:
    return rule.hard and rule.type == TOGETHER


def _joined(rules: Sequence[Rule]) -> list[Rule]:
    """Return one rule for all hard rules that keep the same VM together with others, and set the groups of the VMs."""
    joined: dict[Vm, Rule] = {}
    for rule in rules:
        parts = [*dict.fromkeys(joined[vm] for vm in rule.vms if vm in joined), rule]
        vms = sorted({vm for part in parts for vm in part.vms}, key=lambda vm: vm.name)
        joined.update(dict.fromkeys(vms, Rule("' and '".join(part.name for part in parts), TOGETHER, True, vms)))
    for vm, rule in joined.items():
        vm.group = rule.vms
    return list(dict.fromkeys(joined.values()))


def _limits(vm: Vm) -> list[Rule]:
    return [rule for member in vm.group for rule in member.rules if rule.hard and rule.hosts]


def _allowed(vm: Vm, hosts: Sequence[Host]) -> Sequence[Host]:
    """Return the hosts that the pins and hard rules of a VM and of its group leave."""
    for rule in _limits(vm):
        hosts = [host for host in hosts if not rule.breach(host)]
    for pins in (member.pins for member in vm.group if member.pins):
        hosts = [host for host in hosts if host.name in pins]
    return hosts


def _causes(vm: Vm) -> set[str]:
    """Return the names of what `_allowed` applies."""
    pins = {f"pinned_to of {member.name}" for member in vm.group if member.pins}
    return pins | {f"'{rule.name}'" for rule in _limits(vm) if rule.name not in pins}


def _contradictions(rules: Sequence[Rule], hosts: Sequence[Host], vms: Sequence[Vm]) -> Iterator[str]:
    for vm in (vm for vm in vms if vm is vm.group[0] and hosts and not _allowed(vm, hosts)):
        causes = _causes(vm) | {f"'{rule.name}'" for rule in filter(_binds, vm.rules)}
        yield f"No host is left for {names_of(vm.group)} by {' and '.join(sorted(causes))}."
    for rule in (rule for rule in rules if rule.hard and rule.type == APART):
        first: dict[Vm, Vm] = {}
        for vm in rule.vms:
            if (other := first.setdefault(vm.group[0], vm)) is not vm:
                together = "".join(found.name for found in filter(_binds, vm.rules))
                yield f"'{rule.name}' keeps {other.name} and {vm.name} apart, and '{together}' keeps them together."
        allowed: set[Host] = set()
        for vm in first:
            allowed.update(_allowed(vm, hosts) if len(allowed) < len(first) else ())
        if len(allowed) < len(first):
            limits = " and ".join(sorted(set().union(*map(_causes, first)))) or "the size of the cluster"
            left = names_of([host for host in hosts if host in allowed]) or "none"
            yield f"'{rule.name}' needs {len(first)} hosts for {names_of(rule.vms)}, and has only {left} by {limits}."


def breakers(rule: Rule) -> list[Vm]:
    """Return the VMs that break a rule where they are."""
    # A VM counts itself among those on its host.
    least = 2 if rule.type == APART else 1
    return [vm for vm in rule.vms if vm.host and rule.breach(vm.host) >= least]


def broken_rules(rules: Sequence[Rule]) -> list[dict[str, Any]]:
    """Return the rules that are broken, with the hosts of the VMs that break them."""
    return [
        {"rule": rule.name, "hard": rule.hard, "vms": {vm.name: vm.host.name for vm in vms if vm.host}}
        for rule in sorted(rules, key=lambda rule: rule.name)
        if (vms := breakers(rule))
    ]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The requests of kvm_placement: plain data in, plain data out."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Any

from ...module_utils._core.errors import ValidationError
from .balancing import balance
from .choice import Chooser
from .inputs import read_cluster
from .model import OFF, UNREACHABLE, UP, Entry, Host, Vm, names_of, put
from .placing import place, place_well
from .policy import POWER_SAVING, Policy, read_policy
from .power import can_switch, switch
from .quotas import check_quotas
from .repair import overloads
from .reserve import cure, losses
from .rules import Names, broken_pins, broken_rules, read_rules

Result = dict[str, Any]
_SHOWN = 8
_CHECKING = ("rebalance", "check_rules")


def answer(options: Entry) -> Result:
    """Return the result for the options of the module. `problems` has the reasons why the request is impossible.

    Raise ValidationError if the options are invalid.
    """
    request, policy = options.get("request") or "place", read_policy(options.get("policy") or {})
    if bool(options.get("evacuate")) != (request == "evacuate"):
        raise ValidationError("evacuate names the hosts of 'request: evacuate'; set both, or neither.")
    hosts, vms = read_cluster(options["hosts"], options.get("vms") or (), policy)
    warnings: list[str] = []
    pins = broken_pins(vms) if request in _CHECKING else []
    rules = read_rules([*(options.get("affinity") or ()), *pins], hosts, vms, warnings)
    existing, silent = [vm for vm in vms if vm.origin], [host.name for host in hosts if host.state == UNREACHABLE]
    quotas = check_quotas(options.get("quotas") or (), existing, vms if request == "place" else existing, silent)
    before = {host.name: round(host.load(), 1) for host in hosts}
    result: Result = {"problems": quotas[2], "quotas": quotas[0], "warnings": warnings + quotas[1]}
    result |= {"explanations": {}, "moves": [], "power_off": [], "power_on": []}
    if request == "place" and not result["problems"]:
        result = _merged(result, _place([vm for vm in vms if not vm.origin], hosts, policy))
    elif request == "evacuate":
        result = _merged(result, _evacuate(options["evacuate"], hosts, policy))
    elif request == "rebalance":
        result["moves"] = balance(hosts, rules, policy).results()
        off, on = switch(hosts, policy) if policy.name == POWER_SAVING else ([], [])
        result |= {"power_off": [host.name for host in off], "power_on": [host.name for host in on]}
    if request == "check_reserve" or policy.ha_reservation:
        _check_reserve(result, hosts, policy, "problems" if request == "check_reserve" else "warnings")
    if request in _CHECKING:
        result["warnings"] += overloads(hosts, policy)
    broken = broken_rules(rules)
    if request == "check_rules":
        result["problems"] += [_broken(rule) for rule in broken if rule["hard"]]
    return {
        **result,
        "broken_rules": broken,
        "placement": {vm.name: vm.host.name for vm in vms if vm.host},
        "load": {host.name: {"before": before[host.name], "after": round(host.load(), 1)} for host in hosts},
    }


def assign(options: Entry, names: Collection[str], candidates: Collection[str]) -> Result:
    """Choose among some hosts for some VMs, new or not. Each that fits has a host in its explanation."""
    policy = read_policy(options.get("policy") or {})
    hosts, vms = read_cluster(options["hosts"], options["vms"], policy)
    unmatched: list[str] = []
    rules = read_rules(options.get("affinity") or (), hosts, vms, unmatched)
    chosen = [vm for vm in vms if vm.name in names]
    put(chosen, None)
    result = _place(chosen, [host for host in hosts if host.name in candidates], policy)
    if policy.ha_reservation and chosen:
        _check_reserve(result, hosts, policy, "warnings")
    return {**result, "broken_rules": broken_rules(rules), "unmatched": unmatched}


def _merged(result: Result, more: Result) -> Result:
    return {**result, **more, "warnings": result["warnings"] + more["warnings"]}


def _broken(rule: Entry) -> str:
    places = ", ".join(f"{vm} on {host}" for vm, host in rule["vms"].items())
    return f"Rule '{rule['rule']}' is broken by {places}; rebalance the cluster."


def _check_reserve(result: Result, hosts: Sequence[Host], policy: Policy, key: str) -> None:
    found = losses(hosts, policy)
    result["reserve"] = {host.name: [vm.name for vm in vms] for host, vms in found}
    result[key] += [
        f"After the loss of {host.name}, no room is left for {names_of(vms)}; {cure(host, vms)}." for host, vms in found
    ]


def _place(vms: Sequence[Vm], hosts: Sequence[Host], policy: Policy) -> Result:
    """Place all VMs or none. Power saving switches hosts on if those that are on have no room."""
    choices, woken = place_well(vms, hosts, policy), []
    if policy.name == POWER_SAVING and not all(vm.host for vm in vms):
        woken = [host for host in hosts if host.state == OFF and can_switch(host)]
    if woken:
        put(vms, None)
        for host in woken:
            host.state = UP
        choices = place_well(vms, hosts, policy)
    explanations = {vm.name: choice.explain(vm.host, policy) for group, choice in choices for vm in group}
    for lenient in policy.lenient():
        _overbook([vm for vm in vms if not vm.host], hosts, lenient, explanations)
    explanations = dict(sorted(explanations.items()))
    warnings = [f"VM '{name}': {found['reason']}." for name, found in explanations.items() if found.get("overbooked")]
    problems = [
        homeless(f"VM '{name}'", found["rejected"]) for name, found in explanations.items() if not found["host"]
    ]
    for vm in vms if problems else ():
        vm.put(vm.origin)
    for host in woken:
        host.state = UP if any(vm.origin is not host for vm in host.vms.values()) else OFF
    power_on = [host.name for host in woken if host.state == UP]
    return {"explanations": explanations, "problems": problems, "warnings": warnings, "power_on": power_on}


def _overbook(vms: Sequence[Vm], hosts: Sequence[Host], policy: Policy, explanations: dict[str, Result]) -> None:
    """Place VMs that fit nowhere with fewer filters. Their explanations say what the chosen host lacks."""
    for group, choice in place(vms, Chooser(hosts, policy)) if vms else ():
        for vm in group:
            strict, found = explanations[vm.name], choice.explain(vm.host, policy)
            if vm.host:
                lack = strict["rejected"].get(vm.host.name, "the other VMs take its room")
                found |= {"reason": f"it fits on no host, and overbooks {vm.host.name} ({lack})", "overbooked": True}
            explanations[vm.name] = {**found, "rejected": {**strict["rejected"], **found["rejected"]}}


def homeless(subject: str, rejected: dict[str, str]) -> str:
    """Return the error for a VM that all hosts have rejected."""
    hosts: dict[str, list[str]] = {}
    for host, reason in sorted(rejected.items()):
        hosts.setdefault(reason, []).append(host)
    reasons = [
        f"{', '.join(names[:_SHOWN])}{' and others' * (len(names) > _SHOWN)} ({reason})"
        for reason, names in hosts.items()
    ]
    more = " See explanations for the other hosts." if len(reasons) > _SHOWN else ""
    return f"{subject} fits on no host: {'; '.join(reasons[:_SHOWN]) or 'hosts is empty'}.{more}"


def _evacuate(words: Sequence[str], hosts: Sequence[Host], policy: Policy) -> Result:
    """No VM goes to a host that another one leaves, so the migrations can have any order."""
    missing: list[str] = []
    sources = Names(hosts).find(words, missing)
    if missing:
        raise ValidationError(f"evacuate: no host matches '{missing[0]}'; choose from {names_of(hosts)}.")
    vms = sorted((vm for host in sources for vm in host.vms.values()), key=lambda vm: vm.name)
    for host in sources:
        host.state = "maintenance" if host.state == UP else host.state
    put(vms, None)
    result = _place(vms, hosts, policy)
    moves = [
        {"step": 1, "vm": vm.name, "from": vm.origin.name, "to": vm.host.name}
        for vm in vms
        if vm.origin and vm.host and vm.host is not vm.origin
    ]
    return {**result, "moves": [{**move, "reason": result["explanations"][move["vm"]]["reason"]} for move in moves]}

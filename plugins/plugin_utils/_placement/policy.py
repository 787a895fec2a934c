# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Policies: which filters apply, how hosts are weighed, and the parameters of balancing."""

from __future__ import annotations

import runpy
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, fields, replace
from math import isfinite
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.units import parse_size
from .filters import ALWAYS, OPTIONAL, Filter, Limits, free_memory
from .model import Entry, Group, Host, Vm

EVEN, EVEN_COUNT, POWER_SAVING, NONE = "evenly_distributed", "vm_evenly_distributed", "power_saving", "none"
# Weights rate a host that has got a VM. Lower is better.
WEIGHTS: dict[str, Callable[[Host], float]] = {
    "load": Host.load,
    "memory": lambda host: 100 * host.memory_used / host.memory,
    "cpu": lambda host: host.cpu_load,
    "vm_count": lambda host: host.running,
    "free": lambda host: 100 - host.load(),
}
# This weight is 100 for a host that had no VMs.
EMPTY = "empty"
_POLICIES: dict[str, dict[str, float]] = {
    EVEN: {"load": 1},
    EVEN_COUNT: {"vm_count": 1},
    POWER_SAVING: {"free": 1, EMPTY: 1},
    NONE: {"load": 1},
}
_LIMITS = ("cpus", "memory", "numa", "load")
_RANGES = {
    "memory_overcommit": (1, 1000),
    "high_utilization": (1, 1000),
    "low_utilization": (0, 100),
    "migration_threshold": (2, 10**6),
}


@dataclass(frozen=True)
class Policy:
    """A policy. The documentation of kvm_placement describes the parameters."""

    name: str
    filters: Sequence[tuple[str, Filter]]
    weights: Mapping[str, float]
    # The weights of the user's file. They also depend on the VM.
    own_weights: Mapping[str, Callable[[Vm, Host], float]]
    memory_overcommit: int = 100
    reserved_memory: int = 0
    high_utilization: int = 80
    low_utilization: int = 20
    vcpu_to_physical_cpu_ratio: float = 0
    high_vm_count: int = 10
    migration_threshold: int = 5
    hosts_in_reserve: int = 0
    ha_reservation: bool = False
    keep_quorum: bool = True
    overbook: bool = False
    max_spread: float = 10
    min_gain: float = 0.5
    migration_cost: float = 0.01

    @property
    def evens_load(self) -> bool:
        """Return whether the load is all that counts."""
        return self.weights.keys() == {"load"} and self.weights["load"] > 0

    def lenient(self) -> Iterator[Policy]:
        """Yield the policies for VMs that fit nowhere: without the limits of load, and then with no built-in ones."""
        for dropped in (_LIMITS, OPTIONAL) if self.overbook else ():
            kept = [item for item in self.filters if item[0] not in dropped]
            yield replace(self, filters=[*kept, ("memory", free_memory)], overbook=False)

    def spreads(self, group: Group) -> bool:
        """Return whether VMs are weighed by the memory of all VMs. Stopped ones would all go to the lowest load."""
        return (
            self.name != POWER_SAVING and self.weights == _POLICIES[self.name] and not any(vm.running for vm in group)
        )

    def rate(self, host: Host, was_empty: bool) -> dict[str, float]:
        """Return the built-in weights of a host, times their factors."""
        return {
            name: factor * (100 * was_empty if name == EMPTY else WEIGHTS[name](host))
            for name, factor in self.weights.items()
            if name not in self.own_weights
        }


def read_policy(entry: Entry) -> Policy:
    """Return the policy for the option `policy`. Raise ValidationError if it is invalid."""
    options = {key: value for key, value in entry.items() if value is not None}
    name = options.get("name", EVEN)
    own_filters, own_weights = _load(options["python"]) if "python" in options else ({}, {})
    known = {**OPTIONAL, **own_filters}
    filters = {*options.get("filters", known)} - ALWAYS.keys()
    weights = options.get("weights", {**_POLICIES[name], **dict.fromkeys(own_weights, 1)})
    for kind, wanted, choices in (("filter", filters, [*known]), ("weight", weights, [*WEIGHTS, EMPTY, *own_weights])):
        for word in sorted(set(wanted) - set(choices), key=str):
            raise ValidationError(f"Policy: the {kind} '{word}' does not exist; choose from {', '.join(choices)}.")
    parameters = {item.name: options[item.name] for item in fields(Policy)[4:] if item.name in options}
    if "reserved_memory" in parameters:
        parameters["reserved_memory"] = parse_size(parameters["reserved_memory"], "policy.reserved_memory")
    for option, value in parameters.items():
        least, most = _RANGES.get(option, (0, 2**63))
        if not least <= value <= most:
            limit = f"{least} to {most}" if option in _RANGES else "0 or more"
            raise ValidationError(f"Policy: {option} {value} is out of range; set {limit}.")
    return Policy(
        name,
        [*ALWAYS.items(), *(item for item in known.items() if item[0] in filters)],
        {key: _number(weights[key], f"the factor of {key}") for key in sorted(weights)},
        {key: weight for key, weight in own_weights.items() if key in weights},
        **parameters,
    )


def _number(value: Any, what: str) -> float:
    try:
        if isfinite(float(value)):
            return float(value)
    except (TypeError, ValueError):
        pass
    raise ValidationError(f"Policy: {what} is {value!r:.40}; it must be a number.")


def _guarded(what: str, function: Callable[..., Any], *arguments: Any) -> Any:
    """Return the result of the user's code, which can raise anything."""
    try:
        return function(*arguments)
    except Exception as error:
        raise ValidationError(f"Policy: {what} failed with {type(error).__name__}: {error}; correct it.") from error


def _load(path: str) -> tuple[dict[str, Filter], dict[str, Callable[[Vm, Host], float]]]:
    """Return the functions filter_NAME and weight_NAME of a file. They get plain data, and cannot change the plan."""
    names = _guarded(f"the file {path}", runpy.run_path, path)

    def call(name: str, vm: Vm, host: Host) -> Any:
        others = [dict(other.entry) for _name, other in sorted(host.vms.items()) if other is not vm]
        return _guarded(f"{name} of {path}", names[name], dict(vm.entry), {**host.entry, "vms": others})

    def as_filter(name: str) -> Filter:
        def reason(vm: Vm, host: Host, _limits: Limits) -> str:
            result = call(name, vm, host)
            if not isinstance(result, str | None):
                raise ValidationError(f"Policy: {name} returned {result!r:.40}; return a reason, or None for a fit.")
            return result or ""

        return reason

    def as_weight(name: str) -> Callable[[Vm, Host], float]:
        return lambda vm, host: _number(call(name, vm, host), f"the result of {name}")

    found = sorted(name for name in names if callable(names[name]))
    return (
        {name.removeprefix("filter_"): as_filter(name) for name in found if name.startswith("filter_")},
        {name.removeprefix("weight_"): as_weight(name) for name in found if name.startswith("weight_")},
    )

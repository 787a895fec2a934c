# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter destinations, for playbooks of users. Those of the collection use the planner of placements."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._core.units import parse_size

_ACTIVE = ("running", "paused")
# Free memory changes all the time. Without a tolerance, check mode and the real run would disagree on equal hosts.
_SAME_LOAD = 0.01


class Target:
    """A host that can take VMs. Its load increases with each VM."""

    def __init__(self, name: str, facts: Mapping[str, Any]) -> None:
        host = facts["host"]
        available = host["memory_available"]
        self.name = name
        self.errors: Mapping[str, str] = facts["errors"]
        self._memory, self._cpus = host["memory"], host["cpus"]
        self._free = self._memory if available is None else available
        self._vcpus = sum(vm["vcpus"] for vm in facts["vms"])

    @property
    def load(self) -> float:
        """Return the share of the memory that is in use, plus the number of vCPUs for each CPU."""
        return float(1 - self._free / self._memory + self._vcpus / self._cpus)

    def problem(self, vm: Mapping[str, Any]) -> str:
        """Return why the host cannot take a VM, or ""."""
        if vm["name"] in self.errors:
            return self.errors[vm["name"]]
        return "" if _needed_memory(vm) <= self._free else f"{self.name} does not have enough memory for all VMs."

    def add(self, vm: Mapping[str, Any]) -> None:
        """Count a VM."""
        self._free -= _needed_memory(vm)
        self._vcpus += vm["vcpus"]


def choose_destinations(
    vms: Sequence[Mapping[str, Any]], hosts: Mapping[str, Mapping[str, Any]]
) -> tuple[dict[str, str], dict[str, str]]:
    """Return the destinations of VMs by name, and the problems of VMs that no host can take.

    VMs with much memory are placed first. Each one is placed on the host with the lowest load.
    """
    targets = [Target(name, facts) for name, facts in hosts.items()]
    destinations, problems = {}, {}
    for vm in sorted(vms, key=lambda vm: (-_needed_memory(vm), vm["name"])):
        reasons = {target.name: target.problem(vm) for target in targets}
        possible = [target for target in targets if not reasons[target.name]]
        if possible:
            lowest = min(target.load for target in possible)
            chosen = next(target for target in possible if target.load < lowest + _SAME_LOAD)
            chosen.add(vm)
            destinations[vm["name"]] = chosen.name
        else:
            problems[vm["name"]] = " ".join(dict.fromkeys(reasons.values())) or "No other host is available."
    return destinations, problems


def _needed_memory(vm: Mapping[str, Any]) -> int:
    """Return the memory that a VM occupies on its host in bytes. VMs that are not running need none."""
    return parse_size(vm["memory"], "memory") if vm["state"] in _ACTIVE else 0

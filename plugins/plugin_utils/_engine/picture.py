# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The picture of a cluster that all planners get: its hosts, their VMs, high availability, and the silent hosts."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ...module_utils._core.facts import Facts
from ...module_utils._host.facts.model import HostState, VmSummary

# States in which a VM has a process.
ACTIVE = ("running", "paused")


@dataclass(frozen=True)
class Host:
    """A host that has answered.

    `settings` are the variables of the role, without their prefix. `facts` is what the reader of the planner has
    returned, with the result of the module _host_state as `state`. `results` are those of later tasks.
    """

    name: str
    settings: Facts = field(default_factory=dict)
    facts: Facts = field(default_factory=dict)
    results: Facts = field(default_factory=dict)

    @property
    def state(self) -> HostState:
        state: HostState = self.facts.get("state") or {}
        return state

    @property
    def vms(self) -> Sequence[VmSummary]:
        return self.state.get("vms") or ()

    @property
    def ha(self) -> Facts:
        return self.state.get("ha") or {}

    @property
    def in_maintenance(self) -> bool:
        return (self.state.get("maintenance") or {}).get("state") == "maintenance"


@dataclass(frozen=True)
class Power:
    """What the hosts of a cluster have answered about those that are off on purpose."""

    # The hosts that have a BMC, and whether power saving may use it. In the order of the inventory.
    bmcs: Mapping[str, bool] = field(default_factory=dict)
    # The entries of the hosts that are recorded as off and have not answered, and those for which the BMC confirms it.
    record: Mapping[str, Facts] = field(default_factory=dict)
    off: Sequence[str] = ()
    # Hosts that have stored another record.
    outdated: Sequence[str] = ()
    # Hosts that answer, although power saving has closed them for VMs.
    closed: Sequence[str] = ()
    # Whether any host has a record that counts.
    is_confirmed: bool = False


@dataclass(frozen=True)
class Cluster:
    """The `members` of a cluster in the inventory, and the `hosts` among them that have answered, in the same order.

    Hosts that are known to be empty and `off` are no members.
    """

    members: Sequence[str]
    hosts: Mapping[str, Host]
    # Members that are not part of the run, for example because of --limit.
    outside: Collection[str] = ()
    # Members that are unreachable, or have failed.
    dead: Collection[str] = ()
    check_mode: bool = False
    # The hosts of the other clusters of the play. Those that have not answered are None.
    others: Mapping[str, Host | None] = field(default_factory=dict)
    # Values of the step in which a planner is called again.
    step: Facts = field(default_factory=dict)
    # The hosts of each group of the inventory.
    groups: Mapping[str, Sequence[str]] = field(default_factory=dict)
    # Return the settings of any host of the inventory, even if it is silent.
    settings_of: Callable[[str], Facts] = lambda _host: {}
    # Hosts of any cluster that were not read, but are known to have no VMs.
    empty: Collection[str] = ()
    # These have their settings, and `in_play` as their only fact.
    off: Mapping[str, Host] = field(default_factory=dict)
    power: Power = field(default_factory=Power)
    # True if the plan is only compared. A planner then continues after problems that do not hide differences.
    is_drift: bool = False

    @property
    def first(self) -> Host:
        return next(iter(self.hosts.values()))

    @property
    def settings(self) -> Facts:
        """Return the settings of the first host, for those that apply to the whole cluster."""
        return self.first.settings

    @property
    def silent(self) -> list[str]:
        """Return the members of which nothing is known. Any VM may be there."""
        return [name for name in self.members if name not in self.hosts]

    @property
    def play(self) -> dict[str, Host | None]:
        """Return the hosts of all clusters of the play. Those that have not answered are None."""
        return {**{name: self.hosts.get(name) for name in self.members if name not in self.outside}, **self.others}

    def vms(self) -> Iterator[tuple[str, VmSummary]]:
        """Yield each VM with the name of its host."""
        return ((host.name, vm) for host in self.hosts.values() for vm in host.vms)

    def other_images(self, host: str) -> dict[str, Any]:
        """Return the option `other_hosts` for a host: the shared images that the others use, or None if unknown."""
        images = {name: other.state.get("images_in_use") for name, other in self.hosts.items()}
        return {name: images.get(name) for name in self.members if name != host}


def is_temporary(vm: Facts) -> bool:
    """Return whether a VM is a copy that works while its original restarts."""
    return vm["name"].endswith("-surge") and vm["fleet"] == (vm.get("metadata") or {}).get("surge_of", "")

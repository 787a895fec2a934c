# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role cluster_balance: the moves that the planner of placements finds for the picture of a cluster."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ....module_utils._core.units import parse_size
from ....module_utils._vm.balloon.sizes import free_limit
from ..._cluster.scheduling import Entries, host_entries, options_of, vm_entries
from ..._engine.picture import Cluster
from ..._placement.balancing import balance
from ..._placement.filters import Limits
from ..._placement.inputs import read_cluster, size_of
from ..._placement.model import Host, Vm
from ..._placement.policy import read_policy
from ..._placement.rules import read_rules
from .limits import Limit, interrupted, limits_of
from .noise import is_certain

# What destinations have answered to the check of kvm_migrate, by VM and host. It is "" if they can take the VM.
Answers = Mapping[str, Mapping[str, str]]
# After so many refusals, the reason is taken to be the VM, and no more hosts are asked.
_MOST_REFUSALS = 3


class Balance:
    """The hosts and VMs of a cluster after its `moves`. With `only_checked`, each move has passed the check already."""

    def __init__(self, cluster: Cluster, answers: Answers, only_checked: bool = False) -> None:
        self.resumed, entries = interrupted(cluster), vm_entries(cluster)
        self.limits = limits_of(cluster, entries)
        for name in self.resumed:
            for host in self.resumed[name]:
                entries.pop(f"{name} on {host}", None)
        options = options_of(cluster, _hosts(cluster), entries)
        policy = read_policy(options["policy"])
        self.policy = replace(policy, filters=[*policy.filters, ("high availability", _ha_memory)])
        self.hosts, self.vms = read_cluster(options["hosts"], options["vms"], self.policy)
        self.warnings: list[str] = []
        self.rules = read_rules(options.get("affinity") or (), self.hosts, self.vms, self.warnings)
        self.before = {host: (host.load(), host.cpu_load, host.running) for host in self.hosts}
        self._restrict(answers, only_checked)
        self._resume()
        steps = balance(self.hosts, self.rules, self.policy)
        self.is_noise = bool(steps.done and cluster.settings["period"]) and not is_certain(steps, self.vms, self.rules)
        moves, most = [] if self.is_noise else steps.results(), cluster.settings["max_moves"]
        if self.is_noise or 0 < most < len(moves):
            steps.undo(moves[most]["step"] - 1 if moves else 0)
        self.moves: list[dict[str, Any]] = steps.results()
        self.postponed = len(moves) - len(self.moves)

    def _restrict(self, answers: Answers, only_checked: bool) -> None:
        """Pin the VMs. This follows the rules, so a rule that it breaks is reported, and is no contradiction."""
        for vm in self.vms:
            own, limit = answers.get(vm.name, {}), self.limits.get(vm.name)
            vm.refusals = {host: text for host, text in own.items() if text}
            if only_checked or len(vm.refusals) >= _MOST_REFUSALS:
                accepted = frozenset(own.keys() - vm.refusals.keys())
                limit = Limit("", accepted & limit.hosts if limit else accepted)
            if limit:
                vm.pins = limit.hosts | {vm.entry["host"]}
        _join_companions(self.vms)

    def _resume(self) -> None:
        """Count the VMs of interrupted migrations on their destinations."""
        hosts = {host.name: host for host in self.hosts}
        for vm in (vm for vm in self.vms if vm.name in self.resumed):
            target = self.resumed[vm.name][1]
            vm.put(hosts[target])
            vm.pins = frozenset([target])


def _hosts(cluster: Cluster) -> Entries:
    """Return the hosts. The memory that they must keep free or return to their VMs is not available for moves."""
    entries = host_entries(cluster)
    for name, host in cluster.hosts.items():
        entry = entries[name]
        if host.ha.get("nodes", {}).get(name, {}).get("standby"):
            entry["state"] = "maintenance"
        if entry.get("memory_available") is not None:
            kept = free_limit(host.settings["min_free"], parse_size(entry["memory"], "memory"))
            kept += sum(vm["needs"].get("ballooned", 0) for vm in host.vms)
            entry["memory_available"] = f"{max(size_of(entry['memory_available'], 'memory') - kept, 0)}B"
    return entries


def _has_ha(vm: Vm) -> bool:
    return vm.running and "ha" in vm.entry


def _ha_memory(vm: Vm, host: Host, _limits: Limits) -> str:
    """Keep to the capacity of a node. Pacemaker does not overcommit, and would move or stop VMs."""
    capacity = host.entry.get("ha_memory")
    if capacity is None or not _has_ha(vm):
        return ""
    need = sum(other.entry["memory_max"] for other in (vm, *host.vms.values()) if _has_ha(other))
    return f"its VMs would have {need}MiB, and Pacemaker allows {capacity}MiB" if need > capacity else ""


def _companions(vms: Sequence[Vm]) -> Iterator[tuple[Vm, Vm]]:
    by_name = {vm.name: vm for vm in vms}
    for vm in filter(_has_ha, vms):
        others = (by_name[name] for name in vm.entry["ha"]["keep_with"])
        yield from ((vm, other) for other in others if other.running and other.host is vm.host)


def _join_companions(vms: Sequence[Vm]) -> None:
    """Move VMs with `keep_with` in one step. Otherwise, Pacemaker would move one of them."""
    for vm, other in _companions(vms):
        group = sorted({*vm.group, *other.group}, key=lambda member: member.name)
        for member in group:
            member.group = group

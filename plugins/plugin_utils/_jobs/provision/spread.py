# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter spread: existing VMs stay on their host, and new ones go to the host with the fewest VMs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from ....module_utils._core.errors import ValidationError

Vm = Mapping[str, Any]
HOST = "host"


@dataclass(frozen=True)
class ClusterView:
    """The hosts in order, the names of the VMs on each host, the unreachable hosts, and those in maintenance."""

    hosts: Sequence[str]
    existing: Mapping[str, Sequence[str]]
    unreachable: Sequence[str]
    maintenance: Sequence[str]

    @cached_property
    def reachable(self) -> list[str]:
        return [host for host in self.hosts if host not in self.unreachable]

    @cached_property
    def in_service(self) -> list[str]:
        """Return the hosts on which VMs can be created."""
        return [host for host in self.reachable if host not in self.maintenance]

    @cached_property
    def _hosts_by_vm(self) -> dict[str, list[str]]:
        hosts: dict[str, list[str]] = {}
        for host, names in self.existing.items():
            for name in set(names):
                hosts.setdefault(name, []).append(host)
        return hosts

    def hosts_with(self, name: str) -> list[str]:
        """Return the hosts that have a VM with this name."""
        return self._hosts_by_vm.get(name, [])


def spread(
    vms: Sequence[Vm],
    hosts: Sequence[str],
    existing: Mapping[str, Sequence[str]],
    unreachable: Sequence[str],
    maintenance: Sequence[str] = (),
) -> dict[str, list[dict[str, Any]]]:
    """Return the VMs of each reachable host, in the order of `vms` and without their key `host`.

    Existing VMs stay on their host. New VMs are placed on the host in `host`, or on the one with the fewest VMs. If
    several have the same number, the first one in `hosts` is used. Hosts in `maintenance` get no new VMs. Raise
    ValidationError, which lists all problems, if the host of a VM cannot be determined. For example, a VM may already
    be running on an unreachable host.
    """
    cluster = ClusterView(tuple(dict.fromkeys(hosts)), existing, tuple(dict.fromkeys(unreachable)), maintenance)
    _check(vms, cluster)
    placement = {str(vm["name"]): _fixed_host(vm, cluster) for vm in vms}
    counts = {host: len(set(existing.get(host, ()))) for host in cluster.reachable}
    for vm in vms:
        name = str(vm["name"])
        is_new = not cluster.hosts_with(name)
        if placement[name] and is_new:
            counts[placement[name]] += _weight(vm)
    for vm in vms:
        name = str(vm["name"])
        if not placement[name]:
            placement[name] = min(cluster.in_service, key=lambda host: counts[host])
            counts[placement[name]] += _weight(vm)
    schedule: dict[str, list[dict[str, Any]]] = {host: [] for host in cluster.reachable}
    for vm in vms:
        schedule[placement[str(vm["name"])]].append(_spec(vm))
    return schedule


def _fixed_host(vm: Vm, cluster: ClusterView) -> str:
    """Return the current host of a VM, or the value of its key `host`, or ""."""
    return (cluster.hosts_with(str(vm["name"])) or [str(vm.get(HOST) or "")])[0]


def _weight(vm: Vm) -> int:
    """Return 1 for a new VM, or 0 if its state is absent."""
    return int(vm.get("state") != "absent")


def _spec(vm: Vm) -> dict[str, Any]:
    return {key: value for key, value in vm.items() if key != HOST}


def _check(vms: Sequence[Vm], cluster: ClusterView) -> None:
    """Raise ValidationError with a message for each VM that cannot be placed."""
    unnamed = [number for number, vm in enumerate(vms, 1) if not vm.get("name")]
    problems = [f"VM number {number} of the list has no name; set its name." for number in unnamed]
    names = [str(vm["name"]) for vm in vms if vm.get("name")]
    duplicates = [name for name, count in Counter(names).items() if count > 1]
    problems += [f"VM '{name}' is in the list more than once; VM names must be unique." for name in duplicates]
    if vms and not cluster.reachable:
        problems.append("All hosts are unreachable, so VMs cannot be placed; bring one back, or use other hosts.")
    problems += [problem for vm in vms if vm.get("name") for problem in [_problem(vm, cluster)] if problem]
    if problems:
        raise ValidationError(" ".join(dict.fromkeys(problems)))


def _problem(vm: Vm, cluster: ClusterView) -> str:
    name, pinned_host, current_hosts = str(vm["name"]), str(vm.get(HOST) or ""), cluster.hosts_with(str(vm["name"]))
    if len(current_hosts) > 1:
        hosts = " and on ".join(current_hosts)
        return f"VM '{name}' exists on {hosts}; find out which one has the data, and delete the others."
    # A VM may have been migrated since its creation.
    for host in current_hosts or ([pinned_host] if pinned_host else []):
        if host in cluster.unreachable:
            return f"VM '{name}' belongs on {host}, which is unreachable; bring {host} back first."
        if host not in cluster.hosts:
            return f"VM '{name}' belongs on {host}, which is not one of the hosts {_join(cluster.hosts)}."
    return "" if current_hosts else _creation_problem(name, pinned_host, cluster)


def _creation_problem(name: str, pinned_host: str, cluster: ClusterView) -> str:
    if not pinned_host and cluster.unreachable:
        hosts = _join(cluster.unreachable)
        return f"VM '{name}' may exist on {hosts}, which is unreachable; bring it back, or pin the VM to another host."
    if pinned_host in cluster.maintenance or (cluster.maintenance and not cluster.in_service):
        return f"VM '{name}' cannot be created on {pinned_host or 'any host'} during maintenance; use another host."
    return ""


def _join(hosts: Sequence[str]) -> str:
    return ", ".join(hosts) or "none"

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs that have backups, and those that a selection means. Clusters can share a target, and reuse names."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import Located, Selector
from ..._engine.picture import Cluster, Host


@dataclass(eq=False)
class Saved:
    """The backups of a VM in one target. `targets` has the name of that for each host that sees them.

    `copies` are the VMs with its UUID. `origin` is the host of its last backup, and `cluster` the one that it belongs
    to. Both are "" if the inventory does not have that host.
    """

    vm: Facts
    copies: Sequence[Located]
    origin: str
    cluster: str
    targets: dict[str, str] = field(default_factory=dict)

    @property
    def uuid(self) -> str:
        return str(self.vm["uuid"])

    @property
    def name(self) -> str:
        """Return the present name of the VM, or else that of its last backup."""
        return str((self.copies[0][1] if self.copies else self.vm)["name"])

    @property
    def last_host(self) -> str:
        return str(self.origin or self.vm.get("host") or "an unknown host")

    @property
    def label(self) -> str:
        """Return what tells the VM from others with its name."""
        hosts = " and ".join(host for host, _vm in self.copies)
        place = f"on {hosts}" if hosts else f"was on {self.last_host}"
        return f"{self.uuid} ({place}, backups until {self.vm['ids'][-1]})"


def inventory_hosts(cluster: Cluster) -> list[str]:
    """Return the hosts of all clusters, also those that are not part of the run."""
    return sorted({*cluster.groups.get("kvm_hosts", ()), *cluster.members, *cluster.others, *cluster.off})


def cluster_of(cluster: Cluster, host: str) -> str:
    """Return the name of the cluster of any host of the inventory."""
    is_own = host in cluster.members or host in cluster.off
    return str((cluster.settings if is_own else cluster.settings_of(host))["cluster"])


def saved_vms(cluster: Cluster, hosts: Mapping[str, Host]) -> list[Saved]:
    """Return the backups that the hosts have read, by name and time."""
    copies: dict[str, list[Located]] = {}
    for name, host in sorted(hosts.items()):
        for vm in host.vms:
            copies.setdefault(vm["uuid"], []).append((name, vm))
    origins = _by_hostname(cluster, hosts)
    found: dict[tuple[str, ...], Saved] = {}
    for name, host in sorted(hosts.items()):
        for target, vm in ((target, vm) for target, vms in host.facts["backups"].items() for vm in vms):
            key, hostname = (vm["uuid"], *vm["ids"]), vm.get("host") or ""
            if key not in found:
                present = copies.get(vm["uuid"], [])
                origin = origins.get(hostname) or origins.get(hostname.partition(".")[0], "")
                home = present[0][0] if present else origin
                found[key] = Saved(vm, present, origin, home and cluster_of(cluster, home))
            found[key].targets.setdefault(name, target)
    return sorted(found.values(), key=lambda item: (item.name, item.vm["ids"][-1]))


def _by_hostname(cluster: Cluster, hosts: Mapping[str, Host]) -> dict[str, str]:
    """Return the hosts of the inventory by the names that they may have written to backups, or "" if several have."""
    names: dict[str, set[str]] = {}
    for name in inventory_hosts(cluster):
        reported = hosts[name].state.get("hostname") if name in hosts else None
        for hostname in filter(None, (name, name.partition(".")[0], reported)):
            names.setdefault(hostname, set()).add(name)
    return {hostname: min(found) if len(found) == 1 else "" for hostname, found in names.items()}


def select_saved(cluster: Cluster, words: Sequence[str], saved: Sequence[Saved], notes: Sequence[str]) -> list[Saved]:
    """Return the backups of the selected VMs. One that exists is selected as it is now, and any other as it was."""
    located: list[Located] = []
    for item in saved:
        places = item.copies or [(host, item.vm) for host in (item.origin, item.vm.get("host") or "")]
        located += [(host, {**vm, "id": item.uuid, "item": item}) for host, vm in places]
    renamed = [item for item in saved if item.vm["name"] in words and item.name != item.vm["name"]]
    hint = "".join(f" The VM that was backed up as {item.vm['name']} is now named {item.name}." for item in renamed)
    former_hosts = [host for item in saved for host in (item.origin, item.vm.get("host")) if host]
    try:
        groups = Selector(located, [*inventory_hosts(cluster), *former_hosts], hint=hint).select(list(words))
    except ValidationError as error:
        raise ValidationError(" ".join([*notes, f"{error} To list the backups, run it without kvm_select."])) from None
    selected = {vm["item"] for group in groups for _host, vm in group}
    return [item for item in saved if item in selected]

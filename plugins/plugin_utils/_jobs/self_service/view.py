# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The clusters as one user may see them, and the call of a module that fulfills a request."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

from ....module_utils._core.facts import Facts
from ..._cluster.macs import mac_usage
from ..._engine.picture import ACTIVE, Cluster, Host
from ..access.grants import Grant, at_least, grants_of, level_on, read_grants
from ..provision import fleet
from .request import Refusal, shown


class Found(NamedTuple):
    """A VM with the level of the user on it."""

    cluster: Cluster
    host: Host
    vm: Facts
    level: str


class Order(NamedTuple):
    """A module with its host, and the answer if it succeeds. `quota` is "", counted, or required."""

    host: str
    module: str
    arguments: dict[str, Any]
    answer: str
    quota: str = ""
    changes_rights: bool = False


@dataclass
class View:
    """The facts of each host have `request`, the result of the module _request."""

    user: str
    clusters: Sequence[Cluster]

    def hosts(self) -> Iterator[tuple[Cluster, Host]]:
        """Yield the hosts that have answered."""
        return ((cluster, host) for cluster in self.clusters for host in cluster.hosts.values())

    def grants(self, host: Host) -> list[Grant]:
        """Return the grants of the user. As for libvirt, the groups are those of the account on the host."""
        return grants_of(read_grants(host.settings["access"]), self.user, host.facts["request"]["groups"])

    @cached_property
    def vms(self) -> list[Found]:
        """Return all VMs, also those on which the user has no level."""
        found = []
        for cluster, host in self.hosts():
            grants, groups = self.grants(host), host.facts["request"]["groups"]
            found += [Found(cluster, host, vm, level_on(grants, self.user, groups, vm, host.name)) for vm in host.vms]
        return found

    @property
    def silent(self) -> list[str]:
        """Return the hosts that have not answered."""
        return list(dict.fromkeys(name for cluster in self.clusters for name, host in cluster.play.items() if not host))

    def find(self, name: str, level: str) -> Found:
        """Return a VM on which the user has a level. The refusal is the same for a hidden and for a missing one."""
        named = [found for found in self.vms if found.vm["name"] == name]
        visible = sorted((found for found in named if found.level), key=lambda found: found.vm["state"] not in ACTIVE)
        if not visible:
            dead = " It may be on a host that does not answer." * bool(self.silent)
            text = f"VM {shown(name)} is not among your VMs; the action list shows them.{dead}"
            raise Refusal(text, "the user has no level on the VM" if named else "the VM was not found")
        if len({found.vm["uuid"] for found in visible}) > 1:
            raise Refusal(f"VM {shown(name)}: several of your VMs have this name; ask an administrator to rename one.")
        if not at_least(visible[0].level, level):
            raise Refusal(
                f"VM {shown(name)}: this needs the level {level}, and you have {visible[0].level}; ask its owner, or "
                "an administrator."
            )
        return visible[0]

    def refusal(self, name: str, error: str) -> Refusal:
        """Return the error of a module or a planner for the user, unless it may tell something about a hidden VM."""
        hidden = {found.vm["name"] for found in self.vms if not found.level} - {name}
        text = error.replace(f"'{name}'", "").replace(f"{name}:", "")
        if any(other in text for other in hidden):
            return Refusal(f"VM {shown(name)}: the hosts cannot fulfill the request; ask an administrator.", error)
        return Refusal(error)


def declaration(cluster: Cluster, name: str) -> Facts | None:
    """Return the entry of kvm_vms that has a name, has had it, or is copied from it."""
    hosts = (*cluster.members, *cluster.off)
    lists = {id(vms): vms for vms in (cluster.settings_of(host)["vms"] for host in hosts)}
    entries = (vm for vms in lists.values() for vm in vms or ())
    return next(
        (vm for vm in entries if name in (str(vm.get(key)) for key in ("name", "renamed_from", "clone_of"))), None
    )


def fleet_arguments(cluster: Cluster, host: Host, vm: Facts, defaults: Facts | None = None) -> dict[str, Any]:
    """Return the arguments with which kvm_fleet changes one VM. It does not wait for the guest, nor join a fleet."""
    owners = mac_usage({name: other.vms for name, other in cluster.hosts.items()})["owners"]
    part = fleet.parts_of(cluster, dict.fromkeys(cluster.hosts, ()), owners)[host.name]
    common = {"mac_range": host.settings["mac_range"], **(defaults or {})}
    return {
        "vms": [{**_without_checks(vm), "wait_for": "none"}],
        "defaults": _without_checks(common),
        "must_exist": part["existing"],
        "cluster_macs": part["cluster_macs"],
        "cluster_cpu": part["cluster_cpu"],
        "other_hosts": part["other_hosts"] or None,
        "trash_days": host.settings["trash_days"],
    }


def _without_checks(options: Facts) -> dict[str, Any]:
    return {key: value for key, value in options.items() if key not in ("health_check", "host")}

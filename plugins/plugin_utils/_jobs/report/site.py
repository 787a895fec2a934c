# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All clusters of a play, with what their hosts have answered. The report is made of this."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from ....module_utils._core.facts import Facts
from ....module_utils._host.monitoring.history import unpack
from ..._engine.picture import Cluster, Host

# These groups contain clusters without being data centers.
_GENERAL = ("all", "kvm_hosts")


@dataclass(frozen=True)
class Site:
    """The facts of a host are the values of the sources of _overview, and its results are its details."""

    clusters: Mapping[str, Cluster]
    data_centers: Mapping[str, str | None]
    # Hosts that can be reached while their libvirt cannot. Their facts only have `errors`.
    failed: Mapping[str, Host]

    def hosts(self) -> Iterator[tuple[str, Host]]:
        """Yield each host that has answered, after the name of its cluster."""
        return ((name, host) for name, cluster in self.clusters.items() for host in cluster.hosts.values())

    @property
    def silent(self) -> list[str]:
        return [name for cluster in self.clusters.values() for name in cluster.dead]


def site_of(clusters: Sequence[Cluster], parents: Mapping[str, Sequence[str]]) -> Site:
    """Return the site for the results of the readers. `parents` has the groups that contain each group."""
    read = [host for cluster in clusters for host in cluster.hosts.values()]
    hosts = {host.name: _unpacked(host) for host in read if "overview" in host.facts}
    errors = {host.name: host.facts["silent"] for host in read if host.facts.get("silent", {}).get("failed")}
    failed = {
        host.name: Host(host.name, host.settings, {"errors": {"libvirt": errors[host.name]["msg"]}}, _details(host))
        for host in read
        if host.name in errors
    }
    in_play = [name for cluster in clusters for name in cluster.members if name not in cluster.outside]
    named, centers = {}, {}
    for cluster in clusters:
        settings = cluster.settings_of(next(name for name in cluster.members if name not in cluster.outside))
        named[settings["cluster"]] = replace(
            cluster,
            hosts={name: hosts[name] for name in cluster.members if name in hosts},
            dead=[name for name in cluster.members if name not in hosts and name not in cluster.outside],
            others={name: hosts.get(name) for name in in_play if name not in cluster.members},
        )
        above = [name for name in parents.get(settings["cluster"], ()) if name not in _GENERAL]
        centers[settings["cluster"]] = settings["datacenter"] or (above[0] if len(above) == 1 else None)
    return Site(named, centers, failed)


def _details(host: Host) -> Facts:
    return host.results.get("details") or {}


def _unpacked(host: Host) -> Host:
    facts = unpack(host.facts["overview"])
    obsolete = (facts.get("records") or {}).get("obsolete", ())
    state = {
        "vms": [vm for name, vm in facts.get("VMs", {}).items() if name not in obsolete],
        "maintenance": facts.get("upkeep", {}).get("maintenance"),
        "ha": facts.get("Pacemaker"),
    }
    return Host(host.name, host.settings, {**facts, "state": state}, _details(host))


def ha_of(cluster: Cluster) -> Facts:
    """Return what Pacemaker says, on a host with quorum if there is one. Empty if it says nothing."""
    views = [host.ha for host in cluster.hosts.values() if "vms" in host.ha]
    return max(views, key=lambda view: bool(view["quorum"]), default={})

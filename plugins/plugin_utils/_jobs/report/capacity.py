# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Total, assigned, and used resources of pools, hosts, clusters, and projects."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from ....module_utils._core.facts import Facts
from ..._cluster import scheduling
from ..._engine.picture import Cluster, Host
from ..._placement.requests import answer
from . import history
from .host_histories import History as Merged
from .model import Amount, Capacity, Pool, Project, Vm
from .site import ha_of
from .vms import known_sum


def capacity_of(hosts: Sequence[Host], vms: Sequence[Vm]) -> Capacity:
    """Return the capacity of some hosts with their VMs. Pools that share their space count once."""
    if not hosts:
        unknown: Amount = {"total": None, "assigned": None, "used": None}
        return {"cpu": unknown, "memory": unknown, "storage": {**unknown, "free": None}}
    machines = [host.facts["host"] for host in hosts]
    active = [vm for host in hosts for vm in host.vms if vm["state"] in ("running", "paused")]
    loads = [(host.facts.get("host load"), host.facts["host"]["cpus"]) for host in hosts]
    free = [(machine["memory"], machine["memory_available"]) for machine in machines]
    spaces = {key: pool for host in hosts for key, pool in _spaces(host)}.values()
    return {
        "cpu": {
            "total": sum(machine["cpus"] for machine in machines),
            "assigned": sum(vm["vcpus"] for vm in active),
            "used": _rounded(known_sum(None if load is None else load * cpus / 100 for load, cpus in loads)),
        },
        "memory": {
            "total": sum(machine["memory"] for machine in machines),
            "assigned": known_sum(vm["memory"] for vm in active),
            "used": known_sum(None if available is None else total - available for total, available in free),
        },
        "storage": {
            "total": sum(pool["total"] for pool in spaces) or None,
            "assigned": known_sum(vm["storage"] for vm in vms),
            "used": sum(pool["used"] for pool in spaces) if spaces else None,
            "free": sum(pool["free"] for pool in spaces) if spaces else None,
        },
    }


def _rounded(cpus: float | None) -> float | None:
    return None if cpus is None else round(cpus, 3)


def _spaces(host: Host) -> Iterator[tuple[tuple[str, str], Facts]]:
    """Yield the pools with a key for their space: the host unless it is shared, and the first pool on its device."""
    first: dict[Any, str] = {}
    for pool in (pool for pool in host.facts.get("pools", ()) if pool["total"]):
        name = first.setdefault(pool["name"] if pool["device"] is None else pool["device"], pool["name"])
        yield ("" if pool["shared"] else host.name, name), pool


def pools_of(name: str, cluster: Cluster, merged: Merged) -> Iterator[Pool]:
    """Yield the pools of a cluster. Shared pools with the same name are the same."""
    parts: dict[tuple[str, str], list[tuple[Host, Facts]]] = {}
    for host in cluster.hosts.values():
        for pool in host.facts.get("pools", ()):
            parts.setdefault((pool["name"], "" if pool["shared"] else host.name), []).append((host, pool))
    assigned = {host.name: _assigned(host) for host in cluster.hosts.values()}
    for found in parts.values():
        hosts = [host.name for host, _pool in found]
        pool = max((pool for _host, pool in found), key=lambda pool: (bool(pool["total"]), pool["state"] == "active"))
        series = history.of_pool(merged, hosts, pool["name"])
        sizes = (assigned[host.name][pool["name"]] if "disks" in host.facts else None for host, _pool in found)
        yield {
            "name": pool["name"],
            "cluster": name,
            "hosts": hosts,
            "shared": pool["shared"],
            "type": pool["type"],
            "state": pool["state"],
            "target": pool["target"],
            "storage": {"total": pool["total"], "assigned": known_sum(sizes), "used": pool["used"]},
            "free": pool["free"],
            "days_until_full": history.days_until_full(series.get("month"), pool["free"]),
            "history": series,
        }


def _assigned(host: Host) -> Counter[str]:
    """Return the virtual size of the disks in each pool."""
    names = {pool["target"]: pool["name"] for pool in host.facts.get("pools", ())}
    sizes: Counter[str] = Counter()
    for disk in (disk for vm in host.vms for disk in host.facts.get("disks", {}).get(vm["name"], ())):
        sizes[disk["pool"] or names.get(disk["directory"] or "", "")] += disk["size"] or 0
    return sizes


def lacks_votes(cluster: Cluster) -> bool:
    """Return whether a cluster has no quorum after the loss of one more host."""
    ha = ha_of(cluster)
    return bool(ha.get("needed_votes")) and ha["votes"] <= ha["needed_votes"]


def homeless(cluster: Cluster) -> dict[str, list[str]] | None:
    """Return the VMs with high availability that fit nowhere after the loss of each host, or None if it is unknown."""
    ha = ha_of(cluster)
    if not ha.get("vms") or not all(host.facts.get("reserve") for host in cluster.hosts.values()):
        return None
    states = {name: {**host.facts["reserve"], "ha": ha} for name, host in cluster.hosts.items()}
    picture = replace(
        cluster, hosts={name: Host(name, cluster.hosts[name].settings, {"state": states[name]}) for name in states}
    )
    options = scheduling.options_of(picture, scheduling.host_entries(picture), scheduling.vm_entries(picture))
    return dict(answer({**options, "request": "check_reserve"})["reserve"])


def projects_of(vms: Sequence[Vm]) -> list[Project]:
    """Return the sums of each project. During a migration, a VM is on two hosts, and counts once."""
    unique = {vm["uuid"] or (vm["host"], vm["name"]): vm for vm in sorted(vms, key=lambda vm: vm["state"] == "running")}
    groups: dict[str | None, list[Vm]] = {}
    for vm in unique.values():
        groups.setdefault(vm["project"], []).append(vm)
    return [
        {
            "name": name,
            "vms": len(own),
            "running": sum(vm["state"] == "running" for vm in own),
            "vcpus": sum(vm["vcpus"] or 0 for vm in own),
            "memory": sum(vm["memory"] or 0 for vm in own),
            "storage": sum(vm["storage"] or 0 for vm in own),
            "cpu_used": round(sum((vm["cpu_percent"] or 0) * (vm["vcpus"] or 0) for vm in own) / 100, 3),
            "memory_used": sum(vm["memory_used"] or 0 for vm in own),
            "storage_used": sum(vm["storage_used"] or 0 for vm in own),
        }
        for name, own in sorted(groups.items(), key=lambda item: (item[0] is None, item[0] or ""))
    ]

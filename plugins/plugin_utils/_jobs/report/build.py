# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the report of what the hosts have answered."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, cast

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import Selector
from ..._cluster.quotas import use_per_quota
from ..._engine.picture import Cluster
from . import attention, capacity, history, model, storage
from .findings import finding
from .host_histories import History as Merged
from .host_histories import merge_history
from .kinds import CRITICAL, KINDS, SEVERITIES
from .options import Options
from .questions import MOST_EVENTS
from .site import Site, ha_of
from .vms import LastSeen, last_seen, vms_of


def build_report(site: Site, options: Options, now: int, earlier: Mapping[str, Sequence[Facts]]) -> model.Report:
    """Return the report without drift. `earlier` has the VMs of each host in the last report.

    Raise ValidationError if the selection matches nothing.
    """
    hosts = [*(host for _cluster, host in site.hosts()), *site.failed.values()]
    merged = merge_history({host.name: host.results["history"] for host in hosts if host.results.get("history")})
    managed = {name: ha_of(cluster).get("vms", {}) for name, cluster in site.clusters.items()}
    present = [vm for name, host in site.hosts() for vm in vms_of(name, host, managed[name])]
    seen = last_seen(site, present, earlier)
    vms = [*present, *(vm for own in seen.values() for vm in own or ())]
    report: model.Report = {
        "version": model.VERSION,
        "time": now,
        "findings": [],
        "data_centers": _data_centers(site),
        "clusters": [],
        "hosts": [],
        "vms": [{**vm, "history": history.of_vm(merged, vm["uuid"])} for vm in _selected(site, vms, options.select)],
        "pools": [pool for name, cluster in site.clusters.items() for pool in capacity.pools_of(name, cluster, merged)],
        "networks": [
            {**network, "host": host.name, "cluster": name}
            for name, host in site.hosts()
            for network in cast(list[model.Network], host.facts.get("networks", []))
        ],
        "projects": capacity.projects_of(vms),
        "quotas": [],
        "events": list(map(_event, merged["events"][:MOST_EVENTS])),
        "drift": None,
    }
    for name, cluster in site.clusters.items():
        _add_cluster(report, name, cluster, [vm for vm in present if vm["cluster"] == name], merged)
    _add_quotas(report, site)
    report["findings"] += _findings(report, site, seen, options)
    order = {kind: number for number, kind in enumerate(KINDS)}
    report["findings"].sort(key=lambda found: (SEVERITIES.index(found["severity"]), order[found["kind"]]))
    return report


def _data_centers(site: Site) -> list[model.DataCenter]:
    names = sorted(set(site.data_centers.values()), key=lambda name: (name is None, name or ""))
    return [{"name": name, "clusters": [key for key, of in site.data_centers.items() if of == name]} for name in names]


def _selected(site: Site, vms: Sequence[model.Vm], words: Any) -> list[model.Vm]:
    fleets = {(host.name, vm["name"]): vm["fleet"] for _cluster, host in site.hosts() for vm in host.vms}
    located = [(vm["host"], {**vm, "fleet": fleets.get((vm["host"], vm["name"]))}) for vm in vms]
    hosts = [name for cluster in site.clusters.values() for name in (*cluster.members, *cluster.off)]
    hint = f" VMs on {', '.join(site.silent)} were not read." if site.silent else ""
    keys = {(host, vm["name"]) for group in Selector(located, hosts, hint=hint).select(words) for host, vm in group}
    return [vm for vm in vms if (vm["host"], vm["name"]) in keys]


def _event(event: Facts) -> model.Event:
    return {
        "time": int(event["time"]),
        "host": event["host"],
        "vm": event["vm"] or None,
        "kind": event["kind"],
        "event": event["event"],
        "severity": event["severity"] if event["severity"] in SEVERITIES else CRITICAL,
        "detail": event["detail"],
    }


def _add_cluster(report: model.Report, name: str, cluster: Cluster, vms: Sequence[model.Vm], merged: Merged) -> None:
    homeless = None
    try:
        homeless = capacity.homeless(cluster)
    except ValidationError as error:
        host = cluster.first.name
        report["findings"].append(finding("source_failed", host, name, host, source="reserve", error=str(error)))
    report["findings"] += attention.of_ha(name, cluster, homeless or {})
    report["findings"] += storage.of_templates(name, cluster, vms)
    names = [host for host in cluster.groups[name] if host in cluster.members or host in cluster.off]
    report["hosts"] += [_host(host, name, cluster, [vm for vm in vms if vm["host"] == host], merged) for host in names]
    cpus = {host.name: host.facts["host"]["cpus"] for host in cluster.hosts.values()}
    report["clusters"].append(
        {
            "name": name,
            "hosts": names,
            "capacity": capacity.capacity_of(list(cluster.hosts.values()), vms),
            "ha": any(host.ha for host in cluster.hosts.values()),
            "quorum": ha_of(cluster).get("quorum"),
            "survives_host_loss": None if homeless is None else not (homeless or capacity.lacks_votes(cluster)),
            "history": history.of_hosts(merged, cpus),
        }
    )


def _host(name: str, group: str, cluster: Cluster, vms: Sequence[model.Vm], merged: Merged) -> model.Host:
    host = cluster.hosts.get(name)
    machine = host.facts["host"] if host else {}
    absent = "off" if name in cluster.off else "silent" if name in cluster.dead else "not_read"
    return {
        "name": name,
        "cluster": group,
        "state": absent if host is None else "maintenance" if host.in_maintenance else "up",
        "qemu": machine.get("hypervisor_version"),
        "libvirt": machine.get("libvirt_version"),
        "kvm": machine.get("kvm"),
        "vms_running": sum(vm["state"] == "running" for vm in vms) if host and "VMs" in host.facts else None,
        "capacity": capacity.capacity_of([host] if host else [], vms),
        "interfaces": host.facts.get("interfaces", []) if host else [],
        "history": history.of_hosts(merged, {name: 1}),
    }


def _add_quotas(report: model.Report, site: Site) -> None:
    usage = {host.name: host.facts["quotas"] for _cluster, host in site.hosts() if "quotas" in host.facts}
    for name, host in list(site.hosts())[:1]:
        try:
            uses = use_per_quota(site.clusters[name], usage)
        except ValidationError as error:
            uses = []
            report["findings"].append(
                finding("source_failed", host.name, name, host.name, source="quotas", error=str(error))
            )
        for use in uses:
            key, owner, resource, limit = use.limit[:4]
            complete = not (use.silent or use.unknown)
            report["quotas"].append(
                {
                    "key": key,
                    "name": owner,
                    "resource": resource,
                    "limit": limit,
                    "used": use.used,
                    "complete": complete,
                }
            )
            if use.limit.warning(use.used, use.used):
                values = {"percent": round(100 * use.used / (limit or use.used), 1), "resource": resource}
                severity = CRITICAL * (use.used > limit)
                report["findings"].append(finding("quota_near", f"{key} {owner}", "", None, severity, **values))


def _findings(report: model.Report, site: Site, seen: LastSeen, options: Options) -> Iterator[model.Finding]:
    shown = {(vm["host"], vm["name"]) for vm in report["vms"]}
    for name, cluster in site.clusters.items():
        yield from attention.of_absent_hosts(name, cluster, seen, site.failed)
        yield from attention.of_duplicates(name, cluster)
        yield from attention.of_cpus(name, cluster)
        for failed in filter(None, map(site.failed.get, cluster.dead)):
            yield from attention.of_sources(name, failed)
    for name, host in site.hosts():
        yield from attention.of_sources(name, host)
        yield from attention.of_host(name, host, options, report["time"])
        vms = [vm for vm in host.vms if (host.name, vm["name"]) in shown]
        yield from attention.of_backups(name, host, vms, options, report["time"])
        for vm in vms:
            yield from attention.of_vm(name, host, vm, options, report["time"])
    for pool in report["pools"]:
        yield from storage.of_pool(site, pool, options)

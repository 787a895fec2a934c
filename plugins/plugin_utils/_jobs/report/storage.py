# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What needs attention in the storage: full pools, unused volumes, the trash, and outdated templates."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial

from ....module_utils._storage.templates.library import version_key
from ..._engine.picture import Cluster
from .findings import finding
from .kinds import CRITICAL
from .model import Finding, Pool, Vm
from .options import Options
from .site import Site

_URGENT_PERCENT, _URGENT_DAYS = 95, 3


def of_pool(site: Site, pool: Pool, options: Options) -> Iterator[Finding]:
    name, cluster = pool["name"], pool["cluster"]
    hosts = [site.clusters[cluster].hosts[host] for host in pool["hosts"]]
    found = partial(finding, name=name, cluster=cluster, host=None if pool["shared"] else hosts[0].name)
    used, free, days = pool["storage"]["used"], pool["free"], pool["days_until_full"]
    percent = 100 * used / (used + free) if used and free is not None else 0
    if percent >= options.pool_percent:
        yield found("pool_full", severity=CRITICAL * (percent >= _URGENT_PERCENT), percent=round(percent, 1), free=free)
    if days is not None and days < options.warning_days:
        yield found("pool_filling", severity=CRITICAL * (days < _URGENT_DAYS), days=days, free=free)
    for host in hosts:
        if any(each["name"] == name and each["state"] != "active" for each in host.facts["pools"]):
            yield finding("pool_inactive", name, cluster, host.name)
    trash = max((host.facts.get("trash", {}).get(name, ()) for host in hosts), key=len)
    for kind, entries in (("volumes_unused", sorted(_unused(site, pool).items())), ("trash", trash)):
        if entries:
            yield found(kind, names=[entry for entry, _size in entries], size=sum(size for _entry, size in entries))


def _unused(site: Site, pool: Pool) -> dict[str, int]:
    """Return the volumes that all hosts of a pool call unused. A host that was not read may use any shared one."""
    cluster = site.clusters[pool["cluster"]]
    if not pool["shared"]:
        return dict(cluster.hosts[pool["hosts"][0]].facts.get("unused volumes", {}).get(pool["name"], {}))
    if site.silent or cluster.silent or not all("pools" in host.facts for _cluster, host in site.hosts()):
        return {}
    first, *others = (
        host.facts.get("unused volumes", {}).get(each["name"], {})
        for _cluster, host in site.hosts()
        for each in host.facts["pools"]
        if each["shared"] and (each["name"] == pool["name"] or (each["target"] and each["target"] == pool["target"]))
    )
    return {name: size for name, size in first.items() if all(name in other for other in others)}


def of_templates(name: str, cluster: Cluster, vms: Sequence[Vm]) -> Iterator[Finding]:
    """Yield the versions that VMs are based on, although a host of the cluster has a newer one."""
    templates = [template for host in cluster.hosts.values() for template in host.facts.get("templates", ())]
    newest = {
        known: template
        for template in sorted(templates, key=lambda template: version_key(template["version"]))
        for known in (*template["former"], template["name"])
    }
    users: dict[str, list[str]] = {}
    for vm in vms:
        users.setdefault(vm["template"] or "", []).append(vm["name"])
    for label, names in sorted(users.items()):
        template, _colon, version = label.partition(":")
        if version and template in newest and version_key(version) < version_key(newest[template]["version"]):
            latest = "{name}:{version}".format_map(newest[template])
            yield finding("template_outdated", label, name, None, latest=latest, vms=names)

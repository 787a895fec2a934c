# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role cluster_balance: the VMs that must stay on their host, and the hosts that others are limited to."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from ....module_utils._core.facts import Facts
from ..._cluster.scheduling import Entries
from ..._cluster.selection import names_by_host, play_selector
from ..._engine.picture import ACTIVE, Cluster


class Limit(NamedTuple):
    """The `hosts` that a VM may move to. With none, it stays."""

    reason: str
    hosts: frozenset[str] = frozenset()


def selected(cluster: Cluster) -> set[str]:
    """Return the VMs that the run may change."""
    words = cluster.settings["select"]
    if words is None:
        return {vm["name"] for _host, vm in cluster.vms()}
    return {name for names in names_by_host(cluster, play_selector(cluster).select(words)).values() for name in names}


def limits_of(cluster: Cluster, vms: Entries) -> dict[str, Limit]:
    """Return the limits by the name of the VM."""
    limits, chosen = dict(_of_lists(cluster)), selected(cluster)
    copies = Counter(vm["name"] for _host, vm in cluster.vms())
    for name, vm in vms.items():
        ha = vm.get("ha") or {}
        reasons = {
            "defined on two hosts": copies[name] != 1,
            "not selected": name not in chosen,
            "on a host in maintenance": cluster.hosts[vm["host"]].in_maintenance,
            vm.get("stays", ""): vm.get("stays"),
            "interrupted migration": vm.get("migration"),
            "host devices": vm.get("devices") and vm["state"] in ACTIVE,
            "ha.migrate is false": ha.get("migrate") is False and vm["state"] in ACTIVE,
            "held by a task or moved by Pacemaker": ha.get("held_by") or ha.get("state") in ("pending", "failed"),
        }
        if reason := next(filter(reasons.get, reasons), ""):
            limits[name] = Limit(reason)
    return {name: limit for name, limit in limits.items() if name in vms}


def _of_lists(cluster: Cluster) -> Iterator[tuple[str, Limit]]:
    """Yield the VMs with `host`, and those that only some hosts list. Elsewhere, provision would not manage them."""
    hosts: dict[int, list[str]] = {}
    for host in cluster.hosts.values():
        # Hosts with the same variables have the same object.
        hosts.setdefault(id(host.settings["vms"]), []).append(host.name)
    listed: dict[str, frozenset[str]] = {}
    pinned = {}
    for names in map(frozenset, hosts.values()):
        for vm in cluster.hosts[min(names)].settings["vms"]:
            # A running VM keeps its former name until it is restarted.
            for name in map(str, filter(None, (vm.get("renamed_from"), vm.get("name")))):
                listed[name] = listed[name] | names if name in listed else names
                pinned.update({name: str(vm["host"])} if vm.get("host") else {})
    for name, found in listed.items():
        if name in pinned:
            yield name, Limit("host is set in kvm_vms", frozenset([pinned[name]]))
        elif len(found) < len(cluster.hosts):
            yield name, Limit("not in kvm_vms of other hosts", found)


def interrupted(cluster: Cluster) -> dict[str, tuple[str, str]]:
    """Return the source and the destination of each migration that was interrupted, if both hosts can complete it."""
    names = {host.state["placement"].get("hostname", name): name for name, host in cluster.hosts.items()}
    names |= {name: name for name in cluster.hosts}
    chosen, found = selected(cluster), {}
    managed: Mapping[str, Facts] = next((host.ha["vms"] for host in cluster.hosts.values() if host.ha.get("vms")), {})
    for host, vm in (item for item in cluster.vms() if item[1]["name"] in chosen):
        # Pacemaker gets the VM back after the record of the migration is removed.
        ends = vm["needs"].get("migration") or {"from": managed.get(vm["name"], {}).get("held_by"), "to": host}
        source, target = names.get(ends["from"]), names.get(ends["to"])
        if source and target and source != target and (target == host or not cluster.hosts[target].in_maintenance):
            found[vm["name"]] = source, target
    return found

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role vm_fleet: the host of each listed VM. Usually all hosts have the same list, but each can have its own."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Any

from ....module_utils._core.facts import Facts
from ..._engine.picture import Cluster, Host
from .new_vms import place_new
from .origins import Origins
from .references import references
from .spread import spread


class Lists:
    """The VMs that a run manages in a cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._references: list[tuple[list[str], dict[str, dict[str, Any]]]] = []
        self._options: dict[str, dict[str, Any]] = {}
        self._hosts: dict[str, str] = {}
        self._renames: dict[str, str] = {}

    def add(self, hosts: Sequence[Host], vms: Sequence[Facts], origins: Origins) -> None:
        """Add the list of some hosts. Raise ValidationError if a VM is in it twice, or has an impossible `host`."""
        cluster, settings, names = self._cluster, hosts[0].settings, [host.name for host in hosts]
        existing = origins.existing({name: [vm["name"] for vm in host.vms] for name, host in cluster.hosts.items()})
        closed = [host.name for host in cluster.hosts.values() if host.in_maintenance]
        pinned = [{**vm, "host": origins.host_for(vm)} for vm in vms]
        # Of this, only the hosts of existing and of absent VMs remain.
        unpinned = [{**vm, "host": None} if vm["host"] in list(cluster.off) else vm for vm in pinned]
        for host, found in spread(unpinned, list(cluster.hosts), existing, (), closed).items():
            self._hosts |= {str(vm["name"]): host for vm in found}
        for vm in pinned:
            options = {key: value for key, value in (*settings["defaults"].items(), *vm.items()) if value is not None}
            if settings["name"]:
                options.setdefault("fleet", settings["name"])
            entry = self._options.setdefault(str(vm["name"]), {**options, "host": vm["host"], "listed_on": ()})
            entry["listed_on"] = [*entry["listed_on"], *names] if entry["listed_on"] else names
        self._references.append((names, references(vms, settings)))
        self._renames |= origins.renames

    def assign(self, purged: Collection[str]) -> tuple[dict[str, list[dict[str, Any]]], list[str]]:
        """Return the references to the VMs of each host in the order of its list, and the reasons for the new ones."""
        chosen, notes = place_new(self._cluster, self._options, self._renames, purged)
        hosts = {**self._hosts, **chosen}
        assigned: dict[str, list[dict[str, Any]]] = {}
        for names, entries in self._references:
            own: dict[str, list[dict[str, Any]]] = {name: [] for name in names}
            for name, entry in entries.items():
                own.get(hosts[name], []).append(entry)
            assigned |= own
        return assigned, notes

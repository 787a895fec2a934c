# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs of the report: those of the hosts that have answered, and those last seen on the others."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Optional, cast

from ....module_utils._core.facts import Facts
from ....module_utils._core.units import parse_size
from ..._engine.picture import Cluster, Host
from .model import Vm
from .site import Site, ha_of

# The VMs of each silent host. None if nothing is known about it.
LastSeen = dict[str, Optional[list[Vm]]]
# What stays true of a VM while its host is silent, with its type.
LASTING: Mapping[str, type] = {
    **dict.fromkeys(("name", "uuid", "owner", "project", "template", "os"), str),
    **dict.fromkeys(("vcpus", "memory", "storage"), int),
    "tags": list,
}


def known_sum(values: Iterable[Any]) -> Any:
    """Return the sum of the values that are known. It is unknown if there are values, and all are unknown."""
    found = list(values)
    return None if found and found.count(None) == len(found) else sum(filter(None, found))


def _vm(cluster: str, host: str, **values: Any) -> Vm:
    lists: dict[str, Any] = {key: values.get(key) or [] for key in ("addresses", "nics", "tags")}
    given = {"cluster": cluster, "host": host, "state": "unknown", "ha": False, "history": {}, **values, **lists}
    return cast(Vm, {key: given.get(key) for key in Vm.__annotations__})


def has_failed(managed: Facts | None) -> bool:
    """Return whether Pacemaker should run a VM, and does not."""
    if not managed or managed["held_by"] or managed["maintenance"]:
        return False
    return managed["state"] == "failed" or (managed["state"], managed["desired_state"]) == ("stopped", "running")


def vms_of(cluster: str, host: Host, managed: Mapping[str, Facts]) -> Iterator[Vm]:
    """Yield the VMs of a host. `managed` are those of Pacemaker."""
    # _overview returns more of each VM than _host_state.
    vms: Sequence[Facts] = host.vms
    for vm in vms:
        name, is_active = vm["name"], vm["state"] in ("running", "paused")
        load, guest = (host.facts.get(source, {}).get(name, {}) for source in ("VM load", "guests"))
        disks = host.facts.get("disks", {}).get(name, [{"size": None, "used": None}])
        state = "crashed" if vm["fault"] == "crashed" else vm["state"]
        values = {
            "state": "failed" if not is_active and has_failed(managed.get(name)) else state,
            "ha": name in managed,
            "storage": known_sum(disk["size"] for disk in disks),
            "storage_used": known_sum(disk["used"] for disk in disks),
            "addresses": host.facts.get("addresses", {}).get(name),
            "os": guest.get("os") or vm["os"],
            "hostname": guest.get("hostname"),
            "last_backup": (host.results.get("backups") or {}).get(vm["uuid"]),
            "screenshot": host.results.get("screenshots", {}).get(vm["uuid"]),
        }
        yield _vm(cluster, host.name, **{**vm, **load, **values})


def last_seen(site: Site, present: Sequence[Vm], earlier: Mapping[str, Sequence[Facts]]) -> LastSeen:
    """Return the VMs in Pacemaker, in the records, and in an `earlier` report, unless they have moved.

    The records name a VM without shared disks only after a run of provision.
    """
    uuids = {vm["uuid"] for vm in present} - {None}
    found: LastSeen = {}
    for name, cluster in site.clusters.items():
        managed = ha_of(cluster).get("vms", {})
        names = {vm["name"] for vm in present if vm["cluster"] == name and vm["ha"]}
        for host in cluster.dead:
            sources = [vms for vms in (_recorded(cluster, host), earlier.get(host)) if vms is not None]
            latest = {vm["name"]: vm for vms in reversed(sources) for vm in vms}
            vms = {vm_name: vm for vm_name, vm in latest.items() if vm.get("uuid") not in uuids}
            vms = {vm: {"name": vm} for vm, entry in managed.items() if entry["host"] == host} | vms
            rows = [_vm(name, host, **vms[vm], ha=vm in managed) for vm in sorted(vms.keys() - names)]
            found[host] = rows if rows or sources else None
    return found


def _recorded(cluster: Cluster, host: str) -> list[Facts] | None:
    answers = (witness.results.get("records", {}).get(host) for witness in cluster.hosts.values())
    vms = next((answer for answer in answers if answer is not None), None)
    return None if vms is None else list(map(_from_record, vms))


def _from_record(record: Facts) -> Facts:
    values = {**record.get("needs", {}), **record}
    memory = parse_size(values["memory"], "memory") if "memory" in values else None
    return {**{key: values.get(key) for key in LASTING}, "memory": memory}

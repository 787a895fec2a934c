# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook list: one table of the selected VMs of all clusters."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, TypedDict

from ...module_utils._core.facts import Facts
from ...module_utils._core.selection import Located, Selector
from ...module_utils._core.text import printable
from ...module_utils._core.units import format_size, parse_size
from .._cluster.tables import table
from .._engine.picture import Cluster, Host
from .._engine.plan import Plan, Reader, by_hosts, read_state, refuse
from .._engine.planner import Planner
from .backup.backups import age_text, read_targets, targets_of
from .report.files import earlier_vms
from .report.options import read_options


class Row(TypedDict):
    """A VM in the result `kvm_list`. `memory` is in bytes, and `backup_age` in seconds."""

    name: str
    host: str
    state: str
    address: str | None
    vcpus: int | None
    memory: int | None
    backup_age: int | None


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, and its targets of backups."""
    return {**read_state(host, "addresses"), **read_targets(host, targets_of(host.settings), compare_vms=True)}


def read_records(host: Reader) -> dict[str, Any]:
    """Return the recorded VMs of the `dead` hosts. One host of each cluster reads them."""
    records = {}
    for name in host.values["dead"] if host.active[:1] == [host.name] else ():
        found = host.preview("_host_state", records_of=name).get("state", {}).get("records_of", {})
        if found.get("has_records") or found.get("vms"):
            recorded = [{**vm["needs"], "name": vm["name"], "uuid": vm["uuid"]} for vm in found["vms"]]
            records[name] = [*recorded, *({"name": vm} for vm in found["local"])]
    return {"records": records}


def _last_seen(cluster: Cluster, hosts: list[Host]) -> dict[str, list[Facts] | None]:
    """Return the VMs of each dead host by its records, or else by the last report, unless they have moved."""
    if not cluster.step["dead"]:
        return {}
    known = earlier_vms(read_options(cluster.settings).directory)
    for host in hosts:
        known.update(host.results["seen"].get("records", {}))
    present = {vm["uuid"] for host in hosts for vm in host.vms}
    found: dict[str, list[Facts] | None] = dict.fromkeys(cluster.step["dead"])
    for name in found.keys() & known.keys():
        found[name] = [{**vm, "state": "unknown"} for vm in known[name] if vm.get("uuid") not in present]
    return found


def _backup_ages(hosts: list[Host]) -> dict[tuple[str, str], int]:
    """Return the age of the newest good backup by host and UUID. The host "" has that in the targets of any host."""
    ages: dict[tuple[str, str], int] = {}
    for host in hosts:
        for saved in (saved for vms in host.facts["backups"].values() for saved in vms if saved["age"] is not None):
            for name in [""] if saved.get("is_other_copy") else ["", host.name]:
                key = (name, saved["uuid"])
                ages[key] = min(saved["age"], ages.get(key, saved["age"]))
    return ages


def _row(host: str, vm: Facts, ages: dict[tuple[str, str], int]) -> Row:
    memory = vm.get("memory")
    return Row(
        name=vm["name"],
        host=host,
        state=vm["state"],
        address=vm.get("ip"),
        vcpus=vm.get("vcpus"),
        memory=parse_size(memory, "memory") if isinstance(memory, str) else memory,
        backup_age=ages.get(("" if vm["state"] == "unknown" else host, vm.get("uuid", ""))),
    )


def _cells(row: Row) -> Iterator[object]:
    yield from (printable(row["name"]), row["host"], row["state"], row["address"], row["vcpus"])
    yield format_size(row["memory"]) if row["memory"] else ""
    yield age_text(row["backup_age"])


def plan_list(cluster: Cluster) -> Plan:
    """Return the `lines` and the `vms` for the `host` of the step. The step also has the `dead` hosts."""
    hosts = [host for host in cluster.play.values() if host]
    refuse(host.facts.get("invalid", "") for host in hosts)
    seen = _last_seen(cluster, hosts)
    vms: list[Located] = [(host.name, vm) for host in hosts for vm in host.vms]
    vms += [(name, vm) for name, found in seen.items() for vm in found or ()]
    unknown = ", ".join(name for name, found in seen.items() if found is None)
    hint = f" The VMs of {unknown} are unknown." if unknown else ""
    groups = Selector(vms, [*cluster.play, *cluster.off], hint=hint).select(cluster.settings["select"] or "all")
    selected = {(vm["name"], host): vm for group in groups for host, vm in group}
    ages = _backup_ages(hosts)
    rows = [_row(host, selected[name, host], ages) for name, host in sorted(selected)]
    header = ("VM", "HOST", "STATE", "ADDRESS", "VCPUS", "MEMORY", "LAST BACKUP")
    lines = table(header, (list(_cells(row)) for row in rows)) if rows else ["There are no VMs."]
    if seen:
        lines.append(f"No answer from {', '.join(seen)}. VMs with the state unknown were last seen there.{hint}")
    lines += by_hosts((host.name, text) for host in hosts for text in host.facts["unread_targets"])
    return Plan(parts={cluster.step["host"]: {"lines": lines, "vms": rows}})


LIST = Planner(read, plan_list, is_read_only=True)
RECORDS = Planner(read_records)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook import: the host of each VM. The step check.yml then lets these hosts plan their imports."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._core.facts import Facts
from ..._cluster import scheduling
from ..._cluster.macs import mac_usage
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Step, check_is_on, refuse
from ..._engine.planner import Planner
from ..._placement.requests import assign, homeless
from .sources import Source, entries_of, read, selected, sources_of, with_variables

NEW_IDENTITY = "if both VMs are to exist, set kvm_import_identity to new"


def plan_hosts(cluster: Cluster) -> Plan:
    """Return the sources of each host. All clusters of the run come to the same result, and check it together."""
    entries = entries_of(cluster.settings)
    _check_hosts(cluster, entries)
    hosts = {name: host for name, host in sorted(cluster.play.items()) if host}
    sources, notes = selected(sources_of(hosts, entries), cluster.settings["import_select"])
    _find_imported(sources, hosts)
    _refuse_duplicates(sources)
    _choose_hosts(cluster, sources, hosts)
    silent = sorted({*cluster.silent, *cluster.play.keys() - hosts.keys()})
    if silent:
        notes.append(f"The VMs of {', '.join(silent)} are unknown, and may have the same name or MAC address.")
    planned = [{"name": each.name, "nics": [{"mac": mac} for mac in each.found.get("macs", ())]} for each in sources]
    owners = mac_usage({name: host.vms for name, host in hosts.items()}, planned[::-1])["owners"]
    rows = [_row(source) for source in sources]
    parts = {}
    for name in cluster.hosts:
        macs = {"owners": owners, "position": list(cluster.members).index(name), "hosts": len(cluster.members)}
        own = {str(index): _options(source) for index, source in enumerate(sources) if _is_run_on(source, name)}
        parts[name] = {"options": own, "cluster_macs": macs if own else {}}
    check = Step("playbooks/tasks/import/check.yml", hosts, rows=rows)
    return Plan([Step("playbooks/tasks/import/import.yml")], parts, notes, joint=check)


def _check_hosts(cluster: Cluster, entries: Sequence[Facts]) -> None:
    wanted = list(dict.fromkeys(entry["host"] for entry in entries if "host" in entry))
    check_is_on(cluster, *wanted)
    refuse(
        f"The host {name} of the import has not answered, or is not in this run; choose another host."
        for name in wanted
        if not cluster.play.get(name)
    )
    unplaced = [entry for entry in entries if "host" not in entry]
    if len(cluster.play) == 1 or not unplaced:
        return
    reasons = {
        "the run has several clusters": cluster.others,
        f"an earlier run may have imported VMs to {', '.join(cluster.silent)}, which was not read": cluster.silent,
        "the size of a VM at a URL is unknown": any("://" in entry["src"] for entry in unplaced),
    }
    choices = ", ".join(name for name, host in cluster.play.items() if host)
    for reason in filter(reasons.get, reasons):
        refuse([f"kvm_import_host is missing, and {reason}; choose the host that can read the source: {choices}."])


def _find_imported(sources: Sequence[Source], hosts: Mapping[str, Host]) -> None:
    """Find the VMs of earlier runs. Without its files, a source is only known by its location."""
    records: dict[str, list[tuple[str, Facts]]] = {}
    for name, host in hosts.items():
        for record in host.facts["imported"]:
            for key in filter(None, (record.get("fingerprint"), record.get("location"))):
                records.setdefault(key, []).append((name, record))
    for source in sources:
        found, own_name = source.found, source.found["options"].get("name", "")
        for name, record in records.get(found.get("fingerprint") or source.location, ()):
            if "fingerprint" in found:
                # A VM that was renamed has kept its UUID.
                is_renamed = not own_name and record["uuid"] == found.get("uuid")
                # An entry for its file may have given a VM of a directory another name.
                is_same = record["name"] == found.get("name") or is_renamed or not found["is_listed"]
            else:
                is_same = own_name in ("", record["name"]) and not found.get("exists")
            if is_same:
                source.host, source.imported_as = name, record["name"]


def _refuse_duplicates(sources: Sequence[Source]) -> None:
    """Of several sources with one name, UUID, or MAC address, only the first is imported."""
    owners: dict[tuple[str, str], Source] = {}
    for source in (source for source in sources if source.is_open and "error" not in source.found):
        keys = [("name", source.name), ("UUID", source.found.get("uuid", ""))]
        keys += [("MAC address", mac) for mac in source.found.get("macs", ())]
        for kind, value in (key for key in keys if key in owners):
            cure = "add an entry with its path and a name to kvm_import_src" if kind == "name" else NEW_IDENTITY
            source.problem = f"{owners[kind, value].location} also has its {kind} {value}; {cure}."
            break
        else:
            owners.update({key: source for key in keys if key[1]})


def _choose_hosts(cluster: Cluster, sources: Sequence[Source], hosts: Mapping[str, Host]) -> None:
    """A host that has the name keeps the source. It completes an interrupted import, or says what is wrong."""
    owners: dict[str, dict[str, Facts]] = {}
    for name, vm in ((name, vm) for name, host in hosts.items() for vm in host.vms):
        owners.setdefault(vm["name"], {})[name] = vm
    unplaced = {}
    for source in (source for source in sources if source.is_open):
        holders = [name for name in source.offers if name in owners.get(source.name, ())]
        source.problem = _problem(source, {} if holders else owners.get(source.name, {}))
        if source.problem:
            continue
        if source.wanted or len(hosts) == 1 or holders:
            source.host = [*holders, *source.offers][0]
            # In check mode, an earlier task may create a pool.
            source.problem = "" if cluster.check_mode else _lack_of_pools(source.offers[source.host])
        elif _able_hosts(source):
            unplaced[source.name] = source
        else:
            source.problem = _lack_of_pools(source.found)
    if unplaced:
        _place(cluster, unplaced)


def _problem(source: Source, others: Mapping[str, Facts]) -> str:
    """Return why no host can get a source. `others` has the VMs with its name on hosts that cannot get it."""
    if "error" in source.found:
        return with_variables(source.found["error"])
    if len({offer["fingerprint"] for offer in source.offers.values() if "fingerprint" in offer}) > 1:
        return f"it is not the same on {', '.join(source.offers)}; set kvm_import_host."
    for host, vm in others.items():
        if vm.get("incomplete"):
            return f"the creation of VM '{vm['name']}' was interrupted on {host}; set kvm_import_host to that host."
        return f"VM '{vm['name']}' exists on {host}; if it is another VM, set kvm_import_name."
    return ""


def _lack_of_pools(offer: Facts) -> str:
    pools = ", ".join(offer.get("missing_pools", ()))
    return f"pool {pools} is missing or inactive; create it, or set kvm_import_pool to another." if pools else ""


def _able_hosts(source: Source) -> list[str]:
    return [host for host, offer in source.offers.items() if "needs" in offer and not offer["missing_pools"]]


def _place(cluster: Cluster, sources: Mapping[str, Source]) -> None:
    """Place the VMs as if they ran. So do those of earlier runs, which are waiting for their first start."""
    vms = scheduling.vm_entries(cluster)
    for record in (record for host in cluster.hosts.values() for record in host.facts["imported"]):
        if record["name"] in vms:
            vms[record["name"]]["state"] = "running"
    for name, source in sources.items():
        assigned = {key: value for key, value in source.found["options"].items() if key in ("project", "owner")}
        vms[name] = {**source.found["needs"], **assigned, "name": name, "pinned_to": _able_hosts(source)}
    options = scheduling.options_of(cluster, scheduling.host_entries(cluster), vms)
    explanations = assign(options, sources, cluster.hosts)["explanations"]
    for name, source in sources.items():
        source.host = explanations[name]["host"] or ""
        if not source.host:
            source.problem = homeless(f"VM '{name}'", explanations[name]["rejected"])


def _is_run_on(source: Source, host: str) -> bool:
    """For a VM of an earlier run, the module only returns the entry."""
    return source.host == host and host in source.offers and not source.problem


def _options(source: Source) -> dict[str, Any]:
    options = dict(source.offers[source.host]["options"])
    return {**options, "name": source.imported_as} if source.imported_as else options


def _row(source: Source) -> dict[str, Any]:
    return {
        "name": source.name,
        "location": source.location,
        "host": source.host,
        "is_imported": bool(source.imported_as),
        "problem": source.problem,
    }


HOSTS = Planner(read, plan_hosts, check=scheduling.check)

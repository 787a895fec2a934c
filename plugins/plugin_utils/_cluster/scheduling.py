# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The picture of a cluster as the input of the planner of placements, and its decisions as notes.

The hosts must have read the parts `placement` and `ha`. The settings have `policy` and `affinity`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from ...module_utils._core.selection import words_of
from .._engine.picture import ACTIVE, Cluster
from .._placement.model import OFF, UNREACHABLE, UP
from .._placement.options import validated
from .._placement.policy import read_policy

PARTS = ("placement", "ha")
Entries = dict[str, dict[str, Any]]
_HOST_RULES, _VM_RULES = ("prefer", "avoid"), ("keep_with", "keep_apart")
# Nothing is placed on a silent host, but rules can name it.
_SILENT = {"state": UNREACHABLE, "memory": "64TiB", "cpus": 1}
_MOST_NOTES, _MOST_REJECTIONS = 100, 8


def policy_options(settings: Facts) -> dict[str, Any]:
    """Return `policy` and `affinity`. Without a policy, no VM is refused for the load that it would cause."""
    given = {"hosts": [], "policy": settings["policy"] or {"overbook": True}, "affinity": settings["affinity"] or []}
    return validated(given, "kvm_policy or kvm_affinity")


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    try:
        read_policy(policy_options(settings)["policy"])
    except ValidationError as error:
        yield str(error)


def host_entries(cluster: Cluster) -> Entries:
    """Return all members by name, and the hosts that are off. Their tags are their groups in the inventory."""
    tags: dict[str, list[str]] = {name: [] for name in (*cluster.members, *cluster.off)}
    for group, names in cluster.groups.items():
        for name in tags.keys() & set(names):
            tags[name].append(group)
    entries: Entries = {name: {"name": name, "tags": tags[name], **_SILENT} for name in tags}
    for name, host in cluster.hosts.items():
        if "placement" in host.state:
            entries[name] |= {**host.state["placement"], "state": "maintenance" if host.in_maintenance else UP}
            # The others wait for its record, and copy its templates.
            entries[name]["power_management"] = cluster.power.bmcs.get(name, False) and host is not cluster.first
    for name, host in cluster.off.items():
        record = cluster.power.record[name]
        # The hosts that are on know the free space of shared pools.
        pools = [{**pool, "free": None} if pool["shared"] else pool for pool in record["offer"]["pools"]]
        is_managed = record["automatic"] and host.facts["in_play"] and cluster.power.bmcs[name]
        entries[name] |= {**record["offer"], "pools": pools, "state": OFF, "power_management": is_managed}
    return entries


def vm_entries(cluster: Cluster, first: Collection[str] = ()) -> Entries:
    """Return the VMs of all hosts that have answered, by name.

    Another tool, or an interrupted migration, can have left a name on two hosts. The VM on one of the `first` hosts
    keeps it, or else the one that runs. The other is called "NAME on HOST".
    """
    managed: Facts = next((host.ha["vms"] for host in cluster.hosts.values() if host.ha.get("vms")), {})
    entries: Entries = {}
    for host, vm in sorted(cluster.vms(), key=lambda item: (item[0] not in first, item[1]["state"] not in ACTIVE)):
        name = f"{vm['name']} on {host}" if vm["name"] in entries else vm["name"]
        entry = {key: vm[key] for key in ("tags", "fleet", "template", "project", "owner", "metadata") if vm.get(key)}
        entry |= {**vm["needs"], "name": name, "host": host, "state": "running" if vm["state"] in ACTIVE else "stopped"}
        entries[name] = {**entry, "ha": managed[name]} if name in managed else entry
    return entries


def options_of(cluster: Cluster, hosts: Entries, vms: Entries) -> dict[str, Any]:
    """Return the options of the planner. Rules of the option `ha` lose the names that the cluster does not have."""

    def known(ha: Facts) -> dict[str, Any]:
        lists = {**dict.fromkeys(_HOST_RULES, hosts), **dict.fromkeys(_VM_RULES, vms)}
        return {key: [word for word in words_of(ha.get(key), names) if word in names] for key, names in lists.items()}

    entries = [{**vm, "ha": known(vm["ha"])} if vm.get("ha") is not None else vm for vm in vms.values()]
    return {**policy_options(cluster.settings), "hosts": list(hosts.values()), "vms": entries}


def notes_of(result: Facts, omitted: Collection[str] = ()) -> list[str]:
    """Return why each VM goes to its host, and which filters have removed the others."""
    placed = {name: found for name, found in result["explanations"].items() if found["host"] and name not in omitted}
    # Those that overbook come first, because only the first ones are shown.
    names = sorted(placed, key=lambda name: not placed[name].get("overbooked"))
    notes = [_note(name, placed[name]) for name in names[:_MOST_NOTES]]
    if len(names) > _MOST_NOTES:
        notes.append(f"{len(names) - _MOST_NOTES} more VMs are placed. Select fewer to see their reasons.")
    if any(found.get("overbooked") for found in placed.values()):
        notes.append("To refuse VMs that fit on no host, set kvm_policy, without overbook.")
    return [*notes, *result["unmatched"], *(text for text in result["warnings"] if text.startswith("After the loss"))]


def _note(name: str, found: Facts) -> str:
    rejected = [(host, reason) for host, reason in sorted(found["rejected"].items()) if host != found["host"]]
    others = "".join(f" Not {host}, by filter {reason.rstrip('.')}." for host, reason in rejected[:_MOST_REJECTIONS])
    more = f" {len(rejected) - _MOST_REJECTIONS} more hosts cannot take it." * (len(rejected) > _MOST_REJECTIONS)
    return f"{name} goes to {found['host']}: {found['reason']}.{others}{more}"


def broken_notes(rules: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return a note for each hard rule that existing VMs break."""
    return [
        f"Rule '{rule['rule']}' is broken by {', '.join(rule['vms'])}. Run the playbook balance to repair it."
        for rule in rules
        if rule["hard"]
    ]

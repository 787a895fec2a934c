# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook restore: the backups to restore, and a host for each. Hosts of several clusters can see the same target."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import words_of
from ..._cluster import quotas
from ..._cluster.tables import table
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Reader, Step, read_state, refuse
from ..._engine.planner import Planner
from .backups import NO_TARGET, BackupPart, age_text, other_hosts, read_targets, target_notes, targets_of
from .restore_choice import Restores
from .saved_vms import Saved, saved_vms, select_saved


def _targets(settings: Facts) -> list[str]:
    return [settings["restore_target"]] if settings["restore_target"] else targets_of(settings)


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, and the backups that it sees."""
    parts = ["images"] if host.settings["restore_overwrite"] else []
    return {**read_state(host, *parts), **read_targets(host, _targets(host.settings))}


def plan_restore(cluster: Cluster) -> Plan[BackupPart]:
    """Return the options of kvm_backup for each host. Without a selection, the plan lists the backups."""
    settings, hosts = cluster.settings, {name: host for name, host in cluster.play.items() if host}
    refuse([] if _targets(settings) else [NO_TARGET])
    saved, is_first = saved_vms(cluster, hosts), min(hosts) in cluster.hosts
    words = words_of(settings["select"], [item.name for item in saved])
    if not words:
        return Plan(notes=[*(_listed(saved) if is_first else ()), *target_notes(cluster)])
    if not saved:
        refuse([*target_notes(cluster), "The targets have no backups; mount them, or set kvm_restore_target."])
    chosen = Restores(cluster, hosts, words)
    chosen.add(select_saved(cluster, words, saved, target_notes(cluster)))
    refuse([] if chosen.restores else chosen.refusals)
    tasks: dict[str, dict[str, list[str]]] = {name: {} for name in hosts}
    for host, item in chosen.restores:
        tasks[host].setdefault(item.targets[host], []).append(item.uuid)
    replaces = settings["restore_overwrite"] and len(cluster.members) > 1
    parts = {}
    for name in cluster.hosts:
        parts[name] = BackupPart(
            tasks=[_options(settings, *task) for task in tasks[name].items()],
            other_hosts=other_hosts(cluster, name) if tasks[name] and replaces else "",
        )
    steps = [Step("playbooks/tasks/restore/restore.yml", (name for name, part in parts.items() if part["tasks"]))]
    plan = Plan(steps, parts, target_notes(cluster), variables={"__kvm_refused": {"lines": chosen.refusals}})
    if is_first:
        plan.notes += [*chosen.lines, *chosen.refusals]
    if any(tasks.values()) and quotas.are_set(cluster):
        plan.joint = Step("playbooks/tasks/restore/quotas.yml")
    return plan


def check_quotas(cluster: Cluster) -> Plan:
    """Raise Report if the restores exceed a quota. Hosts have the results `present`, and `planned` for each target.

    Hosts that are lost only prevent copies, because they are the reason for other restores.
    """

    def merged(host: Host) -> Host:
        results = [host.results["present"], *host.results["planned"].get("results", ())]
        return replace(host, results={"preview": {"usage": [vm for item in results for vm in item.get("usage", ())]}})

    hosts = {name: merged(host) for name, host in cluster.hosts.items()}
    others = {name: host and merged(host) for name, host in cluster.others.items()}
    lost = [] if cluster.settings["restore_name"] else [name for name, host in cluster.play.items() if not host]
    return quotas.check_plans(replace(cluster, hosts=hosts, others=others, empty={*cluster.empty, *lost}))


def _options(settings: Facts, target: str, uuids: Sequence[str]) -> dict[str, Any]:
    values = {name: settings[f"restore_{name}"] for name in ("backup", "pool", "overwrite", "start", "host_devices")}
    values.update(new_name=settings["restore_name"], disks=words_of(settings["restore_disks"]) or None)
    return {
        "names": uuids,
        "target": target,
        **{name: value for name, value in values.items() if value not in (None, "")},
    }


def _listed(saved: Sequence[Saved]) -> list[str]:
    rows = []
    for item in saved:
        vm, hosts = item.vm, ", ".join(host for host, _vm in item.copies)
        backups = (vm["last_good"] or "none", age_text(vm["age"]), len(vm["ids"]), vm["ids"][0])
        rows.append((item.name, *backups, item.uuid, min(item.targets.values()), hosts or f"was on {item.last_host}"))
    header = ("VM", "LAST GOOD BACKUP", "AGE", "BACKUPS", "OLDEST", "UUID", "TARGET", "HOST")
    return table(header, rows) if rows else ["The targets have no backups."]


RESTORE = Planner(read, plan_restore)
QUOTAS = Planner(plan=check_quotas)

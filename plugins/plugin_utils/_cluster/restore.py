# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook restore: the backups to restore, and a host for each. Hosts of several clusters can see the same target."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ...module_utils._core.errors import ValidationError
from . import quotas
from .backups import NO_TARGET, age_text, read_targets, target_notes, targets_of
from .picture import Cluster, Facts, Host, words_of
from .plan import Plan, Reader, Step, read_state, refuse
from .selection import Selector
from .tables import table


@dataclass
class Saved:
    """The backups of a VM in one target. `targets` has the name of that for each host that sees them."""

    vm: Facts
    targets: dict[str, str] = field(default_factory=dict)


def _targets(settings: Facts) -> list[str]:
    return [settings["restore_target"]] if settings["restore_target"] else targets_of(settings)


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, and the backups that it sees."""
    parts = ["images"] if host.settings["restore_overwrite"] else []
    return {**read_state(host, *parts), **read_targets(host, _targets(host.settings))}


def plan_restore(cluster: Cluster) -> Plan:
    """Return the options of kvm_backup for each host. Without a selection, the plan lists the backups."""
    settings, hosts = cluster.settings, {name: host for name, host in cluster.play.items() if host}
    refuse([] if _targets(settings) else [NO_TARGET])
    saved, is_first = _saved_vms(hosts), min(hosts) in cluster.hosts
    words = words_of(settings["select"], [item.vm["name"] for item in saved])
    if not words:
        return Plan(notes=[*(_listed(saved) if is_first else ()), *target_notes(cluster)])
    if not saved:
        refuse([*target_notes(cluster), "The targets have no backups; mount them, or set kvm_restore_target."])
    chosen = _chosen(words, saved, settings["restore_backup"], target_notes(cluster))
    if settings["restore_name"] and len(chosen) > 1:
        refuse([f"kvm_restore_name applies to one VM, but kvm_select has {len(chosen)}."])
    silent = sorted({*cluster.silent, *(name for name, host in cluster.others.items() if not host)})
    placer, lines = _Placer(hosts, settings, silent), []
    tasks: dict[str, dict[str, list[str]]] = {name: {} for name in hosts}
    for item in chosen:
        name = settings["restore_name"] or item.vm["name"]
        present = placer.host_of(name, None if settings["restore_name"] else item.vm["uuid"])
        is_named = {item.vm["name"], item.vm["uuid"]}.intersection(words)
        if present and not (
            is_named or settings["restore_overwrite"] or settings["restore_name"] or present[1].get("incomplete")
        ):
            lines.append(f"{name}: exists on {present[0]}, and is not changed")
            continue
        host = placer.place(item, present[0] if present else "")
        tasks[host].setdefault(item.targets[host], []).append(item.vm["uuid"])
        lines.append(
            f"{name}: restore {settings['restore_backup'] or item.vm['ids'][-1]} from {item.targets[host]} on {host}"
        )
    replaces = settings["restore_overwrite"] and len(cluster.members) > 1
    has_quotas = any(tasks.values()) and quotas.are_set(cluster)
    parts = {
        name: {
            "tasks": [_options(settings, *task) for task in tasks[name].items()],
            "quotas": has_quotas,
            # As text, which Ansible does not copy value by value.
            "other_hosts": json.dumps(cluster.other_images(name)) if tasks[name] and replaces else "",
        }
        for name in cluster.hosts
    }
    steps = [Step("restore", (name for name, part in parts.items() if part["tasks"]))]
    return Plan(steps, parts, [*target_notes(cluster), *(lines if is_first else ())])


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


def _saved_vms(hosts: Mapping[str, Host]) -> list[Saved]:
    found: dict[tuple[str, ...], Saved] = {}
    for name, host in sorted(hosts.items()):
        for target, vm in ((target, vm) for target, vms in host.facts["backups"].items() for vm in vms):
            found.setdefault((vm["uuid"], *vm["ids"]), Saved(vm)).targets.setdefault(name, target)
    return sorted(found.values(), key=lambda item: (item.vm["name"], item.vm["ids"][-1]))


def _listed(saved: Sequence[Saved]) -> list[str]:
    rows = [
        (vm["name"], vm["last_good"] or "none", age_text(vm["age"]), len(vm["ids"]), vm["ids"][0], vm["uuid"], target)
        for vm, target in ((item.vm, min(item.targets.values())) for item in saved)
    ]
    header = ("VM", "LAST GOOD BACKUP", "AGE", "BACKUPS", "OLDEST", "UUID", "TARGET")
    return table(header, rows) if rows else ["The targets have no backups."]


def _chosen(words: Sequence[str], saved: Sequence[Saved], backup: str | None, notes: Sequence[str]) -> list[Saved]:
    """Return the target with the newest backup of each selected VM, or that with the requested one."""
    vms = [{**item.vm, "id": item.vm["uuid"], "item": item} for item in saved]
    try:
        groups = Selector((vm.get("host") or "", vm) for vm in vms).select(list(words))
    except ValidationError as error:
        raise ValidationError(" ".join([*notes, f"{error} To list the backups, run it without kvm_select."])) from None
    items = sorted((vm["item"] for group in groups for _host, vm in group), key=lambda item: item.vm["ids"][-1])
    if backup not in (None, "", "latest"):
        last = ", ".join(sorted({backup for item in items for backup in item.vm["ids"]})[-10:])
        items = [item for item in items if backup in item.vm["ids"]]
        refuse([] if items else [f"kvm_restore_backup: the selected VMs have no backup {backup}; the last are {last}."])
    newest = {item.vm["uuid"]: item for item in items}
    names = Counter(item.vm["name"] for item in newest.values())
    refuse(
        f"The targets have backups of several VMs '{name}'; list them without kvm_select, and select one by its UUID."
        for name, count in names.items()
        if count > 1
    )
    return sorted(newest.values(), key=lambda item: item.vm["name"])


class _Placer:
    """Chooses hosts. A VM returns to its own, or else goes to the one with the fewest VMs."""

    def __init__(self, hosts: Mapping[str, Host], settings: Facts, silent: Sequence[str]) -> None:
        self._hosts, self._settings, self._silent = hosts, settings, silent
        self._counts = Counter({name: len(host.vms) for name, host in hosts.items()})
        self._vms = {vm[key]: (name, vm) for name, host in hosts.items() for vm in host.vms for key in ("name", "uuid")}

    def host_of(self, name: str, uuid: str | None) -> tuple[str, Facts] | None:
        """Return the VM that a restore would replace, with its host."""
        return self._vms.get(uuid) or self._vms.get(name)

    def place(self, item: Saved, present: str) -> str:
        """Return the host for a backup. `present` is that of the existing VM, or ""."""
        name, wanted = item.vm["name"], words_of(self._settings["restore_host"])
        if wanted and present not in ("", *wanted):
            refuse([f"{name} exists on {present}; remove kvm_restore_host, or set kvm_restore_name for a copy."])
        if self._silent and not (wanted or present or self._settings["restore_name"]):
            silent = ", ".join(self._silent)
            refuse(
                [f"{name} may still exist on {silent}; make sure that it cannot run there, and set kvm_restore_host."]
            )
        hosts = [present] if present else wanted or list(item.targets)
        refuse(
            f"{host} has not read the backups of {name}; mount their target there, or choose another host."
            for host in hosts
            if host not in item.targets
        )
        host = min(hosts, key=lambda host: self._rank(item, host))
        self._counts[host] += 1
        return str(host)

    def _rank(self, item: Saved, host: str) -> tuple[Any, ...]:
        is_origin = str(item.vm.get("host")).partition(".")[0] == host.partition(".")[0]
        return self._hosts[host].in_maintenance, not is_origin, self._counts[host], host

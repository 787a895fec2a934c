# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook backup: the tasks of each host for its selected VMs, by policy, or the age of their backups."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, TypedDict

from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import BARE, Selector
from ....module_utils._vm.backup.policy import OPTIONS, Policy, default_target, inventory_policies, policies_of
from ..._cluster.selection import names_by_host, play_selector, silence_notes
from ..._cluster.tables import table
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Reader, Step, by_hosts, read_state, refuse
from ..._engine.planner import Planner

_STATES = ("present", "verified", "pruned", "listed")
_FLAGS = ("protected", "take_over", "repair_libvirt")
NO_TARGET = "Set kvm_backup_target to a directory, or give a pool in kvm_pools the role backup."


class BackupPart(TypedDict):
    """The options of each call of kvm_backup on a host."""

    tasks: Sequence[Facts]
    other_hosts: str


def _default_target(settings: Facts) -> str:
    return default_target(settings["backup_target"], settings["pools"] or ())


def _policies(settings: Facts) -> list[dict[str, Any]]:
    return inventory_policies(settings["backup_policies"] or (), settings["backup_target"], settings["pools"] or ())


def targets_of(settings: Facts) -> list[str]:
    """Return all targets that the inventory has for a host."""
    return list(filter(None, dict.fromkeys([_default_target(settings), *(p["target"] for p in _policies(settings))])))


def read_targets(host: Reader, targets: Sequence[str], compare_vms: bool = False) -> dict[str, Any]:
    """Return the VMs with backups by target, and the errors of the targets that the host cannot read."""
    options = {"details": False, "compare_vms": compare_vms}
    results = {target: host.preview("kvm_backup_info", target=target, **options) for target in targets}
    return {
        "backups": {target: result["vms"] for target, result in results.items() if not result.get("failed")},
        "unread_targets": [result["msg"] for result in results.values() if result.get("failed")],
    }


def target_notes(cluster: Cluster) -> list[str]:
    """Return the errors of the targets that hosts could not read."""
    return by_hosts((name, text) for name, host in cluster.hosts.items() for text in host.facts["unread_targets"])


def age_text(seconds: int | None) -> str:
    """Return an age in its largest unit."""
    for unit, size, least in (("d", 86400, 2), ("h", 3600, 2), ("min", 60, 0)):
        if seconds is not None and seconds >= least * size:
            return f"{seconds // size} {unit}"
    return ""


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, and for a list also its targets."""
    state = str(host.settings["backup_state"]).lower()
    prunes = state in ("present", "pruned") and any(policy.get("keep") for policy in _policies(host.settings))
    targets = targets_of(host.settings) if state == "listed" else ()
    return {**read_state(host, *(["images"] if prunes else [])), **read_targets(host, targets, compare_vms=True)}


def plan_backups(cluster: Cluster) -> Plan[BackupPart]:
    """Return the options of kvm_backup for each host. Raise ValidationError if a VM has no target."""
    settings, selector = cluster.settings, play_selector(cluster)
    state = str(settings["backup_state"]).lower()
    refuse(
        [f"kvm_backup_state '{state}' is invalid; set one of: {', '.join(_STATES)}."] if state not in _STATES else []
    )
    is_chosen = bool(selector.words(settings["select"]))
    names = names_by_host(cluster, selector.select(settings["select"] if is_chosen else "all"))
    vms = {name: [vm for vm in host.vms if vm["name"] in set(names[name])] for name, host in cluster.hosts.items()}
    if state == "listed":
        return Plan(notes=[*_ages(cluster, vms), *target_notes(cluster), *silence_notes(cluster)])
    for own in {id(host.settings["backup_policies"]): host.settings for host in cluster.hosts.values()}.values():
        check_words(selector, () if state == "verified" else _policies(own))
    copies = _copies(cluster, vms)
    if settings["backup_take_over"]:
        refuse([] if is_chosen else ["kvm_backup_take_over applies to single VMs; set kvm_select."])
        refuse(f"{text}; remove the old copy, or limit the run to the host of the right one." for text in copies)
    parts: dict[str, BackupPart] = {}
    for name, host in cluster.hosts.items():
        tasks = list(_tasks(host, vms[name], state, is_chosen))
        parts[name] = {"tasks": tasks, "other_hosts": other_hosts(cluster, name) if _prunes(tasks) else ""}
    covered = {(host, name) for host, part in parts.items() for task in part["tasks"] for name in task["names"]}
    others = (
        []
        if settings["backup_policy"]
        else [vm["name"] for host in vms for vm in vms[host] if (host, vm["name"]) not in covered]
    )
    without = [("no backup", f"no policy selects {', '.join(others)}")] if others and state == "present" else []
    steps = [Step("playbooks/tasks/backup/backups.yml", (name for name, part in parts.items() if part["tasks"]))]
    notes = [f"{text}. Only one of these copies continues its backups; remove the other." for text in copies]
    return Plan(steps, parts, [*notes, *silence_notes(cluster)], vms=without)


def check_words(selector: Selector, policies: Sequence[Policy]) -> None:
    """Raise ValidationError if a policy that names a VM would also prune the backups of a tag or host of that name."""
    for policy in policies:
        for word in policy["select"] if policy.get("keep") else ():
            meanings = selector.meanings(word)
            for kind in meanings.keys() & BARE if "vm" in meanings else ():
                others = [selector.vms[index] for index in meanings[kind] - meanings["vm"]]
                if any(policy in policies_of(policies, host, vm) for host, vm in others):
                    cure = f"write vm_{word}, or {kind}_{word}"
                    refuse([f"Backup policy '{policy['name']}': '{word}' is a VM, and also selects others; {cure}."])


def _prunes(tasks: Sequence[Facts]) -> bool:
    return any(task.get("keep") for task in tasks)


def other_hosts(cluster: Cluster, host: str) -> str:
    """Return the option `other_hosts` as text, which Ansible does not copy value by value.

    Other clusters can have the same target.
    """
    states = {name: other.state for name, other in cluster.others.items() if other}
    known = {name: state["images_in_use"] for name, state in states.items() if state.get("images_in_use")}
    return json.dumps({**known, **cluster.other_images(host)})


def _copies(cluster: Cluster, vms: Mapping[str, Sequence[Facts]]) -> list[str]:
    """Return a sentence for each of these VMs that is on several hosts."""
    hosts: dict[str, list[str]] = {}
    for name, host in cluster.play.items():
        for vm in host.vms if host else ():
            hosts.setdefault(vm["uuid"], []).append(name)
    selected = {vm["uuid"]: vm["name"] for found in vms.values() for vm in found}
    return [f"{name} is on {' and '.join(hosts[uuid])}" for uuid, name in selected.items() if len(hosts[uuid]) > 1]


def _tasks(host: Host, vms: Sequence[Facts], state: str, is_chosen: bool) -> Iterator[dict[str, Any]]:
    """Yield a task for each policy. A VM without one goes to the default target if the user has chosen it."""
    policies, only = _policies(host.settings), host.settings["backup_policy"]
    if only and only not in (policy["name"] for policy in policies):
        refuse([f"kvm_backup_policy: {host.name} has no policy '{only}'; add it to kvm_backup_policies."])
    default: Policy = {"name": "", "target": _default_target(host.settings)}
    fallback = [default] if (is_chosen or not policies) and not only else []
    found = {vm["name"]: policies_of(policies, host.name, vm) or fallback for vm in vms if not vm.get("incomplete")}
    # Earlier VMs with the same names can have backups too.
    keys = {vm["name"]: vm["name" if state == "present" else "uuid"] for vm in vms}
    new = {
        "mode": "full" if host.settings["backup_full"] else "incremental",
        **{option: True for option in _FLAGS if host.settings[f"backup_{option}"]},
    }
    for policy in (policy for policy in (*policies, default) if only in (None, "", policy["name"])):
        names = [keys[name] for name, own in found.items() if policy in own]
        refuse([NO_TARGET] if names and not policy["target"] else [])
        options = {option: policy[option] for option in OPTIONS if option in policy}
        values = {
            "present": {**options, **new},
            "verified": {"boot": host.settings["backup_boot"], "bandwidth": options.get("bandwidth")},
            "pruned": {"keep": options.get("keep")},
        }[state]
        if names and (state != "pruned" or values["keep"]):
            yield {
                "names": names,
                "target": policy["target"],
                "state": state,
                **{k: v for k, v in values.items() if v is not None},
            }


def _ages(cluster: Cluster, vms: Mapping[str, Sequence[Facts]]) -> list[str]:
    rows = []
    for name, host in cluster.hosts.items():
        found: dict[str, list[tuple[Any, ...]]] = {}
        for target, saved in ((target, item) for target, items in host.facts["backups"].items() for item in items):
            cells = (saved["last_good"] or "none", age_text(saved["age"]), len(saved["ids"]), target)
            other = ("none: they are those of another copy", "", 0, target)
            found.setdefault(saved["uuid"], []).append(other if saved.get("is_other_copy") else cells)
        rows += [
            (vm["name"], name, *cells) for vm in vms[name] for cells in found.get(vm["uuid"], [("none", "", 0, "")])
        ]
    return (
        table(("VM", "HOST", "LAST GOOD BACKUP", "AGE", "BACKUPS", "TARGET"), rows) if rows else ["There are no VMs."]
    )


BACKUP = Planner(read, plan_backups)

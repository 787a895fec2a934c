# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook molecule_destroy on the hosts: list the instances of all runs, or delete those of some."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from pathlib import PurePosixPath
from typing import Any

from ....module_utils._core.facts import Facts
from ....module_utils._core.text import printable
from ....module_utils._vm.snapshot.spec import parse_age
from ..._cluster.tables import table
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Reader, Step, read_state, refuse
from ..._engine.planner import Planner
from ..backup.backups import age_text
from .instances import CREATED, FLEET, SCENARIO


def _run_of(vm: Facts) -> str:
    """Return the ID of the run that has created a VM, or "". A clone, and a VM that an inventory lists, have none."""
    fleet = vm["fleet"] or ""
    return fleet.removeprefix(FLEET) if fleet.startswith(FLEET) and CREATED in (vm["metadata"] or {}) else ""


def _age(vm: Facts) -> timedelta:
    """Return the age of an instance. If it is unknown, the instance counts as new."""
    with suppress(ValueError, TypeError):
        return datetime.now(timezone.utc) - datetime.fromisoformat(vm["metadata"][CREATED])
    return timedelta()


def _selected(vms: Sequence[Facts], settings: Facts) -> list[Facts]:
    run, age = settings["molecule_run"], settings["molecule_older_than"]
    if not run and not age:
        return []
    least = parse_age(age, "kvm_molecule_older_than") if age else timedelta.min
    return [vm for vm in vms if _run_of(vm) and run in (None, "", _run_of(vm)) and _age(vm) >= least]


def _has_its_name(vm: Facts) -> bool:
    """Whoever renames an instance may want to keep it."""
    return bool(vm["name"].endswith(f"-{_run_of(vm)}"))


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, and the disks of those to delete."""
    facts = read_state(host, "images", "snapshots")
    names = [vm["name"] for vm in _selected(facts["state"]["vms"], host.settings) if _has_its_name(vm)]
    vms = host.require("kvm_vm_info", names=names, addresses=False)["vms"] if names else []
    return {**facts, "kept": {vm["name"]: _kept_disks(vm) for vm in vms}}


def _kept_disks(vm: Facts) -> list[str]:
    """Return all images that a VM writes to, if one of them does not have the name that kvm_vm gives it."""
    images, are_own = [], True
    for disk in vm.get("disks", ()):
        image = disk.get("volume") or disk.get("path")
        if image and not disk.get("readonly"):
            images.append(image)
            own = rf"{re.escape(vm['name'])}-({re.escape(disk['name'])}|\w+\.snap\d+)\.(qcow2|raw)"
            are_own = are_own and bool(re.fullmatch(own, PurePosixPath(image).name))
    return [] if are_own else images


def _part(cluster: Cluster, host: Host) -> dict[str, Any]:
    """Return the options of kvm_fleet."""
    kept = host.facts["kept"]
    vms = [vm for vm in host.vms if vm["name"] in kept]
    return {
        "vms": [{"name": vm["name"], "uuid": vm["uuid"], "remove_disks": not kept[vm["name"]]} for vm in vms],
        # A foreign disk can be below the overlay of a snapshot.
        "trash_days": host.settings["trash_days"] if any(vm["snapshots"] for vm in vms) else 0,
        "other_hosts": cluster.other_images(host.name),
    }


def _exceptions(host: Host) -> Iterator[str]:
    for vm in _selected(host.vms, host.settings):
        if not _has_its_name(vm):
            yield f"{printable(vm['name'])} on {host.name} is kept, because it was renamed; delete it with kvm_vm."
    for name, images in host.facts["kept"].items():
        if images:
            yield f"{name} on {host.name}: not all of its disks were created for it, so it leaves {', '.join(images)}."


def _table(cluster: Cluster) -> list[str]:
    rows = []
    for host, vm in cluster.vms():
        if _run_of(vm):
            age, scenario = int(_age(vm).total_seconds()), vm["metadata"].get(SCENARIO, "")
            rows.append((printable(vm["name"]), host, _run_of(vm), age_text(age), printable(scenario)))
    if not rows:
        return [f"There are no instances of Molecule on {', '.join(cluster.hosts)}."]
    return [
        *table(("VM", "HOST", "RUN", "AGE", "SCENARIO"), sorted(rows)),
        "To delete instances, set kvm_molecule_run or kvm_molecule_older_than.",
    ]


def plan_removal(cluster: Cluster) -> Plan:
    """Return the VMs that each host deletes. Without a run or an age, the instances are only listed."""
    refuse(host.facts.get("invalid", "") for host in cluster.hosts.values())
    notes = [f"Not read: {', '.join(cluster.dead)}. Instances on these hosts stay."] if cluster.dead else []
    if not cluster.settings["molecule_run"] and not cluster.settings["molecule_older_than"]:
        return Plan(notes=[*_table(cluster), *notes])
    parts = {name: _part(cluster, host) for name, host in cluster.hosts.items() if host.facts["kept"]}
    notes += [note for host in cluster.hosts.values() for note in _exceptions(host)]
    if not parts and not notes:
        notes.append(f"No instance on {', '.join(cluster.hosts)} has this run or age.")
    return Plan([Step("playbooks/tasks/molecule/delete.yml", parts)], parts, notes)


REMOVAL = Planner(read, plan_removal)

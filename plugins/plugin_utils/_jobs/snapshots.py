# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook snapshot: the selected VMs of each host, and those of them that are frozen first."""

from __future__ import annotations

from typing import Any, TypedDict

from .._cluster.selection import names_by_host, play_selector, selection_of, silence_notes
from .._cluster.tables import table
from .._engine.picture import Cluster
from .._engine.plan import Plan, Reader, Step, read_state, refuse
from .._engine.planner import Planner

_LISTED = "listed"
_NO_STATE = "No snapshot was created, because kvm_snapshot_state is not set; set it to present, reverted, or absent."


class SnapshotPart(TypedDict):
    """The selected VMs of a host, and those of them that are frozen first."""

    vms: list[str]
    frozen: list[str]


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host with their snapshots."""
    return read_state(host, "snapshots")


def plan_snapshots(cluster: Cluster) -> Plan[SnapshotPart]:
    """Return the steps. Without a state, the plan lists the snapshots.

    Each guest stays frozen until its own snapshot exists, so those of all hosts are from the same point in time.
    """
    settings, selector = cluster.settings, play_selector(cluster, bare=("tag", "fleet", "project"))
    # kvm_snapshot ignores the case too.
    state = (settings["snapshot_state"] or _LISTED).lower()
    selection, label = selection_of(settings["select"], settings["snapshot_vms"], "kvm_snapshot_vms")
    if state != _LISTED and not selector.words(selection):
        refuse(["Set kvm_select to the VMs whose snapshots are changed."])
    names = names_by_host(cluster, selector.select(selection or "all", label))
    vms = {name: [vm for vm in host.vms if vm["name"] in names[name]] for name, host in cluster.hosts.items()}
    if state == _LISTED:
        rows = [
            (vm["name"], host, snapshot["name"], snapshot.get("created"), snapshot.get("description"))
            for host, found in vms.items()
            for vm in found
            for snapshot in vm["snapshots"]
        ]
        lines = (
            table(("VM", "HOST", "SNAPSHOT", "CREATED", "DESCRIPTION"), rows)
            if rows
            else ["The VMs have no snapshots."]
        )
        is_forgotten = not settings["snapshot_state"] and (settings["snapshot_name"] or settings["snapshot_series"])
        return Plan(notes=[*lines, *silence_notes(cluster), *([_NO_STATE] if is_forgotten else ())])
    freezes = state == "present" and settings["snapshot_quiesce"]
    pending = {
        host: [
            vm["name"]
            for vm in found
            if freezes and vm["state"] == "running"
            if settings["snapshot_name"] not in (snapshot["name"] for snapshot in vm["snapshots"])
        ]
        for host, found in vms.items()
    }
    hosts = list(filter(names.get, names))
    # A module checks all VMs of its host itself.
    check = Step("playbooks/tasks/snapshot/check.yml", hosts if len(hosts) > 1 and not cluster.check_mode else [])
    steps = [
        check,
        Step("playbooks/tasks/snapshot/freeze.yml", filter(pending.get, pending)),
        Step("playbooks/tasks/snapshot/snapshots.yml", hosts),
    ]
    parts = {host: SnapshotPart(vms=names[host], frozen=pending[host]) for host in names}
    return Plan(steps, parts, silence_notes(cluster))


SNAPSHOTS = Planner(read, plan_snapshots)

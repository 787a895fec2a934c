# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook guest: a command in the selected guests, and one list of their answers."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ...module_utils._core.facts import Facts
from ...module_utils._core.selection import words_of
from .._cluster.selection import names_by_host, play_selector, silence_notes
from .._engine.picture import Cluster
from .._engine.plan import Plan, Step, read_state, refuse
from .._engine.planner import Planner


def plan_guests(cluster: Cluster) -> Plan:
    """Return the running VMs of each host. There is no default for the selection, because a command can do harm."""
    settings = cluster.settings
    if not (words_of(settings["select"]) and settings["guest_command"]):
        refuse(["Set kvm_select to VMs, tags, hosts, or all, and kvm_guest_command to a program with its arguments."])
    groups = play_selector(cluster).select(settings["select"])
    running = [[(host, vm) for host, vm in group if vm["state"] == "running"] for group in groups]
    others = sorted({vm["name"] for group in groups for _host, vm in group if vm["state"] != "running"})
    if not any(running):
        refuse([f"No selected VM is running; start {', '.join(others) or 'one'} with the playbook power."])
    notes = [f"Skipped, because they are not running: {', '.join(others)}."] if others else []
    parts = {name: {"names": names} for name, names in names_by_host(cluster, running).items()}
    return Plan([Step("playbooks/tasks/guest/command.yml")], parts, [*notes, *silence_notes(cluster)])


def _lines(vm: Facts) -> Iterator[str]:
    if "rc" not in vm:
        return
    output = [line for stream in ("stdout", "stderr") for line in vm[stream].splitlines()]
    if vm["truncated"]:
        output.append("(the rest of the output is cut)")
    yield from (f"{vm['name']}: {line}" for line in output or [f"(no output, exit code {vm['rc']})"])


def describe(cluster: Cluster) -> Plan:
    """Return the `lines` and the `vms` of a cluster, from the result `answers` of each host."""
    results = [host.results["answers"] for host in cluster.hosts.values()]
    vms = sorted((vm for result in results for vm in result.get("vms", ())), key=lambda vm: vm["name"])
    lines = [line for vm in vms for line in _lines(vm)]
    if cluster.check_mode and vms:
        lines = [f"Check mode. A real run would run the command in {', '.join(vm['name'] for vm in vms)}."]
    part: dict[str, Any] = {"lines": lines, "vms": {vm["name"]: vm for vm in vms}}
    return Plan(parts=dict.fromkeys(cluster.hosts, part))


GUESTS = Planner(read_state, plan_guests)
ANSWERS = Planner(plan=describe)

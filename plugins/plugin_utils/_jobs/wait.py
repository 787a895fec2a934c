# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook wait: the guests to wait for."""

from __future__ import annotations

from typing import TypedDict

from .._cluster.selection import names_by_host, play_selector, silence_notes
from .._engine.picture import Cluster
from .._engine.plan import Plan, read_state
from .._engine.planner import Planner


class WaitPart(TypedDict):
    """Options of kvm_fleet. Only hosts with guests to wait for have a part."""

    names: list[str]
    vms: list[dict[str, str]]


def plan_wait(cluster: Cluster) -> Plan[WaitPart]:
    """Return the running VMs with a network interface that are selected, or else in kvm_vms."""
    if cluster.settings["select"]:
        wanted = names_by_host(cluster, play_selector(cluster).select(cluster.settings["select"]))
    else:
        wanted = {name: [str(vm["name"]) for vm in host.settings["vms"]] for name, host in cluster.hosts.items()}
    parts = {}
    for name, host in cluster.hosts.items():
        ready = {vm["name"] for vm in host.vms if vm["state"] == "running" and vm["nics"]}
        if names := sorted(ready.intersection(wanted[name])):
            parts[name] = WaitPart(names=names, vms=[{"name": vm} for vm in names])
    return Plan(parts=parts, notes=silence_notes(cluster))


WAIT = Planner(read_state, plan_wait)

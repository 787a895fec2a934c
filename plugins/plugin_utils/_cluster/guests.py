# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks wait and assign: the guests to wait for, and the desktops of users."""

from __future__ import annotations

from typing import Any

from .picture import Cluster, words_of
from .plan import Plan, Reader, Step, read_state
from .selection import names_by_host, play_selector, silence_notes


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host."""
    return read_state(host)


def plan_wait(cluster: Cluster) -> Plan:
    """Return the running VMs with a network interface that are selected, or else in kvm_vms."""
    selection = cluster.settings["select"]
    selected = names_by_host(cluster, play_selector(cluster).select(selection)) if selection else {}
    parts = {}
    for name, host in cluster.hosts.items():
        names = set(selected[name] if selection else (str(vm["name"]) for vm in host.settings["vms"]))
        vms = [vm["name"] for vm in host.vms if vm["name"] in names and vm["state"] == "running" and vm["nics"]]
        parts[name] = {"names": vms, "vms": [{"name": vm} for vm in vms]}
    return Plan([Step("wait", (name for name, part in parts.items() if part["vms"]))], parts, silence_notes(cluster))


def show_desktops(cluster: Cluster) -> Plan:
    """Return a note for each VM of the selected users in the result `fleet`."""
    users, notes = words_of(cluster.settings["assign_users"]), []
    for name, host in cluster.hosts.items():
        result = host.results["fleet"]
        for vm in (vm for vm in result.get("vms", ()) if vm.get("owner") in users):
            status = result["status"][vm["name"]]
            ports = [
                f"{entry['type']} port {entry['port']} of {name}" for entry in status["graphics"] if "port" in entry
            ]
            details = [vm["name"], *([f"address {status['ip']}"] if status["ip"] else []), *ports[:1]]
            notes.append(f"{vm['owner']}: {', '.join(details)}")
    return Plan(notes=notes)

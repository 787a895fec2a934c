# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook report: tables of the hosts, networks, pools, and VMs."""

from __future__ import annotations

from typing import Any

from .picture import Cluster
from .plan import Plan, Reader, read_state
from .selection import play_selector
from .tables import table
from .waking import off_notes


def read(host: Reader) -> dict[str, Any]:
    """Read a host, and its VMs with their addresses."""
    return {"host": host.require("kvm_host_info")["host"], **read_state(host, "addresses")}


def _gib(size: int | None) -> str:
    return f"{(size or 0) / 2**30:.1f} GiB"


def plan_report(cluster: Cluster) -> Plan:
    """Return the tables of a cluster as notes."""
    hosts = {name: host.facts["host"] for name, host in cluster.hosts.items()}
    groups = play_selector(cluster).select(cluster.settings["select"] or "all")
    vms = {(host, vm["name"]): vm for group in groups for host, vm in group if host in hosts}
    tables: dict[tuple[str, ...], list[tuple[Any, ...]]] = {
        ("HOST", "QEMU", "LIBVIRT", "CPUS", "FREE MEMORY", "VMS RUNNING"): [
            (
                name,
                host["hypervisor_version"],
                host["libvirt_version"],
                host["cpus"],
                _gib(host["memory_available"]),
                host["vms"]["running"],
            )
            for name, host in hosts.items()
        ],
        ("NETWORK", "HOST", "MODE", "STATE", "ADDRESS"): [
            (network["name"], name, network["mode"], network["state"], ", ".join(ip["address"] for ip in network["ip"]))
            for name, host in hosts.items()
            for network in host["networks"]
        ],
        ("POOL", "HOST", "STATE", "FREE", "TARGET"): [
            (pool["name"], name, pool["state"], _gib(pool.get("available")), pool.get("target"))
            for name, host in hosts.items()
            for pool in host["pools"]
        ],
        ("VM", "HOST", "STATE", "VCPUS", "MEMORY", "ADDRESS", "TEMPLATE", "TAGS"): [
            (name, host, vm["state"], vm["vcpus"], vm["memory"], vm["ip"], vm["template"], ", ".join(vm["tags"]))
            for (host, name), vm in vms.items()
        ],
    }
    lines = [line for header, rows in tables.items() for line in ("", *table(header, rows))][1:]
    absent = [*([f"Not read: {', '.join(cluster.dead)}."] if cluster.dead else []), *off_notes(cluster)]
    absent += [
        f"{name} is on, but takes no VMs until power, provision, or balance runs." for name in cluster.power.closed
    ]
    return Plan(notes=[*lines, *(["", *absent] if absent else [])])

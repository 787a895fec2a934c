# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of one host in the picture of its cluster."""

from __future__ import annotations

import re
from collections.abc import Collection
from typing import Any, cast

from ..._core.errors import KvmError
from ..._core.facts import Facts
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.libs import libvirt
from ..._failover.member import read_member
from ..._libvirt.capacity import hardware_facts
from ..._libvirt.maintenance import read_maintenance
from ..._libvirt.record_store import read_store
from ..._storage.usage.in_use import own_shared_images
from ..._vm.current.facts import read_vms
from .model import HostState, VmSummary
from .offer import Offer

PARTS = ("addresses", "capacity", "ha", "images", "names", "placement", "records", "snapshots", "templates")
_FILTER_KEYS = ("filter", "security_groups")
_VM_KEYS = ("name", "state", "uuid", "vcpus", "memory", "template", "fleet", "project", "owner", "tags", "metadata")


def host_state(host: Hypervisor, parts: Collection[str], records_of: str = "", period: int | None = None) -> HostState:
    """Return the VMs and the maintenance state of a host, the requested `PARTS`, and the records of another host.

    With a `period` in seconds, the part `placement` also has the load.
    """
    state = _records(host, parts, records_of)
    offer = None
    with libvirt_errors(f"{host.uri}: read the status of the host"):
        if "placement" in parts:
            # Only the creation of VMs reads the templates, and it moves no disks.
            offer = Offer(host, period, with_disks="templates" not in parts)
            state["placement"] = offer.of_host()
        if "capacity" in parts:
            state["capacity"] = hardware_facts(host.connection)
        if "templates" in parts:
            state["templates"] = _templates(host)
        if "names" in parts:
            state["names"] = _names(host.connection)
    vms = read_vms(host, None, "addresses" in parts, True, "snapshots" in parts, offer.of_vm if offer else None)
    obsolete = state.get("obsolete", ())
    state["vms"] = [_summary(vm) for vm in vms if vm["state"] != "absent" and vm["name"] not in obsolete]
    state["maintenance"] = read_maintenance(host)
    state["hostname"] = host.connection.getHostname()
    if "images" in parts:
        state["images_in_use"] = own_shared_images(host)
    if "ha" in parts:
        state["ha"] = ha_facts(host)
    return state


def _names(connection: Any) -> dict[str, list[str]]:
    objects = {"network": connection.listAllNetworks(), "pool": connection.listAllStoragePools()}
    return {kind: sorted(each.name() for each in found) for kind, found in objects.items()}


def _templates(host: Hypervisor) -> dict[str, Any] | None:
    """Return the options that each template gives a VM and that matter for its host, also by the bare name.

    Return None if a pool cannot be read. VMs in other pools can still be managed.
    """
    from ..._libvirt.needs import template_needs
    from ..._storage.templates.library import all_templates

    try:
        templates = all_templates(host)
    except (libvirt.libvirtError, KvmError, OSError):
        return None
    found = {}
    for template in templates:
        found[template.name] = found[template.label] = template_needs(template.pool, template.defaults)
    return found


def _records(host: Hypervisor, parts: Collection[str], other: str) -> HostState:
    """Return what the records on shared storage say. `obsolete` definitions are no VMs of this host."""
    if not (other or read_store(host) or ("records" in parts and read_member(host))):
        return {}
    from ..._vm.recovery import state

    found: HostState = {}
    if "records" in parts:
        found["records"] = state.own_records(host)
    if other:
        found["records_of"] = state.records_of(host, other)
    found["obsolete"] = state.obsolete_names(host)
    return found


def _summary(vm: Facts) -> VmSummary:
    """Return only what planners need, because the control node has this for all VMs of all hosts."""
    summary = cast(VmSummary, {key: vm.get(key) for key in _VM_KEYS})
    summary["nics"] = [{key: nic[key] for key in ("mac", "network") if key in nic} for nic in vm["nics"]]
    summary["ip"] = vm["status"]["ip"]
    summary["snapshots"] = vm["status"].get("snapshots", [])
    if any(disk.get("transient") for disk in vm["disks"]):
        summary["stateless"] = True
    if any(nic.get(key) for nic in vm["nics"] for key in _FILTER_KEYS):
        summary["filtered"] = True
    if vm["status"].get("incomplete"):
        summary["incomplete"] = True
    if "needs" in vm:
        summary["needs"] = vm["needs"]
    return summary


def ha_facts(host: Hypervisor) -> dict[str, Any]:
    """Return the cluster of a host with its votes. If Pacemaker does not answer, only `node` and `error` are set."""
    member = read_member(host)
    if member is None:
        return {}
    from ..._failover.state import cluster_facts

    try:
        facts = cluster_facts(host, member)
    except KvmError as error:
        return {"node": member.node, "error": str(error)}
    return {**facts, **parse_votes(host.run_unchecked(["corosync-quorumtool", "-s"])[1])}


def parse_votes(text: str) -> dict[str, int]:
    """Return the current and the needed number of votes in the output of corosync-quorumtool."""
    values = dict(re.findall(r"^(Total votes|Quorum):\s+(\d+)", text, re.MULTILINE))
    return {"votes": int(values.get("Total votes", 0)), "needed_votes": int(values.get("Quorum", 0))}

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of one host in the picture of its cluster."""

from __future__ import annotations

import re
from collections.abc import Collection
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.libs import libvirt
from ..._failover.member import read_member
from ..._libvirt.capacity import hardware_facts
from ..._libvirt.maintenance import read_maintenance
from ..._libvirt.record_store import read_store
from ..._storage.usage.in_use import own_shared_images
from ..._vm.current.facts import read_vms
from .offer import Offer

PARTS = ("addresses", "capacity", "ha", "images", "names", "placement", "records", "snapshots", "templates")
_FILTER_KEYS = ("filter", "security_groups")
_VM_KEYS = ("name", "state", "uuid", "vcpus", "memory", "template", "fleet", "project", "owner", "tags", "metadata")


def host_state(
    host: Hypervisor, parts: Collection[str], records_of: str = "", period: int | None = None
) -> dict[str, Any]:
    """Return the VMs and the maintenance state of a host, the requested `PARTS`, and the records of another host.

    With a `period` in seconds, the part `placement` also has the load.
    """
    records = _records(host, parts, records_of)
    with libvirt_errors(f"{host.uri}: read the status of the host"):
        # Only the creation of VMs reads the templates, and it moves no disks.
        offer = Offer(host, period, with_disks="templates" not in parts) if "placement" in parts else None
        offered = {"placement": offer.of_host()} if offer else {}
        capacity = {"capacity": hardware_facts(host.connection)} if "capacity" in parts else {}
        templates = {"templates": _templates(host)} if "templates" in parts else {}
        names = {"names": _names(host.connection)} if "names" in parts else {}
    vms = read_vms(host, None, "addresses" in parts, True, "snapshots" in parts, offer.of_vm if offer else None)
    vms = [vm for vm in vms if vm["name"] not in records.get("obsolete", ())]
    state = {
        **records,
        **names,
        "vms": [_summary(vm) for vm in vms if vm["state"] != "absent"],
        "maintenance": read_maintenance(host),
        "hostname": host.connection.getHostname(),
    }
    images = {"images_in_use": own_shared_images(host)} if "images" in parts else {}
    return {**state, **offered, **capacity, **templates, **images, **({"ha": ha_facts(host)} if "ha" in parts else {})}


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


def _records(host: Hypervisor, parts: Collection[str], other: str) -> dict[str, Any]:
    """Return what the records on shared storage say. `obsolete` definitions are no VMs of this host."""
    if not (other or read_store(host) or ("records" in parts and read_member(host))):
        return {}
    from ..._vm.recovery import state

    own = {"records": state.own_records(host)} if "records" in parts else {}
    lost = {"records_of": state.records_of(host, other)} if other else {}
    return {"obsolete": state.obsolete_names(host), **own, **lost}


def _summary(vm: dict[str, Any]) -> dict[str, Any]:
    """Return only what planners need, because the control node has this for all VMs of all hosts."""
    nics = [{key: nic[key] for key in ("mac", "network") if key in nic} for nic in vm["nics"]]
    status = vm["status"]
    return {
        **{key: vm.get(key) for key in _VM_KEYS},
        "nics": nics,
        "ip": status["ip"],
        "snapshots": status.get("snapshots", []),
        **({"stateless": True} if any(disk.get("transient") for disk in vm["disks"]) else {}),
        **({"filtered": True} if any(nic.get(key) for nic in vm["nics"] for key in _FILTER_KEYS) else {}),
        **({"incomplete": True} if status.get("incomplete") else {}),
        **({"needs": vm["needs"]} if "needs" in vm else {}),
    }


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

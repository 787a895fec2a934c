# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a host reports to the other hosts: its state and its options. Reports contain no secrets."""

from __future__ import annotations

import hashlib
import json
import os
import socket
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.local_addresses import local_addresses
from ..._core.units import MIB
from ..._failover.cib import read_status, values_of
from ..._failover.corosync import (
    CONFIG,
    KEY,
    cluster_name,
    is_cluster,
    links_of,
    nodes_of,
    parse_config,
    quorum_address,
)
from ..._failover.definition import read_vms
from ..._failover.member import Member
from ..._host.check.context import read_packages
from ..._libvirt.cluster_records import MEMBER_FILE
from ..._system.distributions import BASIC_FENCE_AGENTS, host_family, host_release
from ..._system.files import read_text
from ..._system.machine import memory
from ..._system.names import normalized, resolve, routes, validate_names
from ..._system.settings import setting
from ..._xml.xml import parse_xml
from .quorum_device import has_certificate, is_connected
from .spec import cluster_options

Report = Mapping[str, Any]
AGENTS = "/usr/sbin"
CIB_DIRECTORY = "/var/lib/pacemaker/cib"


def read_key() -> bytes:
    return Path(KEY).read_bytes() if os.path.exists(KEY) else b""


def read_nodes(host: Hypervisor) -> dict[str, dict[str, Any]]:
    """Return the status of the nodes. It is empty unless Pacemaker runs on this host and has quorum."""
    try:
        status = read_status(host)
    except KvmError:
        return {}
    resources = status.xpath("resources//resource[not(starts-with(@resource_agent, 'stonith:') or ancestor::clone)]")
    return {
        node.get("name"): {
            "online": node.get("online") == "true" and node.get("pending") != "true",
            "unclean": node.get("unclean") == "true",
            "resources": [r.get("id") for r in resources if node.get("name") in r.xpath("node/@name")],
        }
        for node in status.xpath("self::*[summary/current_dc/@with_quorum='true']/nodes/node")
    }


def read_report(host: Hypervisor, params: Mapping[str, Any]) -> dict[str, Any]:
    """Return the report of this host."""
    name, config = params["name"], parse_config(read_text(CONFIG))
    validate_names([name, params["cluster_name"]])
    if "key" in config.find("totem").values or config.find("totem").values.get("keyfile", KEY) != KEY:
        raise ValidationError(f"{name}: {CONFIG} sets 'key' or 'keyfile'; remove it, and store the key in {KEY}.")
    is_member, leaves = is_cluster(config), name in params["remove"]
    listed = [address for node in nodes_of(config).values() for address in links_of(node).values()]
    listed += filter(None, [quorum_address(config), params["quorum_device"]])
    membership = json.loads(read_text(MEMBER_FILE) or "{}")
    report = {
        "name": name,
        "hostname": socket.gethostname(),
        "time": time.time(),
        "settings": {option: params[option] for option in cluster_options()},
        "addresses": [normalized(address) for address in params["addresses"]],
        "default_address": _default_address(params),
        "resolved": {address: resolve(address) for address in listed},
        "peer": {"host": name, "uri": params["peer_uri"], "address": params["migration_address"] or ""},
        "node": membership.get("node") if is_member else None,
        "peers": membership.get("peers", {}),
        "memory": memory("MemTotal") // MIB - params["reserved_memory"],
        "watchdog": params["watchdog"],
        "directory": _shared_directory(),
        **package_facts(host, [] if leaves else package_groups(params)),
        "config": config.text() if is_member else "",
        "cluster_name": cluster_name(config) if is_member else params["cluster_name"],
        **_saved_state(),
        "key_hash": hashlib.sha256(read_key()).hexdigest() if is_member and read_key() else "",
        "has_certificate": is_member and has_certificate(host),
        "lacks_vote": bool(quorum_address(config)) and not is_connected(host),
        "is_running": is_member and not host.run_unchecked(["systemctl", "is-active", "corosync"])[0],
        "nodes": read_nodes(host) if is_member else {},
    }
    return {**report, "problems": [] if leaves else list(_problems(report))}


def newest_schema() -> list[int]:
    """Return the newest version of the configuration that Pacemaker can read. It is empty without Pacemaker."""
    versions = (file.stem.partition("-")[2] for file in Path("/usr/share/pacemaker").glob("pacemaker-[0-9]*.rng"))
    return max((list(map(int, version.split("."))) for version in versions), default=[])


def _saved_state() -> dict[str, Any]:
    """Return the properties of Pacemaker, and the VMs that are defined on each node. It need not run for this."""
    configuration = parse_xml(read_text(f"{CIB_DIRECTORY}/cib.xml") or "<cib><configuration/></cib>")[0]
    defined: dict[str, list[str]] = {}
    if os.path.exists(MEMBER_FILE):
        member = Member(**json.loads(read_text(MEMBER_FILE)))
        for vm in read_vms(configuration).values():
            with suppress(KvmError):
                defined.setdefault(member.host_of(vm.uuid), []).append(vm.name)
    properties = values_of(configuration, "crm_config/*[@id='cib-bootstrap-options']")
    return {"properties": properties, "defined": defined}


def package_groups(params: Mapping[str, Any]) -> list[str]:
    """Return the groups of packages that a member needs."""
    others = set(params["fence_agents"]) - set(BASIC_FENCE_AGENTS)
    optional = {
        "quorum_client": params["quorum_device"],
        "sbd": params["sbd"],
        "other_fence_agents": not all(map(has_agent, others)),
    }
    return ["ha", *(group for group, is_required in optional.items() if is_required)]


def has_agent(name: str) -> bool:
    return os.path.exists(f"{AGENTS}/{name}")


def package_facts(host: Hypervisor, groups: list[str]) -> dict[str, Any]:
    """Return what the role needs to install groups of packages."""
    family = host_family()
    missing = set(family.packages(groups)) - read_packages(host, family)[0]
    repositories = [name for name in [host_release().ha_repository] if name]
    return {
        "package_manager": family.package_manager,
        "missing_packages": sorted(missing),
        "repositories": repositories,
    }


def _default_address(params: Mapping[str, Any]) -> str:
    """Return the address that Ansible uses, or else that from which this host reaches the others."""
    own = [address for address in resolve(params["host_address"] or params["name"]) if address in local_addresses()]
    return own[0] if own else next((source for peer in params["cluster"] for source, _mtu in routes(peer)), "")


def _shared_directory() -> str:
    """Return the directory for the definitions of VMs, or "" if libvirt has no disk locks."""
    manager = (setting(read_text("/etc/libvirt/qemu.conf"), "lock_manager") or "").strip("\"'")
    locks = (setting(read_text("/etc/libvirt/qemu-lockd.conf"), "file_lockspace_dir") or "").strip("\"'")
    return str(Path(locks).with_name("ha")) if manager == "lockd" and os.path.isdir(locks) else ""


def _address_problems(report: Report) -> Iterator[str]:
    addresses = report["addresses"]
    for address in addresses:
        if address not in local_addresses():
            yield f"{address} is not an IP address of this host; correct kvm_ha_addresses, or run the playbook network."
    if len(addresses) > 2 or len(set(addresses)) < len(addresses):
        yield "The links are invalid; set kvm_ha_addresses to one address, or to two different ones."
    if not (addresses or report["default_address"] or report["config"]):
        yield "The address of this host is unknown; set kvm_ha_addresses."


def _problems(report: Report) -> Iterator[str]:
    yield from _address_problems(report)
    if not report["directory"]:
        yield "libvirt has no disk locks; set kvm_lock_pool to a shared pool, and run the playbook storage."
    device = report["settings"]["quorum_device"]
    if device == report["name"] or local_addresses().intersection(report["resolved"].get(device, ())):
        yield "A member cannot be the quorum device; set kvm_ha_quorum_device to a machine outside the cluster."
    if report["memory"] <= 0:
        yield "No memory is left for VMs; reduce kvm_ha_reserved_memory."
    if not report["config"] and "<primitive " in read_text(f"{CIB_DIRECTORY}/cib.xml"):
        yield f"Pacemaker has resources of an unknown cluster; restore {CONFIG}, or run 'pcs cluster destroy' there."

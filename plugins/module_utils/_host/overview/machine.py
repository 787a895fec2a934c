# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host itself: its software, its hardware, what it needs, and its networks."""

from __future__ import annotations

import re
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._libvirt.capacity import hardware_facts
from ..._libvirt.maintenance import read_maintenance
from ..._network.host.state import read_addresses, read_interfaces
from ..._network.virtual.state import network_facts, network_state
from ..._system.certificate import certificate_days, days_left
from ..._system.files import read_text
from ..._system.machine import memory
from ..console.units import SERVICES, unit_file
from ..facts.capabilities import capabilities_facts
from ..facts.state import software_facts
from ..update.state import reboot_reasons
from .sources import Sources

# The kinds of interfaces that belong to VMs.
_OF_VMS = ("tun", "macvtap")


def read_machine(host: Hypervisor) -> dict[str, Any]:
    """Return the versions, the CPUs, and the memory. libvirt does not know how much of the caches can be freed."""
    capabilities, hardware = capabilities_facts(host.connection.getCapabilities()), hardware_facts(host.connection)
    return {
        **software_facts(host.connection),
        "kvm": "kvm" in capabilities["domain_types"].get(capabilities["arch"], ()),
        "cpus": hardware["cpus"],
        "memory": hardware["memory"],
        "memory_available": memory("MemAvailable") if host.is_local else hardware["memory_available"],
    }


def read_upkeep(host: Hypervisor) -> dict[str, Any]:
    """Return the maintenance state, the reasons for a reboot, and the days until the certificates expire."""
    if not host.is_local:
        return {}
    units = "".join(read_text(unit_file(name)) for name in SERVICES)
    console = re.search("^LoadCredential=certificate:(.*)", units, re.MULTILINE)
    return {
        "maintenance": read_maintenance(host),
        "reboot": reboot_reasons(),
        "certificate_days": certificate_days(host),
        "console_days": days_left(host, console[1]) if console else None,
    }


def read_networks(sources: Sources, host: Hypervisor) -> list[dict[str, Any]]:
    """Return the virtual networks."""
    networks = []
    for network in host.connection.listAllNetworks():
        with sources.optional(f"network {network.name()}"):
            facts = network_facts(network_state(network), network.name())
            addresses = [ip["address"] for ip in facts["ip"]]
            networks.append(
                {**{key: facts.get(key) for key in ("name", "mode", "state", "bridge")}, "addresses": addresses}
            )
    return sorted(networks, key=lambda network: str(network["name"]))


def read_links(host: Hypervisor) -> list[dict[str, Any]]:
    """Return the interfaces of the host, each with those below it."""
    if not host.is_local:
        return []
    found, addresses = read_interfaces(host), read_addresses(host)
    own = [link for link in found.values() if link.type not in _OF_VMS and link.name not in ("lo", "ovs-system")]
    return [
        {
            "name": link.name,
            "type": link.type or "ethernet",
            "lower": [other.name for other in own if other.master == link.name or other.name == link.parent],
            "addresses": [ip for ip, name in addresses.items() if name == link.name and not ip.startswith("fe80:")],
            "up": link.is_up,
        }
        for link in own
    ]

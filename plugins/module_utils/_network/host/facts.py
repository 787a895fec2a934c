# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the logical networks of a host for kvm_network, for the verification, and for the diagram."""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._system.files import read_text
from .interfaces import OVS, OVS_PORT, Interface, Interfaces
from .layout import Layout
from .spec import Entry, has_libvirt_network, segment


def host_facts(host: Hypervisor, layout: Layout, live: Interfaces) -> dict[str, Any]:
    """Return the logical networks of a host, and their interfaces."""
    links = json.loads(host.run(["ip", "-json", "address", "show", "scope", "global"]))
    addresses = {link.get("ifname"): [entry["local"] for entry in link["addr_info"] if entry] for link in links}
    return {
        "name": layout.spec.host,
        "networks": [_network_facts(layout, name, live, addresses) for name in layout.endpoints],
        "interfaces": [
            {"name": name, "type": interface.type, "parent": interface.parent, "master": interface.master}
            for name, interface in layout.interfaces.items()
        ],
    }


def _network_facts(layout: Layout, name: str, live: Interfaces, addresses: dict[str, list[str]]) -> dict[str, Any]:
    network, endpoint = layout.spec.networks[name], layout.endpoints[name]
    ignores_arp = any(
        read_text(f"/proc/sys/net/ipv4/conf/{scope}/arp_ignore").strip() not in ("", "0", "3")
        for scope in ("all", endpoint.name)
    )
    candidates = addresses.get(endpoint.name, []) + (
        [] if ignores_arp else [ip for ips in addresses.values() for ip in ips]
    )
    return {
        "name": name,
        "roles": network["roles"],
        "required": network["required"],
        "segment": segment(network),
        "mtu": endpoint.mtu,
        "interface": endpoint.name,
        "links": [interface.name for interface in layout.lower(endpoint)],
        "mac": live.get(endpoint.name, endpoint).mac,
        "addresses": addresses.get(endpoint.name, []),
        "arp_address": next((address for address in candidates if "." in address), ""),
    }


def libvirt_networks(layout: Layout, known: Iterable[Entry]) -> list[dict[str, Any]]:
    """Return the entries for kvm_network, including those of `known` networks that are no longer needed."""
    needed = {name: network for name, network in layout.spec.networks.items() if has_libvirt_network(network)}
    obsolete = sorted({network["name"] for network in known if has_libvirt_network(network)} - set(needed))
    entries = [
        _libvirt_network(needed[name], endpoint) for name, endpoint in layout.endpoints.items() if name in needed
    ]
    return [*entries, *({"name": name, "state": "absent"} for name in obsolete)]


def _libvirt_network(network: Entry, endpoint: Interface) -> dict[str, Any]:
    entry = {"name": network["name"], "state": "active", "autostart": True, "mode": "bridge", "bridge": endpoint.name}
    # Without a restart, the active network would keep its old bridge or VLAN, which the host no longer has.
    entry["apply"] = "restart"
    if endpoint.type in (OVS, OVS_PORT):
        # A port without a tag is a trunk of all VLANs. With the tag 0, it only gets untagged frames.
        entry.update(mode="ovs", bridge=endpoint.parent or endpoint.name, vlan={"tags": [network.get("vlan", 0)]})
    else:
        entry["vlan"] = {"tags": []}
    if "qos" in network:
        bandwidth = {side: _limits(network["qos"].get(side, {"average": 0})) for side in ("inbound", "outbound")}
        entry["portgroups"] = [{"name": "qos", "default": True, "bandwidth": bandwidth}] if network["qos"] else []
    return entry


def _limits(rate: Entry) -> dict[str, int]:
    """Return all limits of a direction, with 0 for none. Open vSwitch does not enforce an average without a peak."""
    return {"peak": rate["average"], "burst": 0, **rate}

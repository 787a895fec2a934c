# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration for the RHEL family: a desired state for nmstate. It is tested as data, but not on hosts.

Source: https://nmstate.io/devel/yaml_api.html.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_interface
from typing import Any

from .interfaces import BOND, BRIDGE, OVS, OVS_PORT, VLAN, VXLAN, Interface, Interfaces, IpConfig, ports_of, retained
from .trial import Command, optional, with_input

_TYPES = {
    BOND: "bond",
    BRIDGE: "linux-bridge",
    VLAN: "vlan",
    VXLAN: "vxlan",
    OVS: "ovs-interface",
    OVS_PORT: "ovs-interface",
}
_ROUTE_KEYS = {"to": "destination", "via": "next-hop-address", "metric": "metric", "from": "source"}


def packages(_interfaces: Interfaces) -> dict[str, str]:
    """Return the required packages, each with one of its files. Open vSwitch is not in the default repositories."""
    return {"nmstate": "/usr/bin/nmstatectl"}


def unsupported(interfaces: Interfaces) -> Iterator[str]:
    """Yield an error for each interface that nmstate cannot configure."""
    for name, interface in interfaces.items():
        if len(interface.peers) > 1:
            yield f"Interface '{name}': nmstate supports only one static peer; set vxlan.group in its network."
        if interface.settings.get("vlan_filtering"):
            yield f"Interface '{name}': VLAN-aware bridges are not supported with nmstate; use its port as the uplink."
        if interface.is_created_as(OVS_PORT) and interfaces.get(interface.parent, interface).type != OVS:
            yield f"Interface '{name}': nmstate would replace the ports of {interface.parent}; use another uplink."


def files(_interfaces: Interfaces) -> dict[str, str]:
    """Return no files, because NetworkManager saves the configuration."""
    return {}


def commands(old: Interfaces, new: Interfaces) -> list[Command]:
    """Return the commands that delete obsolete interfaces, and apply the new state."""
    kept = retained(old, new)
    deleted = [interface for name, interface in old.items() if name not in kept and not interface.original]
    absent = [
        {"name": entry["name"], "type": entry["type"], "state": "absent"}
        for interface in deleted
        for entry in _entries(interface, old)
    ]
    removal = [optional(_apply({"interfaces": absent}))] if absent else []
    return [*removal, _apply(desired_state(old, new))]


def _apply(state: dict[str, Any]) -> Command:
    return with_input(json.dumps(state), ["nmstatectl", "apply"])


def desired_state(old: Interfaces, new: Interfaces) -> dict[str, Any]:
    """Return the state with the new interfaces. Adopted ones that are no longer used get their original state."""
    interfaces = dict(new)
    for name, interface in old.items():
        if interface.original and not (name in new and new[name].is_taken_over):
            mtu = new.get(name, interface.original).mtu
            interfaces[name] = replace(interface, mtu=mtu, master="", ip=interface.original.ip)
    configured = [interface for interface in interfaces.values() if not interface.keeps_config]
    state: dict[str, Any] = {
        "interfaces": [entry for interface in interfaces.values() for entry in _entries(interface, interfaces)],
        "routes": {"config": [route for interface in configured for route in _routes(interface)]},
    }
    servers = [server for interface in configured for server in interface.ip.dns]
    search = [domain for interface in configured for domain in interface.ip.search]
    return {**state, "dns-resolver": {"config": {"server": servers, "search": search}}} if servers else state


def _entries(interface: Interface, interfaces: Interfaces) -> Iterator[dict[str, Any]]:
    entry: dict[str, Any] = {"name": interface.name, "state": "up", "mtu": interface.mtu}
    if not interface.keeps_config:
        entry.update(ipv4=_ip(interface.ip, 4), ipv6=_ip(interface.ip, 6))
    if not interface.original:
        entry.update(type=_TYPES[interface.type], **_settings(interface, interfaces))
        entry.update({"mac-address": interface.mac.upper()} if interface.mac else {})
    yield entry
    if interface.is_created_as(OVS):
        ports: list[Any] = [{"name": name} for name in (interface.name, *ports_of(interface.name, interfaces))]
        ports += [
            {"name": port.name, "vlan": {"mode": "access", "tag": port.settings["id"]}}
            for port in interfaces.values()
            if port.parent == interface.name and port.type == OVS_PORT
        ]
        bridge = {"options": interface.settings, "port": ports}
        yield {"name": interface.name, "type": "ovs-bridge", "state": "up", "bridge": bridge}


def _settings(interface: Interface, interfaces: Interfaces) -> dict[str, Any]:
    settings, ports = interface.settings, ports_of(interface.name, interfaces)
    if interface.type == BOND:
        return {"link-aggregation": {**settings, "options": {"miimon": 100}, "port": ports}}
    if interface.type == BRIDGE:
        return {"bridge": {"options": {"stp": {"enabled": False}}, "port": [{"name": name} for name in ports]}}
    if interface.type == VXLAN:
        remote = settings["group"] or "".join(interface.peers)
        ends = {
            "local": settings["local"],
            "destination-port": settings["port"],
            **({"remote": remote} if remote else {}),
        }
        return {"vxlan": {"base-iface": interface.parent, "id": settings["id"], **ends}}
    return {"vlan": {"base-iface": interface.parent, **settings}} if interface.type == VLAN else {}


def _ip(ip: IpConfig, version: int) -> dict[str, Any]:
    addresses = [address for address in map(ip_interface, ip.addresses) if address.version == version]
    automatic = {"dhcp": ip.dhcp} if version == 4 else {"dhcp": ip.accept_ra, "autoconf": ip.accept_ra}
    if not (addresses or automatic["dhcp"]):
        return {"enabled": False}
    static = [{"ip": str(address.ip), "prefix-length": address.network.prefixlen} for address in addresses]
    return {"enabled": True, **automatic, "address": static}


def _routes(interface: Interface) -> Iterator[dict[str, Any]]:
    """Yield the entries that replace the routes of an interface."""
    hop = {"next-hop-interface": interface.name}
    yield {**hop, "state": "absent"}
    for route in interface.ip.routes:
        yield {**hop, **{name: route[key] for key, name in _ROUTE_KEYS.items() if key in route}}

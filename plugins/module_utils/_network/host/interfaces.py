# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The model of a network interface, for both the current and the desired state."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

# Types that the collection creates. Interfaces of the host also have the other types of `ip link`, or "" for a NIC.
BOND, BRIDGE, VLAN, VXLAN, OVS, OVS_PORT = "bond", "bridge", "vlan", "vxlan", "ovs", "ovs-port"
NETWORKD, IFUPDOWN, NETWORK_MANAGER = "systemd-networkd", "ifupdown", "NetworkManager"
DEFAULT_ROUTES = {4: "0.0.0.0/0", 6: "::/0"}


@dataclass
class IpConfig:
    """The IP configuration of an interface. Routes have the keys of netplan, such as `to` and `via`."""

    addresses: list[str] = field(default_factory=list)
    routes: list[dict[str, Any]] = field(default_factory=list)
    dns: list[str] = field(default_factory=list)
    search: list[str] = field(default_factory=list)
    dhcp: bool = False
    # The part of the DHCP client ID that depends on the interface (RFC 4361), or 0 if the ID is the MAC address.
    iaid: int = 0
    accept_ra: bool = False

    def __bool__(self) -> bool:
        return bool(self.addresses or self.dhcp or self.accept_ra)


@dataclass
class Interface:
    """A network interface of a host."""

    name: str
    type: str = ""
    mtu: int = 0
    mac: str = ""
    # The interface that carries a VLAN or a VXLAN, and the bond or the bridge of a port.
    parent: str = ""
    master: str = ""
    # Properties of the type, with the names of `ip link`, such as `id` and `mode`.
    settings: dict[str, Any] = field(default_factory=dict)
    # Tagged VLANs of a VLAN-aware bridge and of its port, and static peers of a VXLAN.
    vlans: list[int] = field(default_factory=list)
    peers: list[str] = field(default_factory=list)
    ip: IpConfig = field(default_factory=IpConfig)
    is_up: bool = True
    # Kernel settings of IPv6 that systemd-networkd changes, by name.
    ipv6: dict[str, str] = field(default_factory=dict)
    # The service that configures the interface, and the name of a file of systemd-networkd that matches only it.
    service: str = ""
    file: str = ""
    # Parts of its configuration that would be lost if the collection replaced it.
    obstacles: list[str] = field(default_factory=list)
    # The state of an existing interface before it was adopted. None if the collection creates the interface.
    original: Interface | None = None
    # True if an adopted interface keeps its own configuration, and only gets VLANs or another MTU.
    keeps_config: bool = False

    @classmethod
    def from_dict(cls, values: Mapping[str, Any]) -> Interface:
        """Return the interface for a result of `dataclasses.asdict`."""
        original = values["original"] and cls.from_dict(values["original"])
        return cls(**{**values, "ip": IpConfig(**values["ip"]), "original": original})

    @property
    def is_taken_over(self) -> bool:
        """Return True if the collection replaces the configuration of an existing interface."""
        return bool(self.original) and not self.keeps_config

    def is_created_as(self, *types: str) -> bool:
        return not self.original and self.type in types

    def has_type_of(self, desired: Interface) -> bool:
        """Return False if the interface must be created again to get the desired type, parent, and settings."""
        same_settings = all(self.settings.get(key, "") == value for key, value in desired.settings.items())
        return same_settings and (self.type, self.parent) == (desired.type, desired.parent)

    def properties(self) -> dict[str, Any]:
        """Return the properties for plans and diffs."""
        values = {
            **self.settings,
            "parent": self.parent,
            "master": self.master,
            "mtu": self.mtu,
            "vlans": self.vlans,
            "peers": self.peers,
            **vars(self.ip),
            "routes": [route_text(route) for route in self.ip.routes],
        }
        return {key: value for key, value in values.items() if value}


Interfaces = Mapping[str, Interface]


def route_text(route: Mapping[str, Any]) -> str:
    return f"{route['to']} via {route['via']}" if "via" in route else str(route["to"])


def ports_of(name: str, interfaces: Interfaces) -> list[str]:
    """Return the names of the ports of a bond or a bridge."""
    return [port.name for port in interfaces.values() if port.master == name]


def retained(old: Interfaces, new: Interfaces) -> Interfaces:
    """Return the new interfaces that exist already, and need not be created again."""
    return {name: interface for name, interface in new.items() if name in old and old[name].has_type_of(interface)}


def differences(desired: Interfaces, live: Interfaces) -> list[str]:
    """Return what the interfaces in the kernel lack of their desired state."""
    return [f"{name} {text}" for name in desired for text in _differences(desired[name], live.get(name))]


def _differences(desired: Interface, live: Interface | None) -> Iterator[str]:
    if not live or not live.is_up:
        yield "is down" if live else "does not exist"
        return
    current = live.properties()
    for key, value in desired.properties().items():
        if key in ("dns", "search", "accept_ra", "iaid"):
            continue
        if isinstance(value, list):
            yield from (f"lacks {item} in its {key}" for item in value if item not in current.get(key, ()))
        elif current.get(key) != value:
            yield "has no DHCP lease" if key == "dhcp" else f"has {key} {current.get(key, 'none')} instead of {value}"

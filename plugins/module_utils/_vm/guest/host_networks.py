# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validation of the IP addresses that guests report.

A guest controls the data of its agent, its MAC addresses, and its ARP replies. A forged address would redirect traffic
for the guest to the hypervisor, the control node, or another guest.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Any, Union

from ..._core.libs import libvirt
from ..._core.local_addresses import local_addresses
from ..._domain.devices.interface_network import mac_of
from ..._network.virtual.addresses import addresses_in
from ..._xml.xml import parse_xml

Address = Union[ipaddress.IPv4Address, ipaddress.IPv6Address]
Interface = Union[ipaddress.IPv4Interface, ipaddress.IPv6Interface]
# Type and name of the source of a NIC, such as ("network", "default") or ("bridge", "br0").
Link = tuple[str, str]

_ACTIVE = 2  # VIR_CONNECT_LIST_NETWORKS_ACTIVE

# Loopback, link-local, multicast, and reserved ranges. ::/8 includes IPv4-mapped IPv6 addresses.
_RESERVED = [
    ipaddress.ip_network(network)
    for network in ("0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3", "::/8", "fe80::/10", "ff00::/8")
]


def usable_addresses(texts: Iterable[Any], host_addresses: Collection[str]) -> list[str]:
    """Return the valid addresses of a guest, IPv4 before IPv6, without the addresses of hosts."""
    ips = [ip for ip in map(_unicast, texts) if ip and str(ip) not in host_addresses]
    return [str(ip) for ip in sorted(ips, key=lambda ip: ip.version)]


def _unicast(text: Any) -> Address | None:
    """Return a unicast address, or None. Scope IDs are not supported, because they can contain any text."""
    try:
        ip = ipaddress.ip_address(str(text))
    except ValueError:
        return None
    return None if "%" in str(ip) or any(ip in network for network in _RESERVED) else ip


@dataclass(frozen=True)
class HostNetworks:
    """Subnets of the active networks of a host, and the addresses of hosts."""

    subnets: Mapping[Link, Sequence[Interface]]
    host_addresses: Collection[str]

    def usable(self, live: Any, reported: Mapping[str, Sequence[Any]]) -> dict[str, list[str]]:
        """Return the reported addresses (by MAC address) that the NICs of a running guest can have.

        `live` is the live domain XML. The result has the order of its NICs.
        """
        links = {mac_of(node): _link(node) for node in live.iterfind("devices/interface")}
        ips = {mac: usable_addresses(reported.get(mac, ()), self.host_addresses) for mac in links}
        valid = {mac: [ip for ip in ips[mac] if self._matches(ipaddress.ip_address(ip), links[mac])] for mac in links}
        return {mac: addresses for mac, addresses in valid.items() if addresses}

    def misplaced(self, live: Any, reported: Mapping[str, Sequence[Any]]) -> str:
        """Return the problem if each NIC of a guest has IPv4 addresses, but only outside its network. Otherwise ""."""
        problems = []
        for nic in live.iterfind("devices/interface"):
            link, ips = _link(nic), [ip for ip in usable_addresses(reported.get(mac_of(nic), ()), ()) if "." in ip]
            if not ips or link not in self.subnets or any(self._matches(ipaddress.ip_address(ip), link) for ip in ips):
                return ""
            problems.append(f"the address {ips[0]} outside {link[0]} '{link[1]}' ({', '.join(self._cidrs(link))})")
        return " and ".join(problems)

    def lost_subnets(self, live: Any, other: HostNetworks) -> dict[str, str]:
        """Return the subnets of the NICs of a guest that their networks lack on another host, by network."""
        links = map(_link, live.iterfind("devices/interface"))
        lost = {link[1]: [cidr for cidr in self._cidrs(link) if cidr not in other._cidrs(link)] for link in links}
        return {name: " and ".join(cidrs) for name, cidrs in lost.items() if cidrs}

    def _cidrs(self, link: Link) -> list[str]:
        return [str(subnet.network) for subnet in self.subnets.get(link, ())]

    def _matches(self, ip: Address, link: Link) -> bool:
        """Return True if an address belongs to the network of a NIC.

        If that network has no subnets, the address must not belong to any other network.
        """
        expected = self.subnets.get(link)
        candidates = expected or [subnet for subnets in self.subnets.values() for subnet in subnets]
        return any(ip in subnet.network for subnet in candidates) == bool(expected)


@lru_cache(maxsize=2)
def host_networks(connection: Any) -> HostNetworks:
    """Return the networks of a hypervisor. They are read once per run, because every VM needs them."""
    return read_networks(connection, local_addresses())


def read_networks(connection: Any, host_addresses: Collection[str]) -> HostNetworks:
    """Return the active networks of a host. Their gateway addresses are added to the host addresses."""
    subnets: dict[Link, list[Interface]] = {}
    try:
        for network in connection.listAllNetworks(_ACTIVE):
            definition = parse_xml(network.XMLDesc(0))
            interfaces = [ipaddress.ip_interface(cidr) for cidr, _node in addresses_in(definition)]
            bridges = [("bridge", node.get("name")) for node in definition.iterfind("bridge")]
            links = [("network", network.name()), *bridges]
            subnets.update(dict.fromkeys(links, interfaces) if interfaces else {})
    except libvirt.libvirtError:
        # Some drivers do not support networks.
        subnets = {}
    gateways = {str(interface.ip) for interfaces in subnets.values() for interface in interfaces}
    return HostNetworks(subnets, {*host_addresses, *gateways})


def _link(nic: Any) -> Link:
    source_type, source = nic.get("type", ""), nic.find("source")
    return source_type, source.get(source_type, "") if source is not None else ""

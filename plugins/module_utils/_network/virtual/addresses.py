# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Addresses of the host in a network, and static routes."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Sequence
from typing import Any, Callable

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._xml.field_types import PositiveInteger
from ..._xml.fields import Element, Field
from ..._xml.xml import remove_element


class Addresses(Field):
    """The addresses of the host in the network, with prefix.

    If an address changes, its DHCP entries are kept if they are in the new subnet. Its other properties are always
    kept.
    """

    def read(self, node: Any) -> Any:
        """Return the sorted addresses, such as "192.0.2.1/24", or None if there are none."""
        return tuple(sorted(cidr for cidr, _child in addresses_in(node))) or None

    def write(self, node: Any, value: Any) -> None:
        """Update, add, and remove addresses."""
        replacements = _replacements([cidr for cidr, _child in addresses_in(node)], value or ())
        for cidr, child in list(addresses_in(node)):
            if cidr not in replacements:
                remove_element(child)
            elif replacements[cidr] != cidr:
                _set_address(child, replacements[cidr])
                _remove_foreign_entries(child, replacements[cidr])
        for cidr in value or ():
            if cidr not in replacements.values():
                _set_address(etree.SubElement(node, "ip"), cidr)

    def display_value(self, value: Any) -> Any:
        return None if value is None else list(value)


def addresses_in(network: Any) -> Iterator[tuple[str, Any]]:
    """Yield the addresses of the host in a network, such as "192.0.2.1/24", with their elements."""
    for node in network.iterchildren("ip"):
        address = node.get("address")
        if address:
            yield str(ipaddress.ip_interface(f"{address}/{_prefix(address, node)}")), node


def _prefix(address: str, node: Any) -> str:
    """Return the prefix or netmask of an address, or the default of libvirt (virSocketAddrGetIPPrefix)."""
    ip = ipaddress.ip_address(address)
    by_class = 8 if ip.packed[0] < 128 else 16 if ip.packed[0] < 192 else 24
    default = 0 if ip.is_unspecified else 64 if ip.version == 6 else by_class
    return str(node.get("prefix") or node.get("netmask") or default)


def address_position(network: Any, cidr: str) -> int:
    """Return the index of an address for virNetworkUpdate, or -1 if the network does not have it."""
    return next((index for index, (address, _node) in enumerate(addresses_in(network)) if address == cidr), -1)


def _replacements(old: Sequence[str], new: Sequence[str]) -> dict[str, str]:
    """Return the new address for each old one that is replaced. The most similar addresses are matched first."""
    result: dict[str, str] = {}
    for is_similar in _SIMILARITIES:
        for cidr in old:
            unused = [other for other in new if other not in result.values()]
            matches = [
                other for other in unused if is_similar(ipaddress.ip_interface(cidr), ipaddress.ip_interface(other))
            ]
            if matches and cidr not in result:
                result[cidr] = matches[0]
    return result


_SIMILARITIES: Sequence[Callable[[Any, Any], bool]] = (
    lambda one, other: one.ip == other.ip,
    lambda one, other: one.version == other.version and one.network.overlaps(other.network),
    lambda one, other: one.version == other.version,
)


def _remove_foreign_entries(address_node: Any, cidr: str) -> None:
    """Remove the DHCP ranges and hosts that are not in the subnet of an address, because libvirt rejects them."""
    subnet = ipaddress.ip_interface(cidr).network
    for node in [*address_node.iterfind("dhcp/range"), *address_node.iterfind("dhcp/host")]:
        addresses = [node.get(key) for key in ("start", "end", "ip") if node.get(key)]
        if not all(is_host_address(ipaddress.ip_address(address), subnet) for address in addresses):
            remove_element(node)


def is_host_address(ip: Any, subnet: Any) -> bool:
    """Return True if an address is in a subnet, and is neither its network address nor its broadcast address."""
    reserved = (subnet.network_address, subnet.broadcast_address) if subnet.num_addresses > 2 else ()
    return ip in subnet and ip not in reserved


def _set_address(node: Any, cidr: str) -> None:
    address, prefix = cidr.split("/")
    node.attrib.pop("netmask", None)
    node.set("address", address)
    node.set("prefix", prefix)
    if ":" in address:
        node.set("family", "ipv6")


def ip_text(option: str, text: Any) -> str:
    """Return an IP address in canonical form. Raise ValidationError, which names the option, if it is invalid."""
    try:
        return str(ipaddress.ip_address(str(text)))
    except ValueError as error:
        raise ValidationError(f"{option} '{text}' is not an IP address; write one such as 192.0.2.10.") from error


class Destination(Field):
    """The subnet of a route, such as "192.0.2.0/24"."""

    def parse(self, text: str, node: Any) -> Any:
        return str(ipaddress.ip_network(f"{text}/{_prefix(text, node)}", strict=False))

    def write(self, node: Any, value: Any) -> None:
        _set_address(node, value)

    def normalize(self, value: Any) -> Any:
        try:
            return str(ipaddress.ip_network(value))
        except ValueError as error:
            raise ValidationError(
                f"{self.name} '{value}' is not a subnet; use a value such as 192.0.2.0/24."
            ) from error


class Gateway(Field):
    """The next hop of a route."""

    def normalize(self, value: Any) -> Any:
        return ip_text(self.name, value)


class Route(Element):
    """Source: https://libvirt.org/formatnetwork.html#static-routes."""

    tag = "route"
    destination = Destination("./@address", required=True)
    gateway = Gateway("./@gateway", required=True)
    metric = PositiveInteger("./@metric")

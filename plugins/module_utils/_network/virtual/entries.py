# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""DHCP ranges, DHCP hosts, and DNS hosts. libvirt can change these entries in an active network.

Source: https://libvirt.org/html/libvirt-libvirt-network.html#virNetworkUpdate.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.dataclass import dataclass
from ..._core.libs import etree
from .addresses import addresses_in

RANGE = "DHCP range"
HOST = "DHCP host"
NAME = "DNS host"


@dataclass(frozen=True)
class Entry:
    """An entry of a network.

    `section` is one of the constants above. `address` is the address of the host whose subnet the entry belongs to, or
    "" for DNS. `key` identifies the entry in its section. `values` are XML attributes, and `names` the names of a DNS
    host.
    """

    section: str
    address: str
    key: str
    values: tuple[tuple[str, str], ...] = ()
    names: tuple[str, ...] = ()

    @property
    def identity(self) -> tuple[str, str, str]:
        """Return the key by which entries are compared, independent of their values."""
        return self.section, self.address, self.key

    def __str__(self) -> str:
        return f"{self.section} {' '.join([value for _name, value in self.values] + list(self.names))}"


Entries = Mapping[tuple[str, str, str], Entry]


def dhcp_range(address: str, start: str, end: str) -> Entry:
    """Return a range of addresses for leases."""
    return Entry(RANGE, address, f"{start}-{end}", (("start", start), ("end", end)))


def dhcp_host(address: str, ip: str, mac: str | None, name: str | None, duid: str | None = None) -> Entry:
    """Return a static lease. It is identified by the MAC address, else by the DUID, else by the name."""
    values = (("mac", mac), ("id", duid), ("name", name), ("ip", ip))
    return Entry(HOST, address, mac or duid or name or "", tuple((key, value) for key, value in values if value))


def dns_host(ip: str, names: tuple[str, ...]) -> Entry:
    """Return the DNS names of an address."""
    return Entry(NAME, "", ip, (("ip", ip),), tuple(sorted(names)))


def read_entries(network: Any) -> dict[tuple[str, str, str], Entry]:
    """Return all entries of a `<network>` element by their identity."""
    entries = []
    for address, node in addresses_in(network):
        entries += [dhcp_range(address, r.get("start"), r.get("end")) for r in node.iterfind("dhcp/range")]
        entries += [_host(address, host) for host in node.iterfind("dhcp/host")]
    entries += [
        dns_host(host.get("ip"), tuple(name.text for name in host.iterchildren("hostname")))
        for host in network.iterfind("dns/host")
    ]
    return {entry.identity: entry for entry in entries if entry.key}


def _host(address: str, node: Any) -> Entry:
    mac = node.get("mac")
    return dhcp_host(address, node.get("ip"), mac.lower() if mac else None, node.get("name"), node.get("id"))


def entry_node(entry: Entry) -> Any:
    """Return an entry as an XML element."""
    node = etree.Element("range" if entry.section == RANGE else "host", dict(entry.values))
    for name in entry.names:
        etree.SubElement(node, "hostname").text = name
    return node


def find_node(network: Any, entry: Entry) -> Any | None:
    """Return the element of a DHCP host in a `<network>` element, independent of its values, or None."""
    parents = [node for address, node in addresses_in(network) if address == entry.address]
    nodes = [host for parent in parents for host in parent.iterfind("dhcp/host")]
    return next((node for node in nodes if _host(entry.address, node).identity == entry.identity), None)

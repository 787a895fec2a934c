# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""DHCP ranges, DHCP hosts, and DNS hosts. libvirt can change these entries in an active network.

Source: https://libvirt.org/html/libvirt-libvirt-network.html#virNetworkUpdate.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ..._core.libs import etree
from ..._xml.xml import parse_xml, to_xml
from .addresses import addresses_in

RANGE = "DHCP range"
HOST = "DHCP host"
NAME = "DNS host"


@dataclass(frozen=True)
class Entry:
    """An entry of a network.

    `section` is one of the constants above. `address` is the address of the host whose subnet the entry belongs to, or
    "" for DNS. `key` identifies the entry in its section. `values` are XML attributes, and `names` the names of a DNS
    host. `children` is the XML of elements that have no option, such as `<lease>`.
    """

    section: str
    address: str
    key: str
    values: tuple[tuple[str, str], ...] = ()
    names: tuple[str, ...] = ()
    children: tuple[str, ...] = field(default=(), compare=False)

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


def merged(entries: Iterable[Entry]) -> list[Entry]:
    """Return entries with one DNS host for each address. dnsmasq answers with the names of all records."""
    result: dict[str | int, Entry] = {}
    for position, entry in enumerate(entries):
        first = result.setdefault(entry.key if entry.section == NAME else position, entry)
        if first is not entry:
            result[entry.key] = dns_host(entry.key, tuple({*first.names, *entry.names}))
    return list(result.values())


def read_entries(network: Any) -> dict[tuple[str, str, str], Entry]:
    """Return all entries of a `<network>` element by their identity.

    Further DHCP entries with the same key get an identity that no desired entry has.
    """
    entries: dict[tuple[str, str, str], Entry] = {}
    for entry in merged(entry for entry, _node in entry_nodes(network) if entry.key):
        unique = replace(entry, key=f"{entry.key} ({len(entries)})") if entry.identity in entries else entry
        entries[unique.identity] = unique
    return entries


def entry_nodes(network: Any) -> Iterator[tuple[Entry, Any]]:
    """Yield each entry of a `<network>` element as it is written, with its element."""
    for address, parent in addresses_in(network):
        for node in (*parent.iterfind("dhcp/range"), *parent.iterfind("dhcp/host")):
            is_host = node.tag == "host"
            entry = _host(address, node) if is_host else dhcp_range(address, node.get("start"), node.get("end"))
            yield replace(entry, children=tuple(map(to_xml, node.iterchildren("*")))), node
    for node in network.iterfind("dns/host"):
        yield dns_host(node.get("ip"), tuple(name.text or "" for name in node.iterchildren("hostname"))), node


def _host(address: str, node: Any) -> Entry:
    mac = node.get("mac")
    return dhcp_host(address, node.get("ip"), mac.lower() if mac else None, node.get("name"), node.get("id"))


def entry_node(entry: Entry) -> Any:
    """Return an entry as an XML element."""
    node = etree.Element("range" if entry.section == RANGE else "host", dict(entry.values))
    for name in entry.names:
        etree.SubElement(node, "hostname").text = name
    node.extend(map(parse_xml, entry.children))
    return node


def parent_node(network: Any, entry: Entry) -> Any:
    """Return the `<dhcp>` or `<dns>` element for an entry. It is created if it is missing."""
    node, tag = (dict(addresses_in(network))[entry.address], "dhcp") if entry.address else (network, "dns")
    parent = node.find(tag)
    return etree.SubElement(node, tag) if parent is None else parent


def find_node(network: Any, entry: Entry) -> Any | None:
    """Return the element of an entry in a `<network>` element, independent of its values, or None."""
    return next((node for other, node in entry_nodes(network) if other.identity == entry.identity), None)


def nodes_of(network: Any, entry: Entry) -> list[Any]:
    """Return the elements that make up an entry: all DNS records of its address, or one DHCP entry."""
    wanted = (entry.section, entry.address, entry.values)
    nodes = [node for other, node in entry_nodes(network) if (other.section, other.address, other.values) == wanted]
    return nodes if entry.section == NAME else nodes[-1:]


def dns_selectors(network: Any, entry: Entry) -> list[Any] | None:
    """Return the elements with which virNetworkUpdate removes a DNS host, or None if that is not possible.

    libvirt selects the records with the address or with any of the names, and fails if it finds more than one.
    """
    records = nodes_of(network, entry)
    owners = Counter(name for host in network.iterfind("dns/host") for name in {*host.xpath("hostname/text()")})
    own_names = [[name for name in record.xpath("hostname/text()") if owners[name] == 1] for record in records]
    # The last record is selected by its address.
    by_name = sorted(own_names, reverse=True)[:-1]
    if not all(by_name):
        return None
    selectors = [Entry(NAME, "", "", names=(names[0],)) for names in by_name] + [dns_host(entry.key, ())]
    return [entry_node(selector) for selector in selectors]

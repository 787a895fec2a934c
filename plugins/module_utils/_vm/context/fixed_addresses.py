# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixed IP addresses of the guests of a host.

libvirt does not store them, so they are in the metadata of each VM, by MAC address. The network of a NIC is read from
the domain XML, because other programs can change it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from ipaddress import ip_address, ip_interface
from typing import Any, NamedTuple

from ..._core.errors import ValidationError
from ..._core.libs import libvirt
from ..._domain.devices.interface import Interface, mac_of
from ..._domain.metadata import read_metadata
from ..._network.virtual.addresses import addresses_in
from ..._xml.xml import parse_xml

# Metadata field of the fixed addresses.
FIXED_ADDRESSES = "fixed_addresses"


# Connection of a NIC: type and name, such as ("network", "default") or ("bridge", "br0").
Link = tuple[str, str]


class FixedAddress(NamedTuple):
    """A fixed IP address with the MAC address, connection, and network segment (port group and VLANs) of its NIC."""

    ip: str
    mac: str
    link: Link
    segment: str


def read_fixed(domain: Any) -> set[FixedAddress]:
    """Return the fixed addresses of a domain."""
    entries = read_metadata(domain).get(FIXED_ADDRESSES)
    nics = {mac_of(node): Interface.read(node) for node in Interface.nodes(domain)} if entries else {}
    return {
        FixedAddress(entry["ip"], entry["mac"], *_connection(nics[entry["mac"]]))
        for entry in entries or ()
        if entry.get("ip") and entry.get("mac") in nics
    }


def _connection(nic: Any) -> tuple[Link, str]:
    names = {**nic, "direct": nic.get("direct", {}).get("device")}
    link = next(((kind, names[kind]) for kind in ("network", "bridge", "direct") if names.get(kind)), ("", ""))
    segment = [nic.get("portgroup") or "", *map(str, nic.get("vlan", {}).get("tags") or ())]
    return link, " ".join(segment)


class FixedAddresses:
    """The fixed addresses of the VMs on a host, and the networks of the host."""

    def __init__(self, domains: Iterable[Any], networks: Iterable[Any]) -> None:
        self._networks = list(networks)
        self._bridges = {
            ("network", network.findtext("name")): ("bridge", node.get("name"))
            for network in self._networks
            for node in network.iterfind("bridge")
        }
        self._assigned: dict[str, set[FixedAddress]] = {}
        for domain in domains:
            self._assigned.setdefault(domain.findtext("name"), set()).update(read_fixed(domain))

    def assign(self, vm: str, addresses: Collection[FixedAddress], new: Iterable[FixedAddress]) -> None:
        """Replace the addresses of a VM; raise ValidationError if one of the `new` addresses is already in use."""
        for address in sorted(new):
            self._check_guests(vm, address)
            for network in self._networks_of(address):
                _check_network(vm, address, network)
        self._assigned[vm] = set(addresses)

    def _networks_of(self, address: FixedAddress) -> list[Any]:
        """Return the networks of a NIC. Empty for VLANs and port groups, in which the host may have no address."""
        bridge = None if address.segment else self._bridge(address.link)
        return [network for network in self._networks if self._bridge(("network", network.findtext("name"))) == bridge]

    def _bridge(self, link: Link) -> Link:
        """Return the bridge of a network, because NICs can be connected to either. Other connections are unchanged."""
        return self._bridges.get(link, link)

    def _check_guests(self, vm: str, new: FixedAddress) -> None:
        key = (new.ip, self._bridge(new.link), new.segment)
        for owner, addresses in self._assigned.items():
            if owner != vm and key in {(other.ip, self._bridge(other.link), other.segment) for other in addresses}:
                raise ValidationError(
                    f"VM '{vm}': ip {new.ip} is already used by VM '{owner}' on the same {new.link[0]}; set another "
                    f"address, or change that of VM '{owner}' first."
                )


def on_host(connection: Any, domains: Iterable[Any]) -> FixedAddresses:
    """Return the fixed addresses of these domains, and the networks of the host."""
    try:
        networks = [parse_xml(network.XMLDesc(0)) for network in connection.listAllNetworks()]
    except libvirt.libvirtError:
        # Some drivers do not support networks.
        networks = []
    return FixedAddresses(domains, networks)


def _check_network(vm: str, new: FixedAddress, network: Any) -> None:
    """Raise ValidationError if a network uses an address for the host, or reserves it for another MAC address."""
    name, ip = network.findtext("name"), ip_address(new.ip)
    if any(ip_interface(address).ip == ip for address, _element in addresses_in(network)):
        raise ValidationError(
            f"VM '{vm}': ip {ip} is the address of the host in network '{name}'; set another address."
        )
    for host in network.iterfind("ip/dhcp/host"):
        mac = (host.get("mac") or "").lower()
        if mac not in ("", new.mac) and ip_address(host.get("ip")) == ip:
            raise ValidationError(
                f"VM '{vm}': ip {ip} is reserved for MAC address {mac} in network '{name}'; set another address, or "
                "change the DHCP hosts of the network."
            )

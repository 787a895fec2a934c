# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""IP addresses of running guests, from DHCP leases, the guest agent, or the ARP table of the host."""

from __future__ import annotations

import socket
from collections.abc import Mapping, Sequence
from typing import Any, Callable

from ..._core.libs import libvirt
from ..._xml.xml import parse_xml
from .agent import agent_connected
from .arp import filter_reachable
from .host_networks import HostNetworks, host_networks

# IP addresses by the MAC address of the NIC, IPv4 before IPv6.
Addresses = Mapping[str, Sequence[str]]

# virDomainInterfaceAddressesSource by the names in the options.
SOURCES = {"lease": 0, "agent": 1, "arp": 2}


def guest_addresses(domain: Any) -> Addresses:
    """Return the addresses of a running guest from the first source that has any: leases, agent, or ARP table.

    The agent is only queried if its channel is connected, because an unresponsive agent delays the call by seconds.
    """
    read = _address_reader(domain)
    return _current(domain, read("lease")) or read("agent") or read("arp")


def addresses_of_all(
    domains: Mapping[str, Any], from_agents: Callable[[Sequence[str]], Mapping[str, Addresses]]
) -> dict[str, Addresses]:
    """Return `guest_addresses` of running guests by name. `from_agents` is called once, for those without a lease."""
    readers = {name: _address_reader(domain) for name, domain in domains.items()}
    leased = {name: _current(domains[name], read("lease")) for name, read in readers.items()}
    reported = from_agents([name for name in domains if not leased[name]])
    return {name: leased[name] or reported.get(name) or read("arp") for name, read in readers.items()}


def _current(domain: Any, leased: Addresses) -> Addresses:
    """Return the leased addresses that are in use. The old lease remains when a guest gets a new address."""
    has_several = any(len(ips) > 1 for ips in leased.values())
    return (filter_reachable(domain, leased) or leased) if has_several else leased


def reachable_addresses(domain: Any) -> Addresses:
    """Return the addresses at which a running guest responds.

    Leases and ARP entries can be older than the current boot, so they are verified. The guest agent always reports the
    current addresses.
    """
    read = _address_reader(domain)
    return filter_reachable(domain, read("lease")) or read("agent") or filter_reachable(domain, read("arp"))


def _address_reader(domain: Any) -> Callable[[str], dict[str, list[str]]]:
    """Return a function that reads the addresses of a running guest from one of SOURCES."""
    try:
        live = parse_xml(domain.XMLDesc(0))
    except libvirt.libvirtError:
        # The VM was deleted in the meantime.
        return lambda _source: {}
    networks = host_networks(domain.connect())
    return lambda source: addresses_from(domain, live, source, networks)


def agent_responds(domain: Any) -> bool:
    """Return True if the guest agent responds (virDomainGetTime, which requires the agent)."""
    if not agent_connected(parse_xml(domain.XMLDesc(0))):
        return False
    try:
        return bool(domain.getTime())
    except libvirt.libvirtError:
        return False


def ssh_responds(addresses: Addresses, timeout: float = 2.0) -> bool:
    """Return True if an SSH server responds at one of the addresses; `timeout` in seconds per address."""
    return any(_has_ssh_banner(ip, timeout) for ips in addresses.values() for ip in ips)


def _has_ssh_banner(ip: str, timeout: float) -> bool:
    """Return True if a server sends an SSH identification string (RFC 4253, section 4.2)."""
    try:
        with socket.create_connection((ip, 22), timeout=timeout) as connection:
            return connection.recv(4) == b"SSH-"
    except OSError:
        return False


def addresses_from(domain: Any, live: Any, source: str, networks: HostNetworks) -> dict[str, list[str]]:
    """Return the addresses of a guest from one of SOURCES, or {} if it has none. `live` is the live domain XML.

    The agent is only queried if its channel is connected.
    """
    return networks.usable(live, _reported(domain, live, source))


def misplaced_addresses(domain: Any) -> str:
    """Return the problem if the agent of a guest only reports addresses outside the subnets of its networks, or ""."""
    live = parse_xml(domain.XMLDesc(0))
    return host_networks(domain.connect()).misplaced(live, _reported(domain, live, "agent"))


def _reported(domain: Any, live: Any, source: str) -> dict[str, list[str]]:
    if source == "agent" and not agent_connected(live):
        return {}
    try:
        interfaces = domain.interfaceAddresses(SOURCES[source]) or {}
    except libvirt.libvirtError:
        # Not every guest and driver supports every source.
        return {}
    addresses: dict[str, list[str]] = {}
    for interface in interfaces.values():
        # VLAN and bond interfaces of a guest share the MAC address of their NIC.
        ips = [entry["addr"] for entry in interface["addrs"] or ()]
        addresses.setdefault((interface["hwaddr"] or "").lower(), []).extend(ips)
    return addresses


def _usable_addresses(domain: Any) -> Addresses:
    """Return the addresses at which a guest responds, or {} as long as `guest_addresses` does not report any.

    A guest can use its address before the DHCP server has recorded the lease.
    """
    reachable = reachable_addresses(domain)
    return reachable if reachable and guest_addresses(domain) else {}


# Check and error text for each value of the option wait_for.
WAIT_CONDITIONS: dict[str, tuple[Callable[[Any], Any], str]] = {
    "ip": (_usable_addresses, "has no address"),
    "agent": (agent_responds, "has no responding guest agent"),
    "ssh": (lambda domain: ssh_responds(_usable_addresses(domain)), "has no responding SSH server"),
}

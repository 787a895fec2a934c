# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""ARP requests that find out which addresses of a guest are in use.

DHCP leases and the ARP table of the host can be older than the current boot of a guest. Guests respond to ARP requests
regardless of their firewall. Source: RFC 826.
"""

from __future__ import annotations

import socket
import struct
import time
from collections.abc import Iterator, Mapping, Sequence
from ipaddress import ip_address
from typing import Any
from urllib.parse import urlsplit

from ..._xml.xml import parse_xml

_ETHERTYPE, _IPV4 = 0x0806, 0x0800
_REQUEST, _REPLY = 1, 2
# Hardware type, protocol type, address lengths, operation, sender (MAC, IP), target (MAC, IP).
_PACKET = struct.Struct("!HHBBH6s4s6s4s")

# Time to wait for replies, in seconds.
_REPLY_TIMEOUT = 0.5


def filter_reachable(domain: Any, addresses: Mapping[str, Sequence[str]]) -> dict[str, list[str]]:
    """Return the addresses of a running guest, by the MAC address of the NIC, that respond to ARP requests.

    Addresses that cannot be verified are included: IPv6 addresses, all addresses on a remote hypervisor, and all
    addresses if this process is not allowed to send ARP requests.
    """
    if urlsplit(domain.connect().getURI()).netloc:
        return {mac: list(ips) for mac, ips in addresses.items()}
    bridges = _bridges(domain) if addresses else {}
    reachable = {mac: list(_reachable(bridges.get(mac, ""), mac, ips)) for mac, ips in addresses.items()}
    return {mac: ips for mac, ips in reachable.items() if ips}


def _bridges(domain: Any) -> dict[str, str]:
    """Return the host bridge of each NIC of a running VM, by MAC address."""
    nics = parse_xml(domain.XMLDesc(0)).iterfind("devices/interface[source]")
    return {nic.find("mac").get("address"): nic.find("source").get("bridge", "") for nic in nics}


def _reachable(bridge: str, mac: str, ips: Sequence[str]) -> Iterator[str]:
    ipv4 = [ip for ip in ips if ip_address(ip).version == 4]
    try:
        unreachable = {*ipv4} - _send_requests(bridge, mac, ipv4) if bridge and ipv4 else set()
    except OSError:
        unreachable = set()
    return (ip for ip in ips if ip not in unreachable)


def _send_requests(bridge: str, mac: str, ips: Sequence[str]) -> set[str]:
    """Return the IPv4 addresses for which a NIC on a bridge responds. Raise OSError if no request can be sent."""
    target = bytes.fromhex(mac.replace(":", ""))
    pending = {ip_address(ip).packed: ip for ip in ips}
    reachable: set[str] = set()
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(_ETHERTYPE)) as connection:
        connection.bind((bridge, _ETHERTYPE))
        source = connection.getsockname()[4]
        for ip in pending:
            # A request without a sender address does not change any ARP table (RFC 5227, section 2.1.1).
            request = _PACKET.pack(1, _IPV4, 6, 4, _REQUEST, source, bytes(4), bytes(6), ip)
            connection.sendto(request, (bridge, _ETHERTYPE, 0, 0, target))
        for sender in _replies(connection, target):
            reachable |= {pending.pop(sender)} if sender in pending else set()
            if not pending:
                break
    return reachable


def _replies(connection: socket.socket, target: bytes) -> Iterator[bytes]:
    """Yield the IPv4 addresses in the replies of a NIC until the timeout."""
    deadline = time.monotonic() + _REPLY_TIMEOUT
    while (remaining := deadline - time.monotonic()) > 0:
        connection.settimeout(remaining)
        try:
            packet = connection.recv(_PACKET.size)
        except socket.timeout:
            return
        if len(packet) == _PACKET.size:
            *_types, operation, mac, ip, _target_mac, _target_ip = _PACKET.unpack(packet)
            if (operation, mac) == (_REPLY, target):
                yield ip

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the logical networks of a host with those of the other hosts, and test them with packets.

Hosts usually have no address in the networks of VMs. But Linux answers an ARP probe (RFC 5227) for any of its addresses
on every interface. A probe that is padded to the MTU therefore tests VLAN and MTU, without a change of either host.
"""

from __future__ import annotations

import os
import select
import socket
import struct
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from typing import Any, Callable

from ..._core.errors import ValidationError
from ..._system.files import read_text

Network = Mapping[str, Any]
# Sends a packet of a size in bytes, and returns True if it was answered.
Probe = Callable[[int], bool]

_SMALL = 100
_ETH_P_ARP = 0x0806
_PARALLEL = 64
# IP_MTU_DISCOVER and IPV6_MTU_DISCOVER with PMTUDISC_PROBE: do not fragment, and ignore the cached path MTU.
_DO_NOT_FRAGMENT = {False: (socket.IPPROTO_IP, 10, 3), True: (socket.IPPROTO_IPV6, 23, 3)}


def networks_by_host(name: str, results: Sequence[Mapping[str, Any]]) -> dict[str, dict[str, Network]]:
    """Return the networks in results of kvm_host_network. Raise ValidationError without a result for this host."""
    with suppress(KeyError, TypeError):
        hosts = {host["name"]: {network["name"]: network for network in host["networks"]} for host in results}
        if name in hosts:
            return hosts
    raise ValidationError(f"hosts is invalid; list the result 'host' of kvm_host_network for '{name}' and its peers.")


def verify(name: str, hosts: Mapping[str, Mapping[str, Network]], timeout: float) -> list[dict[str, Any]]:
    """Return the problems of a host. `hosts` has the networks of all hosts. Tests repeat for `timeout` seconds."""
    own, deadline = hosts[name], time.monotonic() + timeout
    pairs = [(peer, network) for peer, networks in hosts.items() if peer != name for network in networks.values()]
    tests = [(network, "", partial(_link_problem, network)) for network in own.values()]
    problems = []
    for peer, other in pairs:
        network = own.get(other["name"])
        problems += [_problem(name, other, peer, text) for text in mismatches(network, other)]
        probe = network and _probe(network, other)
        if network and probe:
            tests.append((network, peer, partial(_path_problem, probe, min(network["mtu"], other["mtu"]))))
        elif network:
            text = "not tested, because the peer ignores ARP probes; give the hosts addresses in the network"
            problems.append({**_problem(name, other, peer, text), "required": False})
    with ThreadPoolExecutor(_PARALLEL) as pool:
        texts = pool.map(lambda test: _repeat(test[2], deadline), tests)
        problems += [_problem(name, network, peer, text) for (network, peer, _test), text in zip(tests, texts) if text]
    return sorted(problems, key=lambda problem: (problem["network"], problem["peer"]))


def _problem(host: str, network: Network, peer: str, text: str) -> dict[str, Any]:
    return {"host": host, "network": network["name"], "peer": peer, "problem": text, "required": network["required"]}


def _repeat(test: Callable[[], str], deadline: float) -> str:
    """Return the problem that remains. Bonds and switch ports need time to start forwarding."""
    while (problem := test()) and time.monotonic() < deadline:
        time.sleep(0.5)
    return problem


def mismatches(network: Network | None, other: Network) -> Iterator[str]:
    """Yield the differences between a network of this host and the same network of a peer."""
    if not network:
        yield "only the peer has this network; check the list and the uplink of this host"
        return
    if network["segment"] != other["segment"]:
        yield f"{network['segment']} here, but {other['segment']} on the peer; use the same on all hosts"
    if network["mtu"] != other["mtu"]:
        yield f"MTU {network['mtu']} here, but {other['mtu']} on the peer; set 'mtu' for all hosts"


def _link_problem(network: Network) -> str:
    states = {name: read_text(f"/sys/class/net/{name}/operstate").strip() for name in network["links"]}
    down = [name for name, state in states.items() if state not in ("up", "unknown")]
    if (
        not states[network["interface"]]
        or int(read_text(f"/sys/class/net/{network['interface']}/mtu")) != network["mtu"]
    ):
        return f"{network['interface']} is missing, or its MTU is not {network['mtu']}; run the playbook network"
    return f"no link on {', '.join(down)}; check the cable and the switch port" if down else ""


def _path_problem(probe: Probe, mtu: int) -> str:
    if probe(mtu):
        return ""
    if not any(probe(_SMALL) for _attempt in range(2)):
        return "no answer; check the VLANs of the switch ports, and the firewalls"
    return (
        "" if probe(mtu) else f"packets of {mtu} bytes are lost, but small ones arrive; check the MTU of the switches"
    )


def _probe(network: Network, other: Network) -> Probe | None:
    versions = {":" in address for address in network["addresses"]}
    for address in other["addresses"]:
        if (":" in address) in versions:
            return partial(_ping, network["interface"], address)
    return partial(_arp, network, other) if other["arp_address"] else None


def _ping(interface: str, address: str, size: int) -> bool:
    """Send an ICMP echo request. The program ping is missing in minimal installations."""
    is_ipv6, token = ":" in address, os.urandom(16)
    family, protocol, request, header = (socket.AF_INET6, 58, 128, 40) if is_ipv6 else (socket.AF_INET, 1, 8, 20)
    checksum = -(request * 256 + int.from_bytes(token, "big")) % 0xFFFF
    packet = struct.pack("!BBH", request, 0, checksum) + token
    with socket.socket(family, socket.SOCK_RAW, protocol) as connection, suppress(OSError):
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, interface.encode())
        connection.setsockopt(*_DO_NOT_FRAGMENT[is_ipv6])
        connection.connect((address, 0))
        connection.send(packet.ljust(size - header, b"\0"))
        # Only IPv4 sockets return the IP header. An ICMP error has the token at a later position.
        return _receives(connection, token, 4 if is_ipv6 else 24, address)
    return False


def _arp(network: Network, other: Network, size: int) -> bool:
    own_mac, peer_mac = (bytes.fromhex(end["mac"].replace(":", "")) for end in (network, other))
    target = socket.inet_aton(other["arp_address"])
    packet = struct.pack("!HHBBH6s10x4s", 1, 0x0800, 6, 4, 1, own_mac, target)
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as connection, suppress(OSError):
        connection.bind((network["interface"], _ETH_P_ARP))
        connection.sendto(packet.ljust(size, b"\0"), (network["interface"], _ETH_P_ARP, 0, 0, peer_mac))
        return _receives(connection, struct.pack("!H6s4s6s4x", 2, peer_mac, target, own_mac), 6, network["interface"])
    return False


def _receives(connection: socket.socket, expected: bytes, offset: int, source: str) -> bool:
    """Return True if a packet with these bytes arrives within a second, from an address or on an interface."""
    deadline = time.monotonic() + 1
    while (remaining := deadline - time.monotonic()) > 0 and select.select([connection], [], [], remaining)[0]:
        packet, sender = connection.recvfrom(_SMALL)
        if packet.startswith(expected, offset) and sender[0] == source:
            return True
    return False

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names and addresses under which the other hosts of a cluster reach a host."""

from __future__ import annotations

import re
import socket
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from ipaddress import ip_address

from .._core.errors import KvmError, ValidationError

_NAME = re.compile(r"[\w:][\w.:-]*", re.ASCII)
# The socket options IP_MTU and IPV6_MTU, see ip(7) and ipv6(7).
_MTU = {socket.AF_INET: (socket.IPPROTO_IP, 14), socket.AF_INET6: (socket.IPPROTO_IPV6, 24)}


def is_address(name: str) -> bool:
    """Return True for an IP address, and False for a host name."""
    try:
        ip_address(name)
    except ValueError:
        return False
    return True


def normalized(name: str) -> str:
    """Return a name, or an IP address in its standard form, so that both can be compared."""
    return str(ip_address(name)) if is_address(name) else name


def hostname() -> str:
    """Return the name of this host as libvirt reports it (virGetHostname): with its domain, if that can be resolved."""
    name = socket.gethostname()
    try:
        full = name if "." in name else socket.getaddrinfo(name, None, flags=socket.AI_CANONNAME)[0][3]
    except OSError:
        return name
    return name if is_loopback(full) else full


def validate_names(names: Iterable[str]) -> None:
    """Raise ValidationError for names that are not safe in certificates, paths, and the configuration of SSH."""
    for name in names:
        if not _NAME.fullmatch(name):
            raise ValidationError(f"'{name}' is not a host name or an IP address; correct it in the inventory.")


def host_names(names: Iterable[str]) -> list[str]:
    """Return the names and addresses from the inventory, and the name that libvirt uses for migrations."""
    found = [*filter(None, names), hostname()]
    validate_names(found)
    return [name for name in dict.fromkeys(map(normalized, found)) if not is_loopback(name)]


def host_addresses(names: Sequence[str], peers: Sequence[str]) -> list[str]:
    """Return the addresses of this host: those of its names, and those from which it connects to its peers."""
    addresses = {address for name in names for address in resolve(name)}
    addresses |= {source for peer in peers for source, _mtu in routes(peer)}
    if peers and not addresses:
        raise KvmError(
            f"{names[0]}: the names of this host and of the other hosts cannot be resolved; set kvm_migration_address "
            "to the address of each host."
        )
    return sorted(addresses)


def is_loopback(name: str) -> bool:
    return ip_address(name).is_loopback if is_address(name) else name.startswith("localhost")


def resolve(name: str) -> list[str]:
    """Return the addresses of a name, without loopback addresses, which Debian assigns to the name of the host."""
    try:
        found = socket.getaddrinfo(name, None, type=socket.SOCK_DGRAM)
    except (OSError, ValueError):
        return []
    addresses = (ip_address(address[0]) for *_socket, address in found)
    return [str(address) for address in addresses if not (address.is_loopback or address.is_link_local)]


def routes(name: str) -> Iterator[tuple[str, int]]:
    """Yield the source address and the MTU of the routes to a host. Connecting a UDP socket sends no packets."""
    for address in resolve(name):
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        with suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as connection:
            connection.connect((address, 22))
            yield connection.getsockname()[0], connection.getsockopt(*_MTU[family])


def port_range(text: str) -> range:
    """Return the ports of a text such as 49152-49215, or none for "". Raise ValidationError for other texts."""
    match = re.fullmatch(r"(\d{1,5})-(\d{1,5})", text, re.ASCII)
    if text and not (match and 1024 <= int(match[1]) < int(match[2]) <= 65535):
        raise ValidationError(f"'{text}' is not a range of ports from 1024 to 65535; use a value such as 49152-49215.")
    return range(int(match[1]), int(match[2]) + 1) if match else range(0)

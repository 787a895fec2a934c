# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Network interfaces and subnets of the host. They are only available if the module runs on the hypervisor."""

from __future__ import annotations

import ipaddress
import os
import shutil
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from urllib.parse import urlsplit

from ..._core.hypervisor import Hypervisor

_INTERFACES = "/sys/class/net"
_ROUTES = "/proc/net/route"

# Interface and subnet, such as ("eth0", "192.0.2.0/24").
InterfaceSubnet = tuple[str, str]


@dataclass(frozen=True)
class HostInterfaces:
    """The names of the network interfaces of the host, and their IPv4 subnets."""

    names: frozenset[str] = frozenset()
    subnets: Sequence[InterfaceSubnet] = ()


def _is_local(host: Hypervisor) -> bool:
    uri = urlsplit(host.uri)
    return not uri.hostname and not uri.scheme.startswith("test")


def bridge_mode(host: Hypervisor, name: str) -> str | None:
    """Return "bridge" for a Linux bridge of the host, "ovs" for one of Open vSwitch, and None for anything else."""
    if not _is_local(host):
        return None
    if os.path.isdir(f"{_INTERFACES}/{name}/bridge"):
        return "bridge"
    program = shutil.which("ovs-vsctl")
    return "ovs" if program and not host.run_unchecked([program, "--timeout=30", "--", "br-exists", name])[0] else None


def interface_missing(host: Hypervisor, mode: str, name: str) -> bool:
    """Return True if the host lacks the bridge or device for a mode. Return False for remote hypervisors."""
    if not _is_local(host):
        return False
    if mode in ("bridge", "ovs"):
        return bridge_mode(host, name) != mode
    if mode == "hostdev":
        links = (f"{_INTERFACES}/{name}/device/virtfn0", f"/sys/bus/pci/devices/{name}/physfn")
        return not any(map(os.path.isdir, links))
    return not os.path.isdir(f"{_INTERFACES}/{name}")


def is_unplugged(host: Hypervisor, tap: str) -> bool:
    """Return True if a tap device is in no bridge. Return False for remote hypervisors."""
    path = f"{_INTERFACES}/{tap}"
    return _is_local(host) and os.path.isdir(path) and not os.path.isdir(f"{path}/master")


def mtu_of(name: str) -> str:
    """Return the MTU of an interface."""
    with open(f"{_INTERFACES}/{name}/mtu", encoding="ascii") as file:
        return file.read().strip()


def host_interfaces(host: Hypervisor) -> HostInterfaces:
    """Return the interfaces of the host, or none for remote hypervisors."""
    if not _is_local(host) or not os.path.exists(_ROUTES):
        return HostInterfaces()
    with open(_ROUTES, encoding="utf-8", errors="surrogateescape") as routes:
        return HostInterfaces(frozenset(os.listdir(_INTERFACES)), parse_routes(routes))


def parse_routes(lines: Iterable[str]) -> list[InterfaceSubnet]:
    """Return the directly connected subnets in the content of /proc/net/route. Source: proc(5)."""
    rows = [line.split() for line in lines][1:]
    direct = [row for row in rows if int(row[2], 16) == 0 and int(row[7], 16) != 0]
    return [(row[0], f"{_address(row[1])}/{_address(row[7])}") for row in direct]


def _address(text: str) -> str:
    """Parse an address in the hexadecimal little-endian format of the kernel."""
    return str(ipaddress.IPv4Address(bytes.fromhex(text)[::-1]))

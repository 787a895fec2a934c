# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The network diagram: trees from the NICs of hosts, over bonds, VLANs, bridges, and virtual networks, to the VMs."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple, TypedDict

from ..model import Host, Network, Report

# The type of a virtual network. All other types are those of interfaces.
_NETWORK = "network"


class Device(NamedTuple):
    """An interface or a virtual network, without what differs between hosts that are set up alike."""

    name: str
    type: str
    mode: str
    up: bool
    lower: tuple[str, ...]

    @property
    def key(self) -> tuple[bool, str]:
        """A virtual network can have the name of an interface."""
        return self.type == _NETWORK, self.name


class Box(TypedDict):
    name: str
    type: str
    mode: str
    up: bool
    # Those of all hosts of the diagram.
    addresses: list[str]


class Node(TypedDict):
    # Several for devices that lead to the same ones, such as the ports of a bond, or to nothing.
    boxes: list[Box]
    upper: list[Node]
    # Positions in the list of the report.
    vms: list[int]


class Diagram(TypedDict):
    cluster: str
    hosts: list[str]
    roots: list[Node]


def diagrams(report: Report) -> list[Diagram]:
    """Return one diagram for the hosts of a cluster that have the same interfaces and networks."""
    networks: dict[str, list[Network]] = defaultdict(list)
    for network in report["networks"]:
        networks[network["host"]].append(network)
    groups: dict[tuple[str, frozenset[Device]], _Group] = {}
    group_of = {}
    for host in report["hosts"]:
        if devices := _devices(host, networks[host["name"]]):
            group = groups.setdefault((host["cluster"], frozenset(devices)), _Group(host["cluster"], devices))
            group.add_host(host["name"], devices)
            group_of[host["name"]] = group
    for position, vm in enumerate(report["vms"]):
        if vm["host"] in group_of:
            for nic in vm["nics"]:
                group_of[vm["host"]].connect(position, nic["network"], nic["interface"])
    return [group.diagram() for group in groups.values()]


def _devices(host: Host, networks: list[Network]) -> dict[Device, list[str]]:
    """Return the addresses by device. An address of a virtual network is not repeated for its bridge."""
    found = {}
    of_networks = {(network["bridge"], address) for network in networks for address in network["addresses"]}
    for link in host["interfaces"]:
        device = Device(link["name"], link["type"], "", link["up"], tuple(sorted(link["lower"])))
        found[device] = [address for address in link["addresses"] if (link["name"], address) not in of_networks]
    for network in networks:
        lower = (network["bridge"],) if network["bridge"] else ()
        device = Device(network["name"], _NETWORK, network["mode"] or "", network["state"] == "active", lower)
        found[device] = network["addresses"]
    return found


class _Group:
    """Hosts with the same devices."""

    def __init__(self, cluster: str, devices: Iterable[Device]) -> None:
        self._cluster = cluster
        self._hosts: list[str] = []
        self._devices = {device.key: device for device in devices}
        self._addresses: dict[Device, list[str]] = defaultdict(list)
        self._vms: dict[Device, list[int]] = defaultdict(list)
        self._upper: dict[tuple[bool, str], list[Device]] = defaultdict(list)

    def add_host(self, name: str, addresses: dict[Device, list[str]]) -> None:
        self._hosts.append(name)
        for device, own in addresses.items():
            self._addresses[device] += own

    def connect(self, position: int, network: str | None, interface: str | None) -> None:
        """Add a NIC of a VM. If the host lacks what it is connected to, this appears as a device that is down."""
        if name := network or interface:
            missing = Device(name, _NETWORK if network else "missing", "", False, ())
            self._vms[self._devices.setdefault(missing.key, missing)].append(position)

    def diagram(self) -> Diagram:
        for device in self._devices.values():
            for name in device.lower:
                self._upper[False, name].append(device)
        roots: dict[tuple[tuple[Device, ...], tuple[int, ...]], list[Device]] = defaultdict(list)
        for device in self._devices.values():
            if not any((False, name) in self._devices for name in device.lower):
                roots[tuple(self._upper[device.key]), tuple(self._vms[device])].append(device)
        nodes = [self._node(devices, ()) for devices in roots.values()]
        nodes.sort(key=lambda node: not (node["upper"] or node["vms"]))
        return {"cluster": self._cluster, "hosts": self._hosts, "roots": nodes}

    def _node(self, devices: list[Device], below: tuple[Device, ...]) -> Node:
        upper = [device for device in self._upper[devices[0].key] if device not in below]
        return {
            "boxes": [self._box(device) for device in devices],
            "upper": [self._node([device], (*below, device)) for device in upper],
            "vms": sorted({position for device in devices for position in self._vms[device]}),
        }

    def _box(self, device: Device) -> Box:
        addresses = list(dict.fromkeys(self._addresses[device]))
        return {"name": device.name, "type": device.type, "mode": device.mode, "up": device.up, "addresses": addresses}

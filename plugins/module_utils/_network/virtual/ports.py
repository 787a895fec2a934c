# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The port that a NIC gets on a host, and the features that this port supports."""

from __future__ import annotations

import os
from typing import Any, NamedTuple

from ..._core.hypervisor import Hypervisor
from ..._xml.xml import parse_xml

# Forwarding modes of networks whose bridge libvirt creates.
_OWN_BRIDGE = ("nat", "route", "open", "isolated")
_UNFILTERED = {"openvswitch": "Open vSwitch ports", "direct": "macvtap devices", "hostdev": "SR-IOV functions"}


class Port(NamedTuple):
    """`kind` is bridge, openvswitch, direct, hostdev, or another type of libvirt. `network` is XML, or None."""

    kind: str
    network: Any = None

    @property
    def mode(self) -> str:
        """Return the forwarding mode of the network, or "" without a network."""
        if self.network is None:
            return ""
        forward = self.network.find("forward")
        return "isolated" if forward is None else str(forward.get("mode", "nat"))

    def portgroup_problem(self, group: str | None) -> str:
        """Return that a port group is missing and what to do, or "". libvirt would connect the NIC without its VLAN."""
        if not (group and self.mode) or group in self.network.xpath("portgroup/@name"):
            return ""
        name = self.network.findtext("name")
        return f"network '{name}' has no port group '{group}'; add it with kvm_network, or correct the name"

    def floor_problem(self, floor: int) -> str:
        """Return why libvirt cannot guarantee this inbound rate and what to do, or ""."""
        if self.mode not in _OWN_BRIDGE:
            return "floor requires a network with mode nat, route, open, or isolated; remove it, or use such a network"
        name, limit = self.network.findtext("name"), self.network.find("bandwidth/inbound")
        if limit is None:
            return f"floor requires an inbound limit of network '{name}'; set its bandwidth with kvm_network"
        most = int(limit.get("peak") or limit.get("average"))
        return f"floor {floor} exceeds the inbound limit {most} of network '{name}'; reduce it" if floor > most else ""

    def filter_problem(self) -> str:
        """Return why security groups would not protect this port and what to do, or ""."""
        if self.kind != "bridge":
            ports = _UNFILTERED.get(self.kind, f"ports of type {self.kind}")
            return (
                f"security groups are not supported on {ports}, whose traffic bypasses the packet filter of the host; "
                "use a Linux bridge"
            )
        if self.mode in ("route", "open"):
            return (
                f"security groups are not supported in networks with mode {self.mode}, because libvirt does not filter "
                "packets that the host routes to a guest; use mode bridge, nat, or isolated"
            )
        return ""


def read_port(host: Hypervisor, nic: Any) -> Port | None:
    """Return the port for the XML of a NIC, or None if its network does not exist."""
    name = nic.xpath("string(source/@network)")
    network: Any = host.cached(f"XML of network {name}", lambda: _network_xml(host, name)) if name else None
    if name and network is None:
        return None
    port = port_of(nic, network)
    bridge = network.xpath("string(bridge/@name)") if name else nic.xpath("string(source/@bridge)")
    device = f"/sys/class/net/{bridge}"
    is_switch = bridge and host.is_local and os.path.exists(device) and not os.path.exists(f"{device}/bridge")
    return port._replace(kind="openvswitch") if is_switch else port


def _network_xml(host: Hypervisor, name: str) -> Any | None:
    network = host.network(name)
    return None if network is None else parse_xml(network.XMLDesc(0))


def port_of(nic: Any, network: Any | None) -> Port:
    """Return the port for the XML of a NIC and that of its network."""
    kind, switches = nic.get("type"), nic.xpath("virtualport/@type")
    if network is not None:
        mode = Port(kind, network).mode
        has_bridge = mode in _OWN_BRIDGE or network.find("bridge[@name]") is not None
        kind = "bridge" if has_bridge else "hostdev" if mode == "hostdev" else "direct"
        types = "(. | portgroup[@name=$group or (not($group) and @default='yes')])/virtualport/@type"
        switches += network.xpath(types, group=nic.xpath("string(source/@portgroup)"))
    return Port(str(switches[0]) if switches and kind == "bridge" else kind, network)

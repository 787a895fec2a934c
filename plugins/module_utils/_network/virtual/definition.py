# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Properties of a network, and their location in XML.

Source: https://libvirt.org/formatnetwork.html.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._domain.devices.interface_network import Rate, Tags, Trunk, Vlan, port_type
from ..._xml.composite_fields import ElementList, Group
from ..._xml.field_types import Integer, PatternText, Text
from ..._xml.fields import Element, Field
from ..._xml.xml import Path, remove_all, remove_element
from .addresses import Addresses, Route, ip_text

# Modes in which libvirt creates the bridge, and modes that connect guests to a Linux bridge.
OWN_BRIDGE = ("nat", "route", "open", "isolated")
LINUX_BRIDGE = (*OWN_BRIDGE, "bridge")
MODES = (*LINUX_BRIDGE, "ovs", "macvtap", "hostdev")
_MACVTAP_MODES = ("bridge", "vepa", "private", "passthrough")

PCI_ADDRESS = re.compile(r"([0-9a-f]{4}):([0-9a-f]{2}):([01][0-9a-f])\.([0-7])")
_PCI_PARTS = ("domain", "bus", "slot", "function")
_FORWARD_DEVICES = "forward/@dev | forward/interface | forward/address | forward/pf"

# Maximum length of an interface name in Linux (IFNAMSIZ without the terminating null byte).
_MAX_INTERFACE_NAME = 15


def mode_of(network: Any) -> str:
    """Return the mode of a `<network>` element. libvirt's mode bridge also stands for Open vSwitch and macvtap."""
    forward = network.find("forward")
    mode = "isolated" if forward is None else str(forward.get("mode", "nat"))
    if mode == "bridge" and not network.xpath(_FORWARD_DEVICES):
        return "ovs" if port_type(network) == "openvswitch" else mode
    return "macvtap" if mode in _MACVTAP_MODES else mode


def bridge_of(network: Any) -> str | None:
    """Return the name of the bridge of a `<network>` element, or None."""
    return Path("bridge/@name").get(network)


def own_bridge(network: Any | None) -> str | None:
    """Return the name of the bridge that libvirt creates for a network, or None."""
    return bridge_of(network) if network is not None and mode_of(network) in OWN_BRIDGE else None


class Mode(Field):
    """The forwarding mode."""

    def read(self, node: Any) -> Any:
        return mode_of(node)

    def write(self, node: Any, value: Any) -> None:
        """Set the mode. Remove settings that the new mode does not support."""
        keeps_device = {mode_of(node), value} <= {"nat", "route"}
        remove_all(node, "forward/nat" if keeps_device else "forward | virtualport")
        if value != "isolated":
            super().write(node, "bridge" if value in ("ovs", "macvtap") else value)
        if value not in OWN_BRIDGE:
            remove_all(node, "dns | mac | bridge/@stp | bridge/@delay | bridge/@zone")
        if value in ("macvtap", "hostdev"):
            remove_all(node, "bridge")
        if value == "ovs":
            etree.SubElement(node, "virtualport", type="openvswitch")
        if value == "hostdev":
            node.find("forward").set("managed", "yes")


class MacvtapMode(Field):
    """The mode of the macvtap devices."""

    def read(self, node: Any) -> Any:
        return super().read(node) if mode_of(node) == "macvtap" else None


class Interface(Text):
    """The name of a network interface of the host. An empty string means not set."""

    def normalize(self, value: Any) -> Any:
        """Return the name. Raise ValidationError if it is not valid in Linux."""
        text = super().normalize(value) or ""
        if len(text) > _MAX_INTERFACE_NAME or re.search(r"[/:\s]", text):
            raise ValidationError(
                f"{self.name} '{text}' is not a valid interface name; use at most {_MAX_INTERFACE_NAME} characters "
                "without slashes, colons, and spaces."
            )
        return text or None


class Device(Interface):
    """The interface for outgoing traffic, or the physical function of an SR-IOV pool."""

    _FUNCTION = Path("forward/pf/@dev")

    def read(self, node: Any) -> Any:
        mode = mode_of(node)
        return None if mode == "macvtap" else (self._FUNCTION if mode == "hostdev" else self.path).get(node)

    def write(self, node: Any, value: Any) -> None:
        remove_all(node, _FORWARD_DEVICES)
        if value:
            (self._FUNCTION if mode_of(node) == "hostdev" else self.path).set(node, value)


class Devices(Interface):
    """The names of the interfaces for macvtap, or the PCI addresses of virtual functions."""

    kind = "list"
    elements = "str"

    def read(self, node: Any) -> Any:
        """Return the sorted devices, or None if libvirt derives them from another setting."""
        if mode_of(node) in OWN_BRIDGE or node.find("forward/pf") is not None:
            return None
        addresses = [
            "{:04x}:{:02x}:{:02x}.{:x}".format(*(int(child.get(part, "0"), 0) for part in _PCI_PARTS))
            for child in node.iterfind("forward/address")
        ]
        return sorted(addresses + [child.get("dev") for child in node.iterfind("forward/interface")]) or None

    def write(self, node: Any, value: Any) -> None:
        remove_all(node, _FORWARD_DEVICES)
        for device in value or ():
            address = PCI_ADDRESS.fullmatch(device)
            if address:
                parts = {part: f"0x{number}" for part, number in zip(_PCI_PARTS, address.groups())}
                etree.SubElement(self.path.make(node), "address", parts, type="pci")
            else:
                etree.SubElement(self.path.make(node), "interface", dev=device)

    def normalize(self, value: Any) -> Any:
        name = super().normalize
        devices = {text.lower() if PCI_ADDRESS.fullmatch(text.lower()) else name(text) for text in value if text}
        return sorted(devices) or None


def dns_name(option: str, text: str) -> str:
    """Return a DNS name. Raise ValidationError if it is invalid, because libvirt passes it to dnsmasq unchecked."""
    if not re.fullmatch(r"[\w.-]{1,253}", text):
        raise ValidationError(f"{option} {text[:60]!r} is not a DNS name; use letters, digits, hyphens, and dots.")
    return text


class Domain(Text):
    """The DNS domain. An empty string means not set."""

    def normalize(self, value: Any) -> Any:
        return dns_name(self.name, value) if value else None

    def write(self, node: Any, value: Any) -> None:
        """Set the name. Without a name, remove the element with all other attributes."""
        super().write(node, value)
        for child in list(node.iterchildren("domain")):
            if not child.get("name"):
                remove_element(child)


class Mtu(Integer):
    """The MTU in bytes. The value 0 means not set."""

    def normalize(self, value: Any) -> Any:
        return super().normalize(value) if int(value) else None


class Forwarders(Field):
    """The DNS servers for names that the network cannot resolve. Forwarders for a single domain stay unchanged."""

    def read(self, node: Any) -> Any:
        """Return the sorted addresses, or None if there are none."""
        return tuple(sorted(child.get("addr") for child in self._forwarders(node))) or None

    def write(self, node: Any, value: Any) -> None:
        """Replace the forwarders. Those that stay keep their other attributes, such as a port."""
        existing = {child.get("addr"): child for child in self._forwarders(node)}
        for child in self._forwarders(node):
            remove_element(child)
        for position, address in enumerate(value or ()):
            self.path.make(node).insert(position, existing.get(address, etree.Element("forwarder", addr=address)))

    def normalize(self, value: Any) -> Any:
        """Return the sorted addresses without duplicates."""
        return tuple(sorted({ip_text(self.name, text) for text in value})) or None

    def display_value(self, value: Any) -> Any:
        return None if value is None else list(value)

    @staticmethod
    def _forwarders(node: Any) -> Sequence[Any]:
        return [child for child in node.iterfind("dns/forwarder") if child.get("addr") and not child.get("domain")]


class Flag(Trunk):
    """A boolean that is only written if it is true."""

    def normalize(self, value: Any) -> Any:
        return value or None


class TrunkTags(Tags):
    """VLAN IDs. Several IDs set the trunk flag, as in libvirt, so that planned and running networks are comparable."""

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value)
        if len(value or ()) > 1:
            node.set("trunk", "yes")


class NetworkVlan(Vlan):
    """The VLANs of a network or a port group."""

    tags = TrunkTags(".")

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        super().check(values)
        if "native_mode" in values and "native" not in values:
            raise ValidationError("native_mode requires a native VLAN; set 'native'.")


class Limits(Element):
    """The bandwidth of a network or a port group. libvirt supports a guaranteed rate only for NICs."""

    inbound = Group("inbound", Rate, "")
    outbound = Group("outbound", Rate, "")


class PortGroup(Element):
    """Source: https://libvirt.org/formatnetwork.html#portgroups."""

    tag = "portgroup"
    name = PatternText("./@name", "", r"[A-Za-z0-9_.:/-]+", "web", required=True)
    default = Flag("./@default")
    vlan = Group("vlan", NetworkVlan, "")
    bandwidth = Group("bandwidth", Limits, "")


class UnorderedList(ElementList):
    """Elements whose order has no meaning, and can differ in the running network."""

    def read(self, node: Any) -> Any:
        return sorted(super().read(node) or (), key=lambda entry: str(self._key(entry))) or None


class Definition(Element):
    """The properties of a network, without its DHCP and DNS entries."""

    tag = "network"
    mode = Mode("forward/@mode", choices=MODES)
    bridge = Interface("bridge/@name")
    device = Device("forward/@dev")
    devices = Devices("forward")
    macvtap_mode = MacvtapMode("forward/@mode", choices=_MACVTAP_MODES)
    nat_ipv6 = Flag("forward/nat/@ipv6")
    domain = Domain("domain/@name")
    mtu = Mtu("mtu/@size", least=68, most=65535)
    ip = Addresses("ip")
    forwarders = Forwarders("dns")
    routes = UnorderedList(".", Route, "", key=("destination", "gateway"))
    port_isolation = Flag("port/@isolated")
    vlan = Group("vlan", NetworkVlan, "")
    bandwidth = Group("bandwidth", Limits, "")
    portgroups = UnorderedList(".", PortGroup, "", key=("name",))

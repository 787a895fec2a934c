# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Network interfaces."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.composite_fields import Group
from ..._xml.field_types import Boolean, Mac, PatternText, PositiveInteger, Text
from ..._xml.fields import Element, PropertyChange
from ..._xml.xml import remove_all
from ..nic_addresses import STATIC_ADDRESSES, static_addresses
from .common import VIRTIO_MODELS, Rom, boot_order_field, has_pci_slots
from .device import NAME, Device, DeviceSpec, alias, has_user_alias, name_of
from .interface_network import (
    BRIDGED,
    SWITCHED,
    UPDATE,
    Filter,
    GuestOffloads,
    HostOffloads,
    Inbound,
    Rate,
    VirtualPort,
    Vlan,
    is_on_linux_bridge,
    mac_of,
)
from .interface_security import AllowedAddresses, OtherFilter, SecurityGroups

# Models that use a PCI Express port. New VMs have some free ports. Other models need a conventional PCI slot.
_PCI_EXPRESS = ("virtio", "virtio-non-transitional", "e1000e", "igb", "vmxnet3")

# Mutually exclusive options that connect a NIC.
_CONNECTIONS = ("network", "bridge", "direct")

# Models that QEMU supports on at least one machine type. Source: qemu-system-x86_64 -device help.
_MODELS = (
    *VIRTIO_MODELS,
    *("e1000", "e1000-82544gc", "e1000-82545em", "e1000e", "igb", "rtl8139", "vmxnet3", "pcnet", "ne2k_pci", "tulip"),
    "usb-net",
    *("i82550", "i82551", "i82557a", "i82557b", "i82557c", "i82558a", "i82558b", "i82559a", "i82559b", "i82559c"),
    *("i82559er", "i82562", "i82801", "spapr-vlan", "lan9118", "smc91c111"),
)

# Options that libvirt only supports with virtio models.
_VIRTIO_OPTIONS = ("driver", "queues", "rx_queue_size", "tx_queue_size", "host_offloads", "guest_offloads")

# Options that depend on the connection of a NIC.
_CONNECTION_OPTIONS = ("portgroup", "vlan", "virtualport", "filter", "bandwidth", "isolated")
_PORT_GROUP_OPTIONS = ("network", "portgroup", "vlan", "bandwidth")
# First version of libvirt that refuses to change the port group of a running NIC.
_FIXED_PORT_GROUPS = 10_006_000


def _change_type(node: Any, interface_type: str) -> None:
    """Set the type of an interface and clear its source."""
    remove_all(node, "source/@* | source/*")
    node.set("type", interface_type)


class Connection(Text):
    """Name of the network or bridge of an interface. Writing it changes the interface type."""

    def __init__(self, interface_type: str, doc: str) -> None:
        super().__init__(f"source/@{interface_type}", doc, live=BRIDGED)
        self.interface_type = interface_type

    def read(self, node: Any) -> Any:
        """Return the name, or None if the interface has another type."""
        return super().read(node) if _type_of(node) == self.interface_type else None

    def write(self, node: Any, value: Any) -> None:
        _change_type(node, self.interface_type)
        super().write(node, value)


def _type_of(node: Any) -> str:
    """Return the interface type: network, bridge, direct, or another type of libvirt.

    In the XML of a running VM, an interface of a network can have the type and source of the network's bridge or
    device. It is still of type network.
    """
    source = node.find("source")
    return "network" if source is not None and source.get("network") else str(node.get("type"))


class Direct(Element):
    """Source: https://libvirt.org/formatdomain.html#direct-attachment-to-physical-interface."""

    device = Text("./@dev", "Network interface of the host.", required=True)
    mode = Text(
        "./@mode",
        "Mode of the macvtap device. V(bridge) connects the VMs on the same host interface directly, V(vepa) through "
        "an external switch that reflects traffic, and V(private) isolates them. V(passthrough) assigns the host "
        "interface exclusively to this NIC.",
        choices=("bridge", "vepa", "private", "passthrough"),
    )


class PortGroup(Text):
    """Port group of a libvirt network."""

    def read(self, node: Any) -> Any:
        """Return the name, or None if the interface is not connected to a network."""
        return super().read(node) if _type_of(node) == "network" else None


class DirectGroup(Group):
    """Direct attachment to a host interface (macvtap)."""

    def read(self, node: Any) -> Any:
        """Return device and mode, or None if the interface has another type."""
        return super().read(node) if _type_of(node) == "direct" else None

    def write(self, node: Any, value: Any) -> None:
        """Connect the interface. The mode defaults to bridge, because few switches support vepa, libvirt's default."""
        if _type_of(node) != "direct":
            _change_type(node, "direct")
            value = {"mode": "bridge", **value}
        super().write(node, value)

    def to_option(self, value: Any) -> Any:
        """Return device and mode, or None if no device is set."""
        return super().to_option(value) if value and value.get("device") else None


class Queues(PositiveInteger):
    """Number of queue pairs. libvirt does not report a single pair, so 1 and None are equal."""

    def parse(self, text: str, node: Any) -> Any:
        number = super().parse(text, node)
        return None if number == 1 else number

    def normalize(self, value: Any) -> Any:
        number = super().normalize(value)
        return None if number == 1 else number


class LinkState(Boolean):
    """State of the NIC's link: up or down."""

    words = ("up", "down")


class Target(PatternText):
    """Name of the NIC's device on the host."""

    # Prefixes of generated names, which libvirt does not preserve.
    _GENERATED = ("vnet", "macvtap", "macvlan")

    def normalize(self, value: Any) -> Any:
        """Raise ValidationError for a name with a reserved prefix."""
        name = super().normalize(value)
        if name and name.startswith(self._GENERATED):
            raise ValidationError(
                f"target '{name}' is reserved for generated names of libvirt; choose a name that does not start with "
                f"{', '.join(self._GENERATED)}."
            )
        return name

    def to_option(self, value: Any) -> Any:
        """Return the name, or None if the option does not support it."""
        is_supported = value and self.form.fullmatch(value) and not value.startswith(self._GENERATED)
        return value if is_supported else None


class Bandwidth(Element):
    """Source: https://libvirt.org/formatdomain.html#quality-of-service."""

    inbound = Group(
        "inbound",
        Inbound,
        "Limits for traffic that the guest receives. Open vSwitch only enforces the peak, so it defaults to the "
        "average there.",
    )
    outbound = Group("outbound", Rate, "Limits for traffic that the guest sends.")


def _same_mac(node: Any, device: DeviceSpec) -> bool:
    return bool(device.fields.get("mac")) and mac_of(node) == device.fields["mac"]


def _same_connection(node: Any, device: DeviceSpec) -> bool:
    requested = {key: device.fields[key] for key in _CONNECTIONS if device.fields.get(key)}
    current = Interface.read(node)
    matches = (Interface.fields[key].matches(current.get(key), value) for key, value in requested.items())
    return bool(requested) and not has_user_alias(node) and all(matches)


class Interface(Device):
    """Source: https://libvirt.org/formatdomain.html#network-interfaces."""

    tag = "interface"
    option = "nics"
    noun = "NIC"
    doc = (
        "Network interfaces (NICs) of the VM. NICs that are not listed are detached.\n"
        "If not set, a new VM gets a NIC in the network V(default)."
    )
    hotplug = "true()"
    always_reported = True
    name_doc = (
        "Name that identifies the NIC in later runs. Defaults to the name of the network, bridge, or host interface "
        "that it is connected to."
    )
    match_rules = (_same_mac, _same_connection)
    defaults = {"model": "virtio"}
    # Static addresses, which cloud-init configures in the guest.
    extra = STATIC_ADDRESSES
    network = Connection(
        "network",
        "libvirt network to connect to. A new NIC requires either this option, O(nics[].bridge), or O(nics[].direct). "
        "A running VM changes from one bridge to another immediately.",
    )
    bridge = Connection("bridge", "Linux bridge or Open vSwitch bridge of the host to connect to.")
    direct = DirectGroup(
        "source",
        Direct,
        "Direct attachment to a network interface of the host (macvtap). The mode defaults to V(bridge).",
    )
    portgroup = PortGroup(
        "source/@portgroup",
        "Port group of the network. An empty string removes it.\n"
        "Before libvirt 10.6, changes apply immediately to a running VM. With newer versions, they take effect at the "
        "next boot, together with changes of the network, the VLANs, and the bandwidth of the NIC.",
        live=SWITCHED,
    )
    virtualport = Group(
        "virtualport", VirtualPort, "Port on a virtual switch other than a Linux bridge, such as Open vSwitch."
    )
    model = Text("model/@type", "Model of the NIC. Defaults to V(virtio).", choices=_MODELS)
    link = LinkState(
        "link/@state",
        "Link state of the NIC. V(false) disconnects it. Changes apply immediately to a running VM.",
        live=UPDATE,
    )
    vlan = Group(
        "vlan",
        Vlan,
        "VLAN tags of the NIC. Not supported on Linux bridges before libvirt 11.0.\n"
        "On such hosts, create a bridge for each VLAN and set it in O(nics[].bridge).\n"
        "On Open vSwitch, changes apply immediately to a running VM.",
    )
    bandwidth = Group(
        "bandwidth",
        Bandwidth,
        "Bandwidth limits in KiB per second, and bursts in KiB, as plain numbers.\n"
        "Changes apply immediately to a running VM.",
    )
    filter = OtherFilter(
        "filterref", Filter, "libvirt network filter for the NIC. Changes apply immediately to a running VM."
    )
    security_groups = SecurityGroups(
        "filterref/@filter",
        "Security groups of the NIC, see M(kvmops.datacenter.kvm_security_group). An empty list removes them, and "
        "allows all traffic. Changes apply immediately to a running VM.\n"
        "Requires a Linux bridge, and static or allowed addresses. Mutually exclusive with O(nics[].filter).",
        live=BRIDGED,
    )
    allowed_addresses = AllowedAddresses(
        "filterref",
        "IP addresses and subnets from which a guest with security groups can send, such as its reserved DHCP address. "
        "The addresses in O(nics[].ip) are added. Changes apply immediately to a running VM.",
        live=BRIDGED,
    )
    isolated = Boolean(
        "port/@isolated",
        "Block traffic to other isolated NICs on the same bridge. Changes apply immediately to a running VM.",
        live=BRIDGED,
    )
    mtu = PositiveInteger("mtu/@size", "MTU that the guest sees, in bytes. V(0) removes the setting.", most=65535)
    boot_order = boot_order_field("NIC")
    driver = Text(
        "driver/@name",
        "Backend of a virtio NIC. V(vhost) uses the kernel of the host, V(qemu) the QEMU process. V(default) uses "
        "V(vhost) if it is available.",
        choices=("default", "vhost", "qemu"),
        default_word="default",
    )
    queues = Queues(
        "driver/@queues",
        "Number of queue pairs of a virtio NIC, up to one per vCPU. V(0) restores the default of one pair.",
        most=256,
    )
    rx_queue_size = PositiveInteger(
        "driver/@rx_queue_size", "Size of the receive queues in packets, V(256) to V(1024). V(0) restores the default."
    )
    tx_queue_size = PositiveInteger(
        "driver/@tx_queue_size", "Size of the transmit queues in packets, V(256) to V(1024). V(0) restores the default."
    )
    host_offloads = Group("driver/host", HostOffloads, "Offload features of the host for a virtio NIC.")
    guest_offloads = Group("driver/guest", GuestOffloads, "Offload features that the guest can use on a virtio NIC.")
    coalesce = PositiveInteger(
        "coalesce/rx/frames/@max",
        "Maximum number of received packets that the host collects before it notifies the guest. V(0) removes the "
        "setting. Changes apply immediately to a running VM.",
        live=SWITCHED,
    )
    trust_guest_rx_filters = Boolean(
        "./@trustGuestRxFilters",
        "Allow the guest to change its MAC address and its multicast filters.",
        not_in_live_xml=True,
    )
    rom = Group("rom", Rom, "Boot ROM of the NIC, which provides network boot.")
    target = Target(
        "target/@dev",
        "Name of the NIC's device on the host, up to 15 characters. If not set, libvirt generates a name.",
        r"[A-Za-z0-9_.-]{1,15}",
        "web01-lan",
    )
    # Declared last, because libvirt identifies a NIC by its MAC address.
    mac = Mac("mac/@address", "MAC address. If not set, a new NIC gets a generated address.")

    @classmethod
    def parse(cls, params: Any) -> tuple[DeviceSpec, ...]:
        """Return the requested NICs. Raise ValidationError for duplicate IP addresses."""
        nics = super().parse(params)
        addresses = [address.partition("/")[0] for nic in nics for address in nic.extra.get("ip", ())]
        duplicate = next((address for address in addresses if addresses.count(address) > 1), None)
        if duplicate is not None:
            raise ValidationError(f"nics: duplicate ip {duplicate}; each NIC needs unique addresses.")
        return nics

    @classmethod
    def parse_entry(cls, position: int, params: Mapping[str, Any]) -> DeviceSpec:
        """Return one entry. Raise ValidationError if it has several connections."""
        connections = {key: params.get(key) or None for key in _CONNECTIONS}
        if len([value for value in connections.values() if value]) > 1:
            raise ValidationError(
                f"nics, entry {position + 1}: network, bridge, and direct are mutually exclusive; set only one."
            )
        nic = super().parse_entry(position, {**params, **connections})
        return replace(nic, extra=static_addresses(nic.name, nic.extra))

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for options that libvirt would ignore silently."""
        model = values.get("model", "virtio")
        ignored = [name for name in _VIRTIO_OPTIONS if values.get(name)]
        if ignored and model not in VIRTIO_MODELS:
            raise ValidationError(f"{ignored[0]} requires a virtio model, not {model}; remove it or change the model.")
        if values.get("direct") and (values.get("filter") or {}).get("name"):
            raise ValidationError(
                "filter requires a NIC on a network or bridge; remove it, or set 'network' or 'bridge'."
            )
        if values.get("security_groups") and has_value(values.get("filter")):
            raise ValidationError(
                "filter and security_groups are mutually exclusive; remove one with 'security_groups: []' or with an "
                "empty name of the filter."
            )
        if values.get("portgroup") and (values.get("bridge") or values.get("direct")):
            raise ValidationError("portgroup requires a network; remove it or set 'network'.")

    @classmethod
    def with_default_name(cls, position: int, name: str | None, device: DeviceSpec) -> DeviceSpec:
        """Return the NIC with its name, which defaults to the name of its connection, then to its MAC address."""
        default_name = _connection(device.fields) or device.fields.get("mac")
        if not (name or default_name):
            raise ValidationError(
                f"nics, entry {position + 1} does not identify a NIC; set 'network', 'bridge', 'direct', 'name', or "
                "'mac'."
            )
        return replace(device, name=str(name or default_name), has_alias=True)

    @classmethod
    def attachable(cls, live: Any, node: Any) -> bool:
        return cls.fields["model"].read(node) in _PCI_EXPRESS or has_pci_slots(live)

    @classmethod
    def live_fields(cls, node: Any, fields: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the requested fields that can be compared with a NIC of a running VM.

        If the connection only changes at the next boot, the options that depend on it are excluded. Limits of a port
        group are reported like those of the NIC, so requests to remove them are excluded too.
        """
        current = cls.read(node)
        is_moved = any(
            key in fields and not cls.fields[key].matches(current.get(key), fields[key]) for key in _CONNECTIONS
        )
        deferred = _CONNECTION_OPTIONS if is_moved and not is_on_linux_bridge(node) else ()
        inherited = ("bandwidth",) if current.get("portgroup") else ()
        excluded = {*deferred, *(name for name in inherited if not has_value(fields.get(name)))}
        return {name: value for name, value in fields.items() if name not in excluded}

    @classmethod
    def deferred_fields(cls, node: Any, desired: Any, libvirt_version: int) -> tuple[str, ...]:
        """Return the port group and the fields that go with it, if libvirt refuses to change it.

        Without its new port group, a NIC would be in the wrong VLAN of its new network.
        """
        stays_in_networks = _type_of(node) == _type_of(desired) == "network"
        is_changed = stays_in_networks and cls.portgroup.read(node) != cls.portgroup.read(desired)
        return _PORT_GROUP_OPTIONS if is_changed and libvirt_version >= _FIXED_PORT_GROUPS else ()

    @classmethod
    def remove_live_values(cls, node: Any, config: Any) -> None:
        """Remove inherited values from a live NIC that are not in the desired domain XML `config`.

        The live XML contains the type, bridge, VLAN, and bandwidth of the NIC's network. In an update, libvirt treats
        them as changes and rejects some of them.
        """
        if not node.xpath("source/@network"):
            return
        # A move to another network clears the source: the port, and the port group even if its name stays the same.
        is_moved = not node.xpath("source/@portid")
        node.set("type", "network")
        remove_all(node, "source/@*[name()!='network' and name()!='portgroup']")
        configured = next((nic for nic in cls.nodes(config) if mac_of(nic) == mac_of(node)), node)
        source = node.find("source")
        for group in (
            configured.xpath("source[@network=$name]/@portgroup", name=source.get("network")) if is_moved else ()
        ):
            source.set("portgroup", source.get("portgroup", group))
        for tag in ("vlan", "bandwidth"):
            if configured.find(tag) is None:
                remove_all(node, tag)

    @classmethod
    def new(cls, domain: Any, device: DeviceSpec) -> Any:
        """Return the element of a new NIC. Raise ValidationError if it has no connection.

        The MAC address is derived from the UUID of the VM and the name of the NIC, so that the persistent configuration
        and the running VM get the same address.
        """
        if not _connection(device.fields):
            raise ValidationError(f"NIC {device.name}: a connection is required; set 'network', 'bridge', or 'direct'.")
        fields = {"mac": mac_for(domain.findtext("uuid") or "", device.name), **device.fields}
        return super().new(domain, replace(device, fields=fields))

    @classmethod
    def change(cls, node: Any, device: DeviceSpec) -> list[PropertyChange]:
        """Update a NIC. Raise ValidationError if its model or connection does not support the requested options."""
        current = cls.read(node)
        connection = {} if _connection(device.fields) else {key: current[key] for key in _CONNECTIONS if key in current}
        model = {"model": current["model"]} if current.get("model") in _MODELS else {}
        filters: dict[str, Any] = {key: current[key] for key in ("filter", "security_groups") if key in current}
        is_secured = "security_groups" in {*current, *device.fields}
        cls.check({**connection, **model, **(filters if is_secured else {}), **device.fields})
        return cls.edit(node, device.fields)

    @classmethod
    def describe(cls, node: Any) -> str:
        """Return the connection, model, and MAC address."""
        values = cls.read(node)
        connections = [f"{key} {_connection(values)}" for key in _CONNECTIONS if values.get(key)]
        return ", ".join([*connections, *(f"{key} {values[key]}" for key in ("model", "mac") if key in values)])

    @classmethod
    def name_at(cls, node: Any) -> str:
        """Return the name in the alias, else the name of the connection, else the MAC address."""
        connections = {key: cls.fields[key].read(node) for key in _CONNECTIONS}
        return name_of(node, _connection(connections) or _name_by_mac(node))

    @classmethod
    def facts(cls, node: Any) -> dict[str, Any]:
        """Return the NIC in the format of the option, without options that its model does not support."""
        facts = super().facts(node)
        unsupported = _VIRTIO_OPTIONS if facts.get("model", "virtio") not in VIRTIO_MODELS else ()
        return {name: value for name, value in facts.items() if name not in unsupported}

    @classmethod
    def names(cls, nodes: Sequence[Any]) -> list[str]:
        """Return a unique name for each NIC."""
        names = [cls.name_at(node) for node in nodes]
        aliases = [alias(name) for name in names]
        for position, node in enumerate(nodes):
            if not NAME.fullmatch(names[position]) or aliases.count(aliases[position]) > 1:
                names[position] = _name_by_mac(node)
        # Duplicates are numbered: a, a-2, a-3.
        counts = [names[:position].count(name) for position, name in enumerate(names)]
        return [f"{name}-{count + 1}" if count else name for name, count in zip(names, counts)]

    @classmethod
    def device_facts(cls, domain: Any) -> Any:
        """Return the NICs in the format of the option, each with a unique name.

        A duplicate MAC address is omitted, because lists with duplicates are rejected.
        """
        nodes = cls.nodes(domain)
        facts = [{"name": name, **cls.facts(node)} for name, node in zip(cls.names(nodes), nodes)]
        for position, nic in enumerate(facts):
            if nic.get("mac") in [other.get("mac") for other in facts[:position]]:
                nic.pop("mac", None)
        return facts


def has_value(value: Any) -> bool:
    """Return whether a requested value sets anything. None removes a setting."""
    return any(map(has_value, value.values())) if isinstance(value, Mapping) else value is not None


def _connection(values: Mapping[str, Any]) -> str | None:
    """Return the name of the network, bridge, or host interface of a NIC, or None."""
    name = next((values[key] for key in _CONNECTIONS if values.get(key)), None)
    return name.get("device") if isinstance(name, Mapping) else name


def mac_for(uuid: str, name: str) -> str:
    """Return a stable MAC address in QEMU's range for a NIC, derived from the UUID of the VM and the NIC's name."""
    digest = hashlib.sha256(f"{uuid}/{name}".encode()).hexdigest()
    return ":".join(("52:54:00", digest[:2], digest[2:4], digest[4:6]))


def _name_by_mac(node: Any) -> str:
    return mac_of(node).replace(":", "-") or "nic"

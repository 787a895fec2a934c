# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""NICs of a VM: checks against the host, fixed IP addresses, and the network configuration for cloud-init.

libvirt does not store the fixed addresses of guests, so they are in the metadata of each VM, by MAC address. The
network of a NIC is read from the domain XML, because other programs can change it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_interface
from typing import TYPE_CHECKING, Any, NamedTuple

from ..._core.errors import ValidationError
from ..._core.libs import libvirt
from ..._network.virtual.addresses import addresses_in
from ..._xml.domain.devices.device import DeviceSpec, alias
from ..._xml.domain.devices.interface import Interface, mac_for, mac_of
from ..._xml.domain.metadata import read_metadata
from ..._xml.domain.nic_addresses import GUEST_OPTIONS
from ..._xml.xml import parse_xml

if TYPE_CHECKING:
    from .plan_context import PlanContext

# Options of a NIC that configure the guest.
_DEFAULT_ROUTES = {4: "0.0.0.0/0", 6: "::/0"}
# Metadata field of the fixed addresses.
FIXED_ADDRESSES = "fixed_addresses"

# Connection of a NIC: type and name, such as ("network", "default") or ("bridge", "br0").
Link = tuple[str, str]


def macs_of(domain: Any, nics: Sequence[DeviceSpec]) -> dict[str, str]:
    """Return the current or future MAC addresses of NICs, by name."""
    attached = Interface.match(Interface.nodes(domain), nics)
    current = {name: mac_of(node) for name, node in attached.items()}
    uuid = domain.findtext("uuid") or ""
    return {nic.name: nic.fields.get("mac") or current.get(nic.name) or mac_for(uuid, nic.name) for nic in nics}


def check_nics(vm: str, nics: Sequence[DeviceSpec], config: Any, context: PlanContext) -> None:
    """Raise an error if NICs use missing networks or devices, or the MAC address of another VM.

    `config` is the domain XML of the VM. Values that its NICs already have are not checked.
    """
    attached = Interface.match(Interface.nodes(config), nics)
    macs = macs_of(config, nics)
    for nic in nics:
        current = Interface.read(attached[nic.name]) if nic.name in attached else {}
        changed = {key: value for key, value in nic.fields.items() if current.get(key) != value}
        _check_connection(changed, context)
        if "mac" in changed or nic.name not in attached:
            _check_mac(vm, macs[nic.name], context)


def _check_mac(vm: str, mac: str, context: PlanContext) -> None:
    """Raise ValidationError if another VM has this MAC address."""
    owner = context.mac_owner(mac)
    if owner and owner != vm:
        raise ValidationError(
            f"VM '{vm}': MAC address {mac} is already used by VM '{owner}'; set another address, or remove it."
        )


def _check_connection(changed: Mapping[str, Any], context: PlanContext) -> None:
    """Raise NotFoundError if a network, bridge, device, or network filter does not exist."""
    if changed.get("network"):
        context.check_network(changed["network"])
    for name in (changed.get("bridge"), changed.get("direct", {}).get("device")):
        if name:
            context.check_interface(name)
    if changed.get("filter", {}).get("name"):
        context.check_filter(changed["filter"]["name"])


def has_addresses(nics: Sequence[DeviceSpec]) -> bool:
    """Return whether any NIC has options that configure the addresses of the guest."""
    return any(option in nic.extra for nic in nics for option in GUEST_OPTIONS)


def guest_network(domain: Any, nics: Sequence[DeviceSpec]) -> dict[str, Any] | None:
    """Return the configuration of cloud-init for a domain with these NICs, or None if none of them has addresses.

    Source: https://cloudinit.readthedocs.io/en/latest/reference/network-config-format-v2.html.

    A guest with a network configuration does not configure other interfaces. Therefore, it contains all NICs, and those
    without addresses use DHCP.
    """
    return network_config(domain, nics) if has_addresses(nics) else None


def network_config(domain: Any, nics: Sequence[DeviceSpec]) -> dict[str, Any]:
    """Return the configuration of cloud-init for these NICs, also if all of them use DHCP."""
    macs = macs_of(domain, nics)
    return {"version": 2, "ethernets": {alias(nic.name)[3:]: _ethernet(nic.extra, macs[nic.name]) for nic in nics}}


def _ethernet(options: Mapping[str, Any], mac: str) -> dict[str, Any]:
    interfaces = [ip_interface(address) for address in options.get("ip", ())]
    has_ipv4 = any(interface.version == 4 for interface in interfaces)
    ethernet: dict[str, Any] = {"match": {"macaddress": mac}, "dhcp4": options.get("dhcp", not has_ipv4)}
    routes = [_route(ip_address(gateway), interfaces) for gateway in options.get("gateway", ())]
    nameservers = {"addresses": list(options["dns"])} if options.get("dns") else None
    settings = {"addresses": list(options.get("ip", ())), "routes": routes, "nameservers": nameservers}
    return {**ethernet, **{key: value for key, value in settings.items() if value}}


def _route(gateway: IPv4Address | IPv6Address, interfaces: Sequence[Any]) -> dict[str, Any]:
    """Return the default route. A gateway outside of the networks of the NIC is marked as on-link."""
    route = {"to": _DEFAULT_ROUTES[gateway.version], "via": str(gateway)}
    is_local = gateway.is_link_local or any(gateway in interface.network for interface in interfaces)
    return route if is_local else {**route, "on-link": True}


class FixedAddress(NamedTuple):
    """A fixed IP address with the MAC address, connection, and network segment (port group and VLANs) of its NIC."""

    ip: str
    mac: str
    link: Link
    segment: str


def fixed_record(domain: Any, nics: Sequence[DeviceSpec]) -> list[dict[str, str]] | None:
    """Return the metadata for the fixed addresses of NICs, or None if there are none.

    If no NIC in the specification has addresses, the current addresses in the metadata are kept.
    """
    macs = macs_of(domain, nics)
    if has_addresses(nics):
        pairs = [(macs[nic.name], address.partition("/")[0]) for nic in nics for address in nic.extra.get("ip", ())]
        return [{"mac": mac, "ip": ip} for mac, ip in pairs] or None
    attached = Interface.match(Interface.nodes(domain), nics)
    new_macs = {mac_of(node): macs[name] for name, node in attached.items()}
    kept = [entry for entry in read_metadata(domain).get(FIXED_ADDRESSES, ()) if entry.get("mac") in new_macs]
    return [{**entry, "mac": new_macs[entry["mac"]]} for entry in kept] or None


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


def check_fixed(vm: str, before: Any, after: Any, context: PlanContext) -> None:
    """Raise ValidationError if a new fixed address of a VM is already in use.

    `before` and `after` are the current and the desired domain XML; `before` is None for a new VM. The addresses are
    then assigned to the VM, so that conflicts with other VMs of this run are detected.
    """
    current = read_fixed(before) if before is not None else set()
    desired = read_fixed(after)
    if desired != current:
        context.addresses().assign(vm, desired, desired - current)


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

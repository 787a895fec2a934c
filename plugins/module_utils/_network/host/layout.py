# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the interfaces that a host needs for its logical networks. This module does not access the host."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_address, ip_interface

from ..._core.arguments import suggestion
from ..._core.errors import ValidationError
from .interfaces import (
    BOND,
    BRIDGE,
    DEFAULT_ROUTES,
    NETWORKD,
    OVS,
    OVS_PORT,
    VLAN,
    VXLAN,
    Interface,
    Interfaces,
    IpConfig,
    ports_of,
)
from .spec import MAX_NAME, Entry, HostNetworkSpec, addresses_of, has_libvirt_network, overlaps

_DEFAULT_MTU = 1500
# Size of the headers of VXLAN in bytes, by IP version.
_VXLAN_OVERHEAD = {4: 50, 6: 70}


def _existing_interfaces(saved: Interfaces, live: Interfaces) -> Interfaces:
    """Return the interfaces as they would be without the changes of the collection."""
    existing = {name: interface for name, interface in live.items() if name not in saved}
    for name, interface in saved.items():
        if interface.original and name in live:
            now = live[name] if interface.keeps_config else interface.original
            mtu = now.mtu if interface.mtu == interface.original.mtu else interface.original.mtu
            existing[name] = replace(
                interface.original, mtu=mtu, ip=now.ip, service=now.service, file=now.file, obstacles=now.obstacles
            )
    return existing


class Layout:
    """The desired interfaces of a host. The constructor raises ValidationError if the host cannot have them."""

    def __init__(self, spec: HostNetworkSpec, saved: Interfaces, live: Interfaces) -> None:
        self.spec, self.existing = spec, _existing_interfaces(saved, live)
        # If a NIC in use disappears, that is an error even for a network that is not required.
        self._known = {*self.existing, *saved}
        # All interfaces that the networks use, including those that stay as they are.
        self.interfaces: dict[str, Interface] = {}
        # For each network, the interface that has the address of the host, if there is one.
        self.endpoints: dict[str, Interface] = {}
        for uplink in sorted(spec.uplinks.values(), key=lambda uplink: uplink["type"] != BOND):
            if self._is_available(uplink["name"]) or not self._is_optional(uplink["name"]):
                self._add_uplink(uplink)
        for network in sorted(spec.networks.values(), key=lambda network: "vxlan" in network):
            uplink = spec.networks[network["uplink"]]["uplink"] if "vxlan" in network else network["uplink"]
            if network["required"] or self._is_available(uplink):
                self.endpoints[network["name"]] = self._add_network(network)
        self._assign_addresses()
        self._assign_mtus()

    def managed(self) -> Interfaces:
        """Return the interfaces that need a configuration."""
        parents = {interface.parent for interface in self.interfaces.values() if interface.type != OVS_PORT}
        managed = {}
        for name, interface in sorted(self.interfaces.items()):
            if not interface.keeps_config:
                managed[name] = interface
            elif name in parents or interface.mtu != self.existing[name].mtu:
                managed[name] = _extended(interface, self.existing[name])
        return managed

    def lower(self, interface: Interface) -> Iterator[Interface]:
        """Yield an interface, and those that carry its frames, down to the NICs or to a tunnel."""
        yield interface
        parent = [interface.parent] if interface.is_created_as(VLAN, OVS_PORT) else []
        for name in parent + ports_of(interface.name, self.interfaces):
            yield from self.lower(self.interfaces[name])

    def _is_available(self, name: str) -> bool:
        uplink = self.spec.uplinks.get(name)
        return all(map(self._is_available, uplink["ports"])) if uplink else name in self._known

    def _is_optional(self, name: str) -> bool:
        """Return True if only networks that are not required use an uplink."""
        users = [not network["required"] for network in self.spec.networks.values() if network["uplink"] == name]
        users += [self._is_optional(other) for other, uplink in self.spec.uplinks.items() if name in uplink["ports"]]
        return bool(users) and all(users)

    def _create(self, label: str, interface: Interface) -> Interface:
        name = interface.name
        if name in self.interfaces and name not in self.existing:
            raise ValidationError(f"{label}: another network or uplink needs the interface name '{name}'; change one.")
        if name in self.existing:
            raise ValidationError(
                f"{label}: the host already has an interface '{name}'; choose another name, or use it as it is, with "
                f"'uplink: {name}' in a network."
            )
        self.interfaces[name] = interface
        return interface

    def _use(self, label: str, name: str) -> Interface:
        """Return an interface of the layout, or adopt one of the host."""
        if name in self.interfaces:
            return self.interfaces[name]
        if name not in self.existing:
            free = [other.name for other in self.existing.values() if not other.master and other.name != "lo"]
            hint = suggestion(name, sorted({*free, *self.spec.uplinks})[:12])
            raise ValidationError(f"{label}: {self.spec.host} has no interface or uplink '{name}'; {hint}")
        original = self.existing[name]
        if original.master:
            raise ValidationError(f"{label}: {name} is a port of {original.master}; use that as the uplink.")
        self.interfaces[name] = Interface(name, original.type, original.mtu, original.mac, original=original)
        return self.interfaces[name]

    def _add_uplink(self, uplink: Entry) -> None:
        label = f"Uplink '{uplink['name']}'"
        settings = {
            BOND: {"mode": uplink.get("mode", "active-backup")},
            BRIDGE: {"vlan_filtering": 1},
            OVS: {"datapath": uplink.get("datapath", "system")},
        }[uplink["type"]]
        interface = self._create(label, Interface(uplink["name"], uplink["type"], settings=settings))
        ports = [self._use(label, port) for port in uplink["ports"]]
        _attach(label, interface, ports)
        interface.mtu = max(port.mtu for port in ports)

    def _add_network(self, network: Entry) -> Interface:
        label = f"Network '{network['name']}'"
        link = self._add_vxlan(label, network) if "vxlan" in network else self._use(label, network["uplink"])
        if "vlan" in network:
            link = self._add_vlan(label, link, network["vlan"])
        for name, endpoint in self.endpoints.items():
            if endpoint.name in (link.name, link.master):
                raise ValidationError(f"{label}: {link.name} belongs to network '{name}'; choose another uplink.")
        if "display" in network["roles"] and link.type == OVS_PORT:
            raise ValidationError(f"{label}: the role display does not support VLANs of Open vSwitch; remove it.")
        if has_libvirt_network(network) and link.type not in (BRIDGE, OVS, OVS_PORT):
            link = self._add_bridge(label, network.get("bridge", f"br-{network['name']}"), link)
        elif network.get("bridge", link.name) != link.name:
            raise ValidationError(f"{label} needs no bridge of its own, because it uses {link.name}; remove 'bridge'.")
        link.mtu = network.get("mtu", link.mtu)
        return link

    def _add_bridge(self, label: str, name: str, port: Interface) -> Interface:
        if len(name) > MAX_NAME:
            raise ValidationError(
                f"{label}: {name} is too long; set 'bridge' to a name of up to {MAX_NAME} characters."
            )
        bridge = self._create(label, Interface(name, BRIDGE, port.mtu, settings={"vlan_filtering": ""}))
        _attach(label, bridge, [port])
        if port.is_created_as(VLAN, VXLAN):
            port.mtu = 0
        return bridge

    def _add_vlan(self, label: str, parent: Interface, vlan: int) -> Interface:
        if parent.is_created_as(BRIDGE):
            if vlan == 1:
                raise ValidationError(f"{label}: VLAN 1 is the untagged VLAN of {parent.name}; remove 'vlan'.")
            for name in (parent.name, *ports_of(parent.name, self.interfaces)):
                self.interfaces[name].vlans = sorted([*self.interfaces[name].vlans, vlan])
        for other in self.existing.values():
            if (other.type, other.parent, other.settings.get("id")) == (VLAN, parent.name, vlan):
                return self._use(label, other.name)
        # The end of a long name, such as enp129s0f1np1, distinguishes the NICs.
        name, kind = f"{parent.name}.{vlan}"[-MAX_NAME:].lstrip(".-"), OVS_PORT if parent.type == OVS else VLAN
        return self._create(label, Interface(name, kind, _DEFAULT_MTU, parent=parent.name, settings={"id": vlan}))

    def _add_vxlan(self, label: str, network: Entry) -> Interface:
        vxlan, underlay = network["vxlan"], self.spec.networks[network["uplink"]]
        self._use(label, underlay["uplink"])
        parent = self.endpoints[underlay["name"]]
        hosts = {host: ip_interface(ip).ip for host in underlay["addresses"] for ip in addresses_of(underlay, host)[:1]}
        local, group = hosts[self.spec.host], vxlan.get("group", "") and ip_address(vxlan["group"])
        peers = set() if group else {*hosts.values(), *map(ip_address, vxlan.get("peers", ()))} - {local}
        if any(address.version != local.version for address in (*peers, group or local)):
            raise ValidationError(f"{label}: the tunnel mixes IPv4 and IPv6; use addresses like {local}.")
        largest = parent.mtu - _VXLAN_OVERHEAD[local.version]
        if network.get("mtu", 1280) > largest:
            raise ValidationError(
                f"{label}: the tunnel supports an mtu of up to {largest}; increase the mtu of '{underlay['name']}'."
            )
        settings = {"id": vxlan["id"], "local": str(local), "group": str(group), "port": vxlan["port"]}
        tunnel = Interface(f"vxlan{vxlan['id']}", VXLAN, min(largest, _DEFAULT_MTU), parent=parent.name)
        return self._create(label, replace(tunnel, settings=settings, peers=sorted(map(str, peers))))

    def _assign_addresses(self) -> None:
        """Move the IP configuration of existing interfaces to its new place, and apply the options of the networks."""
        adopted = [(self.interfaces[name], old) for name, old in self.existing.items() if name in self.interfaces]
        for interface, original in adopted:
            target = self._address_target(interface, original)
            if target.ip and original.ip:
                raise ValidationError(
                    f"Interface '{original.name}': its addresses cannot move to {target.name}, which gets those of "
                    "another port; remove the addresses of one port."
                )
            target.ip = original.ip or target.ip
        for name, endpoint in self.endpoints.items():
            endpoint.ip = _configured(self.spec.networks[name], self.spec.host, endpoint.ip)
        # Addresses that no service has configured would be lost at the next boot.
        listed = [self.endpoints[n].name for n in self.endpoints if addresses_of(self.spec.networks[n], self.spec.host)]
        for interface, original in adopted:
            is_persistent = bool(original.service) or interface.name not in listed
            is_unchanged = interface.ip == original.ip or not (interface.ip or original.ip)
            interface.keeps_config = is_persistent and is_unchanged and not interface.master

    def _address_target(self, interface: Interface, original: Interface) -> Interface:
        """Return the network above an interface that has the same subnet, or else its bond or bridge."""
        for name, endpoint in self.endpoints.items():
            addresses = addresses_of(self.spec.networks[name], self.spec.host)
            if overlaps(addresses, original.ip.addresses) and interface in self.lower(endpoint):
                return endpoint
        while interface.master:
            interface = self.interfaces[interface.master]
        return interface

    def _assign_mtus(self) -> None:
        """Raise the MTU of lower interfaces. It is an error if that would change the MTU of another network."""
        fixed = {endpoint.name for endpoint in self.endpoints.values()}
        for upper in self.interfaces.values():
            for lower in self.lower(upper):
                if lower.mtu < upper.mtu and (lower.ip or lower.name in fixed):
                    raise ValidationError(
                        f"Interface '{upper.name}' needs mtu {upper.mtu}, but the network without a VLAN on "
                        f"{lower.name} has {lower.mtu}; list that network with mtu {upper.mtu}, or give it a VLAN."
                    )
                lower.mtu = max(lower.mtu, upper.mtu)
        for port in self.interfaces.values():
            if port.master and self.interfaces[port.master].type == BOND:
                port.mtu = self.interfaces[port.master].mtu


def _extended(interface: Interface, original: Interface) -> Interface:
    """Return an existing interface that gets VLANs or another MTU. A file for several NICs cannot be extended."""
    if original.service == NETWORKD and not original.file:
        return replace(interface, keeps_config=False)
    return replace(interface, ip=IpConfig(), original=replace(original, ip=IpConfig(), obstacles=[]))


def _attach(label: str, master: Interface, ports: list[Interface]) -> None:
    for port in ports:
        if port.type in (BRIDGE, OVS):
            raise ValidationError(f"{label}: {port.name} is a bridge and cannot be a port; use it as an uplink.")
        port.master = master.name
    # DHCP servers, switches, and neighbors know the MAC address of the NIC.
    master.mac = next((port for port in ports if port.original and port.original.ip), ports[0]).mac


def _configured(network: Entry, host: str, adopted: IpConfig) -> IpConfig:
    """Return an IP configuration in which the options of a network replace the adopted values."""
    label, ip, addresses = f"Network '{network['name']}'", adopted, addresses_of(network, host)
    if addresses and set(addresses) != set(ip.addresses):
        # Addresses of the other IP version are kept.
        versions = {ip_interface(address).version for address in addresses}
        addresses += [address for address in ip.addresses if ip_interface(address).version not in versions]
        routes = [route for route in ip.routes if _is_usable(route, addresses)]
        ip = replace(ip, addresses=addresses, routes=routes, dhcp=ip.dhcp and 4 not in versions)
        _check_losses(label, network, adopted, ip)
    if not ip and set(network["roles"]) - {"vm"}:
        raise ValidationError(f"{label}: {host} has no address; add it to 'addresses'.")
    if ip and "gateway" in network:
        ip = replace(ip, routes=_with_gateways(label, ip, network["gateway"]))
    return replace(ip, dns=network.get("dns", ip.dns)) if ip else ip


def _check_losses(label: str, network: Entry, adopted: IpConfig, ip: IpConfig) -> None:
    """Raise ValidationError if new addresses lose the default route. A nearby control node would confirm that."""
    if adopted.dhcp and not ip.dhcp and not {"gateway", "dns"} <= set(network):
        raise ValidationError(f"{label}: the address replaces DHCP; also set gateway and dns, or [] for none.")
    lost = {route["to"] for route in adopted.routes if route not in ip.routes}
    if lost & set(DEFAULT_ROUTES.values()) and "gateway" not in network:
        raise ValidationError(f"{label}: the default route needs the old address; set gateway, or [] for none.")


def _is_usable(route: Entry, addresses: list[str]) -> bool:
    if "from" in route and not any(address.startswith(f"{route['from']}/") for address in addresses):
        return False
    is_direct = "via" not in route or "on-link" in route or ip_address(route["via"]).is_link_local
    return is_direct or overlaps([route["via"]], addresses)


def _with_gateways(label: str, ip: IpConfig, texts: list[str]) -> list[dict[str, str]]:
    """Return the routes with these default gateways. An empty list removes the default routes of both IP versions."""
    gateways = {DEFAULT_ROUTES[gateway.version]: str(gateway) for gateway in map(ip_address, texts)}
    replaced = gateways or dict.fromkeys(DEFAULT_ROUTES.values(), "")
    routes = [route for route in ip.routes if route["to"] not in replaced or route.get("via") == replaced[route["to"]]]
    for destination, gateway in gateways.items():
        if not any(route["to"] == destination for route in routes):
            routes.append({"to": destination, "via": gateway})
            if not _is_usable(routes[-1], ip.addresses):
                raise ValidationError(f"{label}: gateway {gateway} is not in the subnet of the host; correct it.")
    return routes

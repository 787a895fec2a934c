# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""NICs of a VM: checks against the host, fixed IP addresses, and the network configuration for cloud-init."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_interface
from typing import Any

from ..._core.errors import ValidationError
from ..._domain.devices.device import DeviceSpec, alias
from ..._domain.devices.interface import Interface, mac_for, mac_of
from ..._domain.metadata import read_metadata
from ..._domain.nic_addresses import GUEST_OPTIONS
from ..context.fixed_addresses import FIXED_ADDRESSES, read_fixed
from ..context.plan_context import PlanContext

_DEFAULT_ROUTES = {4: "0.0.0.0/0", 6: "::/0"}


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


def check_fixed(vm: str, before: Any, after: Any, context: PlanContext) -> None:
    """Raise ValidationError if a new fixed address of a VM is already in use.

    `before` and `after` are the current and the desired domain XML; `before` is None for a new VM. The addresses are
    then assigned to the VM, so that conflicts with other VMs of this run are detected.
    """
    current = read_fixed(before) if before is not None else set()
    desired = read_fixed(after)
    if desired != current:
        context.addresses().assign(vm, desired, desired - current)

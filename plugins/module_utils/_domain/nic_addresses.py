# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Static IP configuration of the NICs in the guest. It is applied by cloud-init and is not part of the domain XML."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from ipaddress import IPv4Interface, IPv6Interface, ip_address, ip_interface
from typing import Any, Union

from .._core.errors import ValidationError
from .._core.options import option

Address = Union[IPv4Interface, IPv6Interface]

GUEST_OPTIONS = ("ip", "gateway", "dns", "dhcp")

# Options in the documentation format of Ansible.
STATIC_ADDRESSES: dict[str, Any] = {
    "ip": option(
        "Static IP addresses of the NIC with prefix length, such as V(192.0.2.5/24) and V(2001:db8::5/64).\n"
        "They are applied by cloud-init and have no effect in guests without it.\n"
        "Module results do not include this option, because it is not part of the domain XML of libvirt.\n"
        "The run fails if another VM on the same network or bridge of the host has the address, if the host itself has "
        "it in the network, or if the DHCP server of the network reserves it for another MAC address. A VM keeps its "
        "addresses until the option is changed or the VM is deleted. An empty list removes them.",
        "list",
        elements="str",
    ),
    "gateway": option(
        "Default gateway. At most one for IPv4 and one for IPv6. It must be in the subnet of an address in "
        "O(nics[].ip), unless the prefix length of the address is 32 or 128.",
        "list",
        elements="str",
    ),
    "dns": option("IP addresses of the DNS servers.", "list", elements="str"),
    "dhcp": option("Use DHCP for IPv4. Defaults to V(true) unless O(nics[].ip) contains an IPv4 address.", "bool"),
}


def static_addresses(nic: str, params: Mapping[str, Any]) -> dict[str, Any]:
    """Return the normalized IP configuration of a NIC, without the options that are not set.

    Raise ValidationError if a guest could not use it.
    """
    options = {name: params[name] for name in GUEST_OPTIONS if params.get(name) is not None}
    addresses = [_nic_address(nic, text) for text in _unique(nic, "ip", options.get("ip", ()))]
    gateways = [_ip_address(nic, "gateway", text) for text in _unique(nic, "gateway", options.get("gateway", ()))]
    _check_gateways(nic, gateways, addresses)
    normalized = {
        "ip": [address.with_prefixlen for address in addresses],
        "gateway": gateways,
        "dns": [_ip_address(nic, "dns", text) for text in _unique(nic, "dns", options.get("dns", ()))],
        "dhcp": options.get("dhcp"),
    }
    return {name: normalized[name] for name in options}


def _unique(nic: str, option: str, values: Sequence[Any]) -> list[str]:
    texts = [str(value).strip() for value in values]
    duplicate = next((text for text in texts if texts.count(text) > 1), None)
    if duplicate is not None:
        raise ValidationError(f"NIC {nic}: duplicate value '{duplicate}' in '{option}'.")
    return texts


def _nic_address(nic: str, text: str) -> Address:
    try:
        address = ip_interface(text)
    except ValueError:
        address = None
    if address is None or "/" not in text:
        raise ValidationError(
            f"NIC {nic}: ip '{text[:60]}' is not an IP address with prefix length, such as 192.0.2.5/24."
        )
    if not _is_host_address(address):
        raise ValidationError(f"NIC {nic}: ip '{text}' is not a host address and cannot be assigned to a NIC.")
    return address


def _is_host_address(address: Address) -> bool:
    """Return False for network, broadcast, multicast, unspecified, and loopback addresses."""
    network = address.network
    reserved = (network.network_address, network.broadcast_address)
    if address.version == 4 and network.prefixlen < 31 and address.ip in reserved:
        return False
    return not (address.is_multicast or address.is_unspecified or address.is_loopback)


def _ip_address(nic: str, option: str, text: str) -> str:
    try:
        return str(ip_address(text))
    except ValueError as error:
        raise ValidationError(f"NIC {nic}: {option} '{text[:60]}' is not an IP address, such as 192.0.2.1.") from error


def _check_gateways(nic: str, gateways: Sequence[str], addresses: Sequence[Address]) -> None:
    """Raise ValidationError for an unreachable gateway, and for a second gateway of an IP version."""
    versions: list[int] = []
    for text in gateways:
        gateway = ip_address(text)
        candidates = [address for address in addresses if address.version == gateway.version]
        if gateway.version in versions:
            raise ValidationError(f"NIC {nic}: only one gateway for IPv{gateway.version} is supported.")
        versions.append(gateway.version)
        if any(gateway == address.ip for address in candidates):
            raise ValidationError(f"NIC {nic}: gateway {gateway} is an address of the NIC itself.")
        single_host = any(address.network.num_addresses == 1 for address in candidates)
        link_local = bool(candidates) and gateway.is_link_local
        if not (single_host or link_local or any(gateway in address.network for address in candidates)):
            raise ValidationError(
                f"NIC {nic}: gateway {gateway} is not in the subnet of any of its addresses; correct 'gateway' or 'ip'."
            )

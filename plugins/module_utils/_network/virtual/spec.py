# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of a network, and their validation and normalization."""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import ValidationError
from ..._core.names import check_name
from ..._core.options import argument
from ..._domain.custom_xml import EXTRA_XML, CustomXml
from ..._xml.field_types import Mac, PatternText
from ..._xml.fields import PropertyChange
from .addresses import ip_text, is_host_address
from .definition import Definition, dns_name
from .entries import HOST, NAME, RANGE, Entry, dhcp_host, dhcp_range, dns_host, merged

STATES = ("present", "active", "inactive", "absent")

_RANGE = {"start": {"type": "str", "required": True}, "end": {"type": "str", "required": True}}
_HOST = {
    "mac": {"type": "str"},
    "id": {"type": "str"},
    "name": {"type": "str"},
    "ip": {"type": "str", "required": True},
}
_NAME = {
    "ip": {"type": "str", "required": True},
    "names": {"type": "list", "elements": "str", "required": True},
}


def _list_of(options: dict[str, Any]) -> dict[str, Any]:
    return {"type": "list", "elements": "dict", "options": options}


def network_options() -> dict[str, Any]:
    """Return the options of a network as an Ansible argument spec."""
    dhcp = {"ranges": _list_of(_RANGE), "hosts": _list_of(_HOST)}
    ip = {"address": {"type": "str", "required": True}, "dhcp": {"type": "dict", "options": dhcp}}
    dns = {"forwarders": {"type": "list", "elements": "str"}, "hosts": _list_of(_NAME)}
    return {
        "name": {"type": "str", "required": True},
        **{name: option for name, option in Definition.options().items() if name != "forwarders"},
        "ip": _list_of(ip),
        "dns": {"type": "dict", "options": dns},
        "state": {"type": "str", "choices": list(STATES), "default": "active"},
        "autostart": {"type": "bool"},
        "extra_xml": argument(EXTRA_XML),
        "apply": {"type": "str", "choices": ["live", "next_boot", "restart"], "default": "live"},
    }


@dataclass(frozen=True)
class NetworkSpec:
    """The desired state of a network. Properties that are None or missing are not changed."""

    name: str
    definition: Mapping[str, Any] = field(default_factory=dict)
    entries: Sequence[Entry] = ()
    # The sections of entries that are managed, with the address for DHCP or "" for DNS. All others stay unchanged.
    managed: frozenset[tuple[str, str]] = frozenset()
    state: str = "active"
    autostart: bool | None = None
    custom: CustomXml | None = None
    apply: str = "live"

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> NetworkSpec:
        """Return the spec for module options. Raise ValidationError, which names the network, if they are invalid."""
        name = check_name("Network", params["name"])
        try:
            return _spec(name, params)
        except ValidationError as error:
            raise ValidationError(f"Network '{name}': {error}") from error

    def edit(self, config: Any) -> list[PropertyChange]:
        """Set the properties and the custom XML in a `<network>` element, and return the changes."""
        return Definition.edit(config, self.definition) + (self.custom.edit(config) if self.custom else [])


def _spec(name: str, params: Mapping[str, Any]) -> NetworkSpec:
    dns = params.get("dns") or {}
    definition = Definition.normalize({**params, "ip": None, "forwarders": dns.get("forwarders")})
    if definition.get("device") and definition.get("devices"):
        raise ValidationError("device and devices are mutually exclusive; set only one.")
    entries: list[Entry] = []
    managed: set[tuple[str, str]] = set()
    if params.get("ip") is not None:
        addresses = [_interface(entry["address"]) for entry in params["ip"]]
        _check_overlap(addresses)
        definition["ip"] = tuple(sorted(str(address) for address in addresses)) or None
        for address, entry in zip(addresses, params["ip"]):
            _add_dhcp(address, entry.get("dhcp") or {}, entries, managed)
    if dns.get("hosts") is not None:
        managed.add((NAME, ""))
        entries += merged(_dns_host(host) for host in dns["hosts"])
    _check_unique(entries)
    _check_dhcp_subnets(entries)
    _check_ranges(entries)
    return NetworkSpec(
        name,
        definition,
        tuple(entries),
        frozenset(managed),
        params.get("state") or "active",
        params.get("autostart"),
        CustomXml.from_params(params),
        params.get("apply") or "live",
    )


Interface = Any  # IPv4Interface or IPv6Interface, which have no common public base class


def _interface(text: str) -> Interface:
    try:
        if "/" not in text:
            raise ValueError(text)
        interface = ipaddress.ip_interface(text)
    except ValueError as error:
        raise ValidationError(
            f"address '{text}' is invalid or has no prefix; use the address of the host, such as 192.0.2.1/24."
        ) from error
    network = interface.network
    if any(network.version == special.version and network.overlaps(special) for special in _RESERVED):
        raise ValidationError(
            f"address '{text}': its subnet contains loopback, multicast or other reserved addresses; use one such as "
            "192.168.150.1/24."
        )
    if not is_host_address(interface.ip, network):
        raise ValidationError(
            f"address '{text}' is not a host address; use the address of the host in this subnet, such as {network[1]}."
        )
    return interface


# Subnets that are not valid for interfaces: "this" host, loopback, multicast, and reserved addresses.
_RESERVED = tuple(map(ipaddress.ip_network, ("0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3", "::/127", "ff00::/8")))


def _check_overlap(addresses: Sequence[Interface]) -> None:
    for position, one in enumerate(addresses):
        for other in addresses[:position]:
            if one.version == other.version and one.network.overlaps(other.network):
                raise ValidationError(f"the subnets of {other} and {one} overlap; choose another subnet.")


def _add_dhcp(address: Interface, dhcp: Mapping[str, Any], entries: list[Entry], managed: set[tuple[str, str]]) -> None:
    if dhcp.get("ranges") is not None:
        managed.add((RANGE, str(address)))
        entries += [_range(address, entry) for entry in dhcp["ranges"]]
    if dhcp.get("hosts") is not None:
        managed.add((HOST, str(address)))
        entries += [_host(address, entry) for entry in dhcp["hosts"]]


def _host_address(address: Interface, option: str, text: Any) -> str:
    ip = ip_text(option, text)
    if not is_host_address(ipaddress.ip_address(ip), address.network):
        raise ValidationError(
            f"{option} {ip} is not a host address in {address.network}; choose an address of this subnet."
        )
    return ip


def _range(address: Interface, entry: Mapping[str, Any]) -> Entry:
    start, end = (_host_address(address, f"DHCP range {side}", entry[side]) for side in ("start", "end"))
    if int(ipaddress.ip_address(start)) > int(ipaddress.ip_address(end)):
        raise ValidationError(f"DHCP range {start} to {end} ends before it starts; swap start and end.")
    if int(ipaddress.ip_address(end)) - int(ipaddress.ip_address(start)) > 0xFFFF:
        raise ValidationError(f"DHCP range {start} to {end} is too large; use at most 65536 addresses.")
    if address.version == 6 and address.network.prefixlen < 64:
        raise ValidationError(f"DHCPv6 is not supported in {address.network}; use a prefix of 64 or more.")
    return dhcp_range(str(address), start, end)


def _host(address: Interface, entry: Mapping[str, Any]) -> Entry:
    label, name = f"DHCP host {entry['ip']}", entry.get("name")
    key, unsupported = ("mac", "id") if address.version == 4 else ("id", "mac")
    if entry.get(unsupported):
        raise ValidationError(f"{label}: {unsupported} is not supported with IPv{address.version}; use {key} or name.")
    if not entry.get(key) and not name:
        raise ValidationError(f"{label}: {key} or name is required to identify the guest; set one of them.")
    if name and not dns_name(f"{label}: name", name)[0].isalnum():
        raise ValidationError(f"{label}: name '{name}' is invalid; begin it with a letter.")
    mac = _MAC.normalize(entry["mac"]) if entry.get("mac") else None
    duid = _DUID.normalize(entry["id"]) if entry.get("id") else None
    return dhcp_host(str(address), _host_address(address, "DHCP host", entry["ip"]), mac, name, duid)


_MAC = Mac("@mac")
_MAC.name = "mac"
_DUID = PatternText("@id", "", "[0-9a-fA-F]{1,2}(:[0-9a-fA-F]{1,2}){3,}", "00:03:00:01:52:54:00:12:34:56")
_DUID.name = "id"


def _dns_host(entry: Mapping[str, Any]) -> Entry:
    if not entry["names"]:
        raise ValidationError(f"DNS host {entry['ip']}: names is empty; add a name, or remove the host.")
    return dns_host(ip_text("DNS host", entry["ip"]), tuple(dns_name("DNS host", name) for name in entry["names"]))


def _check_unique(entries: Sequence[Entry]) -> None:
    seen = set()
    for entry in entries:
        addresses = [(entry.section, value) for name, value in entry.values if name == "ip"]
        for key in [entry.identity, *addresses]:
            if key in seen:
                raise ValidationError(
                    f"{entry} conflicts with another {entry.section} in the list; remove or change one of them."
                )
        seen.update([entry.identity, *addresses])


def _check_ranges(entries: Sequence[Entry]) -> None:
    """Raise ValidationError if DHCP ranges overlap."""
    ranges = [[ipaddress.ip_address(ip) for _side, ip in entry.values] for entry in entries if entry.section == RANGE]
    ranges.sort(key=lambda ends: (ends[0].version, int(ends[0])))
    for (_start, end), (start, last) in zip(ranges, ranges[1:]):
        if end.version == start.version and int(start) <= int(end):
            raise ValidationError(
                f"DHCP range {start} to {last} overlaps the range that ends at {end}; change one of them."
            )


def _check_dhcp_subnets(entries: Sequence[Entry]) -> None:
    """Raise ValidationError if there are DHCP entries for several addresses of one family. libvirt rejects them."""
    for family, separator in (("IPv4", "."), ("IPv6", ":")):
        addresses = sorted({entry.address for entry in entries if separator in entry.address})
        if len(addresses) > 1:
            raise ValidationError(
                f"DHCP is set for {' and '.join(addresses)}, but libvirt supports it for only one {family} subnet; "
                "choose one of them."
            )

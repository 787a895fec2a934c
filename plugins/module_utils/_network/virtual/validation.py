# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate networks: options that depend on the mode, and conflicts with other networks and interfaces."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain
from typing import Any

from ..._core.errors import ValidationError
from .addresses import addresses_in
from .definition import LINUX_BRIDGE, OWN_BRIDGE, PCI_ADDRESS, Definition, bridge_of, own_bridge
from .entries import HOST, NAME, Entry
from .host_interfaces import HostInterfaces
from .state import NetworkState

# The modes that support an option.
_SUPPORTED = {
    **dict.fromkeys(("domain", "dns", "ip", "mtu", "routes"), OWN_BRIDGE),
    **dict.fromkeys(("bridge", "bandwidth"), (*LINUX_BRIDGE, "ovs")),
    "device": ("nat", "route", "hostdev"),
    "devices": ("macvtap", "hostdev"),
    "macvtap_mode": ("macvtap",),
    "nat_ipv6": ("nat",),
    "port_isolation": LINUX_BRIDGE,
    "vlan": ("bridge", "ovs", "macvtap", "hostdev"),
}
_DEVICE = ("device or devices", "forward/interface | forward/address | forward/pf")
# The option that a mode requires, and its location in XML.
_REQUIRED = {
    **dict.fromkeys(("nat", "route"), ("ip", "ip")),
    **dict.fromkeys(("bridge", "ovs"), ("bridge", "bridge/@name")),
    **dict.fromkeys(("macvtap", "hostdev"), _DEVICE),
}
_MIN_IPV6_MTU = 1280


def check_definition(name: str, config: Any, desired: Mapping[str, Any], entries: Sequence[Entry] = ()) -> None:
    """Raise ValidationError if the options of a network do not fit together. `config` is its future XML."""
    # Options that do not fit the mode may be missing in the XML.
    requested = {key: value for key, value in desired.items() if key not in ("vlan", "bandwidth", "portgroups")}
    values = {**Definition.read(config), **requested}
    values["dns"] = values.get("forwarders") or any(entry.section == NAME for entry in entries)
    values["vlan"] = config.xpath("vlan | portgroup/vlan")
    problem = next(chain(_mode_problems(config, values), _address_problems(values), _port_problems(config)), None)
    if problem:
        raise ValidationError(f"Network '{name}': {problem}.")


def _mode_problems(config: Any, values: Mapping[str, Any]) -> Iterator[str]:
    mode = values["mode"]
    options = sorted(key for key, modes in _SUPPORTED.items() if values.get(key) and mode not in modes)
    if options:
        yield f"mode {mode} does not support {' and '.join(options)}; remove the option, or set it to an empty value"
    if mode in _REQUIRED and not config.xpath(_REQUIRED[mode][1]):
        yield f"mode {mode} requires {_REQUIRED[mode][0]}; set the option, or use another mode"
    if mode == "macvtap" and values["vlan"] and values["macvtap_mode"] != "passthrough":
        yield "vlan requires macvtap_mode passthrough; set it, or use a VLAN interface of the host as device"
    if mode in ("macvtap", "hostdev") and config.xpath(".//vlan[@trunk='yes']"):
        yield f"mode {mode} does not support VLAN trunks; set a single tag"
    for device in values.get("devices") or ():
        if bool(PCI_ADDRESS.fullmatch(device)) != (mode == "hostdev"):
            example = "a PCI address such as 0000:03:10.0" if mode == "hostdev" else "the name of an interface"
            yield f"mode {mode} does not support '{device}' in devices; use {example}"


def _address_problems(values: Mapping[str, Any]) -> Iterator[str]:
    subnets = [ipaddress.ip_interface(cidr).network for cidr in values.get("ip") or ()]
    if any(subnet.version == 6 for subnet in subnets) and (values.get("mtu") or _MIN_IPV6_MTU) < _MIN_IPV6_MTU:
        yield f"mtu {values['mtu']} is too small for IPv6; use at least {_MIN_IPV6_MTU}"
    for route in values.get("routes") or ():
        gateway, destination = ipaddress.ip_address(route["gateway"]), ipaddress.ip_network(route["destination"])
        if not any(gateway in subnet for subnet in subnets if subnet.version == destination.version):
            yield (
                f"gateway {gateway} of the route to {destination} is in no IPv{destination.version} subnet of the "
                "network; use the address of a guest"
            )


def _port_problems(config: Any) -> Iterator[str]:
    defaults = config.xpath("portgroup[@default='yes']/@name")
    if len(defaults) > 1:
        yield f"port groups {' and '.join(defaults)} are the default; set default to false for all but one"
    if config.xpath("(. | portgroup)/vlan[not(tag)]"):
        yield "vlan requires tags; set at least one"
    for rate in config.xpath("(. | portgroup)/bandwidth/*[not(@average)]"):
        yield f"bandwidth.{rate.tag} requires average; set it, or remove peak and burst"


def check_others(name: str, config: Any, others: Sequence[NetworkState]) -> None:
    """Raise ValidationError if another network of the host uses the same subnet or bridge."""
    for other in others:
        for other_cidr, _other_node in addresses_in(other.config):
            for cidr, _node in addresses_in(config):
                _check_subnets(name, cidr, f"network '{other.name}'", other_cidr)
        _check_bridge(name, config, other)


def check_interfaces(name: str, config: Any, interfaces: HostInterfaces, live_bridge: str | None = None) -> None:
    """Raise ValidationError if the bridge already exists, or an interface of the host uses the same subnet.

    `live_bridge` is the bridge of the active network. Its name in `config` may differ.
    """
    bridge = own_bridge(config)
    if live_bridge and not bridge and bridge_of(config) == live_bridge:
        raise ValidationError(
            f"Network '{name}': libvirt deletes bridge {live_bridge} when the mode changes; set bridge to a bridge of "
            "the host."
        )
    if bridge != live_bridge and bridge in interfaces.names:
        raise ValidationError(
            f"Network '{name}': the host already has an interface '{bridge}'; choose another bridge, or set mode to "
            "bridge to use this one."
        )
    for interface, interface_cidr in interfaces.subnets:
        for cidr, _node in addresses_in(config) if interface != live_bridge else ():
            _check_subnets(name, cidr, f"the host's interface {interface}", interface_cidr)


def check_reserved(name: str, entries: Iterable[Entry]) -> None:
    """Raise ValidationError if a DHCP host has the address of the hypervisor."""
    for entry in entries:
        if entry.section == HOST and dict(entry.values).get("ip") == entry.address.split("/")[0]:
            raise ValidationError(f"Network '{name}': {entry} has the address of the hypervisor; change one of them.")


def _check_subnets(name: str, cidr: str, other: str, other_cidr: str) -> None:
    one, two = ipaddress.ip_interface(cidr), ipaddress.ip_interface(other_cidr)
    if one.version == two.version and one.network.overlaps(two.network):
        raise ValidationError(f"Network '{name}': {cidr} overlaps {other_cidr} of {other}; choose another subnet.")


def _check_bridge(name: str, config: Any, other: NetworkState) -> None:
    bridge = own_bridge(config) or own_bridge(other.config)
    if bridge and bridge_of(config) == bridge_of(other.config):
        raise ValidationError(
            f"Network '{name}': bridge {bridge} is already used by network '{other.name}'; choose another name."
        )

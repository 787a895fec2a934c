# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of logical networks and uplinks, and the validation that does not depend on a host."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import ip_address, ip_interface
from itertools import combinations, product
from typing import Any

from ..._core.errors import ValidationError
from ..._system.names import is_address
from ..virtual.addresses import is_host_address

ROLES = ("vm", "migration", "storage", "management", "display")
BOND_MODES = ("active-backup", "802.3ad", "balance-xor", "balance-rr", "broadcast", "balance-tlb", "balance-alb")
MAX_NAME = 15

# The options of a network or an uplink. Those that are not set are missing.
Entry = Mapping[str, Any]

_NAME = re.compile(r"[A-Za-z0-9][\w.-]*", re.ASCII)
_STATE = {"type": "str", "choices": ["present", "absent"], "default": "present"}
_TEXTS = {"type": "list", "elements": "str"}
_RATE = {"type": "dict", "options": {name: {"type": "int"} for name in ("average", "peak", "burst")}}
_VXLAN = {
    "id": {"type": "int", "required": True},
    "port": {"type": "int", "default": 4789},
    "group": {"type": "str"},
    "peers": _TEXTS,
}
NETWORK_OPTIONS: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "uplink": {"type": "str"},
    "vlan": {"type": "int"},
    "vxlan": {"type": "dict", "options": _VXLAN},
    "roles": {**_TEXTS, "choices": list(ROLES), "default": ["vm"]},
    "bridge": {"type": "str"},
    "mtu": {"type": "int"},
    "addresses": {"type": "dict"},
    "gateway": _TEXTS,
    "dns": _TEXTS,
    "qos": {"type": "dict", "options": {"inbound": _RATE, "outbound": _RATE}},
    "required": {"type": "bool", "default": True},
    "state": _STATE,
}
UPLINK_OPTIONS: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "type": {"type": "str", "choices": ["bond", "bridge", "ovs"]},
    "ports": _TEXTS,
    "mode": {"type": "str", "choices": list(BOND_MODES)},
    "datapath": {"type": "str", "choices": ["system", "netdev"]},
    "state": _STATE,
}


def host_network_options() -> dict[str, Any]:
    """Return the options of kvm_host_network as an argument spec."""
    entries = {"type": "list", "elements": "dict", "default": []}
    trial = {"id": {"type": "str", "required": True}, "confirm": {"type": "bool", "required": True}}
    return {
        "networks": {**entries, "options": NETWORK_OPTIONS},
        "uplinks": {**entries, "options": UPLINK_OPTIONS},
        "host": {"type": "str"},
        "trial": {"type": "dict", "options": trial},
    }


@dataclass(frozen=True)
class HostNetworkSpec:
    """The logical networks and the uplinks of a host, by name. `host` is its name in their addresses."""

    host: str
    networks: Mapping[str, Entry]
    uplinks: Mapping[str, Entry]

    def updated(self, params: Mapping[str, Any]) -> HostNetworkSpec:
        """Return the spec with the valid entries of a task. Others are kept. Raise ValidationError for conflicts."""
        networks, uplinks = _merged(self.networks, params["networks"]), _merged(self.uplinks, params["uplinks"])
        spec = HostNetworkSpec(params["host"], networks, uplinks)
        reject([*_host_errors(spec), *_uplink_conflicts(spec), *_network_conflicts(spec)])
        return spec


def reject(errors: Iterable[str]) -> None:
    """Raise ValidationError if there are errors."""
    message = " ".join(dict.fromkeys(errors))
    if message:
        raise ValidationError(message)


def addresses_of(network: Entry, host: str) -> list[str]:
    """Return the addresses of a host in a valid network, with their prefixes."""
    return [str(ip_interface(text)) for text in _as_list(network.get("addresses", {}).get(host, []))]


def has_libvirt_network(network: Entry) -> bool:
    """Return True if VMs refer to a network, with their NICs or with their graphics devices."""
    return bool({"vm", "display"} & set(network["roles"]))


def overlaps(addresses: Iterable[str], others: Iterable[str]) -> bool:
    """Return True if the subnet of an address overlaps that of one of the others."""
    subnets = ({ip_interface(address).network for address in group} for group in (addresses, others))
    return any(one.version == other.version and one.overlaps(other) for one, other in product(*subnets))


def _as_list(value: Any) -> list[str]:
    return [str(item) for item in (value if isinstance(value, list) else [value])]


def _all_addresses(network: Entry) -> list[str]:
    return [address for host in network.get("addresses", ()) for address in addresses_of(network, host)]


def _merged(current: Mapping[str, Entry], entries: Sequence[Entry]) -> dict[str, Entry]:
    merged = {**current, **{entry["name"]: _without_none(entry) for entry in entries}}
    return {name: entry for name, entry in sorted(merged.items()) if entry["state"] == "present"}


def _without_none(value: Any) -> Any:
    if not isinstance(value, Mapping):
        return value
    return {key: _without_none(inner) for key, inner in value.items() if inner is not None}


def _repeated(values: Sequence[str]) -> list[str]:
    return sorted({value for value in values if values.count(value) > 1})


def _duplicates(label: str, entries: Sequence[Entry]) -> list[str]:
    names = _repeated([entry["name"] for entry in entries])
    return [f"{label} '{name}' is listed twice; remove one entry." for name in names]


def value_errors(params: Mapping[str, Any]) -> Iterator[str]:
    """Yield the errors in single entries of a task."""
    yield from (*_duplicates("Network", params["networks"]), *_duplicates("Uplink", params["uplinks"]))
    for name, uplink in _merged({}, params["uplinks"]).items():
        yield from (f"Uplink '{name}': {error}" for error in _uplink_errors(uplink))
    for name, network in _merged({}, params["networks"]).items():
        errors = [*_link_errors(network), *_number_errors(network), *_qos_errors(network), *_syntax_errors(network)]
        yield from (f"Network '{name}': {error}" for error in errors)


def _host_errors(spec: HostNetworkSpec) -> Iterator[str]:
    for name, network in spec.networks.items():
        errors = [*_address_errors(network, spec.host), *_vxlan_errors(network, spec)]
        yield from (f"Network '{name}': {error}" for error in errors)


def _name_errors(name: str) -> Iterator[str]:
    """Yield an error if Linux or the configuration files do not support the name of an interface."""
    if len(name) > MAX_NAME or not _NAME.fullmatch(name) or name.isdigit() or name in ("all", "default", "lo"):
        yield f"'{name}' cannot be used as an interface name; use up to {MAX_NAME} letters, digits, dots, and hyphens."


def _uplink_errors(uplink: Entry) -> Iterator[str]:
    ports = uplink.get("ports", [])
    for name in (uplink["name"], *ports):
        yield from _name_errors(name)
    if "type" not in uplink or not ports:
        yield "type and ports are required; set both."
    elif uplink["type"] != "bond" and len(ports) > 1:
        yield "several ports of a bridge would form a loop; put them into a bond, and use the bond as the port."
    for option, required_type in (("mode", "bond"), ("datapath", "ovs")):
        if option in uplink and uplink.get("type") != required_type:
            yield f"{option} requires type {required_type}; remove it."


def _link_errors(network: Entry) -> Iterator[str]:
    if not _NAME.fullmatch(network["name"]):
        yield "the name is invalid; use letters, digits, dots, and hyphens."
    if "uplink" not in network:
        yield "uplink is required; set it to an interface of the host, or to the name of an uplink."
    elif "vxlan" not in network:
        yield from _name_errors(network["uplink"])
    if "bridge" in network:
        yield from _name_errors(network["bridge"])
    if "vlan" in network and "vxlan" in network:
        yield "vlan and vxlan are mutually exclusive; set vlan in the network that carries the tunnel."


def _number_errors(network: Entry) -> Iterator[str]:
    vxlan = network.get("vxlan", {})
    for label, value, least, most in (
        ("vlan", network.get("vlan"), 1, 4094),
        ("mtu", network.get("mtu"), 1280, 65000),
        ("vxlan.id", vxlan.get("id"), 1, 2**24 - 1),
        ("vxlan.port", vxlan.get("port"), 1, 65535),
    ):
        if value is not None and not least <= value <= most:
            yield f"{label} {value} is out of range; choose {least} to {most}."


def _qos_errors(network: Entry) -> Iterator[str]:
    for direction, rate in network.get("qos", {}).items():
        if "vm" not in network["roles"]:
            yield "qos limits the NICs of VMs; add the role vm, or remove qos."
        if "average" not in rate:
            yield f"qos.{direction} has no average; set it in KiB per second."
        for name, value in rate.items():
            if not 0 < value < 2**32:
                yield f"qos.{direction}.{name} {value} is out of range; choose 1 to {2**32 - 1}."


def _syntax_errors(network: Entry) -> Iterator[str]:
    for host, value in network.get("addresses", {}).items():
        for text in _as_list(value):
            if not _is_interface_address(text):
                yield f"'{text}' of {host} is not a host address with a prefix; use a value such as 192.0.2.11/24."
    vxlan = network.get("vxlan", {})
    group = [vxlan["group"]] if "group" in vxlan else []
    for text in (*network.get("gateway", ()), *network.get("dns", ()), *vxlan.get("peers", ()), *group):
        if "%" in text or not is_address(text):
            yield f"'{text}' is not an IP address; use a value such as 192.0.2.1."


def _is_interface_address(text: str) -> bool:
    try:
        address = ip_interface(text)
    except ValueError:
        return False
    is_special = address.ip.is_multicast or address.ip.is_loopback or "%" in text
    return "/" in text and is_host_address(address.ip, address.network) and not is_special


def _address_errors(network: Entry, host: str) -> Iterator[str]:
    own, gateways = addresses_of(network, host), [str(ip_address(text)) for text in network.get("gateway", ())]
    for address in _repeated([address.partition("/")[0] for address in _all_addresses(network)] + gateways):
        yield f"address {address} is used twice; give each host and the gateway its own address."
    if _repeated([str(ip_address(gateway).version) for gateway in gateways]):
        yield "gateway has two addresses of one IP version; remove one."
    if not own and ("migration" in network["roles"] or (set(network["roles"]) - {"vm"} and network.get("addresses"))):
        yield f"{host} has no address; add it to 'addresses'."


def _vxlan_errors(network: Entry, spec: HostNetworkSpec) -> Iterator[str]:
    if "vxlan" not in network:
        return
    vxlan, underlay = network["vxlan"], spec.networks.get(network["uplink"], {})
    if "vxlan" in underlay or not underlay.get("addresses", {}).get(spec.host):
        yield (
            f"uplink '{network['uplink']}' cannot carry a VXLAN; set it to a logical network without vxlan in whose "
            f"addresses {spec.host} is listed."
        )
    if "group" in vxlan and "peers" in vxlan:
        yield "vxlan.group and vxlan.peers are mutually exclusive; remove one."
    if "group" in vxlan and not ip_address(vxlan["group"]).is_multicast:
        yield f"vxlan.group {vxlan['group']} is not a multicast address; choose one such as 239.1.1.1."


def _uplink_conflicts(spec: HostNetworkSpec) -> Iterator[str]:
    for port in _repeated([port for uplink in spec.uplinks.values() for port in uplink["ports"]]):
        yield f"Interface '{port}' is listed twice as a port; use it in only one uplink."
    # This rule also excludes cycles.
    for (name, uplink), (other_name, other) in product(spec.uplinks.items(), repeat=2):
        if other_name in uplink["ports"] and (uplink["type"] == "bond" or other["type"] != "bond"):
            allowed = "interfaces of the host" if uplink["type"] == "bond" else "a bond or an interface of the host"
            yield f"Uplink '{name}': the uplink '{other_name}' cannot be its port; use {allowed}."
    for (name, network), uplink in product(spec.networks.items(), spec.uplinks.values()):
        if "vxlan" not in network and network["uplink"] in uplink["ports"]:
            yield f"Network '{name}': {network['uplink']} is a port of '{uplink['name']}'; use that as the uplink."


def segment(network: Entry) -> str:
    """Return the layer 2 segment of a network on its uplink: "VLAN 10", "VXLAN 100", or "no VLAN"."""
    if "vxlan" in network:
        return f"VXLAN {network['vxlan']['id']}"
    return f"VLAN {network['vlan']}" if "vlan" in network else "no VLAN"


def _network_conflicts(spec: HostNetworkSpec) -> Iterator[str]:
    for one, other in combinations(spec.networks.values(), 2):
        both, advice = f"Networks '{one['name']}' and '{other['name']}'", "change one, or set its state to absent."
        if segment(one) == segment(other) and ("vxlan" in one or one["uplink"] == other["uplink"]):
            yield f"{both} both use {segment(one)} on {one['uplink']}; {advice}"
        if overlaps(_all_addresses(one), _all_addresses(other)):
            yield f"{both} have subnets that overlap; {advice}"
        if one.get("gateway") and other.get("gateway"):
            yield f"{both} both have a gateway, but a host has one default route; {advice}"
        for role in sorted({"management", "migration", "display"} & set(one["roles"]) & set(other["roles"])):
            yield f"{both} both have the role {role}; {advice}"

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bandwidth limits and security groups of NICs: values that depend on other options, and checks against the host."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from copy import deepcopy
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from ..._core.errors import ValidationError
from ..._core.plan import Change
from ..._domain.devices.device import DeviceSpec
from ..._domain.devices.interface import Interface, has_value, mac_of
from ..._domain.devices.interface_network import with_inherited_vlan
from ..._libvirt.filters import groups_of
from ..._network.virtual.ports import Port
from ..context.fixed_addresses import read_fixed

if TYPE_CHECKING:
    from ..context.plan_context import PlanContext

# A change of one of these options changes how the host limits the traffic of a NIC.
_SHAPING_OPTIONS = ("bandwidth", "network", "bridge", "direct", "virtualport")


def resolve_nics(config: Any, nics: Sequence[DeviceSpec], context: PlanContext, live: Any = None) -> list[DeviceSpec]:
    """Return the requested NICs of the domain XML `config`, with the values that follow from other settings."""
    attached = Interface.match(Interface.nodes(config), nics)
    secured = (_with_allowed_addresses(config, nic, attached.get(nic.name)) for nic in nics)
    limited = (_with_peak(nic, attached.get(nic.name), context) for nic in secured)
    running = {} if live is None else Interface.match(Interface.nodes(live), nics)
    tagged = (_without_inherited_vlan(nic, attached.get(nic.name), running.get(nic.name), context) for nic in limited)
    return [_without_inherited_limits(nic, attached.get(nic.name), context) for nic in tagged]


def _with_allowed_addresses(config: Any, nic: DeviceSpec, node: Any | None) -> DeviceSpec:
    """Return a NIC whose security groups also allow its static addresses, and no longer allow its former ones."""
    groups = nic.fields.get("security_groups", node is not None and groups_of(node))
    if not (groups and {"security_groups", "allowed_addresses", "ip"} & {*nic.fields, *nic.extra}):
        return nic
    current = {} if node is None else Interface.read(node)
    former = {address.ip for address in read_fixed(config) if address.mac == current.get("mac")}
    static = {address.partition("/")[0] for address in nic.extra.get("ip", former)}
    others = nic.fields.get("allowed_addresses", set(current.get("allowed_addresses", ())) - former)
    allowed = Interface.fields["allowed_addresses"].normalize(static.union(others or ()))
    if not allowed:
        raise ValidationError(
            f"NIC {nic.name}: security groups require the addresses of the guest, to block forged ones; set 'ip', or "
            "set 'allowed_addresses' to its reserved DHCP address or to the subnet of the DHCP range."
        )
    return replace(nic, fields={**nic.fields, "security_groups": groups, "allowed_addresses": allowed})


def _with_peak(nic: DeviceSpec, node: Any | None, context: PlanContext) -> DeviceSpec:
    """Let the inbound peak follow the average on Open vSwitch, for which libvirt only sets the average as a minimum."""
    inbound = nic.fields.get("bandwidth", {}).get("inbound", {})
    if not inbound.get("average") or inbound.get("peak"):
        return nic
    desired = Interface.build({}) if node is None else deepcopy(node)
    keeps_peak = "peak" not in inbound and desired.xpath("bandwidth/inbound[@peak != @average]")
    Interface.edit(desired, nic.fields)
    port = context.port(desired)
    if keeps_peak or port is None or port.kind != "openvswitch":
        return nic
    bandwidth = {**nic.fields["bandwidth"], "inbound": {**inbound, "peak": inbound["average"]}}
    return replace(nic, fields={**nic.fields, "bandwidth": bandwidth})


def _without_inherited_vlan(nic: DeviceSpec, node: Any | None, live: Any | None, context: PlanContext) -> DeviceSpec:
    """Drop a request to remove VLANs if the running NIC `live` only has those of its port group or network."""
    if node is None or live is None or node.find("vlan") is not None or nic.fields.get("vlan", {}).get("tags", True):
        return nic
    port, vlan = context.port(node), Interface.fields["vlan"]
    if port is None or not port.mode or vlan.read(live) != vlan.read(with_inherited_vlan(node, port.network)):
        return nic
    return replace(nic, fields={name: value for name, value in nic.fields.items() if name != "vlan"})


def _without_inherited_limits(nic: DeviceSpec, node: Any | None, context: PlanContext) -> DeviceSpec:
    """Drop a request to remove limits that come from a default port group. A running NIC reports them as its own."""
    if node is None or node.find("bandwidth") is not None or has_value(nic.fields.get("bandwidth", True)):
        return nic
    port = context.port(node)
    if port is None or not port.mode or port.network.find("portgroup[@default='yes']/bandwidth") is None:
        return nic
    return replace(nic, fields={name: value for name, value in nic.fields.items() if name != "bandwidth"})


def plan_traffic(vm: str, before: Any | None, after: Any, context: PlanContext) -> list[Change]:
    """Return the changes that define the filters of NICs. Raise ValidationError if the host cannot limit or filter.

    `before` and `after` are the current and the desired domain XML; `before` is None for a new VM.
    """
    former = {} if before is None else {mac_of(node): node for node in Interface.nodes(before)}
    changes: list[Change] = []
    for node in after.xpath("devices/interface[bandwidth or filterref or source/@portgroup]"):
        what, values = f"VM '{vm}': NIC {Interface.name_at(node)}", Interface.read(node)
        current = Interface.read(former[mac_of(node)]) if mac_of(node) in former else {}
        port = context.port(node)
        changed = {key for key in {*values, *current} if values.get(key) != current.get(key)}
        if port and changed & {"network", "portgroup"} and port.portgroup_problem(values.get("portgroup")):
            problem = ValidationError(f"{what}: {port.portgroup_problem(values['portgroup'])}.")
            context.assume(problem, "network", values.get("network"))
        if port and "bandwidth" in values and changed.intersection(_SHAPING_OPTIONS):
            _check_bandwidth(what, values, port, context)
        if "security_groups" in values:
            if port and port.filter_problem():
                raise ValidationError(f"{what}: {port.filter_problem()}.")
            changes += context.security_filter(what, values["security_groups"])
    return list(dict.fromkeys(changes))


def _check_bandwidth(what: str, nic: Mapping[str, Any], port: Port, context: PlanContext) -> None:
    bandwidth = nic["bandwidth"]
    if port.kind not in ("bridge", "ethernet", "direct", "openvswitch"):
        raise ValidationError(f"{what}: bandwidth is not supported on ports of type {port.kind}; remove it.")
    floor = bandwidth.get("inbound", {}).get("floor")
    if floor and port.floor_problem(floor):
        context.assume(ValidationError(f"{what}: {port.floor_problem(floor)}."), "network", nic.get("network"))
    context.check_shaping(what, bandwidth, "bridge" if port.kind == "ethernet" else port.kind)

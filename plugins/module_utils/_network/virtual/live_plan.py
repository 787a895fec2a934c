# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the changes of a running network and of the NICs in it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from copy import deepcopy
from dataclasses import replace
from typing import Any

from ..._core.errors import ValidationError
from ..._core.plan import Change
from ..._domain.devices.interface_network import mac_of
from ..._xml.fields import format_value
from ..._xml.xml import remove_all, to_xml
from .changes import ADD, CHANGE, REMOVE, ConnectPorts, UpdateElement
from .definition import Definition, PortGroup, mode_of, own_bridge
from .guest_ports import Port
from .spec import NetworkSpec

RESTART_EFFECT = "takes effect after a restart of the network; set apply to restart"


def live_updates(spec: NetworkSpec, config: Any, live: Any) -> tuple[list[UpdateElement], Any]:
    """Return the changes of port groups and macvtap devices in a running network, and its XML after them."""
    updates: list[UpdateElement] = []
    future = deepcopy(live)
    # An update resets libvirt's count of the users of each device, so that it would assign exclusive devices twice.
    is_assigned = live.xpath("forward[@mode='passthrough' or @mode='hostdev']/*/@connections")
    if spec.apply == "next_boot" or is_assigned or mode_of(config) != mode_of(live):
        return updates, future
    # If a VLAN moves from a port group to the network, NICs would reach all VLANs until the restart.
    vlan = Definition.fields["vlan"]
    if "portgroups" in spec.definition and vlan.read(config) == vlan.read(live):
        updates += _group_updates(spec.name, config, live)
        remove_all(future, "portgroup")
        future.extend(deepcopy(config).findall("portgroup"))
    if "devices" in spec.definition and mode_of(live) == "macvtap" and live.find("forward/pf") is None:
        old, new = ({node.get("dev"): node for node in xml.iterfind("forward/interface")} for xml in (live, config))
        updates += [
            UpdateElement(spec.name, command, "devices", f"device {name}", to_xml(nodes[name]))
            for command, nodes, others in ((ADD, new, old), (REMOVE, old, new))
            for name in sorted(nodes.keys() - others.keys())
        ]
        Definition.edit(future, {"devices": sorted(new)})
    return updates, future


def _group_updates(network: str, config: Any, live: Any) -> Iterator[UpdateElement]:
    """Yield the changes of port groups. The default is the last one, because libvirt rejects two defaults."""
    old, new = ({node.get("name"): node for node in xml.iterfind("portgroup")} for xml in (live, config))
    default = config.xpath("portgroup[@default='yes']/@name")
    for name, node in sorted({**old, **new}.items(), key=lambda item: item[0] in default):
        command = ADD if name not in old else CHANGE if name in new else REMOVE
        if command != CHANGE or PortGroup.read(old[name]) != PortGroup.read(node):
            yield UpdateElement(network, command, "portgroups", f"port group {name}", to_xml(node))


def pending_changes(spec: NetworkSpec, config: Any, live: Any) -> list[str]:
    """Return the differences between the persistent definition and the running network."""
    current, future = Definition.read(live), Definition.read(config)
    changes = [(name, current.get(name), future.get(name)) for name in sorted({**current, **future})]
    try:
        edits = spec.custom.edit(deepcopy(live)) if spec.custom else []
        changes += [(edit.field, edit.before, edit.after) for edit in edits if edit.field_def]
    except ValidationError:
        # An entry selects an element that the running network does not have yet.
        changes.append(("extra_xml", None, "set"))
    return [
        f"{name}: {format_value(old)} -> {format_value(new)} {RESTART_EFFECT}"
        for name, old, new in changes
        if old != new
    ]


def check_restart(name: str, config: Any, live: Any, ports: Sequence[Port]) -> None:
    """Raise ValidationError if VMs would lose their bridge, or their reservation of a virtual function."""
    lost = sorted({port.vm for port in ports if not port.can_connect(config)})
    if lost and (own_bridge(live) or mode_of(live) == "hostdev"):
        raise ValidationError(
            f"Network '{name}': running VMs cannot be reconnected after this change ({', '.join(lost)}); stop them "
            "first, or set apply to live."
        )


def plan_ports(spec: NetworkSpec, network: Any, ports: Sequence[Port], starts: bool) -> tuple[list[Change], list[str]]:
    """Return the change that connects NICs to the future running `network`, and the NICs that require a restart."""
    ports = [replace(port, detached=True) for port in ports] if starts else ports
    is_allowed = starts or spec.apply != "next_boot"
    vms = sorted({port.vm for port in ports if is_allowed and port.needs_connect(network)})
    remaining = [(port, port.outdated(network)) for port in ports if not (is_allowed and port.can_update(network))]
    return [ConnectPorts(spec.name, vms)] if vms else [], sorted(
        f"VM {port.vm}: the new {' and '.join(names)} of NIC {mac_of(port.live)} takes effect at its next boot"
        for port, names in remaining
        if names
    )

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the changes that bring a network to its desired state."""

from __future__ import annotations

from collections.abc import Sequence
from copy import deepcopy
from typing import Any

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._core.plan import NEXT_BOOT, NOW, Change, Plan
from ..._libvirt.changes import MakePersistent, SetAutostart, Start, Stop, Undefine
from ..._xml.fields import PropertyChange
from ..._xml.xml import to_xml
from .changes import DefineNetwork, EditNetwork, Restart
from .definition import Definition, own_bridge
from .entries import Entry, entry_node, parent_node, read_entries
from .entry_plan import needs_restart, plan_entries, with_children
from .guest_ports import Port
from .host_interfaces import HostInterfaces
from .live_plan import RESTART_EFFECT, check_restart, live_updates, pending_changes, plan_ports
from .spec import NetworkSpec
from .state import NETWORKS, AttachedVms, NetworkState, network_facts
from .validation import check_definition, check_interfaces, check_others, check_reserved

_NO_VMS = AttachedVms()
_NO_INTERFACES = HostInterfaces()
# Options whose change can cause a conflict with an interface of the host.
_CONFLICTING = ("mode", "bridge", "ip")
_READ_ONLY = ("name", "state", "autostart", "uuid")


def plan_network(
    spec: NetworkSpec,
    current: NetworkState | None,
    others: Sequence[NetworkState] = (),
    vms: AttachedVms = _NO_VMS,
    interfaces: HostInterfaces = _NO_INTERFACES,
    ports: Sequence[Port] = (),
) -> Plan:
    """Return the plan of one network.

    `others` are the other networks of the host, `vms` the VMs that are connected to this network, and `interfaces` the
    network interfaces of the host. `ports` are the NICs of running VMs in the network.
    """
    if spec.state == "absent":
        return Plan(spec.name, _removal(spec, current, vms))
    if current is None:
        return Plan(spec.name, _creation(spec, others, interfaces))
    if spec.state == "inactive" and current.active and vms.running:
        raise ValidationError(_in_use_message(spec, "stopped", vms.running))
    config, edits = _edited(spec, current, others, interfaces)
    spec = with_children(spec, config, current.config)
    if current.active and spec.state != "inactive":
        plan = _plan_running(spec, current, config, edits, ports)
    else:
        plan = _plan_stopped(spec, current, config, edits, ports)
    plan.changes[:0] = [] if current.persistent else [MakePersistent(NETWORKS, spec.name)]
    plan.changes += _autostart(spec, current.autostart)
    return plan


def _plan_stopped(
    spec: NetworkSpec, current: NetworkState, config: Any, edits: Sequence[PropertyChange], ports: Sequence[Port]
) -> Plan:
    """Return the plan of a network that is inactive while its definition changes."""
    changes: list[Change] = [Stop(NETWORKS, spec.name)] if current.active else []
    changes += [EditNetwork(spec.name, edits, spec, NOW, _removed_entries(current.config, config))] if edits else []
    changes += plan_entries(spec, config, None, NOW)
    if not _starts(spec, current):
        return Plan(spec.name, changes)
    connect, waiting = plan_ports(spec, config, ports, starts=True)
    return Plan(spec.name, [*changes, Start(NETWORKS, spec.name), *connect], waiting)


def _plan_running(
    spec: NetworkSpec, current: NetworkState, config: Any, edits: Sequence[PropertyChange], ports: Sequence[Port]
) -> Plan:
    """Return the plan of a network that is active before and after it."""
    updates, live = live_updates(spec, config, current.live)
    pending = pending_changes(spec, config, live)
    # If libvirt cannot update one entry, all of them wait, because they may exchange addresses.
    is_deferred = spec.apply == "next_boot" or needs_restart(spec, live)
    if is_deferred:
        steps = plan_entries(spec, config, live, NEXT_BOOT)
        pending += [f"{step.summary} {RESTART_EFFECT}" for step in steps if step.live]
    restarts = bool(pending) and spec.apply == "restart"
    when = NOW if spec.apply == "restart" else NEXT_BOOT
    removed, updated = _removed_entries(current.config, config), {update.option for update in updates}
    changes: list[Change] = [EditNetwork(spec.name, edits, spec, when, removed, updated)] if edits else []
    changes += plan_entries(spec, config, None if restarts or is_deferred else live, when)
    connect, waiting = plan_ports(spec, config if restarts else live, ports, restarts)
    if restarts:
        check_restart(spec.name, config, live, ports)
        return Plan(spec.name, [*changes, Restart(spec.name), *connect], waiting)
    return Plan(spec.name, [*changes, *updates, *connect], pending + waiting)


def _edited(
    spec: NetworkSpec, current: NetworkState, others: Sequence[NetworkState], interfaces: HostInterfaces
) -> tuple[Any, list[PropertyChange]]:
    """Return the future persistent XML and the changes of its properties. Raise ValidationError if it is invalid."""
    config = deepcopy(current.config)
    if spec.custom:
        spec.custom.check(config)
    edits = spec.edit(config)
    if edits or spec.entries:
        check_definition(spec.name, config, spec.definition, spec.entries)
    unmanaged = [entry for entry in read_entries(config).values() if (entry.section, entry.address) not in spec.managed]
    check_reserved(spec.name, [*spec.entries, *(unmanaged if edits else ())])
    if edits:
        check_others(spec.name, config, others)
    if _starts(spec, current) or any(edit.field in _CONFLICTING for edit in edits):
        check_interfaces(spec.name, config, interfaces, own_bridge(current.live))
    return config, edits


def _removed_entries(before: Any, after: Any) -> list[Entry]:
    """Return the entries that are removed by a change of the addresses."""
    remaining = {(entry.section, entry.values) for entry in read_entries(after).values()}
    return [entry for entry in read_entries(before).values() if (entry.section, entry.values) not in remaining]


def _starts(spec: NetworkSpec, current: NetworkState) -> bool:
    return spec.state == "active" and not current.active


def _in_use_message(spec: NetworkSpec, action: str, vms: Sequence[str]) -> str:
    names = ", ".join(vms)
    return (
        f"Network '{spec.name}' cannot be {action}: VMs are connected to it or its bridge ({names}); disconnect them "
        "first."
    )


def _removal(spec: NetworkSpec, current: NetworkState | None, vms: AttachedVms) -> list[Change]:
    if current is None:
        return []
    if vms.defined:
        raise ValidationError(_in_use_message(spec, "removed", vms.defined))
    stop: list[Change] = [Stop(NETWORKS, spec.name, before_undefine=True)] if current.active else []
    return stop + ([Undefine(NETWORKS, spec.name)] if current.persistent else [])


def _creation(spec: NetworkSpec, others: Sequence[NetworkState], interfaces: HostInterfaces) -> list[Change]:
    """Return the changes that create a network. Autostart is enabled by default if its state is active."""
    config = new_config(spec)
    definition = {"mode": "nat", **spec.definition}
    check_definition(spec.name, config, definition, spec.entries)
    check_reserved(spec.name, spec.entries)
    check_others(spec.name, config, others)
    check_interfaces(spec.name, config, interfaces)
    facts = {
        key: value
        for key, value in network_facts(NetworkState(spec.name, config), spec.name).items()
        if key not in _READ_ONLY
    }
    starts = spec.state == "active"
    changes: list[Change] = [DefineNetwork(spec.name, to_xml(config), facts, starts)]
    autostart = starts if spec.autostart is None else spec.autostart
    return changes + ([SetAutostart(NETWORKS, spec.name, True)] if autostart else [])


def new_config(spec: NetworkSpec) -> Any:
    """Return the XML of a new network. The default mode is nat."""
    config = etree.Element("network")
    etree.SubElement(config, "name").text = spec.name
    Definition.edit(config, {"mode": "nat", **spec.definition})
    for entry in spec.entries:
        parent_node(config, entry).append(entry_node(entry))
    if spec.custom:
        spec.custom.edit(config)
    return config


def _autostart(spec: NetworkSpec, current: bool) -> list[Change]:
    desired = current if spec.autostart is None else spec.autostart
    return [] if desired == current else [SetAutostart(NETWORKS, spec.name, desired)]

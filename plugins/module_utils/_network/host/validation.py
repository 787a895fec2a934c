# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a layout against the other interfaces of the host, and against its kernel."""

from __future__ import annotations

from collections.abc import Iterator

from ..._core.hypervisor import Hypervisor
from .interfaces import BOND, BRIDGE, DEFAULT_ROUTES, OVS, VLAN, VXLAN, Interface, Interfaces
from .layout import Layout
from .spec import overlaps


def conflicts(layout: Layout, deleted: Interfaces) -> Iterator[str]:
    """Yield an error for each interface of a VM or of the administrator that a change would affect."""
    managed = layout.managed()
    others = [other for name, other in layout.existing.items() if name not in managed or managed[name].keeps_config]
    for name in deleted:
        users = ", ".join(other.name for other in others if name in (other.master, other.parent))
        if users:
            yield f"Interface '{name}' must be deleted, but is in use by {users}; stop their VMs, or delete them."
    for name, interface in managed.items():
        for other in (*others, *(other for other in managed.values() if other.name > name and other.ip)):
            yield from (f"Interface '{name}': {error}" for error in _conflicts(interface, other))
        for child in (
            other.name for other in layout.existing.values() if other.parent == name and interface.is_taken_over
        ):
            yield f"Interface '{name}' cannot be reconfigured, because {child} depends on it; delete {child} first."
        if interface.original and interface.original.obstacles:
            yield (
                f"Interface '{name}' would lose {' and '.join(interface.original.obstacles)}; remove that, or create "
                "the bridge or bond yourself and use it as the uplink."
            )


def _conflicts(interface: Interface, other: Interface) -> Iterator[str]:
    if overlaps(interface.ip.addresses, other.ip.addresses):
        yield f"{', '.join(interface.ip.addresses)} overlaps the subnet of {other.name}; choose another subnet."
    if _default_routes(interface) & _default_routes(other):
        yield f"{other.name} already has the default route; remove 'gateway', or list that network with 'gateway: []'."


def _default_routes(interface: Interface) -> set[tuple[str, int]]:
    """Return destination and metric of the default routes. The default metric of IPv6 is 1024."""
    routes = [route for route in interface.ip.routes if route["to"] in DEFAULT_ROUTES.values() and "table" not in route]
    return {(route["to"], route.get("metric", 0) % 1024) for route in routes}


def missing_drivers(host: Hypervisor, new: Interfaces) -> Iterator[str]:
    """Yield an error for each type that the kernel lacks. The test uses a temporary network namespace."""
    for (arguments, feature), name in {_driver(interface): name for name, interface in new.items()}.items():
        command = ["unshare", "--net", "ip", "link", "add", "probe", "type", *arguments.split()]
        error = host.run_unchecked(command)[2] if arguments else ""
        if "Unknown device type" in error or ("not supported" in error and "vlan_filtering" in arguments):
            advice = "set 'datapath: netdev'" if arguments == "openvswitch" else "install its modules"
            yield f"Interface '{name}': the kernel does not support {feature}; {advice}, or boot another kernel."


def _driver(interface: Interface) -> tuple[str, str]:
    """Return the arguments of `ip link add` that load the driver of an interface, and the name of the feature."""
    if interface.type == BRIDGE and interface.settings["vlan_filtering"]:
        return "bridge vlan_filtering 1", "VLAN-aware bridges"
    if interface.type == OVS and interface.settings["datapath"] == "system":
        return "openvswitch", "Open vSwitch"
    drivers = {BOND: ("bond", "bonds"), VLAN: ("vlan id 1", "VLANs"), VXLAN: ("vxlan id 1 dstport 1", "VXLAN")}
    return drivers.get(interface.type, ("", ""))

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of the CIB that belong to the cluster as a whole: properties, nodes, and fence devices."""

from __future__ import annotations

import copy
import math
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import etree
from ..._core.plan import Change, PlanEntry
from ..._core.text import HIDDEN
from ..._failover.cib import child, edit_cib, set_values, values_of
from ..._failover.corosync import nodes_of
from .fencing import PREFIX, Device, parameters
from .layout import Layout
from .sbd import LEVEL, disk_devices, is_diskless, sbd_properties

# The ID of properties that only apply until all hosts of a new cluster are online.
SETUP_PROPERTIES = "kvmops-setup"
_REMOVAL_ATTEMPTS = 200
_OTHER_DELAYS = ".//nvpair[@name='pcmk_delay_max' or @name='priority-fencing-delay']"
EMPTY_CIB = "<cib><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>"


@dataclass(frozen=True)
class ConfigurePacemaker(Change):
    """Apply all differences with one change of the CIB."""

    layout: Layout
    devices: Sequence[Device]
    entries: Sequence[PlanEntry]

    @property
    def summary(self) -> str:
        return "configure Pacemaker"

    def lines(self) -> Sequence[PlanEntry]:
        return self.entries

    def apply(self, host: Hypervisor) -> None:
        edit_cib(host, lambda configuration: configure(configuration, self.layout, self.devices))


@dataclass(frozen=True)
class RemoveNode(Change):
    """Remove a node from the CIB, and from the memory of the daemons, which would add it again."""

    node: str

    @property
    def summary(self) -> str:
        return f"remove the node {self.node}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"node {self.node}", "present", None

    def apply(self, host: Hypervisor) -> None:
        # The request is lost if crm_node disconnects before the controller has read it, so it gets the lowest priority.
        # See https://github.com/ClusterLabs/pacemaker/pull/3171.
        for _attempt in range(_REMOVAL_ATTEMPTS):
            host.run(["chrt", "--idle", "0", "crm_node", "--force", "--remove", self.node])
            listed = host.run(["crm_node", "--list"]).split()
            if listed and self.node not in listed:
                return
        raise KvmError(f"Pacemaker still lists it; repeat 'crm_node --force --remove {self.node}' until it is gone.")


def plan_resources(current: Any, layout: Layout, devices: Sequence[Device]) -> Iterator[Change]:
    """Yield the changes of the element `configuration`."""
    devices = [*devices, *disk_devices(layout)]
    desired = copy.deepcopy(current)
    configure(desired, layout, devices)
    problems = sorted(set(_overloads(desired, layout)) - set(_overloads(current, layout)))
    if problems:
        raise ValidationError(" ".join(problems))
    before, after = dict(_settings(current, layout)), dict(_settings(desired, layout))
    public = {name for device in devices for name in device["options"]} | {"pcmk_host_list", "pcmk_delay_base"}
    public -= {name for device in devices for name in device["secrets"] or ()}
    entries = []
    for name in {**before, **after}:
        old, new = before.get(name), after.get(name)
        if old != new:
            verb = "delete" if new is None else "set"
            entries.append(PlanEntry(f"{verb} {name}", name, _displayed(old, public), _displayed(new, public)))
    if entries:
        yield ConfigurePacemaker(layout, devices, entries)
    # At its next start, the cluster would try to fence a node that is only left in the CIB.
    members = nodes_of(layout.config)
    numbers = [node.values.get("nodeid") for node in members.values()]
    for node in current.xpath("nodes/node[not(@type) or @type='member']"):
        if node.get("id") not in numbers and node.get("uname") not in members:
            yield RemoveNode(node.get("uname"))


def delayed_nodes(configuration: Any) -> set[str]:
    """Return the nodes whose fence devices wait. Such a node survives if two nodes fence each other."""
    nodes = set()
    for device in configuration.iterfind("resources//primitive[@class='stonith']"):
        values = values_of(device, "instance_attributes")
        if any(values.get(name, "0").strip("0s") for name in ("pcmk_delay_base", "delay")):
            nodes.update(values.get("pcmk_host_list", "").replace(",", " ").split())
            nodes.update(re.findall(r"([^\s;:=]+)[:=]", values.get("pcmk_host_map", "")))
    return nodes


def fencing_warnings(current: Any, layout: Layout, devices: Sequence[Device]) -> Iterator[str]:
    """Yield a warning if two hosts can fence each other at the same time, with devices that they already had."""
    desired = copy.deepcopy(current)
    configure(desired, layout, [*devices, *disk_devices(layout)])
    has_devices = desired.find("resources//primitive[@class='stonith']") is not None
    has_delay = delayed_nodes(desired) or desired.xpath(_OTHER_DELAYS)
    if layout.config.find("quorum").values.get("two_node") == "1" and has_devices and not has_delay:
        yield (
            "If the two hosts lose their connection, they can turn each other off; delay the fencing of one with "
            "'pcs stonith update DEVICE pcmk_delay_base=5s', or set kvm_ha_quorum_device."
        )


def _overloads(configuration: Any, layout: Layout) -> Iterator[str]:
    """Yield a message for each capacity of a node that its resources exceed. Pacemaker would move or stop them."""
    if values_of(configuration, "crm_config/cluster_property_set").get("placement-strategy", "default") == "default":
        return
    needs = {item.get("id"): values_of(item, "utilization") for item in configuration.iter("primitive")}
    for node in configuration.iterfind("nodes/node"):
        used: Counter[str] = Counter()
        for resource in layout.leader["nodes"].get(node.get("uname"), {}).get("resources", ()):
            used.update({name: int(value) for name, value in needs.get(resource, {}).items()})
        for name, amount in used.items():
            if amount > int(values_of(node, "utilization").get(name, 0)):
                yield (
                    f"{layout.names_of([node.get('uname')])}: Pacemaker would stop resources, because they use more "
                    f"'{name}' than the node has; set kvm_ha_placement to default, or for hv_memory, reduce "
                    "kvm_ha_reserved_memory."
                )


def _displayed(value: Any, public: set[str]) -> Any:
    if not isinstance(value, dict):
        return value
    return {name: text if name in public or name == "agent" else HIDDEN for name, text in value.items()}


def _settings(configuration: Any, layout: Layout) -> Iterator[tuple[str, Any]]:
    """Yield the names and values of everything that `configure` changes."""
    for name, value in values_of(configuration, "crm_config/cluster_property_set").items():
        yield f"property {name}", value
    for node in configuration.iterfind("nodes/node"):
        name = layout.names_of([node.get("uname")])
        yield f"memory for VMs on {name}", values_of(node, "utilization").get("hv_memory")
    for item in configuration.iterfind("resources/primitive[@class='stonith']"):
        yield f"fence device {item.get('id')}", {"agent": item.get("type"), **values_of(item, "instance_attributes")}
    for item in configuration.iterfind("fencing-topology/fencing-level"):
        yield f"fencing level {item.get('index')} of {layout.names_of([item.get('target', '')])}", item.get("devices")
    for item in configuration.iterfind("constraints/rsc_location"):
        yield f"constraint {item.get('id')}", item.get("node")


def configure(configuration: Any, layout: Layout, devices: Sequence[Device]) -> None:
    """Edit the element `configuration`. Hosts that are not part of this run keep their devices."""
    for name, report in layout.members.items():
        node = layout.nodes[name]
        _set_devices(configuration, layout, node, [device for device in devices if device["host"] == name])
        for element in configuration.xpath("nodes/node[@uname=$node]", node=node):
            group = child(element, "utilization", f"nodes-{element.get('id')}-utilization")
            set_values(group, {"hv_memory": report["memory"]})
    for node in layout.removed_nodes:
        _set_devices(configuration, layout, node, [])
        _remove(configuration.xpath("constraints/*[@node=$node] | fencing-topology/*[@target=$node]", node=node))
    _remove(configuration.xpath("fencing-topology[not(*)] | crm_config/*[@id=$id]", id=SETUP_PROPERTIES))
    properties = child(configuration.find("crm_config"), "cluster_property_set", "cib-bootstrap-options")
    set_values(properties, _properties(configuration, layout))


def _properties(configuration: Any, layout: Layout) -> dict[str, object]:
    settings = layout.settings
    has_devices = bool(configuration.xpath("resources//primitive[@class='stonith']"))
    return {
        "stonith-enabled": has_devices or not settings["without_fencing"],
        "stonith-timeout": f"{math.ceil(layout.timeouts.fencing)}s",
        "placement-strategy": settings["placement"],
        "migration-limit": 2,
        # On a host with busy guests, Pacemaker would start the VMs of a failed host one by one.
        "load-threshold": "0%",
        **sbd_properties(configuration, layout),
        **({} if settings["maintenance"] is None else {"maintenance-mode": settings["maintenance"]}),
    }


def _remove(elements: Sequence[Any]) -> None:
    for element in elements:
        element.getparent().remove(element)


def _element(parent: Any, tag: str, identifier: str, attributes: Mapping[str, str]) -> Any:
    """Create or update the child with an ID."""
    found = parent.xpath("*[@id=$id]", id=identifier)
    element = found[0] if found else etree.SubElement(parent, tag, id=identifier)
    element.attrib.update(attributes)
    return element


def _set_devices(configuration: Any, layout: Layout, node: str, devices: Sequence[Device]) -> None:
    prefix = PREFIX + node.replace(":", ".")
    # If two hosts lose their connection, both have quorum. The delay lets the first one survive.
    is_delayed = layout.config.find("quorum").values.get("two_node") == "1" and node == next(
        iter(nodes_of(layout.config))
    )
    levels: dict[int, list[str]] = {}
    for number, device in enumerate(devices, 1):
        values = {"pcmk_host_list": node, "pcmk_host_check": "static-list", **parameters(device)}
        if is_delayed and device["level"] not in levels:
            values.setdefault("pcmk_delay_base", f"{math.ceil(layout.timeouts.fence_delay)}s")
        levels.setdefault(device["level"], []).append(f"{prefix}-{number}")
        _set_device(configuration, f"{prefix}-{number}", device["agent"], values)
    for name in configuration.xpath("resources/primitive/@id"):
        if name.rpartition("-")[0] == prefix and not any(name in names for names in levels.values()):
            _remove(configuration.xpath("resources/*[@id=$id] | constraints/*[@rsc=$id]", id=name))
    if levels and is_diskless(layout):
        # With a topology, Pacemaker only waits for the watchdog if that is one of the levels.
        levels[LEVEL] = ["watchdog"]
    _set_levels(configuration, node, prefix, levels)


def _set_device(configuration: Any, name: str, agent: str, values: Mapping[str, str]) -> None:
    primitive = _element(configuration.find("resources"), "primitive", name, {"class": "stonith", "type": agent})
    obsolete = dict.fromkeys(values_of(primitive, "instance_attributes"))
    set_values(child(primitive, "instance_attributes", f"{name}-options"), {**obsolete, **values})
    meta = {"failure-timeout": "60s", "resource-stickiness": 1}
    set_values(child(primitive, "meta_attributes", f"{name}-meta"), meta)
    operations = child(primitive, "operations", f"{name}-operations")
    _element(operations, "op", f"{name}-monitor", {"name": "monitor", "interval": "60s", "timeout": "60s"})
    # A stop that times out on an overloaded host would cause its fencing.
    _element(operations, "op", f"{name}-stop", {"name": "stop", "interval": "0s", "timeout": "600s"})
    location = {"rsc": name, "node": values["pcmk_host_list"], "score": "-INFINITY"}
    _element(configuration.find("constraints"), "rsc_location", f"{name}-location", location)


def _set_levels(configuration: Any, node: str, prefix: str, levels: Mapping[int, Sequence[str]]) -> None:
    """Set the topology of a node. Levels that were created by other means are kept if it has no devices of ours."""
    topology = configuration.find("fencing-topology")
    topology = etree.SubElement(configuration, "fencing-topology") if topology is None else topology
    desired = [
        _element(
            topology,
            "fencing-level",
            f"{prefix}-level-{level}",
            {"target": node, "index": str(level), "devices": ",".join(names)},
        )
        for level, names in levels.items()
    ]
    current = topology.xpath("*[@target=$node]", node=node)
    _remove([level for level in current if level not in desired and (desired or level.get("id").startswith(PREFIX))])

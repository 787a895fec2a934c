# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs in the configuration of Pacemaker. These functions only read and edit XML.

The lists of a VM, such as `keep_apart`, are stored in its resource. Its constraints are derived from them, so that a
list can name a VM that joins the cluster later.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from .._core.libs import etree
from .cib import child, set_values, values_of

NODE_LISTS = ("prefer", "avoid")
_VM_LISTS = ("start_after", "keep_with", "keep_apart")
LISTS = (*NODE_LISTS, *_VM_LISTS)
_PRIMITIVES = "resources/primitive[@provider='kvmops'][@type='VirtualDomain']"
_HOLD, _CONSTRAINT = "kvmops-hold.", "kvmops-vm."
# Scores. A preference never moves a running VM, but an affinity does if the VM can be migrated.
_PREFER, _STICKINESS, _AFFINITY = 100, 10_000, 100_000
# Seconds that the agent needs in addition to the shutdown of the guest.
_STOP_RESERVE = 90
_TIMEOUTS = {"start": 180, "stop": 210, "monitor": 120, "migrate_to": 1800, "migrate_from": 120}


@dataclass(frozen=True)
class ClusterVm:
    """A VM in the cluster. `state` is the power state that the cluster maintains, and `memory` is in MiB.

    `held_by` is the node on which a module changes the VM. The cluster ignores it meanwhile.
    """

    name: str
    uuid: str
    state: str = "running"
    memory: int = 0
    priority: int = 0
    prefer: tuple[str, ...] = ()
    avoid: tuple[str, ...] = ()
    migrate: bool = True
    start_after: tuple[str, ...] = ()
    keep_with: tuple[str, ...] = ()
    keep_apart: tuple[str, ...] = ()
    monitor_interval: int = 10
    max_restarts: int = 2
    stop_timeout: int = 120
    maintenance: bool = False
    held_by: str = ""


def resource_id(name: str) -> str:
    """Return the ID of the resource of a VM."""
    return f"vm-{name}"


def is_true(text: str | None) -> bool:
    """Return the value of a boolean of Pacemaker."""
    return (text or "").lower() in ("true", "on", "yes", "y", "1")


def _number(text: str) -> int:
    """Return a score, or a time in seconds. Other programs may have written it."""
    found = re.fullmatch(r"\s*([-+]?\d+)\s*([a-z]*)", text)
    return int(int(found[1]) * {"ms": 0.001, "m": 60, "min": 60, "h": 3600}.get(found[2], 1)) if found else 1_000_000


def read_vms(configuration: Any) -> dict[str, ClusterVm]:
    """Return the VMs of the cluster by name."""
    return {vm.name: vm for vm in map(_read_vm, configuration.iterfind(_PRIMITIVES))}


def _read_vm(primitive: Any) -> ClusterVm:
    parameters, meta = values_of(primitive, "instance_attributes"), values_of(primitive, "meta_attributes[1]")
    lists: dict[str, Any] = {name: tuple(meta.get(f"kvmops-{name}", "").split()) for name in LISTS}
    return ClusterVm(
        parameters["vm"],
        parameters["uuid"],
        "stopped" if meta.get("target-role", "").lower() == "stopped" else "running",
        _number(values_of(primitive, "utilization").get("hv_memory", "0")),
        _number(meta.get("priority", "0")),
        migrate=is_true(meta.get("allow-migrate")),
        monitor_interval=_number(primitive.xpath("string(operations/op[@name='monitor']/@interval)")),
        max_restarts=_number(meta.get("migration-threshold", "")) - 1,
        stop_timeout=_number(primitive.xpath("string(operations/op[@name='stop']/@timeout)")) - _STOP_RESERVE,
        maintenance=is_true(meta.get("maintenance")),
        held_by=values_of(primitive, "meta_attributes").get("kvmops-held-by", ""),
        **lists,
    )


def write_vms(configuration: Any, changes: Mapping[str, Mapping[str, Any] | None]) -> None:
    """Set fields of `ClusterVm`, by the name of the VM. A new VM needs its `uuid`, and None removes a VM."""
    primitives = {primitive.get("id"): primitive for primitive in configuration.iterfind(_PRIMITIVES)}
    for name, values in changes.items():
        primitive = primitives.get(resource_id(name))
        if values is None:
            # Constraints of other programs would make the configuration invalid.
            for node in configuration.xpath(_WITH_REFERENCES, id=resource_id(name)):
                node.getparent().remove(node)
        elif primitive is not None:
            _write_vm(primitive, ClusterVm(**{**vars(_read_vm(primitive)), **values}))
        elif "uuid" in values:
            vm = ClusterVm(**{**values, "name": name})
            _write_vm(_new_primitive(configuration, vm), vm)
    _write_constraints(configuration.find("constraints"), read_vms(configuration))


_WITH_REFERENCES = (
    "resources/primitive[@id=$id] | constraints/*[@rsc=$id or @with-rsc=$id or @first=$id or @then=$id]"
    " | constraints//resource_ref[@id=$id]"
)


def rename_vm(configuration: Any, old: str, new: str) -> None:
    """Rename a VM in its resource, in the lists of all VMs, and in all constraints, also those of other programs."""
    if old not in read_vms(configuration):
        return
    for node in configuration.xpath(_WITH_REFERENCES, id=resource_id(old)):
        for attribute in ("id", "rsc", "with-rsc", "first", "then"):
            if node.get(attribute) == resource_id(old):
                node.set(attribute, resource_id(new))
        for pair in node.iterfind("instance_attributes/nvpair[@name='vm']"):
            pair.set("value", new)

    def renamed(names: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(dict.fromkeys(new if name == old else name for name in names))

    lists = {
        vm.name: {option: renamed(getattr(vm, option)) for option in _VM_LISTS if old in getattr(vm, option)}
        for vm in read_vms(configuration).values()
    }
    write_vms(configuration, {name: values for name, values in lists.items() if values})


def _new_primitive(configuration: Any, vm: ClusterVm) -> Any:
    agent = {"class": "ocf", "provider": "kvmops", "type": "VirtualDomain"}
    primitive = etree.SubElement(configuration.find("resources"), "primitive", agent, id=resource_id(vm.name))
    set_values(child(primitive, "instance_attributes", f"kvmops-id.{vm.uuid}"), {"vm": vm.name, "uuid": vm.uuid})
    meta = child(primitive, "meta_attributes", f"kvmops-meta.{vm.uuid}")
    set_values(meta, {"failure-timeout": "300s"})
    return primitive


def _write_vm(primitive: Any, vm: ClusterVm) -> None:
    meta = {
        "target-role": "Started" if vm.state == "running" else "Stopped",
        "priority": vm.priority,
        "allow-migrate": vm.migrate,
        "resource-stickiness": _STICKINESS if vm.migrate else "INFINITY",
        "migration-threshold": vm.max_restarts + 1,
        "maintenance": vm.maintenance or None,
        **{f"kvmops-{name}": " ".join(getattr(vm, name)) or None for name in LISTS},
    }
    set_values(child(primitive, "meta_attributes", f"kvmops-meta.{vm.uuid}"), meta)
    set_values(child(primitive, "utilization", f"kvmops-size.{vm.uuid}"), {"hv_memory": vm.memory})
    operations = child(primitive, "operations", f"kvmops-operations.{vm.uuid}")
    for name, seconds in _TIMEOUTS.items():
        if operations.find(f"op[@name='{name}']") is None:
            values = {"id": f"kvmops-{name}.{vm.uuid}", "name": name, "interval": "0s", "timeout": f"{seconds}s"}
            etree.SubElement(operations, "op", values)
    operations.find("op[@name='monitor']").set("interval", f"{vm.monitor_interval}s")
    operations.find("op[@name='stop']").set("timeout", f"{vm.stop_timeout + _STOP_RESERVE}s")
    # A set of its own keeps the option `maintenance`.
    hold = primitive.find(f"meta_attributes[@id='{_HOLD}{vm.uuid}']")
    if hold is None:
        hold = etree.SubElement(primitive, "meta_attributes", id=f"{_HOLD}{vm.uuid}", score="INFINITY")
    set_values(hold, {"maintenance": True, "kvmops-held-by": vm.held_by})
    if not vm.held_by:
        primitive.remove(hold)


def _write_constraints(parent: Any, vms: Mapping[str, ClusterVm]) -> None:
    desired = {
        f"{_CONSTRAINT}{vm.uuid}.{suffix}": (tag, attributes)
        for vm in vms.values()
        for suffix, tag, attributes in _constraints(vm, vms)
    }
    for node in parent.xpath("*[starts-with(@id, $prefix)]", prefix=_CONSTRAINT):
        if node.get("id") in desired:
            node.attrib.update(desired.pop(node.get("id"))[1])
        else:
            parent.remove(node)
    for identifier, (tag, attributes) in desired.items():
        etree.SubElement(parent, tag, attributes, id=identifier)


def _constraints(vm: ClusterVm, vms: Mapping[str, ClusterVm]) -> Iterator[tuple[str, str, dict[str, str]]]:
    """Yield the end of the ID, the tag, and the attributes of each constraint of a VM."""
    own = resource_id(vm.name)
    scores = {node: str(_PREFER - rank) for rank, node in enumerate(vm.prefer)} | dict.fromkeys(vm.avoid, "-INFINITY")
    for node, score in scores.items():
        yield f"on.{node}", "rsc_location", {"rsc": own, "node": node, "score": score}
    for other in filter(vms.__contains__, vm.start_after):
        yield f"after.{other}", "rsc_order", {"first": resource_id(other), "then": own, "kind": "Optional"}
    # One constraint for each pair, always in the same direction, because Pacemaker ignores parts of a loop.
    for option, affinity in (("keep_with", _AFFINITY), ("keep_apart", -_AFFINITY)):
        for other in related(vm, vms, option):
            if (-vms[other].priority, other) < (-vm.priority, vm.name):
                attributes = {"rsc": own, "with-rsc": resource_id(other), "score": str(affinity)}
                yield f"with.{other}", "rsc_colocation", attributes


def related(vm: ClusterVm, vms: Mapping[str, ClusterVm], option: str) -> list[str]:
    """Return the other VMs that a list of a VM names, or whose list names the VM."""
    return [
        name
        for name, other in vms.items()
        if name != vm.name and (name in getattr(vm, option) or vm.name in getattr(other, option))
    ]

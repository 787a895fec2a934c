# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Virtual CPU of a guest: model, features, topology, and NUMA nodes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.units import format_size
from ..._xml.composite_fields import ElementList, Group, KeyValueMap
from ..._xml.field_types import Boolean, Discriminator, Integer, OnOff, PatternText, Size, Text
from ..._xml.fields import Element, Field, PropertyChange
from ..memory_sizes import memory_of, set_memory
from .fields import CpuSet, PropertyGroup, parse_cpuset, vm_label
from .vcpus_memory import vcpus_of

_TOPOLOGY_LEVELS = ("sockets", "dies", "cores", "threads")
# Options that libvirt drops for other CPU modes.
_MODE_OPTIONS = ("model", "fallback", "match", "vendor", "vendor_id", "migratable")
_HOST_MODES = ("host-passthrough", "maximum")


def mode_of(cpu: Any) -> str | None:
    """Return the mode of a cpu element, or None if it has neither a mode nor a model."""
    mode = cpu.get("mode", "custom")
    return None if mode == "custom" and not cpu.findtext("model") else mode


class Mode(Discriminator):
    """CPU mode, which is custom by default if there is a model."""

    def read(self, node: Any) -> Any:
        return mode_of(node)


class ModeField(Field):
    """Base class of options that are only valid with some CPU modes. The value is None in other modes."""

    modes: tuple[str, ...] = ("custom",)

    def read(self, node: Any) -> Any:
        return super().read(node) if mode_of(node) in self.modes else None


class ModelText(ModeField, Text):
    """Text that describes a custom CPU model."""


class VendorId(ModeField, PatternText):
    """CPU vendor that the guest sees."""

    modes = ("custom", "host-model")


class Migratable(ModeField, OnOff):
    """Restriction of a host CPU to features that support migration."""

    modes = _HOST_MODES


class Topology(Element):
    """Source: https://libvirt.org/formatdomain.html#cpu-model-and-topology (topology)."""

    sockets = Integer("./@sockets", "Number of sockets.", least=1)
    dies = Integer("./@dies", "Number of dies per socket.", least=1)
    cores = Integer("./@cores", "Number of cores per die.", least=1)
    threads = Integer("./@threads", "Number of threads per core.", least=1)

    @classmethod
    def edit(cls, node: Any, desired: Mapping[str, Any]) -> list[PropertyChange]:
        """Edit the topology. libvirt requires all levels, so missing ones are set to 1."""
        edits = super().edit(node, desired)
        for level in _TOPOLOGY_LEVELS if edits else ():
            node.set(level, node.get(level, "1"))
        return edits


class Cache(Element):
    """Source: https://libvirt.org/formatdomain.html#cpu-model-and-topology (cache)."""

    mode = Discriminator(
        "./@mode",
        "V(emulate) provides a virtual cache. V(passthrough) provides the cache of the host. V(disable) provides none.",
        dependents="@level",
        choices=("emulate", "passthrough", "disable"),
    )
    level = Integer("./@level", "Level of an emulated cache.", least=1, most=3)


class MaxPhysAddr(Element):
    """Source: https://libvirt.org/formatdomain.html#cpu-model-and-topology (maxphysaddr)."""

    mode = Discriminator(
        "./@mode",
        "V(passthrough) uses the address size of the host CPU. V(emulate) uses O(cpu.address_bits.bits).",
        dependents="@bits",
        choices=("emulate", "passthrough"),
    )
    bits = Integer("./@bits", "Number of physical address bits.", least=1, most=64)


class CellId(Integer):
    """Number of a NUMA node, which defaults to its position among the nodes."""

    def read(self, node: Any) -> Any:
        """Return the number, or None for a new element that has no memory yet."""
        number = super().read(node)
        by_position = number is None and "memory" in node.attrib
        return len(list(node.itersiblings(node.tag, preceding=True))) if by_position else number


class Cell(Element):
    """Source: https://libvirt.org/formatdomain.html#guest-numa-topology."""

    tag = "cell"
    id = CellId("./@id", "Number of the NUMA node, starting at 0.", required=True)
    cpus = CpuSet(
        "./@cpus",
        "Virtual CPUs of the node, such as V(0-3). Each virtual CPU must belong to one node. A node can have none.",
    )
    memory = Size("./@memory", "Memory of the node, such as V(1GiB).", required=True)
    memory_access = Text(
        "./@memAccess",
        "Memory access by other processes on the host. Defaults to O(memory_backing.access).",
        choices=("shared", "private"),
    )
    discard = Boolean("./@discard", "Discard the memory content when the VM stops.")
    distances = KeyValueMap(
        "distances",
        "Distances to other nodes by their number. V(10) is the local distance, V(20) is twice as far. V(absent) "
        "removes an entry.",
        tag="sibling",
        key="id",
        value="value",
        form=r"\d+",
    )


class CpuElement(Element):
    """Source: https://libvirt.org/formatdomain.html#cpu-model-and-topology."""

    mode = Mode(
        "./@mode",
        "CPU mode. V(host-model) uses the libvirt model that matches the host CPU. V(host-passthrough) uses the host "
        "CPU unchanged. V(maximum) enables all features that the hypervisor supports. V(custom) uses O(cpu.model).\n"
        "New VMs default to V(host-model) with KVM on x86, to V(host-passthrough) with KVM on other architectures, and "
        "to V(maximum) with emulation.",
        dependents="model | vendor | @match | @check | @migratable",
        choices=("host-model", "host-passthrough", "maximum", "custom"),
        not_in_live_xml=True,
    )
    model = ModelText(
        "model", "CPU model, such as V(EPYC) or V(Haswell-noTSX). Implies the mode V(custom).", not_in_live_xml=True
    )
    fallback = ModelText(
        "model/@fallback",
        "Use of a similar model if the hypervisor does not support O(cpu.model).",
        choices=("allow", "forbid"),
        not_in_live_xml=True,
    )
    match_ = ModelText(
        "./@match",
        "Handling of host CPU features beyond the requested ones. V(minimum) provides them to the guest. V(exact) "
        "disables them. V(strict) does not start the VM if there are any.",
        choices=("minimum", "exact", "strict"),
        not_in_live_xml=True,
    )
    check_ = Text(
        "./@check",
        "Extent of the check that the guest CPU matches the requested one when the VM starts.",
        choices=("none", "partial", "full"),
        not_in_live_xml=True,
    )
    vendor = ModelText("vendor", "Required vendor of the host CPU.", not_in_live_xml=True)
    vendor_id = VendorId(
        "model/@vendor_id",
        "CPU vendor that the guest sees, with exactly 12 characters.",
        r"[^,]{12}",
        "GenuineIntel",
        not_in_live_xml=True,
    )
    migratable = Migratable(
        "./@migratable",
        "Exclude CPU features that prevent live migration. Requires the mode V(host-passthrough) or V(maximum).",
        not_in_live_xml=True,
    )
    features = KeyValueMap(
        ".",
        "Policies of individual CPU features, such as V({aes: require, svm: disable}). V(absent) removes a policy.",
        tag="feature",
        key="name",
        value="policy",
        choices=("force", "require", "optional", "disable", "forbid"),
        not_in_live_xml=True,
    )
    topology = Group(
        "topology",
        Topology,
        "CPU topology. Values that are not set default to 1. The product must equal O(vcpus_max).\n"
        "A new Windows VM has one socket by default. If a VM has one socket and no threads, and "
        "O(cpu.topology.cores) is not set, its cores follow O(vcpus_max).",
    )
    cache = Group("cache", Cache, "CPU cache that the guest sees.")
    address_bits = Group("maxphysaddr", MaxPhysAddr, "Physical address size of the guest CPU.")
    numa = ElementList(
        "numa",
        Cell,
        "Complete list of the NUMA nodes of the guest. Their total memory must equal O(memory_max). An empty list "
        "removes all.",
        key=("id",),
    )

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values. A model implies the mode custom."""
        values = super().normalize(params)
        return {"mode": "custom", **values} if values.get("model") else values

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for options that libvirt would silently drop."""
        mode = values.get("mode", "custom" if values.get("model") else None)
        if mode == "custom" and not values.get("model"):
            raise ValidationError("mode custom requires a model; set model, or use mode host-model.")
        for name in _MODE_OPTIONS:
            field = cls.fields[name]
            modes = field.modes if isinstance(field, ModeField) else ()
            if values.get(name) is not None and mode not in modes:
                problem = f"is not supported with mode {mode}; use" if mode else "requires"
                raise ValidationError(f"{name} {problem} mode {' or '.join(modes)}.")


class Cpu(PropertyGroup):
    """Source: https://libvirt.org/formatdomain.html#cpu-model-and-topology."""

    cpu = Group(
        "cpu",
        CpuElement,
        "Virtual CPU of the guest. Values that are not set stay unchanged. Changes take effect at the next boot.",
    )

    @classmethod
    def validate(cls, domain: Any, desired: Mapping[str, Any]) -> None:
        """Check that topology and NUMA nodes match the virtual CPUs, and set the memory to that of the NUMA nodes."""
        cpu = desired.get("cpu", {})
        if "topology" in cpu or not {"vcpus", "vcpus_max"}.isdisjoint(desired):
            _check_topology(domain)
        if "numa" in cpu:
            _check_cells(domain)
        if "numa" in cpu or not {"memory", "memory_max"}.isdisjoint(desired):
            _set_numa_memory(domain, desired)
        super().validate(domain, desired)

    @classmethod
    def infer(cls, desired: Mapping[str, Any]) -> dict[str, Any]:
        """Return properties of a new VM that follow from the CPU: the number of virtual CPUs, and the memory."""
        cpu = desired.get("cpu", {})
        inferred: dict[str, Any] = {}
        if cpu.get("topology"):
            inferred["vcpus"] = vcpus_in_topology(cpu["topology"])
        if cpu.get("numa"):
            inferred["memory"] = sum(cell.get("memory", 0) for cell in cpu["numa"])
        return inferred


def vcpus_in_topology(topology: Mapping[str, int]) -> int:
    """Return the number of virtual CPUs in a topology, which is the product of its levels."""
    product = 1
    for level in _TOPOLOGY_LEVELS:
        product *= topology.get(level, 1)
    return product


def topology_of(domain: Any) -> dict[str, int]:
    """Return the topology in a domain XML. It is empty if each virtual CPU is a socket by default."""
    topology = domain.find("cpu/topology")
    return {} if topology is None else Topology.read(topology)


def has_only_cores(topology: Mapping[str, int]) -> bool:
    """Return whether a topology makes all virtual CPUs cores of one socket."""
    return vcpus_in_topology(topology) == topology.get("cores")


def cores_follow(domain: Any, desired: Mapping[str, Any]) -> bool:
    """Return whether the desired properties size the CPUs of a VM with one socket, but leave its cores open."""
    topology = desired.get("cpu", {}).get("topology", {})
    is_sized = bool(topology) or "vcpus" in desired or "vcpus_max" in desired
    return is_sized and "cores" not in topology and has_only_cores(topology_of(domain))


def fit_cores(domain: Any) -> list[PropertyChange]:
    """Set the cores so that the topology has all virtual CPUs, if the other levels allow it. Return the changes."""
    _current, maximum = vcpus_of(domain) or (1, 1)
    cores, rest = divmod(maximum, vcpus_in_topology({**topology_of(domain), "cores": 1}))
    return [] if rest else Cpu.edit(domain, {"cpu": {"topology": {"cores": cores}}})


def _check_topology(domain: Any) -> None:
    topology, vcpus = topology_of(domain), vcpus_of(domain)
    if not topology or vcpus is None:
        return
    product = vcpus_in_topology(topology)
    if product != vcpus[1]:
        raise ValidationError(
            f"{vm_label(domain)}: cpu.topology has {product} virtual CPUs, but the maximum of the VM is {vcpus[1]}; "
            "set vcpus_max (or vcpus, if vcpus_max is not set) to the product of the topology."
        )


def _cells(domain: Any) -> list[dict[str, Any]]:
    return [Cell.read(cell) for cell in domain.iterfind("cpu/numa/cell")]


def _set_numa_memory(domain: Any, desired: Mapping[str, Any]) -> None:
    """Set the maximum memory to the total of the NUMA nodes, as libvirt does.

    Raise ValidationError if the desired memory is different.
    """
    size = sum(cell.get("memory", 0) for cell in _cells(domain))
    if not size:
        return
    for name in ("memory", "memory_max"):
        if desired.get(name, size) > size or (name == "memory_max" and desired.get(name, size) != size):
            raise ValidationError(
                f"{vm_label(domain)}: the NUMA nodes have {format_size(size)} in total, but {name} is "
                f"{format_size(desired[name])}; the memory in cpu.numa must add up to memory_max (or memory, if "
                "memory_max is not set)."
            )
    set_memory(domain, min(memory_of(domain) or size, size), size)


def _check_cells(domain: Any) -> None:
    """Raise ValidationError if a virtual CPU is in no node, because libvirt would add it to the first one."""
    vcpus = vcpus_of(domain)
    assigned = {number for cell in _cells(domain) if "cpus" in cell for number in parse_cpuset(cell["cpus"])}
    missing = sorted(set(range(vcpus[1])) - assigned) if vcpus and assigned else []
    if missing:
        raise ValidationError(
            f"{vm_label(domain)}: virtual CPU {missing[0]} is not in any NUMA node; add it to a node in cpu.numa."
        )

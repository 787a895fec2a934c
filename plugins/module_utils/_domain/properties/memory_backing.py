# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Memory backing and memory hotplug of a VM."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.composite_fields import Group
from ..._xml.field_types import PositiveInteger, Text
from ..._xml.fields import Element
from .fields import OptionalSize, PresenceFlag, PropertyGroup


class MemoryBackingElement(Element):
    """Source: https://libvirt.org/formatdomain.html#memory-backing."""

    hugepages = PresenceFlag("hugepages", "Use huge pages, which must be reserved on the host.")
    hugepage_size = OptionalSize(
        "hugepages/page/@size",
        "Size of the huge pages, such as V(2MiB) or V(1GiB). V(0) selects the default size of the host.",
    )
    nosharepages = PresenceFlag(
        "nosharepages", "Prevent the host from merging identical memory pages of several VMs (KSM)."
    )
    locked = PresenceFlag(
        "locked", "Lock the memory in RAM, so that the host never swaps it out. Also set O(memtune.hard_limit)."
    )
    source = Text("source/@type", "Type of the memory backing.", choices=("anonymous", "file", "memfd"))
    access = Text(
        "access/@mode",
        "Memory access by other processes on the host. virtiofs and vhost-user require V(shared).",
        choices=("shared", "private"),
    )
    allocation = Text(
        "allocation/@mode",
        "Time of the memory allocation. V(immediate) allocates it when the VM starts, V(ondemand) when it is used.",
        choices=("immediate", "ondemand"),
    )
    allocation_threads = PositiveInteger(
        "allocation/@threads",
        "Number of threads that allocate the memory when the VM starts. V(0) removes the value.",
        most=2**32 - 1,
    )
    discard = PresenceFlag(
        "discard", "Discard the memory content when the VM stops, instead of writing it to the backing file."
    )

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values. A page size enables huge pages."""
        values = super().normalize(params)
        return {"hugepages": True, **values} if values.get("hugepage_size") else values

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        if "hugepages" in values and values["hugepages"] is None and values.get("hugepage_size"):
            raise ValidationError("hugepage_size is not supported with 'hugepages: false'; remove one of them.")


_DEFAULT_SLOTS = "16"


class HotplugMax(OptionalSize):
    """Maximum memory including all hotplugged modules. libvirt requires a number of slots with it."""

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value)
        element = self.path.find(node)
        if element is not None:
            element.set("slots", element.get("slots", _DEFAULT_SLOTS))


class HotplugSlots(PositiveInteger):
    """Number of memory slots, or None if memory hotplug is not configured."""

    def read(self, node: Any) -> Any:
        return super().read(node) if node.find("maxMemory") is not None else None


class MemoryBacking(PropertyGroup):
    """Sources: https://libvirt.org/formatdomain.html#memory-backing and #memory-allocation."""

    memory_hotplug_max = HotplugMax(
        "maxMemory",
        "Maximum memory of the VM including all hotplugged memory modules, such as V(16GiB). V(0) removes it. Requires "
        "a NUMA node in O(cpu.numa). Without one, libvirt 9.0 rejects the option, and 11.3 adds a node.\n"
        "Changes take effect at the next boot.",
    )
    memory_slots = HotplugSlots(
        "maxMemory/@slots", "Number of slots for memory modules. Requires O(memory_hotplug_max)."
    )
    memory_backing = Group(
        "memoryBacking",
        MemoryBackingElement,
        "Memory backing of the VM. Values that are not set stay unchanged. Changes take effect at the next boot.",
    )

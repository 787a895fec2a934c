# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Virtual CPUs and memory of a VM, and the maximum of both for live changes."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

from ..._core.errors import ValidationError
from ..._core.units import format_size
from ..._core.wait import wait_for
from ..._xml.field_types import Integer
from ..._xml.xml import Path
from ..live_methods import LIVE, LiveMethod, only_value
from ..memory_sizes import MemorySize, memory_max_of, memory_of, modules_current, set_memory
from .fields import PropertyGroup

# Time for the guest to adjust its memory to the balloon, in seconds.
_BALLOON_TIMEOUT = 20


class Memory(MemorySize):
    """Current memory of the guest. The maximum changes with it if both are equal."""

    def read(self, node: Any) -> Any:
        return memory_of(node)

    def write(self, node: Any, value: Any) -> None:
        """Set the current memory, and raise the maximum if necessary."""
        maximum, current = memory_max_of(node), memory_of(node)
        set_memory(node, value, value if maximum is None or maximum == current else max(maximum, value))


class MemoryMax(MemorySize):
    """Maximum memory of the guest."""

    def read(self, node: Any) -> Any:
        return memory_max_of(node)

    def write(self, node: Any, value: Any) -> None:
        """Set the maximum memory, and lower the current memory if necessary."""
        set_memory(node, min(memory_of(node) or value, value), value)


def vcpus_of(domain: Any) -> tuple[int, int] | None:
    """Return the current and the maximum number of virtual CPUs, or None if the domain XML has neither."""
    vcpu = domain.find("vcpu")
    if vcpu is None:
        return None
    maximum = int(vcpu.text or 1)
    return int(vcpu.get("current") or maximum), maximum


def set_vcpus(domain: Any, current: int, maximum: int) -> None:
    """Set the current and the maximum number of virtual CPUs."""
    vcpu = _VCPU.path.make(domain)
    vcpu.text = str(maximum)
    vcpu.attrib.pop("current", None)
    if current < maximum:
        vcpu.set("current", str(current))


_VCPU = Integer("vcpu")


class Vcpus(Integer):
    """Current number of virtual CPUs. The maximum changes with it if both are equal."""

    def read(self, node: Any) -> Any:
        vcpus = vcpus_of(node)
        return vcpus and vcpus[0]

    def write(self, node: Any, value: Any) -> None:
        """Set the current number, and raise the maximum if necessary."""
        current, maximum = vcpus_of(node) or (0, 0)
        set_vcpus(node, value, value if maximum == current else max(maximum, value))


class VcpusMax(Integer):
    """Maximum number of virtual CPUs."""

    def read(self, node: Any) -> Any:
        vcpus = vcpus_of(node)
        return vcpus and vcpus[1]

    def write(self, node: Any, value: Any) -> None:
        """Set the maximum number, and lower the current number if necessary."""
        current, _maximum = vcpus_of(node) or (value, value)
        set_vcpus(node, min(current, value), value)


def _can_hotplug(domain: Any, value: Any) -> bool:
    """Return True if virtual CPUs only need to be added to a running VM, up to its maximum.

    They are never removed from a running VM: libvirt cannot remove those that the VM was started with, and a guest can
    reject the removal of others. QEMU 7.2 without KVM crashed in tests when a device was attached after the guest was
    asked to release a virtual CPU.
    """
    vcpus = vcpus_of(domain)
    return vcpus is not None and vcpus[0] <= value <= vcpus[1]


_BALLOON = Path("devices/memballoon/@model")


def _can_balloon(domain: Any, value: Any) -> bool:
    return _BALLOON.get(domain) != "none" and int(value) <= (memory_max_of(domain) or 0)


def without_balloon(live: Any, before: Any, after: Any) -> Any:
    """Return a copy of the live XML without a balloon, for a guest that has no balloon driver.

    Such a guest always has the maximum memory, regardless of the configuration before and after this run. The copy only
    shows a difference if a restart would change the memory.
    """
    domain = deepcopy(live)
    _BALLOON.set(domain, "none")
    current, maximum = memory_of(before), memory_max_of(live)
    if current is not None and maximum is not None and maximum == memory_max_of(after):
        set_memory(domain, min(current, maximum), maximum)
    return domain


def _set_live_memory(domain: Any, element: Any, values: Any) -> None:
    """Set the size of the balloon, which includes memory modules, and wait until the guest has adjusted its memory."""
    kib = (only_value(values) + modules_current(element)) // 1024
    domain.setMemoryFlags(kib, LIVE)
    wait_for(
        lambda: domain.info()[2] == kib,
        _BALLOON_TIMEOUT,
        f"the guest did not adjust its memory to {format_size(kib * 1024)}",
    )


class VcpusAndMemory(PropertyGroup):
    """Sources: https://libvirt.org/formatdomain.html#cpu-allocation and #memory-allocation."""

    vcpus = Vcpus(
        "vcpu",
        "Number of virtual CPUs. Defaults to the value of the template, or V(1).\n"
        "Virtual CPUs are added to a running VM immediately, up to O(vcpus_max). All other changes take effect at the "
        "next boot.",
        least=1,
        most=4096,
        live=LiveMethod(lambda domain, _element, values: domain.setVcpusFlags(only_value(values), LIVE), _can_hotplug),
    )
    vcpus_max = VcpusMax(
        "vcpu", "Maximum number of virtual CPUs that a running VM can have. Defaults to O(vcpus).", least=1, most=4096
    )
    memory = Memory(
        "memory",
        "Memory, such as V(2GiB) or V(512MiB), without memory modules. Defaults to the value of the template, or "
        "V(1GiB).\n"
        "Changes up to O(memory_max) are applied to a running VM immediately if the guest has a balloon driver. All "
        "other changes take effect at the next boot.",
        live=LiveMethod(_set_live_memory, _can_balloon),
    )
    memory_max = MemoryMax("memory", "Maximum memory that a running VM can have. Defaults to O(memory).")

    @classmethod
    def check(cls, values: Any) -> None:
        for name, maximum in (("vcpus", "vcpus_max"), ("memory", "memory_max")):
            if name in values and maximum in values and values[name] > values[maximum]:
                shown = cls.display_value(values)
                raise ValidationError(
                    f"{name} {shown[name]} is greater than {maximum} {shown[maximum]}; increase {maximum} or decrease "
                    f"{name}."
                )
        super().check(values)

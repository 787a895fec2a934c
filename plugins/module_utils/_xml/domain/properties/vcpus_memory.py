# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Virtual CPUs and memory of a VM, and the maximum of both for live changes."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from copy import deepcopy
from typing import Any

from ...._core.errors import ValidationError
from ...._core.units import MIB, TIB, format_size, parse_size
from ...._core.wait import wait_for
from ...field_types import Integer, Size
from ...xml import Path
from ..live_methods import LIVE, LiveMethod, only_value
from .fields import PropertyGroup

_MIN_SIZE, _MAX_SIZE = MIB, 64 * TIB

# Time for the guest to adjust its memory to the balloon, in seconds.
_BALLOON_TIMEOUT = 20


class MemorySize(Size):
    """A memory size that QEMU supports. libvirt accepts others, but the VM would not start."""

    def normalize(self, value: Any) -> Any:
        size = super().normalize(value)
        # libvirt starts a VM with whole MiB, so 1.1GiB would always differ from the running VM.
        if "." in str(value) and parse_size(value, self.name) != size:
            size = -(-size // MIB) * MIB
        if not _MIN_SIZE <= size <= _MAX_SIZE:
            bounds = f"{format_size(_MIN_SIZE)} to {format_size(_MAX_SIZE)}"
            raise ValidationError(f"{self.name} '{value}' is out of range; choose {bounds}.")
        return size

    def to_option(self, value: Any) -> Any:
        return super().to_option(value) if value is not None and _MIN_SIZE <= value <= _MAX_SIZE else None


_MEMORY = MemorySize("memory")
_CURRENT_MEMORY = MemorySize("currentMemory")
_MODULE_SIZE = MemorySize("target/size")
_MODULE_CURRENT = MemorySize("target/current")


def _modules_size(domain: Any) -> int:
    """Return the total size of all memory modules in bytes. libvirt includes it in `memory`."""
    return sum(_MODULE_SIZE.read(module) or 0 for module in domain.iterfind("devices/memory"))


def _modules_current(domain: Any) -> int:
    """Return the bytes of the memory modules that libvirt includes in `currentMemory`.

    For a running virtio-mem device, this is its current size.
    """
    sizes = ((_MODULE_CURRENT.read(module), _MODULE_SIZE.read(module)) for module in domain.iterfind("devices/memory"))
    return sum(size or 0 if current is None else current for current, size in sizes)


def memory_max_of(domain: Any) -> int | None:
    """Return the maximum memory of the guest in bytes, without memory modules."""
    memory = _MEMORY.read(domain)
    return None if memory is None else max(memory - _modules_size(domain), 0)


def memory_of(domain: Any) -> int | None:
    """Return the current memory of the guest in bytes, without memory modules. It defaults to the maximum."""
    current, maximum = _CURRENT_MEMORY.read(domain), memory_max_of(domain)
    return maximum if current is None or maximum is None else max(min(current - _modules_current(domain), maximum), 0)


def set_memory(domain: Any, current: int, maximum: int) -> None:
    """Set the current and the maximum memory of the guest in bytes, both without memory modules."""
    _MEMORY.write(domain, maximum + _modules_size(domain))
    _CURRENT_MEMORY.write(domain, current + _modules_current(domain) if current < maximum else None)


@contextmanager
def same_memory(domain: Any) -> Iterator[None]:
    """Preserve the memory of the guest while memory modules are added and removed."""
    current, maximum = memory_of(domain), memory_max_of(domain)
    yield
    if current is None or maximum is None:
        return
    if (current, maximum) != (memory_of(domain), memory_max_of(domain)):
        set_memory(domain, current, maximum)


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
    kib = (only_value(values) + _modules_current(element)) // 1024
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

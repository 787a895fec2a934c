# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The memory of a guest, which libvirt counts together with its memory modules."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .._core.errors import ValidationError
from .._core.units import MIB, TIB, format_size, parse_size
from .._xml.field_types import Size

_MIN_SIZE, _MAX_SIZE = MIB, 64 * TIB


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


def modules_current(domain: Any) -> int:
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
    return maximum if current is None or maximum is None else max(min(current - modules_current(domain), maximum), 0)


def set_memory(domain: Any, current: int, maximum: int) -> None:
    """Set the current and the maximum memory of the guest in bytes, both without memory modules."""
    _MEMORY.write(domain, maximum + _modules_size(domain))
    _CURRENT_MEMORY.write(domain, current + modules_current(domain) if current < maximum else None)


@contextmanager
def same_memory(domain: Any) -> Iterator[None]:
    """Preserve the memory of the guest while memory modules are added and removed."""
    current, maximum = memory_of(domain), memory_max_of(domain)
    yield
    if current is None or maximum is None:
        return
    if (current, maximum) != (memory_of(domain), memory_max_of(domain)):
        set_memory(domain, current, maximum)

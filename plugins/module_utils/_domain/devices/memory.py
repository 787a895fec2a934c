# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Memory modules: hotpluggable memory in addition to the initial memory of a VM."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.errors import ValidationError
from ..._core.units import MIB, format_size
from ..._xml.field_types import Boolean, Integer, PatternText, Size, Text
from ..._xml.fields import PropertyChange
from ..live_methods import UPDATE
from ..memory_sizes import same_memory
from .device import Device, DeviceSpec

_DIMM, _VIRTIO = "dimm", "virtio-mem"
_ZERO = re.compile(r"0+\s*[A-Za-z]*")

# Options that libvirt only supports with virtio-mem.
_VIRTIO_OPTIONS = ("block", "requested")

# Minimum and default block size: the size of a transparent huge page on x86.
_DEFAULT_BLOCK_SIZE = 2 * MIB


class RequestedSize(Size):
    """A size that can be zero."""

    def normalize(self, value: Any) -> Any:
        return 0 if _ZERO.fullmatch(str(value).strip()) else super().normalize(value)

    def to_option(self, value: Any) -> Any:
        return self.display_value(value)


class MemoryModule(Device):
    """Source: https://libvirt.org/formatdomain.html#memory-devices."""

    tag = "memory"
    option = "memory_modules"
    noun = "memory module"
    doc = (
        "Memory modules in addition to O(memory). Unnamed modules are identified by model, size, and node.\n"
        "Modules that are not listed are detached.\n"
        "Requires O(memory_slots) and a NUMA node. If the running VM has both, modules are attached immediately.\n"
        "A V(dimm) is detached from a running VM when the guest releases it, a V(virtio-mem) at the next boot.\n"
        "Modules of other models, such as NVDIMM, are left unchanged."
    )
    predicate = f"[@model='{_DIMM}' or @model='{_VIRTIO}']"
    # QEMU 7.2 cannot detach a virtio-mem from a running VM.
    hotplug = f"@model='{_DIMM}'"
    keys = ("model", "size", "node")
    defaults = {"model": _DIMM}
    model = Text(
        "./@model",
        "Model of the module. A V(dimm) provides its full size to the guest, a V(virtio-mem) the amount in "
        "O(memory_modules[].requested). Defaults to V(dimm).",
        choices=(_DIMM, _VIRTIO),
    )
    size = Size("target/size", "Size of the module, such as V(512MiB).", required=True)
    node = Integer("target/node", "NUMA node of the guest for the module. Defaults to V(0).", most=1023)
    block = Size(
        "target/block",
        "Block size in which memory is added and removed. Must be a power of two. Only for V(virtio-mem). Defaults to "
        "V(2MiB).",
    )
    requested = RequestedSize(
        "target/requested",
        "Amount of memory to provide to the guest, from V(0) to O(memory_modules[].size). Only for V(virtio-mem). "
        "Defaults to the full size. Changes apply immediately to a running guest with a virtio-mem driver.",
        live=UPDATE,
    )
    access = Text("./@access", "Share the memory with other processes of the host.", choices=("shared", "private"))
    discard = Boolean("./@discard", "Discard the content when the module is detached.")
    page_size = Size("source/pagesize", "Page size of the host memory.")
    host_nodes = PatternText(
        "source/nodemask", "NUMA nodes of the host that provide the memory, such as V(0-1).", r"\d+([,-]\^?\d+)*", "0"
    )

    @classmethod
    def label(cls, values: Mapping[str, Any]) -> str:
        """Return the name of an unnamed module in plans: model, size, and node. The node 0 is omitted."""
        amounts = {
            name: cls.fields[name].display_value(value) for name, value in values.items() if isinstance(value, int)
        }
        return super().label({**cls.defaults, **values, **amounts, "node": values.get("node") or None})

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for invalid sizes, and for options that the model does not support."""
        model, size, requested = (values.get(name) for name in ("model", "size", "requested"))
        virtio_option = next((name for name in _VIRTIO_OPTIONS if values.get(name) is not None), None)
        if model == _DIMM and virtio_option:
            raise ValidationError(f"{virtio_option} requires model {_VIRTIO}; remove it or change the model.")
        block = values.get("block", _DEFAULT_BLOCK_SIZE)
        if block & (block - 1):
            raise ValidationError(f"block {format_size(block)} must be a power of two, such as 2MiB.")
        amounts = (size, requested) if model == _VIRTIO else ()
        if any(amount % block for amount in amounts if amount):
            raise ValidationError(
                f"size and requested must be multiples of the block size {format_size(block)} with model {_VIRTIO}."
            )
        if requested and size and requested > size:
            raise ValidationError(
                f"requested {format_size(requested)} must not exceed size {format_size(size)}; reduce it."
            )

    @classmethod
    def converge(cls, domain: Any, requested: Sequence[DeviceSpec]) -> list[PropertyChange]:
        """Update the modules without changing the initial memory of the VM."""
        with same_memory(domain):
            return super().converge(domain, requested)

    @classmethod
    def attachable(cls, live: Any, node: Any) -> bool:
        """Return whether the running VM has a free memory slot. The number of slots only changes at the next boot."""
        max_memory = live.find("maxMemory")
        slots = int(max_memory.get("slots", "0")) if max_memory is not None else 0
        used = len(live.findall("devices/memory"))
        return used < slots and live.find("cpu/numa/cell") is not None and node.get("model") in (_DIMM, _VIRTIO)

    @classmethod
    def has_slot_address(cls, node: Any) -> bool:
        return node.find("address") is not None

    @classmethod
    def new(cls, domain: Any, device: DeviceSpec) -> Any:
        """Return the element of a new module. Raise ValidationError if the VM has no memory slots or NUMA nodes."""
        if domain.find("maxMemory") is None or domain.find("cpu/numa/cell") is None:
            raise ValidationError(
                f"Memory module {device.name}: the VM has no memory slots; set 'memory_hotplug_max' and a node in "
                "'cpu.numa'."
            )
        node = super().new(domain, device)
        is_virtio = node.get("model") == _VIRTIO
        defaults = {"block": _DEFAULT_BLOCK_SIZE, "requested": device.fields.get("size")} if is_virtio else {}
        cls.edit(node, {"node": 0, **defaults, **device.fields})
        return node

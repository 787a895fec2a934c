# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Video devices."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ..._core.units import KIB
from ..._xml.composite_fields import Group
from ..._xml.field_types import Boolean, Bytes, Discriminator, Integer, PositiveInteger, Text
from ..._xml.fields import Element
from .common import Flag, SuppressibleDevice, TypedElement, VirtioDriver
from .device import DeviceSpec

_QXL = ("qxl",)


class MemorySize(Bytes):
    """Memory size in KiB. libvirt rounds it up to a power of two."""

    def __init__(self, path: str, doc: str, **more: Any) -> None:
        super().__init__(path, doc, unit=KIB, **more)

    def parse(self, text: str, node: Any) -> Any:
        return _power_of_two(super().parse(text, node))

    def normalize(self, value: Any) -> Any:
        return _power_of_two(super().normalize(value))


def _power_of_two(size: int) -> int:
    return 1 << (size - 1).bit_length() if size else 0


class Resolution(Element):
    """Source: https://libvirt.org/formatdomain.html#video-devices."""

    x = PositiveInteger("./@x", "Width in pixels. Set both width and height to V(0) to remove the resolution.")
    y = PositiveInteger("./@y", "Height in pixels.")


class Video(TypedElement, SuppressibleDevice):
    """Source: https://libvirt.org/formatdomain.html#video-devices."""

    tag = "video"
    option = "videos"
    noun = "video card"
    doc = (
        "Video devices of the VM. Devices that are not listed are removed. If not set, a new VM gets a V(vga) device.\n"
        "Changes to a running VM take effect at its next boot."
    )
    always_reported = True
    keys = ("model",)
    defaults = {"model": "virtio"}
    type_field = "model"
    model = Discriminator(
        "model/@type",
        "Model of the device. Defaults to V(virtio) for a new device. Only V(qxl) and V(virtio) are supported for "
        "secondary devices.",
        dependents="model/@*[name()!='primary'] | model/acceleration | model/resolution | driver | address",
        choices=("vga", "cirrus", "vmvga", "xen", "vbox", "virtio", "gop", "bochs", "ramfb", "qxl"),
    )
    driver = Text(
        "driver/@name",
        "Driver of the device. V(vhostuser) renders in a separate process.",
        choices=("qemu", "vhostuser"),
    )
    vram = MemorySize(
        "model/@vram",
        "Size of the video memory, such as V(16MiB). Rounded up to a power of two. Defaults to the size of the model.",
    )
    ram = MemorySize("model/@ram", "Size of the primary memory, which includes O(videos[].vgamem).", only_for=_QXL)
    vram64 = MemorySize("model/@vram64", "Size of the secondary memory in the 64-bit address space.", only_for=_QXL)
    vgamem = MemorySize("model/@vgamem", "Size of the VGA framebuffer.", only_for=_QXL)
    heads = Integer("model/@heads", "Number of screens. Defaults to V(1).", least=1, most=16)
    primary = Flag("model/@primary", "Use this device as the primary one. Defaults to the first device of the list.")
    accel2d = Boolean("model/acceleration/@accel2d", "Enable 2D acceleration by the GPU of the host.")
    accel3d = Boolean(
        "model/acceleration/@accel3d", "Enable 3D acceleration by the GPU of the host. Only for model V(virtio)."
    )
    render_node = Text(
        "model/acceleration/@rendernode",
        "Render node of the GPU, such as V(/dev/dri/renderD128). Only for driver V(vhostuser).",
    )
    resolution = Group("model/resolution", Resolution, "Initial resolution of the screen.")
    virtio = Group("driver", VirtioDriver, "Virtio driver options. Only for model V(virtio).")

    @classmethod
    def parse(cls, params: Any) -> tuple[DeviceSpec, ...]:
        """Return the requested devices. If none is primary, libvirt selects the first, so `primary` is not compared."""
        devices = super().parse(params)
        if any(device.fields.get("primary") for device in devices):
            return tuple(replace(device, fields={"primary": None, **device.fields}) for device in devices)
        fields = [{name: value for name, value in device.fields.items() if name != "primary"} for device in devices]
        return tuple(replace(device, fields=others) for device, others in zip(devices, fields))

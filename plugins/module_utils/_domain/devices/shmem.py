# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shared memory devices (ivshmem)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.units import MIB
from ..._xml.field_types import Discriminator, OnOff, PatternText, PositiveInteger, Size, Text
from .device import Device

_PLAIN, _DOORBELL = "ivshmem-plain", "ivshmem-doorbell"


class PowerOfTwoSize(Size):
    """Size of a PCI memory region: a power of two of at least 1 MiB."""

    def normalize(self, value: Any) -> Any:
        size = super().normalize(value)
        if size < MIB or size & (size - 1):
            raise ValidationError(f"{self.name} '{value}' must be a power of two of at least 1MiB, such as 4MiB.")
        return size

    def to_option(self, value: Any) -> Any:
        return super().to_option(value) if value and value >= MIB and not value & (value - 1) else None


class Shmem(Device):
    """Source: https://libvirt.org/formatdomain.html#shared-memory-device."""

    tag = "shmem"
    option = "shmems"
    noun = "shared memory"
    doc = (
        "Shared memory devices of the VM. Devices that are not listed are removed.\n"
        "Can be attached to a running VM that has a free conventional PCI slot."
    )
    nameable = False
    hotplug = "true()"
    keys = ("name",)
    unique = True
    defaults = {"model": _PLAIN}
    name = PatternText(
        "./@name",
        "Name of the shared memory on the host. For V(ivshmem-plain), the name of a file in C(/dev/shm).",
        r"[A-Za-z0-9_.-]{1,200}",
        "frames",
        required=True,
    )
    role = Text(
        "./@role",
        "Role in migrations. With V(master), the memory is copied to the destination. With V(peer), the VM uses the "
        "memory of the destination.",
        choices=("master", "peer"),
    )
    model = Discriminator(
        "model/@type",
        "Model of the device. Defaults to V(ivshmem-plain). V(ivshmem-doorbell) also supports interrupts and requires "
        "a running ivshmem server.",
        dependents="size | server | msi",
        choices=(_PLAIN, _DOORBELL),
    )
    size = PowerOfTwoSize(
        "size",
        "Size of the memory. Must be a power of two. Defaults to V(4MiB). Only for V(ivshmem-plain); otherwise the "
        "server sets the size.",
    )
    server = PatternText(
        "server/@path", "Path of the server's UNIX socket. Only for V(ivshmem-doorbell).", "/.+", "/run/ivshmem.sock"
    )
    vectors = PositiveInteger("msi/@vectors", "Number of interrupt vectors. Only for V(ivshmem-doorbell).", most=1024)
    ioeventfd = OnOff("msi/@ioeventfd", "Deliver interrupts through an ioeventfd. Only for V(ivshmem-doorbell).")

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for options that the model does not support."""
        model = values.get("model")
        doorbell_options = [name for name in ("server", "vectors", "ioeventfd") if values.get(name) is not None]
        if model == _PLAIN and doorbell_options:
            raise ValidationError(f"{doorbell_options[0]} requires model {_DOORBELL}; remove it or change the model.")
        if model == _DOORBELL and values.get("size"):
            raise ValidationError(f"size is not supported with model {_DOORBELL}, whose server sets it; remove it.")

    @classmethod
    def attachable(cls, live: Any, _node: Any) -> bool:
        """Return whether the running VM has a conventional PCI bus. PCI Express ports are not supported."""
        models = {controller.get("model", "") for controller in live.iterfind("devices/controller[@type='pci']")}
        return not models or bool(models & {"pci-root", "pci-bridge", "pcie-to-pci-bridge", "dmi-to-pci-bridge"})

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Panic devices, which report a kernel crash of the guest."""

from __future__ import annotations

from typing import Any

from ..._xml.field_types import Discriminator
from .common import IoBase, TypedElement
from .device import Device


class Panic(TypedElement, Device):
    """Source: https://libvirt.org/formatdomain.html#panic-device."""

    tag = "panic"
    option = "panics"
    noun = "panic device"
    doc = (
        "Panic devices, by which the guest reports a kernel crash. O(on_crash) sets the reaction.\n"
        "Devices that are not listed are removed. Changes to a running VM take effect at its next boot."
    )
    keys = ("model",)
    defaults = {"model": "isa"}
    type_field = "model"
    model = Discriminator(
        "./@model",
        "Model of the device. V(isa) is pvpanic, V(hyperv) the Hyper-V mechanism of Windows guests. Defaults to V(isa) "
        "for a new device.",
        dependents="address",
        choices=("isa", "hyperv", "pseries", "s390"),
    )
    iobase = IoBase("I/O port of the device. Defaults to V(0x505).", "0x505", only_for=("isa",))

    @classmethod
    def is_implicit(cls, node: Any) -> bool:
        """Return whether the device is part of the machine type."""
        return node.get("model") in ("pseries", "s390")

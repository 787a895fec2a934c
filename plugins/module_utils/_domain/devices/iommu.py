# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Virtual IOMMU."""

from __future__ import annotations

from ..._xml.field_types import Discriminator, OnOff, PositiveInteger
from .common import TypedElement
from .device import Device

_INTEL = ("intel",)


class Iommu(TypedElement, Device):
    """Source: https://libvirt.org/formatdomain.html#iommu-devices."""

    tag = "iommu"
    option = "iommu"
    noun = "IOMMU"
    doc = (
        "Virtual IOMMU, which a guest needs to assign devices to nested VMs.\n"
        "Changes to a running VM take effect at its next boot."
    )
    many = False
    defaults = {"model": "intel"}
    type_field = "model"
    model = Discriminator(
        "./@model",
        "Model of the IOMMU. Defaults to V(intel) for a new IOMMU. V(smmuv3) requires an ARM machine.",
        dependents="address",
        choices=("intel", "virtio", "smmuv3"),
    )
    interrupt_remapping = OnOff(
        "driver/@intremap", "Enable interrupt remapping. Requires a split I/O APIC.", only_for=_INTEL
    )
    caching_mode = OnOff(
        "driver/@caching_mode", "Enable caching mode, which device assignment to nested VMs requires.", only_for=_INTEL
    )
    extended_interrupts = OnOff(
        "driver/@eim", "Enable extended interrupt mode, which more than 255 vCPUs require.", only_for=_INTEL
    )
    iotlb = OnOff("driver/@iotlb", "Allow devices to cache address translations in an IOTLB.", only_for=_INTEL)
    aw_bits = PositiveInteger(
        "driver/@aw_bits", "Address width in bits, such as V(48). V(0) restores the default.", only_for=_INTEL
    )

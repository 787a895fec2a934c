# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shared parts of device classes: elements with type-specific options, common fields, and hotplug checks."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._xml.field_types import Boolean, OnOff, PatternText, PositiveInteger
from ..._xml.fields import Element, PropertyChange
from ..._xml.xml import remove_all, remove_element
from .device import Device, DeviceSpec

# Controllers whose slots accept hotplugged conventional PCI devices. A dmi-to-pci-bridge does not.
# Source: virPCIConnectFlags of libvirt.
_PCI_SLOTS = ("pci-root", "pci-bridge", "pcie-to-pci-bridge")

VIRTIO_MODELS = ("virtio", "virtio-transitional", "virtio-non-transitional")


class TypedElement(Element):
    """An element whose supported options depend on its type, which is the value of the field `type_field`.

    `only_for` of a field lists the types that support it. libvirt silently drops unsupported values, so they are
    rejected in input and omitted from facts.
    """

    type_field: ClassVar[str] = "type"

    @classmethod
    def declarations(cls) -> dict[str, Any]:
        """Return the declarations of the options, including the types that support them."""
        entries = super().declarations()
        for name, field in cls.fields.items():
            if field.only_for:
                *others, last = (f"V({supported_type})" for supported_type in field.only_for)
                types = f"s {', '.join(others)}{',' if len(others) > 1 else ''} and {last}" if others else f" {last}"
                entries[name]["description"][-1] += f" Only for {cls.type_field}{types}."
        return entries

    @classmethod
    def supports(cls, node: Any, name: str) -> bool:
        """Return whether the type of the element supports a field."""
        types = cls.fields[name].only_for
        return not types or cls.fields[cls.type_field].read(node) in types

    @classmethod
    def read(cls, node: Any) -> dict[str, Any]:
        return {name: value for name, value in super().read(node).items() if cls.supports(node, name)}

    @classmethod
    def edit(cls, node: Any, desired: Mapping[str, Any]) -> list[PropertyChange]:
        """Set the requested fields. Raise ValidationError if the resulting element does not support one of them."""
        edits = super().edit(node, desired)
        cls.validate(node, {name: value for name, value in desired.items() if value is not None})
        return edits

    @classmethod
    def validate(cls, node: Any, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for values that the element does not support. No value is None."""
        for name in values:
            if not cls.supports(node, name):
                element_type = cls.fields[cls.type_field].read(node) or "unknown"
                raise ValidationError(
                    f"{cls.tag or 'source'}: {name} is not supported with {cls.type_field} {element_type}; remove it."
                )


class SuppressibleDevice(Device):
    """A device that libvirt adds by default. An element with the model "none" suppresses it."""

    @classmethod
    def nodes(cls, domain: Any) -> list[Any]:
        """Return the devices without the element that suppresses the default device."""
        return [node for node in super().nodes(domain) if cls.fields["model"].read(node) != "none"]

    @classmethod
    def converge(cls, domain: Any, requested: Sequence[DeviceSpec]) -> list[PropertyChange]:
        """Update the devices. If the last one is removed, suppress the default device."""
        edits = super().converge(domain, requested)
        devices = cls.nodes(domain)
        if devices:
            for node in super().nodes(domain):
                if node not in devices:
                    remove_element(node)
        elif edits:
            cls.fields["model"].path.set(etree.SubElement(domain.find("devices"), cls.tag), "none")
        return edits


class Flag(Boolean):
    """A boolean that libvirt only writes if it is true. False and None are equal."""

    def normalize(self, value: Any) -> Any:
        return True if value else None

    def parse(self, text: str, node: Any) -> Any:
        return super().parse(text, node) or None

    def display_value(self, value: Any) -> Any:
        return bool(value)


class IoBase(PatternText):
    """I/O port of an ISA device in the notation of libvirt, such as 0x505."""

    def __init__(self, doc: str, example: str, **more: Any) -> None:
        super().__init__("address[@type='isa']/@iobase", doc, "0x[0-9A-Fa-f]{1,4}", example, **more)

    def parse(self, text: str, _node: Any) -> Any:
        return f"0x{int(text, 16):x}"

    def normalize(self, value: Any) -> Any:
        text = super().normalize(value)
        return text and self.parse(text, None)

    def write(self, node: Any, value: Any) -> None:
        """Replace the device address. If the value is None, libvirt selects an address."""
        remove_all(node, "address")
        if value is not None:
            super().write(node, value)


def boot_order_field(device: str, **more: Any) -> PositiveInteger:
    """Return the field for the position of a device in the boot order."""
    doc = (
        f"Position in the boot order of all devices, starting with V(1). V(0) removes the {device} from the boot "
        "order. Replaces the boot order of the VM."
    )
    return PositiveInteger("boot/@order", doc, not_in_live_xml=True, **more)


class VirtioDriver(Element):
    """Source: https://libvirt.org/formatdomain.html#virtio-related-options."""

    iommu = OnOff("./@iommu", "Use the virtual IOMMU of the VM for DMA.")
    ats = OnOff("./@ats", "Enable address translation services (ATS).")
    packed = OnOff("./@packed", "Use packed virtqueues.")
    page_per_vq = OnOff("./@page_per_vq", "Place the notification register of each virtqueue on a separate page.")


class Rom(Element):
    """Boot ROM of a PCI device. Source: https://libvirt.org/formatdomain.html#host-device-assignment (rom)."""

    enabled = Boolean("./@enabled", "Provide a boot ROM for the device.")
    bar_ = OnOff("./@bar", "Map the boot ROM into the memory of the guest.")
    file = PatternText(
        "./@file", "Path of a ROM image on the host. An empty string removes the setting.", "/.+", "/usr/share/rom.bin"
    )

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for settings of a disabled ROM."""
        if values.get("enabled") is False and (values.get("bar") is not None or values.get("file")):
            raise ValidationError("bar and file are not supported with 'enabled: false'; remove them.")


def has_pci_slots(live: Any) -> bool:
    """Return whether a running VM has slots for conventional PCI devices. A q35 VM has none by default."""
    return any(node.get("model") in _PCI_SLOTS for node in live.iterfind("devices/controller[@type='pci']"))


def has_usb(live: Any) -> bool:
    """Return whether a running VM has a USB controller."""
    return any(node.get("model") != "none" for node in live.iterfind("devices/controller[@type='usb']"))


def has_virtio_serial(live: Any) -> bool:
    """Return whether a running VM has a virtio-serial controller. libvirt does not add one while the VM runs."""
    return live.find("devices/controller[@type='virtio-serial']") is not None


def has_virtio_slot(live: Any, model: str) -> bool:
    """Return whether a running VM has a slot for a virtio model. Transitional models need a conventional PCI slot."""
    return model != "virtio-transitional" or has_pci_slots(live)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Host devices that are assigned to a VM (passthrough)."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.composite_fields import Group
from ..._xml.field_types import Boolean, OnOff, PatternText, Text, Uuid
from ..._xml.xml import Path, remove_all
from .common import Rom, boot_order_field
from .device import Device, DeviceSpec, has_user_alias

# The libvirt device type by identifying option, and the options that only one type supports.
_TYPES = {"pci": "pci", "usb": "usb", "usb_address": "usb", "mdev": "mdev"}
_TYPE_OPTIONS = {
    "pci": ("managed", "rom"),
    "usb": ("startup_policy", "guest_reset"),
    "mdev": ("model", "display", "ramfb", "rom"),
}
_PCI = re.compile(r"(?:([0-9a-fA-F]{1,4}):)?([0-9a-fA-F]{1,2}):([01]?[0-9a-fA-F])\.([0-7])")
_PCI_ATTRIBUTES = ("domain", "bus", "slot", "function")


def _change_type(node: Any, device_type: str) -> None:
    """Set the type of a device. A change removes its source, guest address, and driver settings."""
    if node.get("type") != device_type:
        node.attrib.clear()
        node.attrib.update({"mode": "subsystem", "type": device_type})
        remove_all(node, "source | address | rom | driver")


def _number(node: Any, path: str) -> int:
    """Return a number of the source element, or 0. Raise ValueError if it is invalid."""
    return int(Path(f"source/{path}").get(node) or "0", 0)


class PciAddress(PatternText):
    """Host address of a PCI device."""

    def parse(self, _text: str, node: Any) -> Any:
        """Return the address in the format of lspci, or None for a device of another type."""
        domain, bus, slot, function = (_number(node, f"address/@{name}") for name in _PCI_ATTRIBUTES)
        return f"{domain:04x}:{bus:02x}:{slot:02x}.{function:x}" if node.get("type") == "pci" else None

    def write(self, node: Any, value: Any) -> None:
        _change_type(node, "pci")
        remove_all(node, "source/address")
        for name, number in zip(_PCI_ATTRIBUTES, re.split("[:.]", value)):
            Path(f"source/address/@{name}").set(node, f"0x{number}")

    def normalize(self, value: Any) -> Any:
        """Return the address including the PCI domain. Raise ValidationError for an invalid address."""
        match = _PCI.fullmatch(str(value))
        if not match:
            raise ValidationError(
                f"{self.name} '{str(value)[:60]}' is not a PCI address; use a value such as {self.example}."
            )
        numbers = [int(number or "0", 16) for number in match.groups()]
        return "{:04x}:{:02x}:{:02x}.{:x}".format(*numbers)


class UsbId(PatternText):
    """Vendor and product ID of a USB device."""

    def parse(self, _text: str, node: Any) -> Any:
        """Return the IDs, or None for a device of another type."""
        ids = f"{_number(node, 'vendor/@id'):04x}:{_number(node, 'product/@id'):04x}"
        return ids if node.get("type") == "usb" else None

    def write(self, node: Any, value: Any) -> None:
        _change_type(node, "usb")
        for tag, number in zip(("vendor", "product"), value.split(":")):
            Path(f"source/{tag}/@id").set(node, f"0x{number}")

    def normalize(self, value: Any) -> Any:
        text = super().normalize(value)
        return text and text.lower()


class UsbAddress(PatternText):
    """Bus and device number of a USB device."""

    def parse(self, _text: str, node: Any) -> Any:
        """Return the numbers, or None for a device of another type."""
        numbers = f"{_number(node, 'address/@bus')}/{_number(node, 'address/@device')}"
        return numbers if node.get("type") == "usb" else None

    def write(self, node: Any, value: Any) -> None:
        _change_type(node, "usb")
        remove_all(node, "source/address")
        for name, number in zip(("bus", "device"), value.split("/")):
            Path(f"source/address/@{name}").set(node, number)

    def normalize(self, value: Any) -> Any:
        """Return the numbers without leading zeros."""
        text = super().normalize(value)
        return text and "/".join(str(int(number)) for number in text.split("/"))


class Mdev(Uuid):
    """UUID of a mediated device."""

    def read(self, node: Any) -> Any:
        """Return the UUID, or None for a device of another type."""
        return super().read(node) if node.get("type") == "mdev" else None

    def write(self, node: Any, value: Any) -> None:
        _change_type(node, "mdev")
        node.set("model", node.get("model", "vfio-pci"))
        super().write(node, value)


def _has_source(node: Any, device: DeviceSpec) -> bool:
    requested = {name: device.fields[name] for name in _TYPES if device.fields.get(name)}
    return not (device.has_alias and has_user_alias(node)) and requested.items() <= HostDevice.read(node).items()


class HostDevice(Device):
    """Source: https://libvirt.org/formatdomain.html#host-device-assignment."""

    tag = "hostdev"
    option = "hostdevs"
    noun = "host device"
    doc = (
        "Host devices that are assigned to the VM. Each entry requires O(hostdevs[].pci), O(hostdevs[].usb), "
        "O(hostdevs[].usb_address), or O(hostdevs[].mdev).\n"
        "Devices that are not listed are detached. Changes apply immediately to a running VM.\n"
        "Devices of other types, such as SCSI devices, are left unchanged."
    )
    hotplug = "true()"
    match_rules = (_has_source,)
    unique = True
    pci = PciAddress(
        "source/address", "Host address of a PCI device, such as V(0000:01:00.0).", _PCI.pattern, "0000:01:00.0"
    )
    usb = UsbId(
        "source/vendor",
        "Vendor and product ID of a USB device, such as V('046d:c52b'). libvirt searches for the device at each start.",
        "[0-9a-fA-F]{4}:[0-9a-fA-F]{4}",
        "046d:c52b",
    )
    usb_address = UsbAddress(
        "source/address",
        "Bus and device number of a USB device, such as V(1/4). Combine it with O(hostdevs[].usb) to distinguish "
        "devices with the same ID.",
        r"\d{1,3}/\d{1,3}",
        "1/4",
    )
    mdev = Mdev("source/address/@uuid", "UUID of a mediated device, such as a virtual GPU.")
    managed = Boolean(
        "./@managed",
        "Let libvirt detach the PCI device from its host driver and reattach it when the VM stops. Defaults to V(true) "
        "for a new device.",
    )
    model = Text("./@model", "Device API of the mediated device.", choices=("vfio-pci", "vfio-ccw", "vfio-ap"))
    display = OnOff("./@display", "Use the mediated device as a display.")
    ramfb = OnOff("./@ramfb", "Provide a memory framebuffer for the display until the guest loads a driver.")
    startup_policy = Text(
        "source/@startupPolicy",
        "Reaction to a missing USB device at the start of the VM. With V(default), the VM does not start.",
        choices=("default", "mandatory", "requisite", "optional"),
        default_word="default",
    )
    guest_reset = Text(
        "source/@guestReset", "Guest resets that are passed to the USB device.", choices=("off", "uninitialized", "on")
    )
    boot_order = boot_order_field("device")
    rom = Group("rom", Rom, "Boot ROM of the device. Only for PCI and mediated devices.")

    @classmethod
    def parse_entry(cls, position: int, params: Mapping[str, Any]) -> DeviceSpec:
        """Return one entry. Raise ValidationError if it does not identify exactly one device."""
        device = super().parse_entry(position, params)
        if len({_TYPES[name] for name in _TYPES if device.fields.get(name)}) != 1:
            raise ValidationError(
                f"hostdevs, entry {position + 1} must identify one host device; set 'pci', 'usb', 'usb_address', or "
                "'mdev'."
            )
        return device

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for options that the device type does not support."""
        device_type = next((_TYPES[name] for name in _TYPES if values.get(name)), None)
        for name in values if device_type else ():
            supported_types = [owner for owner, names in _TYPE_OPTIONS.items() if name in names]
            if supported_types and device_type not in supported_types:
                raise ValidationError(f"{name} is not supported for {device_type} devices; remove it.")

    @classmethod
    def label(cls, values: Mapping[str, Any]) -> str:
        return " ".join(values[name] for name in _TYPES if values.get(name))

    @classmethod
    def nodes(cls, domain: Any) -> list[Any]:
        """Return the devices whose type the option supports."""
        return [node for node in super().nodes(domain) if any(cls.fields[name].read(node) for name in _TYPES)]

    @classmethod
    def facts(cls, node: Any) -> dict[str, Any]:
        """Return a device in the format of the option, without options that its type does not support."""
        unsupported = {name for names in _TYPE_OPTIONS.values() for name in names} - {*_TYPE_OPTIONS[node.get("type")]}
        return {name: value for name, value in super().facts(node).items() if name not in unsupported}

    @classmethod
    def defaults_for(cls, fields: Mapping[str, Any]) -> Mapping[str, Any]:
        return {"managed": True if fields.get("pci") else None}

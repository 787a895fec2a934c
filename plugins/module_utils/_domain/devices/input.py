# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keyboards, mice and tablets."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._xml.composite_fields import Group
from ..._xml.field_types import Discriminator, OnOff, Text
from ..._xml.xml import Path
from .common import VIRTIO_MODELS, TypedElement, VirtioDriver, has_usb, has_virtio_slot
from .device import Device, has_user_alias

_NOT_EVDEV = ("tablet", "mouse", "keyboard", "passthrough")


class Type(Discriminator):
    """Type of the device. A device of type evdev has no bus."""

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value)
        if value == "evdev":
            node.attrib.pop("bus", None)


class HostDevicePath(Text):
    """Path of the host's device. Its location in the XML depends on the device type."""

    _EVDEV = Path("source/@dev")

    def read(self, node: Any) -> Any:
        return (self._EVDEV.get(node) or None) if node.get("type") == "evdev" else super().read(node)

    def write(self, node: Any, value: Any) -> None:
        if node.get("type") != "evdev":
            super().write(node, value)
        elif value is None:
            self._EVDEV.clear(node)
        else:
            self._EVDEV.set(node, value)


class Input(TypedElement, Device):
    """Source: https://libvirt.org/formatdomain.html#input-devices."""

    tag = "input"
    option = "inputs"
    noun = "input device"
    doc = (
        "Input devices of the VM. Devices that are not listed are removed, except the PS/2 keyboard and mouse of a "
        "PC.\n"
        "A V(tablet) reports absolute positions, which keeps the pointers of the guest and the client in sync.\n"
        "Devices on the buses V(usb) and V(virtio) can be attached to and detached from a running VM."
    )
    hotplug = "@bus='usb' or @bus='virtio'"
    keys = ("type", "bus")
    type = Type(
        "./@type",
        "Type of the device. V(passthrough) and V(evdev) pass through devices of the host.",
        dependents="source | address",
        choices=(*_NOT_EVDEV, "evdev"),
        required=True,
    )
    bus = Discriminator(
        "./@bus",
        "Bus of the device. Defaults to V(usb) for a new tablet, V(virtio) for passthrough, and V(ps2) otherwise.",
        dependents="address",
        choices=("usb", "ps2", "virtio", "xen"),
        only_for=_NOT_EVDEV,
    )
    model = Discriminator(
        "./@model",
        "Virtio model. Only for the bus V(virtio). Defaults to V(virtio).",
        dependents="address",
        choices=VIRTIO_MODELS,
        only_for=_NOT_EVDEV,
    )
    device = HostDevicePath(
        "source/@evdev", "Path of the host device, such as V(/dev/input/event1).", only_for=("passthrough", "evdev")
    )
    grab = Text(
        "source/@grab", "Grab all evdev input devices together with this one.", choices=("all",), only_for=("evdev",)
    )
    grab_toggle = Text(
        "source/@grabToggle",
        "Key combination that switches the device between guest and host.",
        choices=("ctrl-ctrl", "alt-alt", "shift-shift", "meta-meta", "scrolllock", "ctrl-scrolllock"),
        only_for=("evdev",),
    )
    repeat = OnOff("source/@repeat", "Enable key repeat.", only_for=("evdev",))
    virtio = Group("driver", VirtioDriver, "Virtio driver options. Only for the bus V(virtio).")

    @classmethod
    def defaults_for(cls, fields: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the default bus. libvirt attaches mice and keyboards of PCs to PS/2."""
        return {"bus": {"tablet": "usb", "passthrough": "virtio"}.get(fields["type"])}

    @classmethod
    def is_implicit(cls, node: Any) -> bool:
        return node.get("bus") in ("ps2", "xen") and node.get("type") in ("mouse", "keyboard")

    @classmethod
    def device_facts(cls, domain: Any) -> Any:
        """Return the devices without the implicit PS/2 keyboard and mouse."""
        nodes = (node for node in cls.nodes(domain) if has_user_alias(node) or not cls.is_implicit(node))
        return [cls.fact_of(node) for node in nodes]

    @classmethod
    def attachable(cls, live: Any, node: Any) -> bool:
        has_slot = has_usb(live) if node.get("bus") == "usb" else has_virtio_slot(live, node.get("model", ""))
        return cls.hotpluggable(node) and has_slot

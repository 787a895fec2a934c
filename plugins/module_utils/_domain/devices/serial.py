# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Serial ports and consoles. libvirt also lists the first serial port as a console, which is ignored here."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.field_types import Discriminator, Integer, Text
from ..._xml.fields import PropertyChange
from ..._xml.xml import Path, remove_all
from .char import Source
from .common import IoBase, has_pci_slots, has_usb, has_virtio_serial
from .device import Device, DeviceSpec

_TARGET_TYPE = Path("target/@type")
_ISA_TYPES = ("isa-serial", "isa-debug")
# Predicate for a console that libvirt lists for a serial port.
_SERIAL_CONSOLE = "[not(target/@type) or target/@type='serial']"


class Port(Integer):
    """Port number. If it is not set, libvirt uses the position of the port."""

    def read(self, node: Any) -> Any:
        """Return the number, or None for a new port that is not part of a domain."""
        number, domain = super().read(node), node.getparent()
        return list(domain.iterchildren(node.tag)).index(node) if number is None and domain is not None else number


class Serial(Source, Device):
    """Source: https://libvirt.org/formatdomain.html#serial-port."""

    tag = "serial"
    option = "serials"
    noun = "serial port"
    doc = (
        "Serial ports of the VM. Ports that are not listed are removed.\n"
        "If not set, a new VM gets one port for C(virsh console).\n"
        "Unnamed ports are identified by their port number, which defaults to the position in the list."
    )
    always_reported = True
    hotplug = "target/@type='usb-serial' or target/@type='pci-serial'"
    keys = ("port",)
    defaults = {"type": "pty"}
    port = Port("target/@port", "Port number. V(0) is COM1 or C(ttyS0).", most=63)
    target_type = Discriminator(
        "target/@type",
        "Type of the port in the guest. Defaults to the type of the machine, such as V(isa-serial) on PCs. "
        "V(usb-serial) can be attached to a running VM, and V(pci-serial) if the VM has a free conventional PCI slot.",
        dependents="address | target/model",
        choices=(
            *("isa-serial", "usb-serial", "pci-serial"),
            *("spapr-vio-serial", "system-serial", "sclp-serial", "isa-debug"),
        ),
    )
    target_model = Text(
        "target/model/@name",
        "Device model of the port. Defaults to the model for O(serials[].target_type).",
        choices=(
            *("isa-serial", "usb-serial", "pci-serial"),
            *("spapr-vty", "pl011", "16550a", "sclpconsole", "sclplmconsole", "isa-debugcon"),
        ),
    )
    iobase = IoBase("I/O port of an ISA device, such as V(0x402).", "0x402")

    @classmethod
    def parse_entry(cls, position: int, params: Mapping[str, Any]) -> DeviceSpec:
        """Return one entry. The port number of an unnamed port defaults to its position in the list."""
        if not params.get("name") and params.get("port") is None:
            params = {**params, "port": position}
        return super().parse_entry(position, params)

    @classmethod
    def parse(cls, params: Any) -> tuple[DeviceSpec, ...]:
        """Return the requested ports. Raise ValidationError for duplicate port numbers."""
        devices = super().parse(params)
        ports = [device.fields["port"] for device in devices if "port" in device.fields]
        duplicate = next((port for port in ports if ports.count(port) > 1), None)
        if duplicate is not None:
            raise ValidationError(f"serials: duplicate port {duplicate}; each entry needs a unique port.")
        return devices

    @classmethod
    def validate(cls, node: Any, values: Mapping[str, Any]) -> None:
        super().validate(node, values)
        target_type = _TARGET_TYPE.get(node) or "isa-serial"
        if "iobase" in values and target_type not in _ISA_TYPES:
            raise ValidationError(f"serial: iobase is not supported with target_type {target_type}; remove it.")

    @classmethod
    def converge(cls, domain: Any, requested: Sequence[DeviceSpec]) -> list[PropertyChange]:
        """Update the ports. If any port changes, remove the console that libvirt lists for the first port.

        libvirt recreates this console. If it remained without a port, libvirt would create a port for it.
        """
        edits = super().converge(domain, requested)
        if edits:
            remove_all(domain, f"devices/console{_SERIAL_CONSOLE}")
        return edits

    @classmethod
    def attachable(cls, live: Any, node: Any) -> bool:
        has_slot = has_usb if _TARGET_TYPE.get(node) == "usb-serial" else has_pci_slots
        return cls.hotpluggable(node) and has_slot(live)


class Console(Source, Device):
    """Source: https://libvirt.org/formatdomain.html#console."""

    tag = "console"
    option = "consoles"
    noun = "console"
    doc = (
        "Consoles of the VM in addition to its serial ports, such as C(hvc0) in the guest.\n"
        "Consoles that are not listed are removed, except those that libvirt lists for a serial port."
    )
    predicate = f"[not(self::*{_SERIAL_CONSOLE})]"
    hotplug = "target/@type='virtio'"
    keys = ("target_type",)
    defaults = {"type": "pty", "target_type": "virtio"}
    target_type = Text(
        "target/@type",
        "Type of the console in the guest. Defaults to V(virtio), which can be attached to a running VM that has a "
        "C(virtio-serial) controller.",
        choices=("virtio", "sclp", "sclplm"),
    )

    @classmethod
    def attachable(cls, live: Any, node: Any) -> bool:
        return cls.hotpluggable(node) and has_virtio_serial(live)

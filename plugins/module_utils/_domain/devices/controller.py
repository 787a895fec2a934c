# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controllers of disk, USB, PCI, and serial buses."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.field_types import Integer, PositiveInteger, Text
from ..._xml.fields import PropertyChange
from ..._xml.xml import remove_all
from .device import Device, DeviceSpec

_VIRTIO = ("virtio-transitional", "virtio-non-transitional")

# Models by controller type. Source: https://libvirt.org/formatdomain.html#controllers.
MODELS: Mapping[str, tuple[str, ...]] = {
    "scsi": (
        "virtio-scsi",
        *_VIRTIO,
        "auto",
        "buslogic",
        "lsilogic",
        "lsisas1068",
        "lsisas1078",
        "vmpvscsi",
        "ibmvscsi",
        "am53c974",
        "dc390",
        "ncr53c90",
    ),
    "usb": (
        "qemu-xhci",
        "nec-xhci",
        "piix3-uhci",
        "piix4-uhci",
        "ehci",
        "ich9-ehci1",
        "ich9-uhci1",
        "ich9-uhci2",
        "ich9-uhci3",
        "vt82c686b-uhci",
        "pci-ohci",
        "qusb1",
        "qusb2",
        "none",
    ),
    "pci": (
        "pci-root",
        "pcie-root",
        "pcie-root-port",
        "pcie-to-pci-bridge",
        "pci-bridge",
        "dmi-to-pci-bridge",
        "pcie-switch-upstream-port",
        "pcie-switch-downstream-port",
        "pci-expander-bus",
        "pcie-expander-bus",
    ),
    "virtio-serial": ("virtio", *_VIRTIO),
    "ide": ("piix3", "piix4", "ich6"),
    "sata": (),
    "fdc": (),
    "ccid": (),
    "isa": (),
    "xenbus": (),
}

# Maximum number of ports by controller type.
_MAX_PORTS = {"usb": 15, "virtio-serial": 31}

# Options that only one controller type supports.
_SUPPORTED_BY = {
    "queues": "scsi",
    "iothread": "scsi",
    "cmd_per_lun": "scsi",
    "max_sectors": "scsi",
    "vectors": "virtio-serial",
}


class Controller(Device):
    """Source: https://libvirt.org/formatdomain.html#controllers."""

    tag = "controller"
    option = "controllers"
    noun = "controller"
    doc = (
        "Controllers with specific settings, identified by type and index.\n"
        "Controllers that are not listed are kept, because libvirt adds the controllers that devices need.\n"
        "The first disk on the bus V(scsi) adds a C(virtio-scsi) controller if the VM has no SCSI controller."
    )
    nameable = False
    hotplug = "@type='scsi'"
    keys = ("type", "index")
    type = Text("./@type", "Type of the controller.", choices=tuple(MODELS), required=True)
    index = Integer("./@index", "Index of the controller among those of its type. Defaults to V(0).", most=65535)
    model = Text(
        "./@model",
        "Model of the controller. Supported models depend on O(controllers[].type). If not set, libvirt selects one.",
        choices=tuple(dict.fromkeys(model for models in MODELS.values() for model in models)),
    )
    ports = PositiveInteger(
        "./@ports",
        "Number of ports of a V(usb) (up to 15) or V(virtio-serial) (up to 31) controller. V(0) restores the default "
        "of libvirt.",
        most=max(_MAX_PORTS.values()),
    )
    vectors = PositiveInteger(
        "./@vectors", "Number of interrupt vectors of a V(virtio-serial) controller. V(0) removes the setting."
    )
    queues = PositiveInteger(
        "driver/@queues", "Number of queues of a C(virtio-scsi) controller. V(0) removes the setting.", most=1024
    )
    iothread = PositiveInteger(
        "driver/@iothread", "ID of the I/O thread that serves a C(virtio-scsi) controller. V(0) removes the setting."
    )
    cmd_per_lun = PositiveInteger(
        "driver/@cmd_per_lun", "Maximum number of queued commands per SCSI device. V(0) removes the setting."
    )
    max_sectors = PositiveInteger(
        "driver/@max_sectors", "Maximum number of sectors that one SCSI command transfers. V(0) removes the setting."
    )

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        index = params.get("index")
        return super().normalize({**params, "index": 0 if index is None else index})

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for values that the controller type does not support."""
        controller_type = values.get("type", "")
        models = MODELS.get(controller_type, ())
        if values.get("model") and values["model"] not in models:
            hint = f"choose one of {', '.join(models)}" if models else "remove it"
            raise ValidationError(f"model {values['model']} is not supported with type {controller_type}; {hint}.")
        for name, supported_type in _SUPPORTED_BY.items():
            if values.get(name) and controller_type != supported_type:
                raise ValidationError(f"{name} requires type {supported_type}, not {controller_type}; remove it.")
        most = _MAX_PORTS.get(controller_type, 0)
        if values.get("ports") and values["ports"] > most:
            raise ValidationError(
                f"ports {values['ports']} is not supported with type {controller_type}; choose up to {most}."
            )

    @classmethod
    def facts(cls, node: Any) -> dict[str, Any]:
        """Return a controller in the format of the option: only type and index if other values have no option."""
        facts = super().facts(node)
        try:
            cls.check(facts)
        except ValidationError:
            return {key: facts[key] for key in cls.keys}
        return facts

    @classmethod
    def device_facts(cls, domain: Any) -> Any:
        """Return the controllers whose type the option supports."""
        return [facts for facts in super().device_facts(domain) if facts.keys() >= set(cls.keys)]

    @classmethod
    def reported_facts(cls, domain: Any) -> Any:
        """Return the controllers without PCI ports and bridges, which libvirt adds on demand."""
        return [facts for facts in cls.device_facts(domain) if facts["type"] != "pci"] or None

    @classmethod
    def to_detach(
        cls, _nodes: Sequence[Any], _matches: Mapping[str, Any], _requested: Sequence[DeviceSpec]
    ) -> list[Any]:
        """Return an empty list. libvirt adds controllers itself, so unlisted ones are kept."""
        return []

    @classmethod
    def change(cls, node: Any, device: DeviceSpec) -> list[PropertyChange]:
        """Update a controller. A new model invalidates its address, and the companions of a USB controller.

        Companions handle slower devices and have the same index.
        """
        edits = super().change(node, device)
        if any(edit.field == "model" for edit in edits):
            companions = f"following-sibling::controller[@index='{node.get('index')}'][master]"
            remove_all(node, f"address | self::*[@type='usb']/{companions}")
        return edits


def scsi_controller(domain: Any) -> Any | None:
    """Return the first SCSI controller of a domain, or None."""
    return domain.find("devices/controller[@type='scsi']")

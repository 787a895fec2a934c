# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller and the address of a new drive on the bus scsi.

libvirt derives both from the target: seven drives for each controller, as LUNs of one SCSI target. It adds missing
controllers with a model that recent guests have no driver for, and that PCI Express machines cannot hotplug.
"""

from __future__ import annotations

from itertools import count
from typing import Any

from ..._core.libs import etree
from ..._xml.xml import insert_after_siblings
from .controller import scsi_controller

_DRIVES = 7
# QEMU, or the driver in the guest, only accepts the first LUNs of each target on these.
_ONE_LUN = ("vmpvscsi", "lsisas1068", "lsisas1078")


def needs_address(domain: Any, drive: Any) -> bool:
    """Return whether the address that libvirt would choose for a drive does not work."""
    first = scsi_controller(domain)
    return drive.xpath("string(target/@bus)") == "scsi" and first is not None and first.get("model") in _ONE_LUN


def provide_controller(domain: Any, drive: Any) -> None:
    """Add the controllers that a drive needs. They have the model of the first one, or else virtio-scsi."""
    devices, first = domain.find("devices"), scsi_controller(domain)
    if devices is None or drive.xpath("string(target/@bus)") != "scsi":
        return
    model = "virtio-scsi" if first is None else first.get("model", "auto")
    if needs_address(domain, drive) and drive.find("address") is None:
        _add_address(devices, drive)
    last = int(drive.xpath("string(address/@controller)") or _position(drive.find("target").get("dev")) // _DRIVES)
    present = set(devices.xpath("controller[@type='scsi']/@index"))
    for index in map(str, range(last + 1)):
        if index not in present:
            insert_after_siblings(devices, etree.Element("controller", type="scsi", index=index, model=model))


def _position(target: str) -> int:
    """Return 0 for sda, and 26 for sdaa."""
    number = 0
    for letter in target.partition("d")[2][:3]:
        number = number * 26 + ord(letter) - ord("a") + 1
    return number - 1


def _add_address(devices: Any, drive: Any) -> None:
    """Give a drive the first SCSI target that is free."""
    addresses = devices.xpath("disk[target/@bus='scsi']/address | hostdev[@type='scsi']/address")
    used = {(int(node.get("controller", 0)), int(node.get("target", 0))) for node in addresses}
    controller, target = next(divmod(slot, _DRIVES) for slot in count() if divmod(slot, _DRIVES) not in used)
    etree.SubElement(drive, "address", type="drive", controller=str(controller), bus="0", target=str(target), unit="0")

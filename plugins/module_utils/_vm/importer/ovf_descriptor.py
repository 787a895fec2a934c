# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An OVF descriptor (DMTF DSP0243) with one VM, in the default one of its configurations."""

from __future__ import annotations

import re

from ..._core.errors import ValidationError
from ..._storage.image import ova
from .files import Files, Folder
from .model import invalid, number
from .settings import Setting, from_xml

# Values of CIM_ResourceAllocationSettingData.ResourceType.
CPU, MEMORY, IDE, SCSI, NIC, OTHER_STORAGE = "3", "4", "5", "6", "10", "20"
DISKS = ("17", "31")
_ITEMS = ("Item", "StorageItem", "EthernetPortItem")
_UNITS = re.compile(r"byte(?:\*(2|10)\^([0-9]{1,2}))?|([kmgt])(?:ilo|ega|iga|era|i)?b(?:ytes?)?")
_MACRO = re.compile(r"\$\{([^}]+)\}")


def size_in_bytes(label: str, setting: str, amount: str, unit: str) -> int:
    """Return an amount in a programmatic unit of DSP0004, or in one such as MegaBytes."""
    found = _UNITS.fullmatch("".join(unit.lower().split()))
    if not found:
        raise invalid(label, f"the unit of {setting}", unit, "a unit such as byte * 2^20")
    factor = 1024 ** ("kmgt".index(found[3]) + 1) if found[3] else int(found[1] or 1) ** int(found[2] or 0)
    return int(number(label, setting, amount, 2**60 // factor) * factor)


def type_of(item: Setting) -> str:
    return item.text("ResourceType")


def resource_of(item: Setting) -> str:
    """Return the ID in a reference such as ovf:/disk/vmdisk1."""
    return item.text("HostResource").rpartition("/")[2]


def _entities(parent: Setting) -> list[list[Setting]]:
    """Return each VM, followed by the collections that contain it."""
    found = [[system] for system in parent.every("VirtualSystem")]
    for collection in parent.every("VirtualSystemCollection"):
        found += [[*inner, collection] for inner in _entities(collection)]
    return found


class Descriptor:
    """`items` are the devices in the first `hardware` section of the `system`. `disks` has the DiskSection by ID."""

    def __init__(self, files: Files, name: str) -> None:
        self.files, self.name, self.label = files, name, files.label
        # A directory can have several appliances.
        manifests = [mf for mf in files.ending_with(".mf") if not isinstance(files, Folder) or mf[:-3] == name[:-4]]
        self.manifest = ova.read_manifest(files, manifests)
        self.root = from_xml(self.label, ova.read_descriptor(files, self.manifest, name))
        entities = _entities(self.root)
        if len(entities) != 1:
            raise ValidationError(f"{self.label} describes {len(entities)} VMs; export exactly one VM as an OVA.")
        self._entities = entities[0]
        self.system = self._entities[0]
        self.hardware = self.system.one("VirtualHardwareSection")
        self.configuration, *self.other_configurations = self._configurations() or [""]
        self.items = self._merged_items()
        self.disks = {disk.text("diskId"): disk for disk in self.root.one("DiskSection").every("Disk")}
        files_listed = [file for section in self.root.every("References") for file in section.every("File")]
        self.references = {file.text("id"): file for file in files_listed}

    def _configurations(self) -> list[str]:
        """Return the IDs of all configurations. The first one is the default."""
        section = self.root.one("DeploymentOptionSection")
        section.settle()
        offered = sorted(section.every("Configuration"), key=lambda offer: not offer.flag("default"))
        return [offer.text("id") for offer in offered]

    def _applies(self, setting: Setting) -> bool:
        names = setting.text("configuration").split()
        return not names or self.configuration in names

    def _merged_items(self) -> list[Setting]:
        """The values of an item replace those of an earlier one with its InstanceID.

        Some programs give several devices one ID by mistake, so this requires that one of them names a configuration.
        """
        items: list[Setting] = []
        firsts: dict[tuple[str, str], Setting] = {}
        for item in (item for name in _ITEMS for item in self.hardware.every(name)):
            if not self._applies(item):
                item.settle()
                continue
            item.title = item.text("ElementName") or item.text("Caption") or item.peek("Device")
            item.title = item.title[:60] or f"device of type {type_of(item)}"
            if item.peek("bound") in ("min", "max"):
                continue
            first = firsts.setdefault((item.text("InstanceID"), type_of(item)), item)
            is_variant = item.has("configuration") or first.has("configuration") or type_of(item) in (CPU, MEMORY)
            if first is not item and is_variant:
                first.merge(item)
            else:
                items.append(item)
        return items

    def of_type(self, *types: str) -> list[Setting]:
        return [item for item in self.items if type_of(item) in types]

    def disk_of(self, item: Setting) -> Setting:
        """Return the entry of the DiskSection for an item. In place of a disk, an item can name its file."""
        name = resource_of(item)
        by_file = (disk for disk in self.disks.values() if name and disk.peek("fileRef") == name)
        described = self.disks.get(name) or next(by_file, None)
        if described is None and name in self.references:
            described = Setting(self.label)
            described.update([("diskId", name), ("fileRef", name)])
        if described is None:
            raise item.invalid("HostResource", "a disk of the DiskSection")
        return described

    def capacity(self, disk: Setting) -> int:
        """Return the size of a disk in the DiskSection. It can be the value of a property."""
        amount = disk.text("capacity")
        macro = _MACRO.fullmatch(amount)
        if macro:
            amount = self._properties().get(macro[1]) or amount
        unit = disk.text("capacityAllocationUnits") or "byte"
        return size_in_bytes(self.label, "the capacity of a disk", amount, unit)

    def _properties(self) -> dict[str, str]:
        """Return the default values by their keys, with and without the class and the instance of their section."""
        values = {}
        for entity in reversed(self._entities):
            for section in (child for child in entity.children if child.name == "ProductSection"):
                for entry in (child for child in section.children if child.name == "Property"):
                    key = entry.peek("key")
                    qualified = ".".join(filter(None, (section.peek("class"), key, section.peek("instance"))))
                    # The attribute `value` comes first. Elements with that name are for some configurations.
                    offered = filter(self._applies, entry.every("value"))
                    for variant in offered:
                        values[key] = values[qualified] = variant.value or variant.peek("value")
        return values

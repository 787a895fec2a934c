# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read an OVF descriptor (DMTF DSP0243). ovf_vendors.py adds what VMware, VirtualBox, and oVirt store beside it."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Any

from ..._core.errors import ValidationError
from ..._core.units import MIB, format_size
from ..._storage.image import ova
from ..._storage.image.ova import attribute
from . import ovf_vendors
from .files import Files, Folder
from .model import (
    MAX_MEBIBYTES,
    MAX_VCPUS,
    ForeignDisk,
    ForeignNic,
    ForeignVm,
    check_count,
    invalid,
    is_true,
    mac_option,
    number,
)
from .ovf_vendors import Item

# Resource types of CIM_ResourceAllocationSettingData.
_CPU, _MEMORY, _IDE, _SCSI, _NIC, _OTHER_STORAGE = "3", "4", "5", "6", "10", "20"
_DISKS = ("17", "31")
_UNITS = re.compile(r"byte(?:\*(2|10)\^([0-9]{1,2}))?|([kmgt])(?:ilo|ega|iga|era|i)?b(?:ytes?)?")
_NIC_MODELS = {"e1000e": "e1000e", "vmxnet3": "vmxnet3", "pcnet32": "pcnet", "virtio": "virtio", "virtio-net": "virtio"}


def read_ovf(files: Files, name: str) -> ForeignVm:
    """Return the VM in a descriptor."""
    # A directory can have several appliances.
    manifests = [mf for mf in files.ending_with(".mf") if not isinstance(files, Folder) or mf[:-3] == name[:-4]]
    return _Reader(files, name, ova.read_manifest(files, manifests)).read()


def _bytes(label: str, setting: str, amount: str, unit: str) -> int:
    found = _UNITS.fullmatch("".join(unit.lower().split()))
    if not found:
        raise invalid(label, f"the unit of {setting}", unit, "a unit such as byte * 2^20")
    factor = 1024 ** ("kmgt".index(found[3]) + 1) if found[3] else int(found[1] or 1) ** int(found[2] or 0)
    return int(number(label, setting, amount, 2**60 // factor) * factor)


class _Reader:
    def __init__(self, files: Files, name: str, manifest: ova.Manifest) -> None:
        self._files, self._name, self._manifest, self._label = files, name, manifest, files.label
        self._tree = ova.read_descriptor(files, manifest, name)
        systems = list(self._tree.iter("{*}VirtualSystem"))
        if len(systems) != 1:
            raise ValidationError(f"{files.label} describes {len(systems)} VMs; export exactly one VM as an OVA.")
        self._system = systems[0]
        self._items = self._read_items()
        self._controllers = {item["instanceid"]: item for item in self._of_type(_IDE, _SCSI, _OTHER_STORAGE)}
        self._disks = {attribute(node, "diskId"): node for node in self._tree.iter("{*}Disk")}
        self._references = {attribute(node, "id"): node for node in self._tree.iter("{*}File")}

    def _read_items(self) -> list[Item]:
        """Return the devices of the first hardware section, in the default one of the appliance's configurations."""
        offered = list(self._tree.iterfind("{*}DeploymentOptionSection/{*}Configuration"))
        default = [*(node for node in offered if is_true(attribute(node, "default"))), *offered][:1]
        chosen = {attribute(node, "id") for node in default}
        nodes = self._system.xpath("*[local-name()='VirtualHardwareSection'][1]/*[*[local-name()='ResourceType']]")
        return [
            Item(node)
            for node in nodes
            if attribute(node, "bound") in ("", "normal")
            and (not attribute(node, "configuration") or chosen & set(attribute(node, "configuration").split()))
        ]

    def _of_type(self, *types: str) -> list[Item]:
        return [item for item in self._items if item["resourcetype"] in types]

    def read(self) -> ForeignVm:
        system, label = self._system, self._label
        vm = ForeignVm((system.findtext("{*}Name") or attribute(system, "id")).strip())
        for item in self._of_type(_CPU):
            cores = item["corespersocket"] or item["cpu_per_socket"] or "0"
            vm.set_cpus(
                number(label, "the number of CPUs", item["virtualquantity"], MAX_VCPUS),
                number(label, "the number of cores", cores, MAX_VCPUS, 0),
                number(label, "the number of threads", item["threads_per_cpu"] or "1", MAX_VCPUS),
            )
        for item in self._of_type(_MEMORY):
            size = _bytes(label, "the memory", item["virtualquantity"], item["allocationunits"] or "MiB")
            vm.options["memory"] = format_size(
                number(label, "the memory in MiB", str(size // MIB), MAX_MEBIBYTES) * MIB
            )
        for item in self._of_type(_CPU, _MEMORY):
            for key in ("reservation", "limit", "weight"):
                if item[key] not in ("", "0", "-1"):
                    vm.drop(f"{key} of {'CPUs' if item['resourcetype'] == _CPU else 'memory'}")
        firmware = ova.firmware_of(self._tree)
        vm.set_firmware(bool(firmware), firmware == ova.SECURE_BOOT)
        vm.set_description(system.findtext("{*}AnnotationSection/{*}Annotation") or "")
        disks, nics = self._disk_items(), self._of_type(_NIC)
        check_count(label, "NICs", len(nics))
        vm.disks, vm.nics = [self._disk(vm, item) for item in disks], [self._nic(item) for item in nics]
        known = (_CPU, _MEMORY, _NIC, *_DISKS, _IDE, _SCSI, _OTHER_STORAGE)
        others = [item for item in self._items if item["resourcetype"] not in known or item["type"] == "video"]
        described = [(item, self._disks[_disk_id(item)]) for item in disks]
        ovf_vendors.complete(vm, label, system, ovf_vendors.Devices(described, nics, others))
        for unused in self._disks.keys() - set(map(_disk_id, disks)):
            vm.drop(f"disk {unused}", "it is not attached")
        if vm.options.get("firmware") == "efi":
            vm.drop_variables()
        return vm

    def _disk_items(self) -> list[Item]:
        """Return the disks in the order of their controllers and ports."""
        items = self._of_type(*_DISKS)
        check_count(self._label, "disks", len(items))
        types = [self._controller(item)["resourcetype"] for item in items]

        def position(item: Item) -> tuple[int, str, str]:
            parent = self._controller(item)
            return types.index(parent["resourcetype"]), parent["address"].zfill(9), item["addressonparent"].zfill(9)

        return sorted(items, key=position)

    def _controller(self, item: Item) -> Item:
        return self._controllers.get(item["parent"]) or Item(None)

    def _disk(self, vm: ForeignVm, item: Item) -> ForeignDisk:
        name, label = _disk_id(item), self._label
        node = self._disks.get(name)
        if node is None:
            raise invalid(label, "the image of a disk", item["hostresource"], "a disk of the DiskSection")
        if attribute(node, "parentRef"):
            raise ValidationError(f"{label}: disk {name[:60]!a} is based on another disk; export it without snapshots.")
        disk = ForeignDisk(name, [], options={"bus": self._bus(vm, self._controller(item))})
        if attribute(node, "fileRef"):
            self._add_image(disk, node)
        if disk.is_packed or not disk.parts:
            unit = attribute(node, "capacityAllocationUnits") or "byte"
            disk.capacity = _bytes(label, "the capacity of a disk", attribute(node, "capacity"), unit)
        return disk

    def _add_image(self, disk: ForeignDisk, node: Any) -> None:
        file = self._references.get(attribute(node, "fileRef"))
        names = [] if file is None else ova.file_names(self._files, self._name, file)
        if not names:
            wanted = attribute(node, "fileRef") if file is None else attribute(file, "href")
            raise ValidationError(f"{self._label} does not contain the disk {wanted[:80]!a}; copy the complete export.")
        disk.parts = [replace(self._files.part(name), digest=self._manifest.get(name)) for name in names]
        disk.is_gzipped = attribute(file, "compression") == "gzip" or disk.parts[0].read(0, 3) == b"\x1f\x8b\x08"

    def _bus(self, vm: ForeignVm, controller: Item) -> str:
        """Return the bus for a guest that is not converted. Most guests have a driver for SATA."""
        kind, model = controller["resourcetype"], controller["resourcesubtype"].lower()
        if kind == _IDE:
            return "ide"
        if "virtio" in model:
            return "scsi"
        if kind and "ahci" not in model:
            vm.drop(f"disk controller {controller['resourcesubtype'] or controller.name}")
        return "sata"

    def _nic(self, item: Item) -> ForeignNic:
        options = {"model": _NIC_MODELS.get(item["resourcesubtype"].lower(), "e1000")}
        options.update(mac_option(self._label, item["macaddress"] or item["address"]))
        is_down = "false" in (item["linked"].lower(), item["automaticallocation"].lower(), item["isplugged"].lower())
        return ForeignNic(item["connection"], {**options, **({"link": False} if is_down else {})})


def _disk_id(item: Item) -> str:
    return item["hostresource"].rpartition("/")[2]

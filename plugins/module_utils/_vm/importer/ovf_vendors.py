# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What VMware, VirtualBox, and oVirt add to an OVF descriptor."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

from ..._core.libs import etree
from ..._storage.image.image import QCOW2_MAGIC
from ..._storage.image.ova import attribute
from .model import ForeignVm, invalid, is_true, mac_option, number

# Elements of a VirtualSystem that are read, or are no settings.
_READ = ("Info", "Name", "OperatingSystemSection", "VirtualHardwareSection", "AnnotationSection", "Machine")
_VMWARE_READ = ("firmware", "bootOptions.efiSecureBootEnabled", "uefi.secureBoot.enabled", "nvram")
_VIRTUALBOX_READ = ("CPU", "Memory", "Firmware", "Network", "RTC", "StorageControllers", "GuestProperties")
_OVIRT_READ = (
    *("Description", "BiosType", "CreationDate", "ExportDate", "Generation", "ClusterCompatibilityVersion", "Origin"),
    *("CreatedByUserId", "TemplateId", "TemplateName", "OriginalTemplateId", "OriginalTemplateName", "ClusterName"),
    *("UseLatestVersion", "IsInitilized", "StopTime", "BootTime", "Downtime", "app_list", "DefaultBootSequence"),
)
_OVIRT_BUSES = {"virtio": "virtio", "virtio_scsi": "scsi", "sata": "sata", "ide": "ide"}
# VmInterfaceType of ovirt-engine. 0 offers both rtl8139 and virtio.
_OVIRT_NICS = {"0": "virtio", "1": "rtl8139", "2": "e1000", "3": "virtio", "6": "e1000e"}
# Each new VM has such devices.
_OVIRT_STANDARD = ("controller", "channel", "balloon", "rng", "console")
_UNSET = ("", "0", "-1", "false", "none", "disabled")


def _tag(node: Any) -> str:
    return str(etree.QName(node).localname)


class Item:
    """A device. Its properties are text, by their names in lowercase, because programs differ in case and namespace."""

    def __init__(self, node: Any | None) -> None:
        children = () if node is None else node.iterchildren("{*}*")
        self._values: dict[str, str] = {}
        for child in children:
            self._values.setdefault(_tag(child).lower(), (child.text or "").strip())

    def __getitem__(self, key: str) -> str:
        return self._values.get(key, "")

    @property
    def name(self) -> str:
        """Return what users call it."""
        return self["elementname"] or self["caption"] or self["device"] or f"device of type {self['resourcetype']}"


class Devices(NamedTuple):
    """The items of the disks, with their elements in the DiskSection, and of the NICs, in the order of the VM."""

    disks: Sequence[tuple[Item, Any]]
    nics: Sequence[Item]
    others: Sequence[Item]


def complete(vm: ForeignVm, label: str, system: Any, devices: Devices) -> None:
    """Add the settings of the program that has written the element `system`, and list those that are dropped."""
    family = system.findtext("{*}VirtualHardwareSection/{*}System/{*}VirtualSystemType") or ""
    guest = " ".join(
        system.xpath(
            "*[local-name()='OperatingSystemSection']/descendant-or-self::*/@* | "
            "*[local-name()='OperatingSystemSection']/*[local-name()!='Info']/text()"
        )
    ).lower()
    is_windows, machine = "windows" in guest, system.find("{*}Machine")
    vm.set_clock(is_windows, None if machine is None else _is_local_time(machine))
    is_ovirt = family.startswith(("ENGINE", "RHEVM")) or "ovirt" in system.nsmap
    if is_ovirt:
        _ovirt(vm, label, system, devices)
    elif machine is not None:
        _virtualbox(vm, label, machine)
        # Appliances can be made for both.
        _vmware(vm, system)
    else:
        vm.convert = "vmx-" in family
        _vmware(vm, system)
    if any(disk.options["bus"] == "ide" for disk in vm.disks) and not is_ovirt:
        vm.options["machine"] = "q35" if vm.options.get("secure_boot") else "pc"
    _drop_others(vm, system, devices.others, (*_READ, *(_OVIRT_READ if is_ovirt else ())))


def _drop_others(vm: ForeignVm, system: Any, items: Sequence[Item], read: Sequence[str]) -> None:
    for item in items:
        if "tpm" in (item["type"], item["resourcesubtype"][-3:]):
            vm.add_tpm()
        elif item["type"] not in _OVIRT_STANDARD:
            vm.drop(item.name)
    for node in system.iterchildren("{*}*"):
        is_set = len(node) or node.attrib or (node.text or "").strip().lower() not in _UNSET
        if is_set and _tag(node) not in read:
            vm.drop(_tag(node))


def _vmware(vm: ForeignVm, system: Any) -> None:
    for node in system.xpath("*/*[local-name()='Config' or local-name()='ExtraConfig']"):
        key, value = attribute(node, "key"), attribute(node, "value")
        if key not in _VMWARE_READ and value.lower() not in _UNSET:
            vm.drop(key)


def _is_local_time(machine: Any) -> bool:
    return not any(node.get("localOrUTC") == "UTC" for node in machine.iter("{*}RTC"))


def _virtualbox(vm: ForeignVm, label: str, machine: Any) -> None:
    """The standard part of the descriptor has one item for each enabled adapter, but not its address."""
    vm.name = machine.get("name") or vm.name
    vm.set_uuid(machine.get("uuid", ""))
    adapters = [
        node for node in machine.iterfind("{*}Hardware/{*}Network/{*}Adapter") if is_true(node.get("enabled", ""))
    ]
    for nic, adapter in zip(vm.nics, sorted(adapters, key=lambda node: node.get("slot", "").zfill(9))):
        nic.options.update(mac_option(label, adapter.get("MACAddress", "")))
        nic.options.update({"model": "virtio"} if adapter.get("type") == "virtio" else {})
        nic.options.update({"link": False} if adapter.get("cable") == "false" else {})
        if adapter.find("{*}NAT/{*}Forwarding") is not None:
            vm.drop("port forwarding")
    for node in machine.iterfind("{*}Hardware/{*}*"):
        if _tag(node) == "TrustedPlatformModule" and node.get("type", "None") != "None":
            vm.add_tpm("1.2" if node.get("type") == "v1_2" else "2.0")
        elif _tag(node) not in _VIRTUALBOX_READ and (len(node) or node.attrib) and node.get("enabled") != "false":
            vm.drop(_tag(node))


def _ovirt(vm: ForeignVm, label: str, system: Any, devices: Devices) -> None:
    """In descriptors, BiosType is 0 for i440fx, 1 for q35, 2 for UEFI, and 3 for Secure Boot."""
    bios = number(label, "BiosType", system.findtext("{*}BiosType") or "0", 3, 0)
    vm.options["machine"] = "q35" if bios else "pc"
    vm.set_firmware(bios > 1, bios == 3)
    vm.set_description(system.findtext("{*}Description") or "")
    vm.set_uuid(attribute(system, "id"))
    for disk, (item, node) in zip(vm.disks, devices.disks):
        interface = attribute(node, "disk-interface") or "VirtIO"
        if interface.lower() not in _OVIRT_BUSES:
            raise invalid(label, "disk-interface", interface, "VirtIO, VirtIO_SCSI, SATA, or IDE")
        bus = _OVIRT_BUSES[interface.lower()]
        # The guest has the ID of the disk in the names below /dev/disk/by-id.
        disk.options = {"bus": bus, "serial": disk.name[: 36 if bus == "scsi" else 20]}
        disk.options.update({"readonly": True} if is_true(item["isreadonly"]) else {})
        disk.options.update({"boot_order": 1} if is_true(attribute(node, "boot")) else {})
        disk.name = attribute(node, "disk-alias") or disk.name
        # The engine converts all disks to qcow2, also those that it describes as raw.
        if attribute(node, "volume-format") == "RAW" and disk.parts and not disk.is_packed:
            disk.format = "" if disk.parts[0].read(0, 4) == QCOW2_MAGIC else "raw"
    for later in [disk for disk in vm.disks if "boot_order" in disk.options][1:]:
        del later.options["boot_order"]
    for nic, item in zip(vm.nics, devices.nics):
        nic.options["model"] = _OVIRT_NICS.get(item["resourcesubtype"], "virtio")
        if item["resourcesubtype"] not in _OVIRT_NICS:
            vm.drop(f"type of {item.name}", "it is now virtio")

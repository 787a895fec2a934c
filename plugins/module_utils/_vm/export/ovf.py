# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The descriptor of an OVA (DMTF DSP0243), in the dialects of oVirt and VMware.

Sources: the classes OvfOvaReader and OvfReader of https://github.com/oVirt/ovirt-engine, and the templates of
https://github.com/vmware/open-vmdk. Names have literal prefixes, because oVirt looks for them as text.
"""

from __future__ import annotations

import uuid
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from xml.etree import ElementTree

from .hardware import Hardware, hardware_of
from .source import Subject
from .spec import TEMPLATE

_OVF, _CIM = "http://schemas.dmtf.org/ovf/envelope/1", "http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2"
# oVirt removes the default namespace up to the next space, so it must not be the last attribute.
_NAMESPACES = {
    "xmlns": _OVF,
    "xmlns:ovf": _OVF,
    "xmlns:rasd": f"{_CIM}/CIM_ResourceAllocationSettingData",
    "xmlns:vssd": f"{_CIM}/CIM_VirtualSystemSettingData",
}
_QCOW2 = "http://www.gnome.org/~markmc/qcow-image-format.html"
_VMDK = "http://www.vmware.com/interfaces/specifications/vmdk.html#streamOptimized"
# Values of CIM_ResourceAllocationSettingData.ResourceType.
_CPU, _MEMORY, _NIC, _DISK, _SATA = 3, 4, 10, 17, 20
_SATA_PORTS = 30
_OVIRT_BUSES = {"virtio": "VirtIO", "scsi": "VirtIO_SCSI", "ide": "IDE"}
_OVIRT_NICS = {"rtl8139": 1, "e1000": 2, "virtio": 3, "e1000e": 6}
# The value of CIM_OperatingSystem.OSType, and the guest type of VMware.
_SYSTEMS = {"windows": (121, "windows9_64Guest"), "linux": (101, "otherLinux64Guest"), "": (102, "otherGuest64")}


@dataclass(frozen=True)
class Image:
    """A disk in an OVA: the name and the size of its file, and its capacity."""

    file: str
    size: int
    capacity: int


def ovirt_id(subject: Subject, *names: str) -> str:
    """Return a UUID for a part of a VM. oVirt requires one as the name of each image."""
    return str(uuid.uuid5(uuid.UUID(subject.uuid), " ".join(names)))


def ovirt_descriptor(subject: Subject, images: Sequence[Image]) -> bytes:
    """Return the descriptor with which oVirt imports the disks as they are, without virt-v2v."""
    hardware, ids = hardware_of(subject), [ovirt_id(subject, "disk", disk.target) for disk in subject.disks]
    disks = [
        {
            "diskId": ids[index],
            "fileRef": image.file,
            "format": _QCOW2,
            "populatedSize": image.size,
            "volume-format": "COW",
            "volume-type": "Sparse",
            "disk-interface": _OVIRT_BUSES.get(hardware.buses[index], "SATA"),
            "disk-alias": subject.disks[index].name,
            "boot": str(index == hardware.boot_disk).lower(),
        }
        for index, image in enumerate(images)
    ]
    root = _envelope({"xmlns:ovirt": "http://www.ovirt.org/ovf"}, hardware, images, disks)
    system = _system(root, subject, subject.uuid)
    # A server with a VGA card.
    general: dict[str, Any] = {"VmType": 1, "DefaultDisplayType": 2, "BiosType": hardware.bios_type}
    general |= {"TemplateId": subject.uuid, "TemplateType": "TEMPLATE"} if subject.kind == TEMPLATE else {}
    general |= {"Description": subject.options.get("description", ""), "ClusterCompatibilityVersion": "4.4"}
    for tag, value in general.items():
        _add(system, tag, value)
    _section(system, "OperatingSystemSection", "Guest operating system", {"ovf:id": _SYSTEMS[hardware.family][0]})
    section = _section(system, "VirtualHardwareSection", "Virtual hardware")
    topology = {"num_of_sockets": hardware.sockets, "cpu_per_socket": hardware.cores}
    _add_cpu_and_memory(section, hardware, **topology, threads_per_cpu=hardware.threads)
    for disk, disk_id in zip(subject.disks, ids):
        item = _item(section, _DISK, disk.name, HostResource=f"ovf:/disk/{disk_id}")
        _add_device(item, "disk", "disk")
    for nic in hardware.nics:
        values = {"Connection": nic.network, "OtherResourceType": nic.network, "MACAddress": nic.mac, "Name": nic.name}
        item = _item(section, _NIC, nic.name, ResourceSubType=_OVIRT_NICS.get(nic.model, 3), **values)
        _add_device(item, "interface", "bridge")
    return _text(root)


def vmware_descriptor(subject: Subject, images: Sequence[Image]) -> bytes:
    """Return the descriptor for ESXi 6.7 and later. It has SATA and E1000e, for which most guests have drivers."""
    hardware = hardware_of(subject)
    disks = [{"diskId": f"vmdisk{n}", "fileRef": f"file{n}", "format": _VMDK} for n in range(1, len(images) + 1)]
    root = _envelope({"xmlns:vmw": "http://www.vmware.com/schema/ovf"}, hardware, images, disks)
    system = _system(root, subject, subject.stem)
    if subject.options.get("description"):
        _add(_section(system, "AnnotationSection", "Description"), "Annotation", subject.options["description"])
    guest = dict(zip(("ovf:id", "vmw:osType"), _SYSTEMS[hardware.family]))
    _section(system, "OperatingSystemSection", "Guest operating system", guest)
    section = _section(system, "VirtualHardwareSection", "Virtual hardware")
    family = _add(section, "System")
    settings = {"ElementName": "Virtual Hardware Family", "InstanceID": 0, "VirtualSystemIdentifier": subject.stem}
    for tag, value in {**settings, "VirtualSystemType": "vmx-14"}.items():
        _add(family, f"vssd:{tag}", value)
    cpu = _add_cpu_and_memory(section, hardware)
    _add(cpu, "vmw:CoresPerSocket", hardware.cores * hardware.threads, {"ovf:required": "false"})
    _add_sata_disks(section, sorted(disks, key=lambda disk: disk is not disks[hardware.boot_disk]))
    for number, nic in enumerate(hardware.nics, 1):
        values = {"Address": nic.mac, "AutomaticAllocation": "true", "Connection": nic.network}
        _item(section, _NIC, f"Network adapter {number}", ResourceSubType="E1000e", **values)
    config = {"firmware": "efi" if hardware.is_efi else "bios"}
    for key, text in {**config, "bootOptions.efiSecureBootEnabled": str(hardware.secure_boot).lower()}.items():
        _add(section, "vmw:Config", None, {"ovf:required": "false", "vmw:key": key, "vmw:value": text})
    return _text(root)


def _add(parent: Any, tag: str, text: Any = None, attributes: Mapping[str, Any] | None = None) -> Any:
    node = ElementTree.SubElement(parent, tag, {name: str(value) for name, value in (attributes or {}).items()})
    node.text = None if text is None else str(text)
    return node


def _section(parent: Any, tag: str, info: str, attributes: Mapping[str, Any] | None = None) -> Any:
    section = _add(parent, tag, None, attributes)
    _add(section, "Info", info)
    return section


def _envelope(
    namespace: Mapping[str, str], hardware: Hardware, images: Sequence[Image], disks: Sequence[Mapping[str, Any]]
) -> Any:
    root = ElementTree.Element("Envelope", {**_NAMESPACES, **namespace})
    references, section = _add(root, "References"), _section(root, "DiskSection", "Virtual disks")
    for image, disk in zip(images, disks):
        _add(references, "File", None, {"ovf:href": image.file, "ovf:id": disk["fileRef"], "ovf:size": image.size})
        values = {**disk, "capacity": image.capacity, "capacityAllocationUnits": "byte"}
        _add(section, "Disk", None, {f"ovf:{name}": value for name, value in values.items()})
    networks = _section(root, "NetworkSection", "Logical networks")
    for name in dict.fromkeys(nic.network for nic in hardware.nics):
        _add(networks, "Network", None, {"ovf:name": name})
    return root


def _system(root: Any, subject: Subject, identifier: str) -> Any:
    system = _section(root, "VirtualSystem", "A virtual machine", {"ovf:id": identifier})
    _add(system, "Name", subject.stem)
    return system


def _item(section: Any, resource: int, name: str, **values: Any) -> Any:
    """Add a device. The schema requires the alphabetical order of its values."""
    values |= {"ElementName": name, "InstanceID": len(section.findall("Item")) + 1, "ResourceType": resource}
    item = _add(section, "Item")
    for tag in sorted(tag for tag, value in values.items() if value != ""):
        _add(item, f"rasd:{tag}", values[tag])
    return item


def _add_cpu_and_memory(section: Any, hardware: Hardware, **topology: int) -> Any:
    """Return the item of the CPUs."""
    cpu = _item(section, _CPU, "CPUs", AllocationUnits="hertz * 10^6", VirtualQuantity=hardware.vcpus, **topology)
    _item(section, _MEMORY, "Memory", AllocationUnits="byte * 2^20", VirtualQuantity=hardware.memory)
    return cpu


def _add_device(item: Any, general_type: str, device: str) -> None:
    for tag, text in {"Type": general_type, "Device": device, "IsPlugged": "true"}.items():
        _add(item, tag, text)


def _add_sata_disks(section: Any, disks: Sequence[Mapping[str, str]]) -> None:
    for bus, first in enumerate(range(0, len(disks), _SATA_PORTS)):
        _item(section, _SATA, f"SATA controller {bus}", Address=bus, ResourceSubType="vmware.sata.ahci")
        parent = len(section.findall("Item"))
        for port, disk in enumerate(disks[first : first + _SATA_PORTS]):
            values = {"AddressOnParent": port, "HostResource": f"ovf:/disk/{disk['diskId']}", "Parent": parent}
            _item(section, _DISK, f"Hard disk {first + port + 1}", **values)


def _text(root: Any) -> bytes:
    ElementTree.indent(root)
    return f'<?xml version="1.0" encoding="UTF-8"?>\n{ElementTree.tostring(root, "unicode")}\n'.encode()

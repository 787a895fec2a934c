# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options with which the collections ovirt.ovirt and openstack.cloud import an export.

Source of the image properties: https://docs.openstack.org/glance/latest/admin/useful-image-properties.html.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..._core.text import to_yaml
from ..._core.units import GIB
from .hardware import Hardware, hardware_of
from .ova import ova_name
from .source import Subject, file_of
from .spec import OVIRT, QCOW2, TEMPLATE

_BIOS_TYPES = ("i440fx_sea_bios", "q35_sea_bios", "q35_ovmf", "q35_secure_boot")
_OVIRT_BUSES = {"virtio": "virtio", "scsi": "virtio_scsi", "ide": "ide"}


def variables_of(subject: Subject, export_format: str, directory: str) -> dict[str, Any]:
    """Return the arguments of modules, each under the name of its module. Lists have one entry for each task."""
    if export_format == QCOW2:
        hardware = hardware_of(subject)
        return {**_for_ovirt(subject, hardware, directory), **_for_openstack(subject, hardware, directory)}
    if export_format != OVIRT:
        return {}
    kvm = {"url": f"ova://{directory}/{ova_name(subject)}"}
    if subject.kind == TEMPLATE:
        return {"ovirt_template": {"name": subject.stem, "state": "imported", "kvm": kvm}}
    return {"ovirt_vm": {"name": subject.stem, "kvm": {"name": subject.stem, **kvm}}}


def variables_file(variables: Mapping[str, Any]) -> bytes:
    """Return variables as YAML, in which Ansible takes no name for a template."""
    text = r'"(?:[^"\\]|\\.)*"'
    return re.sub(text, lambda m: f"!unsafe {m[0]}" if re.search("{[{%#]", m[0]) else m[0], to_yaml(variables)).encode()


def _for_ovirt(subject: Subject, hardware: Hardware, directory: str) -> dict[str, Any]:
    nics = [
        {
            "name": nic.name,
            "profile_name": nic.network,
            "interface": nic.model if nic.model in ("virtio", "rtl8139") else "e1000",
            **({"mac_address": nic.mac} if nic.mac else {}),
        }
        for nic in hardware.nics
    ]
    cpus = {"cpu_sockets": hardware.sockets, "cpu_cores": hardware.cores, "cpu_threads": hardware.threads}
    machine = {"memory": f"{hardware.memory}MiB", "bios_type": _BIOS_TYPES[hardware.bios_type], "type": "server"}
    disks = [
        {
            "name": f"{subject.stem}-{disk.name}",
            "vm_name": subject.stem,
            "upload_image_path": f"{directory}/{file_of(disk)}",
            "format": "cow",
            "size": f"{-(-disk.capacity // 1024)}KiB",
            "interface": _OVIRT_BUSES.get(hardware.buses[index], "sata"),
            "bootable": index == hardware.boot_disk,
        }
        for index, disk in enumerate(subject.disks)
    ]
    return {"ovirt_vm": {"name": subject.stem, **cpus, **machine, "nics": nics}, "ovirt_disks": disks}


def _for_openstack(subject: Subject, hardware: Hardware, directory: str) -> dict[str, Any]:
    if not subject.disks:
        return {}
    images: list[dict[str, Any]] = [
        {
            "name": f"{subject.stem}-{disk.name}",
            "filename": f"{directory}/{file_of(disk)}",
            "disk_format": "qcow2",
            "container_format": "bare",
            "min_disk": -(-disk.capacity // GIB),
        }
        for disk in subject.disks
    ]
    boot, name = images[hardware.boot_disk], subject.stem
    boot["properties"] = _image_properties(hardware)
    volumes = [{"name": i["name"], "image": i["name"], "size": i["min_disk"]} for i in images if i is not boot]
    return {
        "openstack_images": images,
        "openstack_volumes": volumes,
        "openstack_flavor": {"name": name, "vcpus": hardware.vcpus, "ram": hardware.memory, "disk": boot["min_disk"]},
        "openstack_server": {
            "name": name,
            "image": boot["name"],
            "flavor": name,
            "volumes": [v["name"] for v in volumes],
        },
    }


def _image_properties(hardware: Hardware) -> dict[str, str]:
    bus = hardware.buses[hardware.boot_disk]
    properties = {
        "hw_machine_type": "q35" if hardware.is_q35 else "pc",
        "hw_firmware_type": "uefi" if hardware.is_efi else "bios",
        "os_secure_boot": "required" if hardware.secure_boot else "",
        "hw_disk_bus": bus,
        "hw_scsi_model": "virtio-scsi" if bus == "scsi" else "",
        "hw_vif_model": next((nic.model for nic in hardware.nics), ""),
        "os_type": hardware.family,
    }
    return {name: value for name, value in properties.items() if value}

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the configuration of a VMware VM (.vmx), and the VMDK files next to it."""

from __future__ import annotations

import re
import struct
from dataclasses import replace
from urllib.parse import unquote_to_bytes

from ..._core.errors import ValidationError
from ..._core.units import MIB, format_size
from ..._storage.blocks.layered_image import path_to
from ..._storage.image.digest_lines import content_lines, decode_text
from ..._storage.image.formats import SECTOR
from .files import Files, Part
from .model import (
    MAX_MEBIBYTES,
    MAX_VCPUS,
    ForeignDisk,
    ForeignNic,
    ForeignVm,
    check_count,
    is_true,
    mac_option,
    number,
)

_DRIVE = re.compile(r"(scsi|sata|nvme|ide)([0-9]{1,2}):([0-9]{1,2})")
_CONTROLLER = re.compile(r"(scsi|sata|nvme|ide)[0-9]+")
_NIC = re.compile(r"ethernet([0-9]{1,3})")
_BUSES = ("scsi", "nvme", "sata", "ide")
# Keys that are read, and the first words of those that are the bookkeeping of VMware.
_READ = ("displayname", "annotation", "memsize", "numvcpus", "cpuid.corespersocket", "firmware", "guestos")
_INTERNAL = re.compile(
    r"|config|virtualhw|uuid|vc|nvram|pcibridge[0-9]+|vmci0|hpet0|extendedconfigfile|cleanshutdown|softpoweroff|migrate"
    r"|vmotion|monitor|toolsinstallmanager|vmxstats|vm|checkpoint|uefi|guestinfo|gui|(?:host|guest|user)cpuid"
)
_EXTENT = re.compile(r'(?:RW|RDONLY)\s+([0-9]{1,15})\s+(FLAT|VMFS|SPARSE)\s+"([^"]+)"(?:\s+([0-9]{1,15}))?')
_SPARSE = b"KDMV"
_MAX_EXTENTS = 512


def _settings(label: str, content: bytes) -> dict[str, str]:
    """Return the values by their keys in lowercase. VMware writes special characters as | with two digits."""
    settings = {}
    for line in content_lines(decode_text(content)):
        key, equals, text = (piece.strip() for piece in line.partition("="))
        value = text[1:].partition('"')[0] if text.startswith('"') else text.partition("#")[0].strip()
        if equals:
            escaped = re.sub(r"\|(?=[0-9A-Fa-f]{2})", "%", value.replace("%", "%25"))
            settings[key.lower()] = decode_text(unquote_to_bytes(escaped))
    if "encryption.data" in settings and "memsize" not in settings:
        raise ValidationError(f"{label} is encrypted; remove the encryption of the VM in VMware.")
    if "memsize" not in settings:
        raise ValidationError(f'{label} has no line memSize = "...", so it is no configuration of VMware; correct src.')
    return settings


def read_vmx(files: Files, name: str) -> ForeignVm:
    """Return the VM in a configuration."""
    label = f"{files.label}/{name}"
    settings = _settings(label, files.read(name))
    vm = ForeignVm(settings.get("displayname") or name.rpartition(".")[0], convert=True, busy=_busy(files, settings))
    vm.options["memory"] = format_size(number(label, "memSize", settings["memsize"], MAX_MEBIBYTES) * MIB)
    cores = number(label, "cpuid.coresPerSocket", settings.get("cpuid.corespersocket", "0"), MAX_VCPUS, 0)
    vm.set_cpus(number(label, "numvcpus", settings.get("numvcpus", "1"), MAX_VCPUS), cores)
    vm.set_firmware(settings.get("firmware", "").lower() == "efi", is_true(settings.get("uefi.secureboot.enabled", "")))
    vm.set_clock(settings.get("guestos", "").lower().startswith(("win", "longhorn")))
    vm.set_description(settings.get("annotation", ""))
    vm.set_uuid(settings.get("uuid.bios", ""))
    devices = [key.removesuffix(".present") for key in settings if key.endswith(".present")]
    present = [device for device in devices if is_true(settings[f"{device}.present"])]
    _add_disks(vm, files, settings, present)
    nics = sorted((int(found[1]), found[0]) for found in map(_NIC.fullmatch, present) if found)
    check_count(label, "NICs", len(nics))
    vm.nics = [_nic(label, settings, key) for _index, key in nics]
    _list_dropped(vm, settings, devices, present)
    return vm


def _busy(files: Files, settings: dict[str, str]) -> str:
    if settings.get("checkpoint.vmstate", "").lower().endswith(".vmss"):
        return "it is suspended; resume it in VMware, and shut it down"
    locks = [name for name in files.files if name.lower().endswith((".vmdk.lck", ".vswp"))]
    return f"VMware runs it, as {locks[0][:80]!a} shows; shut it down" if locks else ""


def _add_disks(vm: ForeignVm, files: Files, settings: dict[str, str], present: list[str]) -> None:
    drives = (found for found in map(_DRIVE.fullmatch, present) if found)
    slots = sorted((_BUSES.index(found[1]), int(found[2]), int(found[3]), found[0]) for found in drives)
    check_count(files.label, "drives", len(slots))
    for bus, controller, _unit, key in slots:
        file = settings.get(f"{key}.filename", "")
        if not file.lower().endswith(".vmdk") or "cdrom" in settings.get(f"{key}.devicetype", "").lower():
            vm.drop(key, "a CD-ROM drive, or a device of the host")
            continue
        vm.disks.append(_disk(files, key, file))
        vm.disks[-1].options["bus"] = "sata"
        if _BUSES[bus] != "sata":
            vm.drop(f"disk controller {_BUSES[bus]}{controller}")
    first = settings.get("bios.hddorder", "").lower().partition(",")[0].strip()
    for disk in (disk for disk in vm.disks if disk.name == first):
        disk.options["boot_order"] = 1


def _disk(files: Files, key: str, name: str) -> ForeignDisk:
    """Return a disk. QEMU never gets the descriptor of the source, but one that names the files opened here."""
    part = files.part(name)
    if part.read(0, len(_SPARSE)) == _SPARSE:
        return ForeignDisk(key, [part])
    lines = content_lines(decode_text(files.read(name)).replace("\0", ""))
    if any(line.lower().startswith("parentfilenamehint") for line in lines):
        raise ValidationError(f"{part.label} belongs to a snapshot; delete the snapshots of the VM in VMware first.")
    extents = [_EXTENT.fullmatch(line) for line in lines if line.startswith(("RW", "RDONLY", "NOACCESS"))]
    if not (0 < len(extents) <= _MAX_EXTENTS and all(extents)):
        raise ValidationError(
            f"{part.label} is not a VMDK with 1 to {_MAX_EXTENTS} flat or sparse extents; export the VM as an OVA."
        )
    directory = name[: name.rfind("/") + 1]
    found = [_extent(files.part(directory + extent[3]), extent) for extent in extents if extent]
    header = '# Disk DescriptorFile\nversion=1\nCID=fffffffe\nparentCID=ffffffff\ncreateType="monolithicFlat"\n'
    descriptor = header + "".join(f"{line}\n" for _part, line in found)
    return ForeignDisk(key, [extent for extent, _line in found], "vmdk", descriptor=descriptor)


def _extent(part: Part, extent: re.Match[str]) -> tuple[Part, str]:
    sectors, start, path = int(extent[1]), int(extent[4] or 0), path_to(part.descriptor)
    if extent[2] != "SPARSE":
        if (start + sectors) * SECTOR > part.size:
            raise ValidationError(f"{part.label} is truncated; copy it again.")
        return replace(part, size=sectors * SECTOR), f'RW {sectors} FLAT "{path}" {start}'
    # Without a capacity in the header, QEMU would follow a descriptor in the extent.
    magic, capacity = struct.unpack("<4s8xQ", part.read(0, 20).ljust(20, b"\0"))
    if magic != _SPARSE or not capacity:
        raise ValidationError(f"{part.label} is not a sparse extent of a VMDK; copy it again.")
    return part, f'RW {sectors} SPARSE "{path}"'


def _nic(label: str, settings: dict[str, str], key: str) -> ForeignNic:
    def first(*names: str) -> str:
        return next(filter(None, (settings.get(f"{key}.{name}") for name in names)), "")

    addresses = (
        ("address", "generatedaddress") if first("addresstype").lower() == "static" else ("generatedaddress", "address")
    )
    model = first("virtualdev").lower()
    options = {"model": model if model in ("e1000e", "vmxnet3") else "e1000", **mac_option(label, first(*addresses))}
    options.update({} if is_true(first("startconnected") or "true") else {"link": False})
    return ForeignNic(first("networkname", "dvs.portgroupid", "vnet", "connectiontype") or "bridged", options)


def _list_dropped(vm: ForeignVm, settings: dict[str, str], devices: list[str], present: list[str]) -> None:
    if "vtpm" in present:
        vm.add_tpm()
    if vm.options.get("firmware"):
        vm.drop_variables()
    for device in present:
        if (
            not any(pattern.fullmatch(device) for pattern in (_DRIVE, _CONTROLLER, _NIC, _INTERNAL))
            and device != "vtpm"
        ):
            vm.drop(device)
    of_devices = set(devices)
    for key, value in settings.items():
        group = key.partition(".")[0]
        is_known = key in (*_READ, "bios.hddorder") or group in of_devices or _INTERNAL.fullmatch(group)
        if not is_known and value.lower() not in ("", "0", "false"):
            vm.drop(key)

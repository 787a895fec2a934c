# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the configuration of a VM of Proxmox VE. Source: https://pve.proxmox.com/pve-docs/qm.conf.5.html."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Mapping
from dataclasses import replace
from urllib.parse import unquote

from ..._core.errors import ValidationError
from ..._core.units import MIB, format_size
from ..._storage.image.digest_lines import decode_text
from ..backup.manifest import VARIABLES
from .files import Files, Folder, Part
from .model import (
    MAX_MEBIBYTES,
    MAX_VCPUS,
    ForeignDisk,
    ForeignNic,
    ForeignVm,
    Options,
    check_count,
    invalid,
    is_true,
    mac_option,
    number,
)

_LINE = re.compile(r"([A-Za-z][\w-]{0,40})\s*:(.*)")
_DRIVE = re.compile(r"(ide|sata|scsi|virtio)([0-9]{1,2})")
_NIC = re.compile(r"net([0-9]{1,2})")
# The storage, the directories of a linked clone's base and of the VM, and the volume.
_VOLUME = re.compile(
    r"(?P<storage>[A-Za-z][\w.-]*):(?:[\w./-]+/)??(?:(?P<directory>[0-9]+)/)?"
    r"(?P<name>(?:(?:vm|base)-(?P<vmid>[0-9]+)-)?\w[\w.+-]{0,200})",
    re.ASCII,
)
_TPM_FILES = {"2.0": "tpm2-00.permall", "1.2": "tpm-00.permall"}
_FORMATS = ("raw", "qcow2", "vmdk")
_CONTROLLERS = {"virtio-scsi-pci": "virtio-scsi", "virtio-scsi-single": "virtio-scsi", "pvscsi": "vmpvscsi"}
_CONTROLLERS.update(lsi="lsilogic", lsi53c810="lsilogic", megasas="lsisas1078")
_NIC_MODELS = ("virtio", "e1000", "e1000e", "rtl8139", "vmxnet3", "pcnet", "ne2k_pci", "e1000-82544gc", "e1000-82545em")
_OTHER_MODELS = ("e1000-82540em", "i82551", "i82557b", "i82559er", "ne2k_isa")
# Keys that are read, or are no settings. Each new VM has a channel for the guest agent.
_READ = (
    *("name", "memory", "sockets", "cores", "vcpus", "machine", "bios", "ostype", "localtime", "scsihw", "boot"),
    *(
        "bootdisk",
        "smbios1",
        "efidisk0",
        "tpmstate0",
        "tags",
        "lock",
        "meta",
        "digest",
        "parent",
        "agent",
        "description",
    ),
)
_REASONS = {"onboot": "set autostart when the source is off for good", "cpu": "the VM gets the CPU model of new VMs"}


def _properties(text: str, default: str) -> dict[str, str]:
    """Return a list such as "local:vm-1-disk-0,size=4G". A value without a key belongs to the key `default`."""
    pairs = (item.partition("=") for item in text.split(",") if item.strip())
    return dict((key.strip(), value.strip()) if equals else (default, key.strip()) for key, equals, value in pairs)


def _file_of(values: Mapping[str, str]) -> str:
    return values.get("file") or values.get("volume", "")


def _check_length(part: Part, key: str, size: str) -> None:
    """Raise ValidationError if a raw disk is smaller than its `size`. Nothing else shows an interrupted copy."""
    found = re.fullmatch(r"([0-9]{1,20})([KMGT]?)", size)
    if found and part.size < int(found[1]) * 1024 ** " KMGT".index(found[2] or " "):
        raise ValidationError(
            f"{part.label} is truncated: it has {format_size(part.size)}, but {key} has size={size}; copy it again. If "
            "the volume was shrunk, run 'qm rescan', and copy the configuration again."
        )


class _Reader:
    def __init__(self, folder: Folder, name: str, storages: Mapping[str, str]) -> None:
        self._folder, self._storages, self._label = folder, storages, f"{folder.label}/{name}"
        self._settings: dict[str, str] = {}
        self._vm = ForeignVm(f"vm-{name.partition('.')[0]}")
        self._parse(decode_text(folder.read(name)))

    def _parse(self, text: str) -> None:
        """Read the current settings. The sections after them are snapshots and pending changes."""
        comments, in_section = [], False
        for index, line in enumerate(map(str.strip, re.split(r"\r\n?|\n", text)), 1):
            found = _LINE.fullmatch(line)
            if line.startswith("["):
                in_section, section = True, line.strip("[]")
                if not section.startswith("special:"):
                    self._vm.drop("pending changes" if section.upper() == "PENDING" else f"snapshot {section}")
            elif in_section or not line:
                continue
            elif line.startswith("#"):
                comments += [] if line.startswith("#qmdump#") else [line[1:]]
            elif found:
                self._settings[found[1].lower()] = found[2].strip()
            else:
                raise ValidationError(
                    f"{self._label}: line {index} is not 'key: value'; use the file of the VM in /etc/pve/qemu-server."
                )
        if "rootfs" in self._settings or not self._settings.keys() & {"memory", "cores", "smbios1", "ostype", "boot"}:
            raise ValidationError(f"{self._label} does not describe a VM; use its file in /etc/pve/qemu-server.")
        self._vm.set_description(unquote(self._settings.get("description") or "\n".join(comments)))

    def _number(self, key: str, default: int, most: int = MAX_VCPUS) -> int:
        return number(self._label, key, self._settings.get(key) or str(default), most)

    def read(self) -> ForeignVm:
        vm, settings = self._vm, self._settings
        vm.name = settings.get("name") or vm.name
        if settings.get("lock") or "vmstate" in settings:
            vm.busy = "Proxmox has locked or suspended it; shut it down, and copy its configuration again"
        self._read_machine()
        drives = sorted((found[1], int(found[2]), found[0]) for found in map(_DRIVE.fullmatch, settings) if found)
        nics = sorted((int(found[1]), found[0]) for found in map(_NIC.fullmatch, settings) if found)
        check_count(self._label, "drives", len(drives))
        vm.disks = [disk for disk in (self._disk(bus, key) for bus, _index, key in drives) if disk]
        vm.nics = [self._nic(key) for _index, key in nics]
        if any(disk.options["bus"] == "scsi" for disk in vm.disks):
            model = settings.get("scsihw", "lsi")
            if model not in _CONTROLLERS:
                raise invalid(self._label, "scsihw", model, f"one of {', '.join(_CONTROLLERS)}")
            vm.options["controllers"] = [{"type": "scsi", "index": 0, "model": _CONTROLLERS[model]}]
        self._read_boot_order({key: nic.options for (_index, key), nic in zip(nics, vm.nics)})
        for key, value in settings.items():
            if not (key in _READ or _DRIVE.fullmatch(key) or _NIC.fullmatch(key) or value == "0"):
                vm.drop(key, _REASONS.get(key, ""))
        return vm

    def _read_machine(self) -> None:
        vm, settings = self._vm, self._settings
        if settings.get("arch", "x86_64") != "x86_64":
            raise invalid(self._label, "arch", settings["arch"], "x86_64")
        memory = _properties(settings.get("memory", ""), "current").get("current", "512")
        vm.options["memory"] = format_size(number(self._label, "memory", memory, MAX_MEBIBYTES) * MIB)
        cores = self._number("cores", 1)
        vm.set_cpus(self._number("vcpus", cores * self._number("sockets", 1)), cores)
        is_q35 = "q35" in _properties(settings.get("machine", ""), "type").get("type", "")
        vm.options["machine"] = "q35" if is_q35 else "pc"
        has_keys = is_true(_properties(settings.get("efidisk0", ""), "file").get("pre-enrolled-keys", ""))
        vm.set_firmware(settings.get("bios") == "ovmf", has_keys and is_q35)
        if "efidisk0" in settings and "firmware" in vm.options:
            self._add_state("efidisk0", VARIABLES, vm.drop_variables)
        if has_keys and not is_q35:
            vm.drop("Secure Boot", "it requires the machine type q35")
        if "tpmstate0" in settings:
            version = "2.0" if "v2.0" in settings["tpmstate0"] else "1.2"
            vm.options["tpm"] = {"version": version, "model": "tpm-tis"}
            self._add_state("tpmstate0", _TPM_FILES[version], vm.drop_tpm_state)
        is_local = is_true(settings["localtime"]) if "localtime" in settings else None
        vm.set_clock(settings.get("ostype", "").startswith("w"), is_local)
        smbios = _properties(settings.get("smbios1", ""), "uuid")
        vm.set_uuid(smbios.get("uuid", ""))
        self._drop_others("smbios1", smbios, "uuid", "base64")
        tags = re.findall(r"[^;,\s]+", settings.get("tags", ""))
        vm.options.update({"tags": list(dict.fromkeys(tags))} if tags else {})

    def _add_state(self, key: str, name: str, drop: Callable[[str], None]) -> None:
        """Without its volume, the VM is still imported, because many guests start without the state."""
        values = _properties(self._settings[key], "file")
        volume = _VOLUME.fullmatch(_file_of(values))
        if volume and self._found(key, volume)[1]:
            self._vm.state_images[name] = self._volume(key, values)
        else:
            drop(f"{volume['name'][:80] if volume else 'the volume'} of {key} is missing")

    def _drop_others(self, key: str, values: Mapping[str, str], *read: str) -> None:
        for name in values:
            if name not in read and values[name] != "0":
                self._vm.drop(f"{name} of {key}")

    def _disk(self, bus: str, key: str) -> ForeignDisk | None:
        values = _properties(self._settings[key], "file")
        file = _file_of(values)
        if values.get("media") == "cdrom" or file in ("none", "cdrom") or "-cloudinit" in file:
            self._vm.drop(key, "the drive of cloud-init" if "cloudinit" in file else "a CD-ROM drive")
            return None
        if file.startswith("/"):
            self._vm.drop(key, "a device or file of the Proxmox host; its data is not copied")
            return None
        disk = self._volume(key, values)
        if disk.format == "raw":
            _check_length(disk.parts[0], key, values.get("size", ""))
        options: Options = {"bus": bus}
        # The guest has this name below /dev/disk/by-id.
        serial = unquote(values.get("serial", f"drive-{key}" if bus == "scsi" else ""))
        options.update({"serial": serial} if serial else {})
        options.update({"readonly": True} if is_true(values.get("ro", "")) else {})
        options.update({"rotation_rate": 1} if is_true(values.get("ssd", "")) and bus != "virtio" else {})
        self._drop_others(key, values, "file", "volume", "size", "format", "serial", "ro", "ssd", "media", "discard")
        return replace(disk, options=options)

    def _volume(self, key: str, values: Mapping[str, str]) -> ForeignDisk:
        file = _file_of(values)
        volume = _VOLUME.fullmatch(file)
        if not volume or ".." in file:
            raise invalid(self._label, key, file, "a volume such as local-lvm:vm-100-disk-0")
        part = self._image(key, volume)
        # The format is never detected: a guest can write any header to a raw disk.
        suffix = part.path.rpartition(".")[2]
        image_format = suffix if suffix in _FORMATS else values.get("format", "raw")
        if image_format not in _FORMATS:
            raise invalid(self._label, f"the format of {key}", image_format, "raw, qcow2, or vmdk")
        return ForeignDisk(key, [part], image_format, storage=volume["storage"])

    def _found(self, key: str, volume: re.Match[str]) -> tuple[Folder, list[str]]:
        """Return the files for a volume. Volumes of LVM, ZFS, and Ceph have no suffix, but their copies may."""
        directory, name = self._storages.get(volume["storage"]), volume["name"]
        folder = Folder(directory, self._folder.stack) if directory else self._folder
        vmid = volume["directory"] or volume["vmid"]
        suffixes = [""] if name.rpartition(".")[2] in _FORMATS else ["", ".raw", ".img", ".qcow2"]
        parents = ("", f"{vmid}/", f"images/{vmid}/") if vmid else ("",)
        names = [f"{parent}{name}{suffix}" for parent in parents for suffix in suffixes]
        # As `vma extract` calls them. These names do not tell the VM, so they only count next to its configuration.
        names += [] if directory else [f"disk-drive-{key}.raw", f"disk-drive-{key}-backup.raw"]
        return folder, [name for name in names if os.path.lexists(os.path.join(folder.path, name))]

    def _image(self, key: str, volume: re.Match[str]) -> Part:
        folder, found = self._found(key, volume)
        if not found:
            raise ValidationError(
                f"{self._label}: {volume['name']} of {key} is not in {folder.path}; copy it there, or set the "
                f"directory of '{volume['storage']}' in storages."
            )
        if len(found) > 1:
            raise ValidationError(f"{folder.path} has {' and '.join(found)} for {key}; move all but one away.")
        return folder.part(found[0])

    def _nic(self, key: str) -> ForeignNic:
        values = _properties(self._settings[key], "model")
        model = next((name for name in (*_NIC_MODELS, *_OTHER_MODELS) if name in values), values.get("model", ""))
        options: Options = {"model": model if model in _NIC_MODELS else "e1000"}
        options.update(mac_option(self._label, values.get(model) or values.get("macaddr", "")))
        options.update({"link": False} if is_true(values.get("link_down", "")) else {})
        if model not in (*_NIC_MODELS, "e1000-82540em"):
            self._vm.drop(f"model of {key}", "it is now e1000")
        self._drop_others(key, values, model, "model", "macaddr", "bridge", "tag", "link_down")
        return ForeignNic(".".join(filter(None, (values.get("bridge", "user"), values.get("tag")))), options)

    def _read_boot_order(self, nics: Mapping[str, Options]) -> None:
        """Before Proxmox VE 6.3, `boot` has letters, and `bootdisk` names the disk."""
        order = _properties(self._settings.get("boot", ""), "legacy").get("order", self._settings.get("bootdisk", ""))
        devices = {**nics, **{disk.name: disk.options for disk in self._vm.disks}}
        listed = dict.fromkeys(key for key in map(str.strip, order.split(";")) if key in devices)
        for position, key in enumerate(listed, 1):
            devices[key]["boot_order"] = position


def read_proxmox(files: Files, name: str, storages: Mapping[str, str]) -> ForeignVm:
    """Return the VM in a configuration. Its disks are next to it, or in the directories of their `storages`."""
    if not isinstance(files, Folder):
        raise ValidationError(f"{files.label} is an archive with a configuration of Proxmox; unpack it first.")
    return _Reader(files, name, storages).read()

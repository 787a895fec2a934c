# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the configuration of a VM of Proxmox VE.

Sources: https://pve.proxmox.com/pve-docs/qm.conf.5.html, and QemuServer.pm of https://github.com/proxmox/qemu-server.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from urllib.parse import unquote

from ..._core.errors import ValidationError
from ..._core.units import MIB, format_size
from ..._storage.image.digest_lines import decode_text
from ..backup.manifest import VARIABLES
from .files import Files, Folder
from .model import (
    MAX_MEBIBYTES,
    MAX_VCPUS,
    ForeignNic,
    ForeignVm,
    Options,
    check_count,
    mac_option,
    number,
    set_boot_order,
)
from .proxmox_volumes import Volumes, check_length, missing_name, volume_of
from .settings import Harmless, Setting

_LINE = re.compile(r"([A-Za-z][\w-]{0,40})\s*:(.*)")
_DRIVE = re.compile(r"(ide|sata|scsi|virtio)([0-9]{1,2})")
_NIC = re.compile(r"net([0-9]{1,2})")
_MACHINE = re.compile(r"(?:pc-)?(pc|q35|i440fx)?-?([0-9.]+(?:\+pve[0-9]+)?(?:\.pxe)?)?")
_CLOUD_INIT = re.compile(r"[:/](vm-[0-9]+-)?cloudinit(\.(raw|qcow2|vmdk))?$")
_WINDOWS = re.compile(r"wxp|w2k[38]?|wvista|win[0-9]+")
_TPM_FILES = {"2.0": "tpm2-00.permall", "1.2": "tpm-00.permall"}
_CONTROLLERS = {
    "virtio-scsi-pci": "virtio-scsi",
    "virtio-scsi-single": "virtio-scsi",
    "pvscsi": "vmpvscsi",
    "lsi": "lsilogic",
    "lsi53c810": "lsilogic",
    "megasas": "lsisas1078",
}
_NIC_MODELS = ("virtio", "e1000", "e1000e", "rtl8139", "vmxnet3", "pcnet", "ne2k_pci", "e1000-82544gc", "e1000-82545em")
_OTHER_MODELS = ("e1000-82540em", "i82551", "i82557b", "i82559er", "ne2k_isa")
_REASONS = {"onboot": "set autostart when the source is off for good", "cpu": "the VM gets the CPU model of new VMs"}
# Each new VM has a channel for the guest agent.
_HARMLESS = Harmless("""
    meta digest parent agent/enabled smbios1/base64 */size efidisk0/efitype efidisk0/ms-cert
    ostype=l26 ostype=l24 ostype=other ostype=solaris
    acpi=1 kvm=1 reboot=1 autostart=0 cpulimit=0 freeze=0 numa=0 onboot=0 protection=0 tdf=0 template=0
    */media=disk */backup=1 */replicate=1 */iothread=0 */shared=0 */snapshot=0 */ssd=0 */firewall=0
""")


class _Reader:
    def __init__(self, folder: Folder, name: str, storages: Mapping[str, str]) -> None:
        self._volumes, self._settings = Volumes(folder, storages), Setting(f"{folder.label}/{name}")
        self._vm = ForeignVm(f"vm-{name.partition('.')[0]}")
        self._parse(decode_text(folder.read(name)))

    def _parse(self, text: str) -> None:
        """Read the current settings. The sections after them are snapshots and pending changes."""
        settings, comments, in_section = self._settings, [], False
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
                settings.update([(found[1].lower(), found[2].strip())])
            else:
                raise ValidationError(
                    f"{settings.label}: line {index} is not 'key: value'; use the file of the VM in "
                    "/etc/pve/qemu-server."
                )
        if settings.has("rootfs") or not any(map(settings.has, ("memory", "cores", "smbios1", "ostype", "boot"))):
            raise ValidationError(f"{settings.label} does not describe a VM; use its file in /etc/pve/qemu-server.")
        self._vm.set_description(unquote("\n".join([*comments, settings.text("description")])))

    def _properties(self, key: str, default: str) -> Setting:
        """Return a line such as "local:vm-1-disk-0,size=4G". A value without a name belongs to the name `default`."""
        line = self._settings.one(key)
        line.title = key
        for item in filter(None, map(str.strip, line.value.split(","))):
            name, equals, value = item.partition("=")
            line.add(Setting(line.label, name.strip(), value.strip()) if equals else Setting(line.label, default, item))
        return line

    def _numbered(self, pattern: re.Pattern[str]) -> list[re.Match[str]]:
        """Return the keys of some devices, in the order of their buses and numbers."""
        found = filter(None, (pattern.fullmatch(line.name) for line in self._settings.children))
        return sorted(found, key=lambda key: (key.groups()[:-1], int(key.groups()[-1])))

    def read(self) -> ForeignVm:
        vm, settings = self._vm, self._settings
        vm.name = settings.text("name") or vm.name
        if settings.text("lock") or settings.has("vmstate"):
            vm.busy = "Proxmox has locked or suspended it; shut it down, and copy its configuration again"
        self._read_machine()
        self._read_cpus()
        self._read_firmware()
        drives = self._numbered(_DRIVE)
        check_count(settings.label, "drives", len(drives))
        for key in drives:
            self._read_drive(key[1], self._properties(key[0], "file"))
        nics = {key[0]: self._nic(self._properties(key[0], "model")) for key in self._numbered(_NIC)}
        vm.nics = list(nics.values())
        self._read_controller()
        self._read_boot_order(nics)
        self._properties("agent", "enabled")
        for name, reason in _REASONS.items():
            if settings.text(name) not in ("", "0"):
                vm.drop(name, reason)
        vm.drop_all(settings.unused(_HARMLESS))
        return vm

    def _read_machine(self) -> None:
        vm, settings = self._vm, self._settings
        settings.choice("arch", {"x86_64": ""}, "")
        memory = self._properties("memory", "current").text("current") or "512"
        vm.options["memory"] = format_size(number(settings.label, "memory", memory, MAX_MEBIBYTES) * MIB)
        machine = self._properties("machine", "type")
        found = _MACHINE.fullmatch(machine.text("type").lower())
        if not found:
            raise machine.invalid("type", "pc or q35, with or without a version")
        vm.options["machine"] = "q35" if found[1] == "q35" else "pc"
        if found[2]:
            vm.drop("version of machine", "the VM gets the newest of this host")
        is_windows = bool(_WINDOWS.fullmatch(settings.peek("ostype").lower()))
        if is_windows:
            settings.one("ostype").settle()
        vm.set_clock(is_windows, settings.flag("localtime", is_windows))
        vm.set_uuid(self._properties("smbios1", "uuid").text("uuid"))
        tags = re.findall(r"[^;,\s]+", settings.text("tags"))
        if tags:
            vm.options["tags"] = list(dict.fromkeys(tags))

    def _read_cpus(self) -> None:
        """`smp` is the earlier name of `sockets`. `vcpus` is the number of CPUs that are plugged in at the start."""
        settings = self._settings
        cores = settings.number("cores", 1, MAX_VCPUS)
        most = cores * settings.number("sockets" if settings.has("sockets") else "smp", 1, MAX_VCPUS // cores)
        self._vm.set_cpus(most, cores)
        plugged = settings.number("vcpus", 0, MAX_VCPUS, 0)
        if plugged > most:
            self._vm.set_cpus(plugged, cores)
        elif 0 < plugged < most:
            self._vm.options.update(vcpus=plugged, vcpus_max=most)

    def _read_firmware(self) -> None:
        vm, settings = self._vm, self._settings
        if settings.choice("bios", {"seabios": False, "ovmf": True}, False):
            variables, is_q35 = self._properties("efidisk0", "file"), vm.options["machine"] == "q35"
            has_keys = variables.flag("pre-enrolled-keys")
            vm.set_firmware(True, has_keys and is_q35)
            if has_keys and not is_q35:
                vm.drop("Secure Boot", "it requires the machine type q35")
            if variables.value:
                self._add_state(variables, VARIABLES, vm.drop_variables)
        if settings.has("tpmstate0"):
            state = self._properties("tpmstate0", "file")
            version = state.choice("version", {"v1.2": "1.2", "v2.0": "2.0"}, "1.2")
            vm.options["tpm"] = {"version": version, "model": "tpm-tis"}
            self._add_state(state, _TPM_FILES[version], vm.drop_tpm_state)

    def _add_state(self, drive: Setting, name: str, drop: Callable[[str], None]) -> None:
        """Without its volume, the VM is still imported, because many guests start without the state."""
        if self._volumes.has(drive):
            self._vm.state_images[name] = self._volumes.open(drive)
        else:
            drop(f"{missing_name(drive)} of {drive.name} is missing")

    def _reason_to_omit(self, drive: Setting) -> str:
        file = volume_of(drive)
        if _CLOUD_INIT.search(file):
            return "the drive of cloud-init"
        if drive.peek("media").lower() == "cdrom" or file in ("none", "cdrom"):
            return "a CD-ROM drive"
        if file.startswith("/"):
            return "a device or file of the Proxmox host; its data is not copied"
        if self._volumes.are_from_backup and not self._volumes.has(drive) and not drive.flag("backup", True):
            self._vm.warnings.append(f"it lacks the disk {drive.name}, which has backup=0; copy that data yourself.")
            return "it has backup=0, so the backup does not contain it"
        return ""

    def _read_drive(self, bus: str, drive: Setting) -> None:
        if reason := self._reason_to_omit(drive):
            self._vm.drop(drive.name, reason)
            drive.settle()
            return
        disk = self._volumes.open(drive)
        check_length(disk, drive.text("size"))
        # With q35, Proxmox attaches these disks to the SATA controller of the chipset.
        disk.options["bus"] = "sata" if (bus, self._vm.options["machine"]) == ("ide", "q35") else bus
        # The guest has this name below /dev/disk/by-id.
        serial = unquote(drive.text("serial")) or (f"drive-{drive.name}" if bus == "scsi" else "")
        if serial:
            disk.options["serial"] = serial
        if drive.flag("ro"):
            disk.options["readonly"] = True
        if bus != "virtio" and drive.flag("ssd"):
            disk.options["rotation_rate"] = 1
        if not drive.choice("discard", {"on": True, "ignore": False}, True):
            disk.options["discard"] = "ignore"
        self._vm.disks.append(disk)

    def _read_controller(self) -> None:
        vm, settings = self._vm, self._settings
        if not any(disk.options["bus"] == "scsi" for disk in vm.disks):
            settings.one("scsihw").settle()
            return
        model = settings.choice("scsihw", _CONTROLLERS, "lsilogic")
        vm.options["controllers"] = [{"type": "scsi", "index": 0, "model": model}]
        if settings.peek("scsihw").lower() == "lsi53c810":
            vm.drop("scsihw", "it is now the later model 53C895A")

    def _nic(self, line: Setting) -> ForeignNic:
        model = next(filter(line.has, (*_NIC_MODELS, *_OTHER_MODELS)), "") or line.text("model").lower()
        options: Options = {"model": model if model in _NIC_MODELS else "e1000"}
        options.update(mac_option(line.label, line.text(model) or line.text("macaddr")))
        if line.flag("link_down"):
            options["link"] = False
        if model not in (*_NIC_MODELS, "e1000-82540em"):
            self._vm.drop(f"model of {line.name}", "it is now e1000")
        return ForeignNic(".".join(filter(None, (line.text("bridge") or "user", line.text("tag")))), options)

    def _read_boot_order(self, nics: Mapping[str, ForeignNic]) -> None:
        """Before Proxmox VE 6.3, `boot` has letters: c for the disk that `bootdisk` names, and n for all NICs."""
        boot, disks = self._properties("boot", "legacy"), {disk.name: disk for disk in self._vm.disks}
        if boot.has("order"):
            keys = re.findall(r"[^;\s]+", boot.text("order").lower())
        else:
            letters = boot.text("legacy").lower() or "c"
            if letters.strip("acdn"):
                raise boot.invalid("legacy", "some of the letters a, c, d, and n")
            disk = self._settings.text("bootdisk").lower()
            devices = {"c": [disk] if disk in disks else list(disks)[:1], "n": list(nics)}
            keys = [key for letter in letters for key in devices.get(letter, ())]
        set_boot_order([disks.get(key) or nics[key] for key in keys if key in disks or key in nics])


def read_proxmox(files: Files, name: str, storages: Mapping[str, str]) -> ForeignVm:
    """Return the VM in a configuration. Its disks are next to it, or in the directories of their `storages`."""
    if not isinstance(files, Folder):
        raise ValidationError(f"{files.label} is an archive with a configuration of Proxmox; unpack it first.")
    return _Reader(files, name, storages).read()

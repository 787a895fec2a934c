# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the configuration of a VMware VM (.vmx)."""

from __future__ import annotations

import re

from ..._core.errors import ValidationError
from ..._core.units import MIB, format_size
from .files import Files
from .model import (
    MAX_MEBIBYTES,
    MAX_VCPUS,
    ForeignNic,
    ForeignVm,
    Options,
    check_architecture,
    check_count,
    mac_option,
    set_boot_order,
)
from .settings import Harmless, Setting
from .vmdk import read_vmdk
from .vmware_text import Text

_DRIVE = re.compile(r"(scsi|sata|nvme|ide)([0-9]{1,2}):([0-9]{1,2})")
_NIC = re.compile(r"ethernet([0-9]{1,3})")
# Controllers only count with their disks. The other devices are parts of the chipset.
_NO_DEVICE = re.compile(r"(scsi|sata|nvme|ide|pcibridge|vmci|hpet)[0-9]+")
_BUSES = ("scsi", "nvme", "sata", "ide")
# Without a model, a NIC is a vlance.
_NIC_MODELS = {"": "pcnet", "vlance": "pcnet", "e1000": "e1000", "e1000e": "e1000e", "vmxnet3": "vmxnet3"}
# The bookkeeping of VMware, the settings of its programs, and values that are the same in a new VM.
_HARMLESS = Harmless("""
    .encoding config.version virtualhw.version virtualhw.productcompatibility uuid.location uuid.action vc.uuid nvram
    extendedconfigfile cleanshutdown softpoweroff guestosaltname *.detailed.data vm.createdate vmxstats.filename
    migrate.hostlog vmotion.* viv.moid hostcpuid.* guestcpuid.* usercpuid.* monitor.phys_bits_used numa.autosize.*
    sched.swap.derivedname sched.cpu.units cpuid.corespersocket.cookie
    toolsinstallmanager.* tools.remindinstall tools.upgrade.policy toolscripts.* gui.* powertype.*
    pcibridge?.virtualdev pcibridge?.functions vmci0.id *.pcislotnumber scsi?.virtualdev scsi?.saswwid nvme?.subnqnuuid
    *.generatedaddressoffset *.devicetype=disk *.devicetype=*-harddisk *.mode=persistent *.sharedbus=none
    *.writethrough=0 *.wakeonpcktrcv=0 *.startconnected=1 *.ctkenabled=0 ctkenabled=0 mem.hotadd=0 vcpu.hotadd=0
    vhv.enable=0 mks.enable3d=0 tools.synctime=0 replay.supported=0 evccompatibilitymode=0
    sched.cpu.affinity=all sched.*=normal sched.*.min=0 sched.*.minsize=0 sched.*.max=unlimited sched.*.throughputcap=0
""")


def _settings(label: str, content: bytes) -> Setting:
    settings = Setting(label)
    settings.update(Text(label, content).pairs())
    if settings.has("encryption.data") and not settings.has("memsize"):
        raise ValidationError(f"{label} is encrypted; remove the encryption of the VM in VMware.")
    if not settings.peek("memsize"):
        raise ValidationError(f'{label} has no line memSize = "...", so it is no configuration of VMware; correct src.')
    return settings


def read_vmx(files: Files, name: str) -> ForeignVm:
    """Return the VM in a configuration."""
    settings = _settings(f"{files.label}/{name}", files.read(name))
    vm = ForeignVm(settings.text("displayName") or name.rpartition(".")[0], convert=True, busy=_busy(files, settings))
    _read_machine(vm, settings)
    devices = [line.name.removesuffix(".present") for line in settings.children if line.name.endswith(".present")]
    present = [device for device in devices if settings.flag(f"{device}.present")]
    _add_disks(vm, files, settings, present)
    nics = sorted((int(found[1]), found[0]) for found in map(_NIC.fullmatch, present) if found)
    check_count(settings.label, "NICs", len(nics))
    vm.nics = [_nic(vm, settings, key) for _index, key in nics]
    if "\ufffd" in "".join([vm.name, settings.peek("annotation"), *(nic.network for nic in vm.nics)]):
        raise settings.invalid(".encoding", "the encoding in which the file was saved")
    kept = {*(disk.name for disk in vm.disks), *(key for _index, key in nics), *filter(_NO_DEVICE.fullmatch, present)}
    for device in (device for device in present if device not in kept):
        if device == "vtpm":
            vm.add_tpm()
        else:
            vm.drop(device, "a CD-ROM drive, or a device of the host" if _DRIVE.fullmatch(device) else "")
    # The settings of a device go with it.
    gone = set(devices) - kept
    vm.drop_all(key for key in settings.unused(_HARMLESS) if key.partition(".")[0] not in gone)
    return vm


def _read_machine(vm: ForeignVm, settings: Setting) -> None:
    system = settings.text("guestOS").lower()
    check_architecture(settings.label, system)
    vm.options["memory"] = format_size(settings.number("memSize", 0, MAX_MEBIBYTES) * MIB)
    vm.set_cpus(settings.number("numvcpus", 1, MAX_VCPUS), settings.number("cpuid.coresPerSocket", 0, MAX_VCPUS, 0))
    if settings.choice("firmware", {"bios": False, "efi": True}, False):
        vm.set_firmware(True, settings.flag("uefi.secureBoot.enabled"))
        vm.drop_variables()
    vm.set_clock(system.startswith(("win", "longhorn")))
    vm.set_description(settings.text("annotation"))
    vm.set_uuid(settings.text("uuid.bios"))


def _busy(files: Files, settings: Setting) -> str:
    if settings.text("checkpoint.vmState").lower().endswith(".vmss"):
        return "it is suspended; resume it in VMware, and shut it down"
    locks = [name for name in files.files if name.lower().endswith((".vmdk.lck", ".vswp"))]
    return f"VMware runs it, as {locks[0][:80]!a} shows; shut it down" if locks else ""


def _add_disks(vm: ForeignVm, files: Files, settings: Setting, present: list[str]) -> None:
    drives = (found for found in map(_DRIVE.fullmatch, present) if found)
    slots = sorted((_BUSES.index(found[1]), int(found[2]), int(found[3]), found[0]) for found in drives)
    check_count(files.label, "drives", len(slots))
    for index, controller, _unit, key in slots:
        file, bus = settings.text(f"{key}.fileName"), _BUSES[index]
        if not file.lower().endswith(".vmdk") or "cdrom" in settings.peek(f"{key}.deviceType").lower():
            continue
        disk = read_vmdk(files, key, file)
        vm.disks.append(disk)
        disk.options["bus"] = "ide" if bus == "ide" else "sata"
        if bus != disk.options["bus"]:
            vm.drop(f"disk controller {bus}{controller}")
        if settings.peek(f"{key}.mode").lower().endswith("nonpersistent"):
            settings.one(f"{key}.mode").settle()
            vm.drop(f"{key}.mode", "the disk now keeps its writes; to discard them, set transient")
    disks = {disk.name: disk for disk in vm.disks}
    order = re.findall(r"[^,\s]+", settings.peek("bios.hddOrder").lower())
    set_boot_order([disks[key] for key in order if key in disks])
    if disks.keys() >= set(order):
        settings.one("bios.hddOrder").settle()


def _nic(vm: ForeignVm, settings: Setting, key: str) -> ForeignNic:
    def first(*names: str) -> str:
        """The other values are left from earlier settings of the NIC."""
        values = [settings.text(f"{key}.{name}") for name in names]
        return next(filter(None, values), "")

    model = first("virtualDev").lower()
    options: Options = {"model": _NIC_MODELS.get(model, "e1000")}
    if model not in _NIC_MODELS:
        vm.drop(f"model of {key}", "it is now e1000")
    is_static = first("addressType").lower() == "static"
    address = first("address", "generatedAddress") if is_static else first("generatedAddress", "address")
    options.update(mac_option(settings.label, address))
    if not settings.flag(f"{key}.startConnected", True):
        options["link"] = False
    is_custom = first("connectionType").lower() in ("", "custom")
    connection = ("vnet", "connectionType") if is_custom else ("connectionType", "vnet")
    network = first("networkName", "dvs.portgroupId", *connection, "opaqueNetwork.id")
    return ForeignNic(network or "bridged", options)

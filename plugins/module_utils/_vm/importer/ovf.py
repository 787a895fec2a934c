# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the VM in an OVF descriptor, with the extensions of VMware. ovirt.py and virtualbox.py read theirs."""

from __future__ import annotations

from dataclasses import replace

from ..._core.errors import ValidationError
from ..._core.units import MIB, format_size
from ..._storage.image import ova
from . import ovirt, virtualbox
from .files import Files
from .model import (
    MAX_MEBIBYTES,
    MAX_VCPUS,
    ForeignDisk,
    ForeignNic,
    ForeignVm,
    Options,
    check_architecture,
    check_count,
    mac_option,
    number,
    set_boot_order,
)
from .ovf_descriptor import (
    CPU,
    DISKS,
    IDE,
    MEMORY,
    NIC,
    OTHER_STORAGE,
    SCSI,
    Descriptor,
    resource_of,
    size_in_bytes,
    type_of,
)
from .settings import Harmless, Setting

_NIC_MODELS = {
    "virtio": "virtio",
    "virtio-net": "virtio",
    "vmxnet3": "vmxnet3",
    "e1000e": "e1000e",
    "e1000": "e1000",
    "pcnet32": "pcnet",
}
_COMPRESSIONS = {"gzip": True, "identity": False}
# Texts for people, the bookkeeping of the programs, and values that are the same in a new VM.
_HARMLESS = """
    info required lang msgid schemalocation envelope/version envelope/buildid strings network/name network/description
    virtualsystemcollection/id virtualsystemcollection/name productsection/class productsection/instance
    productsection/product* productsection/vendor* productsection/*version productsection/appurl productsection/category
    productsection/icon transport operatingsystemsection/id operatingsystemsection/version
    operatingsystemsection/description system/elementname system/instanceid system/virtualsystemidentifier
    file/size file/chunksize disk/format disk/populatedsize disk/uuid disk/capacityallocationunits
    *item/caption *item/description *item/allocationunits *item/bound=normal *item/busnumber *item/reservation=0
    *item/limit=-1 *item/limit=0 *item/weight=0 *item/automaticallocation=1 slotinfo.pcislotnumber connectable.*
    nvram powerOpInfo.* tools.after* tools.before* tools.toolsUpgradePolicy virtualHW.productCompatibility
    tools.syncTimeWithHost=0 *HotAddEnabled=0 *HotRemoveEnabled=0 *HotPlugEnabled=0 nestedHVEnabled=0 vPMCEnabled=0
    sevEnabled=0 flags.vbsEnabled=0 flags.vvtdEnabled=0 virtualICH7MPresent=0 virtualSMCPresent=0 sgxInfo.epcSize=0
    sgxInfo.flcMode simultaneousThreads=1 wakeOnLanEnabled=0 uptCompatibilityEnabled=0 backing.writeThrough=0
    guestReadOnly=0 sharesLevel=normal bootOptions.efiSecureBootEnabled=0
"""


def read_ovf(files: Files, name: str) -> ForeignVm:
    """Return the VM in a descriptor."""
    return _Reader(Descriptor(files, name)).read()


def _is_controller(item: Setting) -> bool:
    """In oVirt, a video card has the type of other controllers. In VMware, an NVDIMM has."""
    is_device = item.has("HostResource") or item.has("VirtualQuantity") or item.has("Device")
    return type_of(item) in (IDE, SCSI) or (type_of(item) == OTHER_STORAGE and not is_device)


class _Reader:
    def __init__(self, ovf: Descriptor) -> None:
        self._ovf, self._label = ovf, ovf.label
        identifier = ovf.system.text("id")
        self._vm = ForeignVm(ovf.system.text("Name") or identifier)
        self._controllers = {item.text("InstanceID"): item for item in ovf.items if _is_controller(item)}
        self._family = ovf.hardware.one("System").text("VirtualSystemType")
        self._is_ovirt = ovirt.has_written(ovf, self._family)

    def read(self) -> ForeignVm:
        ovf, vm = self._ovf, self._vm
        is_windows = self._is_windows()
        self._read_cpus(is_windows)
        self._read_memory()
        vm.set_clock(is_windows)
        vm.set_description(ovf.system.one("AnnotationSection").text("Annotation"))
        disks, nics = self._disk_items(), self._nic_items()
        vm.disks, vm.nics = [self._disk(item) for item in disks], [self._nic(item) for item in nics]
        self._read_vmware([*disks, *nics])
        harmless = _HARMLESS
        if self._is_ovirt:
            ovirt.complete(vm, ovf, disks, nics)
            harmless += ovirt.HARMLESS
        elif ovf.system.has("Machine"):
            virtualbox.complete(vm, ovf.system.one("Machine"), is_windows)
            harmless += virtualbox.HARMLESS
        else:
            vm.convert = "vmx-" in self._family
        self._drop_devices()
        self._drop_disks()
        for name in ovf.other_configurations:
            vm.drop(f"configuration {name}", "the VM gets the default one")
        if vm.options.get("firmware") == "efi":
            vm.drop_variables()
        vm.drop_all(ovf.root.unused(Harmless(harmless)))
        return vm

    def _is_windows(self) -> bool:
        section = self._ovf.system.one("OperatingSystemSection")
        identifiers = [setting.value for setting in section.every("osType")]
        for name in [*identifiers, *([section.peek("Description")] if self._is_ovirt else [])]:
            check_architecture(self._label, name)
        has_identifier = any(name.lower().startswith("win") for name in identifiers)
        return has_identifier or "windows" in section.peek("Description").lower()

    def _read_cpus(self, is_windows: bool) -> None:
        """Unless it says otherwise, VMware gives each CPU a socket. Desktop editions of Windows use at most two."""
        for item in self._ovf.of_type(CPU)[:1]:
            cores = item.number("CoresPerSocket", 0, MAX_VCPUS, 0) or item.number("cpu_per_socket", 0, MAX_VCPUS, 0)
            cores = cores or self._ovf.hardware.number("cpuid.coresPerSocket", 0, MAX_VCPUS, 0)
            threads = item.number("threads_per_cpu", 1, MAX_VCPUS)
            total = item.number("num_of_sockets", 1, MAX_VCPUS) * (cores or 1) * threads
            count = item.number("VirtualQuantity", total, MAX_VCPUS)
            is_virtualbox = "virtualbox" in self._family or self._ovf.system.has("Machine")
            has_one_socket = is_virtualbox or (is_windows and "vmx-" not in self._family)
            self._vm.set_cpus(count, cores or (count if has_one_socket else 0), threads)

    def _read_memory(self) -> None:
        for item in self._ovf.of_type(MEMORY)[:1]:
            amount, unit = item.text("VirtualQuantity"), item.text("AllocationUnits") or "MiB"
            size = size_in_bytes(self._label, "the memory", amount, unit)
            mebibytes = number(self._label, "the memory in MiB", str(size // MIB), MAX_MEBIBYTES)
            self._vm.options["memory"] = format_size(mebibytes * MIB)

    def _disk_items(self) -> list[Setting]:
        """Return the disks in the order of their controllers and ports."""
        items = self._ovf.of_type(*DISKS)
        if self._is_ovirt:
            items = ovirt.without_snapshots(items)
        check_count(self._label, "disks", len(items))
        types = [type_of(self._controller(item)) for item in items]

        def position(item: Setting) -> tuple[int, str, str]:
            parent = self._controller(item)
            return types.index(type_of(parent)), parent.text("Address").zfill(9), item.text("AddressOnParent").zfill(9)

        return sorted(items, key=position)

    def _nic_items(self) -> list[Setting]:
        """Return the NICs in the order of their slots. Those without one follow."""
        items = self._ovf.of_type(NIC)
        check_count(self._label, "NICs", len(items))
        if self._is_ovirt:
            return sorted(items, key=ovirt.pci_position)
        return sorted(items, key=lambda item: item.number("AddressOnParent", 2**32, 2**32, 0))

    def _controller(self, item: Setting) -> Setting:
        return self._controllers.get(item.text("Parent")) or Setting(self._label)

    def _disk(self, item: Setting) -> ForeignDisk:
        ovf = self._ovf
        described = ovf.disk_of(item)
        described.title = item.title
        disk = ovirt.volume(ovf, described) if self._is_ovirt and ovirt.is_volume(described) else self._image(described)
        disk.name = described.text("diskId")
        disk.options = {"bus": self._bus(self._controller(item))}
        if disk.is_packed or not disk.parts:
            disk.capacity = ovf.capacity(described)
        elif described.peek("capacity").strip("0") and not self._is_ovirt:
            # The image has its own size, so this is only compared with it. oVirt rounds it up.
            try:
                disk.capacity = ovf.capacity(described)
            except ValidationError:
                self._vm.drop(f"capacity of disk {disk.name}", "it is invalid; the disk has the size of its image")
        return disk

    def _image(self, described: Setting) -> ForeignDisk:
        ovf, disk, wanted = self._ovf, ForeignDisk("", []), described.text("fileRef")
        if described.text("parentRef"):
            raise ValidationError(
                f"{self._label}: disk {described.text('diskId')[:60]!a} is based on another disk; export it without "
                "snapshots."
            )
        if not wanted:
            return disk
        file = ovf.references.get(wanted)
        names = [] if file is None else ova.file_names(ovf.files, ovf.name, file.element)
        if file is None or not names:
            wanted = wanted if file is None else file.text("href")
            raise ValidationError(f"{self._label} does not contain the disk {wanted[:80]!a}; copy the complete export.")
        file.title = file.text("href")[:60]
        disk.parts = [replace(ovf.files.part(name), digest=ovf.manifest.get(name)) for name in names]
        is_declared = file.choice("compression", _COMPRESSIONS, False)
        disk.is_gzipped = is_declared or disk.parts[0].read(0, 3) == b"\x1f\x8b\x08"
        return disk

    def _bus(self, controller: Setting) -> str:
        """Return the bus for a guest that is not converted. Most guests have a driver for SATA."""
        kind, model = type_of(controller), controller.text("ResourceSubType")
        if kind == IDE:
            return "ide"
        if "virtio" in model.lower():
            return "scsi"
        if kind and "ahci" not in model.lower():
            self._vm.drop(f"disk controller {model or controller.title}")
        return "sata"

    def _nic(self, item: Setting) -> ForeignNic:
        """The subtype can offer several models."""
        offered = item.text("ResourceSubType").lower().split()
        if self._is_ovirt:
            models, address = [ovirt.nic_model(self._vm, item)], item.text("MACAddress")
        else:
            models = [model for name, model in _NIC_MODELS.items() if name in offered]
            address = item.text("MACAddress") or item.text("Address")
        if offered and not models:
            self._vm.drop(f"model of {item.title}", "it is now e1000")
        options: Options = {"model": [*models, "e1000"][0], **mac_option(self._label, address)}
        switches = [item.flag(name, True) for name in ("Linked", "AutomaticAllocation", "IsPlugged")]
        if not all(switches):
            options["link"] = False
        return ForeignNic(item.text("Connection"), options)

    def _read_vmware(self, items: list[Setting]) -> None:
        """`items` are those of the disks and the NICs. Appliances of other programs can have these settings too."""
        vm, hardware = self._vm, self._ovf.hardware
        if hardware.choice("firmware", {"bios": False, "efi": True}, False):
            switches = [hardware.flag(key) for key in ("bootOptions.efiSecureBootEnabled", "uefi.secureBoot.enabled")]
            vm.set_firmware(True, any(switches))
        devices: list[ForeignDisk | ForeignNic] = [*vm.disks, *vm.nics]
        by_id = {item.text("InstanceID"): device for item, device in zip(items, devices)}
        order = []
        for entry in self._ovf.system.every("BootOrderSection"):
            kind, device = entry.text("type"), by_id.get(entry.text("instanceId"))
            if device:
                order.append(device)
            else:
                vm.drop(f"boot from {kind or 'a device'}", "the VM does not get that device")
        set_boot_order(order)

    def _drop_devices(self) -> None:
        """List the items that the VM does not get. Controllers only count with their disks."""
        vm = self._vm
        for item in self._ovf.items:
            if _is_controller(item):
                item.one("Address")
                item.one("ResourceSubType")
            elif type_of(item) not in (CPU, MEMORY, NIC, *DISKS):
                item.settle()
                if "tpm" in (item.peek("Type"), item.peek("ResourceSubType")[-3:]):
                    vm.add_tpm()
                elif item.peek("Type") not in ovirt.STANDARD_DEVICES:
                    vm.drop(item.title)

    def _drop_disks(self) -> None:
        """List the disks that no item has. The disks and the files that are in use have a title."""
        ovf, vm = self._ovf, self._vm
        attached = set(map(resource_of, ovf.of_type(*DISKS)))
        for name, described in ovf.disks.items():
            if described.title:
                continue
            described.settle()
            if name not in attached:
                vm.drop(f"disk {name}", "it is a LUN" if described.has("lun_id") else "it is not attached")
        # These belong to the devices above, or to snapshots.
        for file in ovf.references.values():
            if not file.title:
                file.settle()

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What oVirt adds to an OVF descriptor, in an OVA and in an export domain.

Source: the classes OvfWriter, OvfOvirtWriter, and OvfOvaWriter of https://github.com/oVirt/ovirt-engine.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Sequence

from ..._core.errors import ValidationError
from ..._storage.image.digest_lines import content_lines, decode_text
from ..._storage.image.image import QCOW2_MAGIC
from .model import ForeignDisk, ForeignNic, ForeignVm, set_boot_order
from .ovf_descriptor import Descriptor
from .settings import Setting

# The directory of a storage domain, and the descriptor of a VM in it.
IN_DOMAIN = re.compile(r"(|.*/)(master/vms/[^/]+/[^/]+\.ovf)")
# Each new VM has such devices.
STANDARD_DEVICES = ("controller", "channel", "balloon", "rng", "console")
_BUSES = {"virtio": "virtio", "virtio_scsi": "scsi", "sata": "sata", "ide": "ide"}
# VmInterfaceType. 0 offers both rtl8139 and virtio.
_NICS = {"0": "virtio", "1": "rtl8139", "2": "e1000", "3": "virtio", "6": "e1000e"}
_FORMATS = {"raw": "raw", "cow": "qcow2"}
_MAX_LAYERS = 200
HARMLESS = """
    *Date last_modified_date lastModified stopTime bootTime downtime generation origin vmType createdByUserId app_list
    clusterName clusterCompatibilityVersion template* originalTemplate* baseTemplateId isInitilized useLatestVersion
    exportonly_* engineXml quota_id=00000000-* timeZone=etc/gmt default_boot_sequence=0 priority=0 priority=1
    migrationSupport=0 autoStartup=0 deleteProtected=0 isStateless=0 isRunAndPause=0 isAutoSuspend=0 trustedService=0
    isSmartcardEnabled=0 isBootMenuEnabled=0 useHostCpu=0 numOfIoThreads=0 cpuPinningPolicy=0 balloonEnabled=1
    virtioScsiMultiQueuesEnabled=0 item/type item/device item/alias item/address item/name item/speed item/isPlugged=1
    item/isReadOnly=0 item/otherResourceType item/storage*Id item/diskStorageType item/applicationList max_num_of_vcpus
    disk/capacity disk/*size disk/vm_snapshot_id disk/volume-type disk/disk-type disk/description disk/parentRef
    disk_storage_type=image shareable=0 pass-discard=0 wipe-after-delete=0 incremental-backup=0
"""


def has_written(ovf: Descriptor, family: str) -> bool:
    """Return whether a descriptor is one of oVirt, or one for it."""
    has_attributes = any(disk.has("disk-interface") for disk in ovf.disks.values())
    return family.startswith(("ENGINE", "RHEVM")) or "ovirt" in ovf.system.element.nsmap or has_attributes


def is_volume(described: Setting) -> bool:
    """Return whether a disk is a volume in a storage domain. Its reference is then DISK/VOLUME."""
    return described.peek("fileRef").endswith(f"/{described.peek('diskId')}")


def without_snapshots(items: Sequence[Setting]) -> list[Setting]:
    """Return the items of the newest volumes. Each snapshot of a disk has an item, which is the parent of the next."""
    parents = {item.text("Parent") for item in items}
    newest = []
    for item in items:
        if item.text("InstanceID") and item.text("InstanceID") in parents:
            item.settle()
        else:
            newest.append(item)
    disks = [item.peek("HostResource").partition("/")[0] for item in newest if ":" not in item.peek("HostResource")]
    if len(set(disks)) < len(disks):
        raise ValidationError(
            f"{newest[0].label}: a disk has several newest volumes; commit or undo the preview of the snapshot in "
            "oVirt, and export the VM again."
        )
    return newest


def volume(ovf: Descriptor, described: Setting) -> ForeignDisk:
    """Return a volume with its snapshots and its template. VDSM links those of templates into each directory."""
    in_domain = IN_DOMAIN.fullmatch(ovf.name)
    images = f"{in_domain[1]}images" if in_domain else posixpath.dirname(ovf.name)
    directory, _slash, name = posixpath.join(images, described.text("fileRef")).rpartition("/")
    layers: list[ForeignDisk] = []
    while name.strip("0-"):
        if len(layers) == _MAX_LAYERS:
            raise ValidationError(
                f"{ovf.label}: {directory[:120]!a} has more than {_MAX_LAYERS} volumes in a chain; export the VM with "
                "collapsed snapshots."
            )
        path = f"{directory}/{name}"
        part, metadata = ovf.files.part(path), Setting(f"{ovf.label}/{path}.meta")
        lines = content_lines(decode_text(ovf.files.read(f"{path}.meta")))
        metadata.update(line.partition("=")[::2] for line in lines)
        if metadata.text("LEGALITY") == "FAKE":
            raise ValidationError(
                f"{part.label} only stands in for a template; export that template too, or export the VM with "
                "collapsed snapshots."
            )
        if metadata.text("LEGALITY") != "LEGAL" or metadata.text("FORMAT").lower() not in _FORMATS:
            raise ValidationError(f"{part.label} is incomplete, as its .meta file shows; export the VM again.")
        layers.append(ForeignDisk(name, [part], _FORMATS[metadata.text("FORMAT").lower()]))
        name = metadata.text("PUUID")
    if not layers:
        raise described.invalid("fileRef", "the IDs of a disk and a volume")
    for layer, base in zip(layers, layers[1:]):
        layer.base = base
    return layers[0]


def pci_position(item: Setting) -> list[int]:
    """Return the bus and the slot in an address such as {slot=0x03, bus=0x00}. A device without one comes last."""
    values = dict(re.findall(r"(bus|slot)=0x([0-9a-fA-F]{1,2})", item.peek("Address")))
    return [int(values.get(key, "100"), 16) for key in ("bus", "slot")]


def nic_model(vm: ForeignVm, item: Setting) -> str:
    if item.text("ResourceSubType") not in _NICS:
        vm.drop(f"type of {item.title}", "it is now virtio")
    return _NICS.get(item.text("ResourceSubType"), "virtio")


def complete(vm: ForeignVm, ovf: Descriptor, disks: Sequence[Setting], nics: Sequence[Setting]) -> None:
    """Add the settings of oVirt. `disks` and `nics` are the items, in the order of the devices of the VM."""
    system = ovf.system
    # 0 is i440fx, 1 is q35, 2 is UEFI, and 3 is Secure Boot.
    bios = system.number("BiosType", 0, 3, 0)
    vm.options["machine"] = "q35" if bios else "pc"
    vm.set_firmware(bios > 1, bios == 3)
    vm.set_description(system.text("Description"))
    is_in_domain = system.text("id") == "out"
    vm.set_uuid(system.one("OperatingSystemSection").text("id") if is_in_domain else system.text("id"))
    is_own_template = system.peek("TemplateId").lower() == vm.options.get("uuid")
    vm.is_template = is_in_domain and (is_own_template or system.has("TemplateType"))
    bootable = []
    for disk, item in zip(vm.disks, disks):
        described = ovf.disk_of(item)
        _complete_disk(disk, item, described)
        if described.flag("boot"):
            bootable.append(disk)
    devices: list[ForeignDisk | ForeignNic] = [*vm.disks, *vm.nics]
    positions = [item.number("BootOrder", 0, 1024, 0) for item in (*disks, *nics)]
    ordered = sorted((position, index) for index, position in enumerate(positions) if position)
    set_boot_order([*(devices[index] for _position, index in ordered), *bootable])
    for snapshot in system.one("SnapshotsSection").every("Snapshot"):
        snapshot.settle()
        if snapshot.text("Type") != "ACTIVE":
            vm.drop(f"snapshot {snapshot.text('Description')}", "the disks have their newest content")


def _complete_disk(disk: ForeignDisk, item: Setting, described: Setting) -> None:
    bus = described.choice("disk-interface", _BUSES, "virtio")
    # The guest has the ID of the disk in the names below /dev/disk/by-id.
    identifier = described.text("fileRef").partition("/")[0] if is_volume(described) else disk.name
    disk.options.update(bus=bus, serial=identifier[: 36 if bus == "scsi" else 20])
    switches = [item.flag("IsReadOnly"), described.flag("read-only")]
    if any(switches):
        disk.options["readonly"] = True
    disk.name = described.text("disk-alias") or disk.name
    # For an OVA, the engine converts all disks to qcow2, also those that it describes as raw.
    is_raw = described.choice("volume-format", _FORMATS, "") == "raw"
    if is_raw and disk.parts and not (disk.format or disk.is_packed):
        disk.format = "" if disk.parts[0].read(0, 4) == QCOW2_MAGIC else "raw"

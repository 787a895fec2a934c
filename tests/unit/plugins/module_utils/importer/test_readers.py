# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The readers of other platforms. The disks are only opened, so they are small stand-ins."""

from __future__ import annotations

from contextlib import ExitStack

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.source import read_source
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.spec import ImportSpec

from tests.integration.support import foreign

SIZES = [1024, 1024]
SOURCES = {
    "vmware": ("vm.ovf", foreign.vmware_ovf("web", 64, SIZES), ["web-disk1.vmdk", "web-disk2.vmdk"]),
    "virtualbox": ("vm.ovf", foreign.virtualbox_ovf("web", 64, SIZES), ["web-disk001.vmdk", "web-disk002.vmdk"]),
    "ovirt": ("vm.ovf", foreign.ovirt_ovf("web", 64, SIZES), foreign.OVIRT_IMAGES),
    "vmx": ("vm.vmx", foreign.vmx("web", 64), ["web-flat.vmdk", "web_1.vmdk"]),
    "proxmox": ("100.conf", foreign.proxmox_conf("web", 64), ["vm-100-disk-0.qcow2", "vm-100-disk-1"]),
}


def write(tmp_path, source, old="", new=""):
    name, text, disks = SOURCES[source]
    folder = tmp_path / "source"
    folder.mkdir()
    (tmp_path / "outside.vmdk").write_bytes(b"KDMV")
    (folder / name).write_text(text.replace(old, new))
    (folder / "web.vmdk").write_text(foreign.flat_vmdk("web-flat.vmdk", 1024).replace(old, new))
    for disk in disks:
        (folder / disk).write_bytes(b"KDMV".ljust(1024))
    return folder


def read(folder):
    with ExitStack() as stack:
        return read_source(ImportSpec(str(folder)), stack)[0]


@pytest.mark.parametrize(
    ("source", "bus", "dropped"),
    [
        ("vmware", "sata", "cpuHotAddEnabled"),
        ("virtualbox", "sata", "SharedFolders"),
        ("ovirt", "scsi", "VmInit"),
        ("vmx", "sata", "sched.cpu.min"),
        ("proxmox", "scsi", "args"),
    ],
)
def test_settings(tmp_path, source, bus, dropped):
    vm = read(write(tmp_path, source))
    assert (vm.name, vm.options["vcpus"], vm.options["memory"]) == ("web", 2, "64MiB")
    assert [disk.parts[0].path.rpartition("/")[2] for disk in vm.disks] == SOURCES[source][2]
    assert {disk.options["bus"] for disk in vm.disks} == {bus}
    assert tuple(nic.options["mac"] for nic in vm.nics) == foreign.MACS
    assert vm.convert == source.startswith("vm")
    assert dropped in vm.dropped
    assert "secret" not in repr(vm)


@pytest.mark.parametrize(
    ("source", "old", "new", "secure_boot"),
    [
        ("vmware", '"bios"', '"efi"', False),
        ("virtualbox", "<Hardware>", '<Hardware><Firmware type="EFI"/>', False),
        ("ovirt", "<BiosType>1", "<BiosType>3", True),
        ("vmx", "usb.present", 'firmware = "efi"\nuefi.secureBoot.enabled', True),
        ("proxmox", "numa: 0", "bios: ovmf\nmachine: q35\nefidisk0: a:vm-100-disk-2,pre-enrolled-keys=1", True),
    ],
)
def test_uefi(tmp_path, source, old, new, secure_boot):
    vm = read(write(tmp_path, source, old, new))
    assert (vm.options["firmware"], vm.options["secure_boot"]) == ("efi", secure_boot)
    assert "UEFI variables" in " ".join(vm.dropped)
    assert "no UEFI boot entries" in " ".join(vm.warnings)


@pytest.mark.parametrize(
    ("volume", "file"),
    [
        ("local:100/windows.raw", "images/100/windows.raw"),
        ("local:9/base-9-disk-0.raw/100/vm-100-disk-1.raw", "100/vm-100-disk-1.raw"),
        ("zfs:base-9-disk-0/vm-100-disk-1", "vm-100-disk-1.img"),
        ("local-lvm:vm-100-disk-1", "disk-drive-scsi1.raw"),
    ],
)
def test_files_of_proxmox_volumes(tmp_path, volume, file):
    folder = write(tmp_path, "proxmox", "local-lvm:vm-100-disk-1", volume)
    (folder / file).parent.mkdir(parents=True, exist_ok=True)
    (folder / "vm-100-disk-1").rename(folder / file)
    assert read(folder).disks[1].parts[0].path == str(folder / file)


@pytest.mark.parametrize(
    ("source", "old", "new", "message"),
    [
        ("vmware", "web-disk1.vmdk", "../outside.vmdk", "does not contain the disk"),
        ("vmware", "<Envelope", '<!DOCTYPE a [<!ENTITY b SYSTEM "../outside.vmdk">]><Envelope', "document type"),
        ("vmx", "web_1.vmdk", "../outside.vmdk", "not in this directory"),
        ("vmx", "web-flat.vmdk", "{}/outside.vmdk", "not in this directory"),
        ("vmx", "version=1", 'parentFileNameHint="../outside.vmdk"', "belongs to a snapshot"),
        ("vmx", " VMFS ", " VMFSRDM ", "flat or sparse extents"),
        ("proxmox", "local-lvm:vm-100-disk-1", "local:../vm-100-disk-1", "must be a volume"),
        ("proxmox", "cores: 2", "cores: many", "must be a number"),
    ],
)
def test_refused(tmp_path, source, old, new, message):
    with pytest.raises(ValidationError, match=message):
        read(write(tmp_path, source, old, new.format(tmp_path)))


@pytest.mark.parametrize("source", SOURCES)
def test_link_is_refused(tmp_path, source):
    disk = write(tmp_path, source) / SOURCES[source][2][0]
    disk.unlink()
    disk.symlink_to(tmp_path / "outside.vmdk")
    with pytest.raises(ValidationError, match="through a link"):
        read(disk.parent)

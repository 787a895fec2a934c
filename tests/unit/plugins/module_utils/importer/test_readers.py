# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The readers of other platforms."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError

from tests.integration.support import foreign
from tests.unit.plugins.module_utils.importer.sources import SOURCES, read, write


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
        ("proxmox", "numa: 0", "bios: coreboot", "bios is 'coreboot', but must be one of seabios, ovmf"),
        ("proxmox", "numa: 0", "machine: virt", "must be pc or q35"),
        ("proxmox", "local-lvm:vm-100-disk-1", "local-lvm:vm-100-disk-9,backup=0", "is not in"),
        ("proxmox", "local-lvm:vm-100-disk-1", "tank:100/vm-100-disk-0.qcow2", "one for 'tank' in storages"),
        ("vmx", '"web_1.vmdk"', '"web.vmdk"', "image of both scsi0:0 and scsi0:1"),
        ("vmx", '"UTF-8"', '"klingon"', "the encoding is 'klingon'"),
        ("vmx", '"UTF-8"', '"US-ASCII"', "must be the encoding in which the file was saved"),
        ("vmx", "debian11-64", "arm-debian11-64", "only VMs for x86"),
        ("vmware", '"bios"', '"uefi"', "must be one of bios, efi"),
        ("vmware", "ovf:/disk/vmdisk2", "ovf:/disk/vmdisk1", "image of both"),
        ("virtualbox", "</Hardware>", '</Hardware><Platform architecture="ARM"/>', "only VMs for x86"),
        ("export_domain", "rhel_8x64", "rhel_8_ppc64", "only VMs for x86"),
        ("export_domain", "LEGALITY=LEGAL", "LEGALITY=ILLEGAL", "is incomplete"),
        ("export_domain", "LEGALITY=LEGAL", "LEGALITY=FAKE", "export that template too"),
        (
            "export_domain",
            "PUUID=00000000-0000-0000-0000-000000000000",
            "PUUID=../../../../outside.vmdk",
            "not in this",
        ),
        ("export_domain", "<rasd:Parent>7d2b", "<rasd:Parent>0d2b", "several newest volumes"),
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
        read(tmp_path / "source")


@pytest.mark.parametrize(
    ("line", "order"),
    [
        ("boot: order=net1;scsi1", [None, 2, None, 1]),
        ("boot: cdn\nbootdisk: scsi1", [None, 1, 2, 3]),
        ("boot: nc", [3, None, 1, 2]),
    ],
)
def test_boot_order_of_proxmox(tmp_path, line, order):
    vm = read(write(tmp_path, "proxmox", "boot: order=scsi0;ide2;net0", line))
    assert [device.options.get("boot_order") for device in (*vm.disks, *vm.nics)] == order


def test_unplugged_cpus_of_proxmox(tmp_path):
    options = read(write(tmp_path, "proxmox", "sockets: 1", "sockets: 2\nvcpus: 3")).options
    assert (options["vcpus"], options["vcpus_max"], options["cpu"]["topology"]["sockets"]) == (3, 4, 2)


@pytest.mark.parametrize(("declared", "codec"), [("Shift_JIS", "cp932"), ("GBK", "gbk"), ("GBK", "utf-8-sig")])
def test_encoding_of_vmware(tmp_path, declared, codec):
    """In Shift JIS, the second byte of ポ is the character that begins an escape."""
    folder = write(tmp_path, "vmx")
    text = foreign.vmx("web", 64).replace("UTF-8", declared).replace('= "web"', '= "ポ41"').replace("é", "e")
    (folder / "vm.vmx").write_bytes(text.encode(codec))
    assert read(folder).name == "ポ41"


def test_disk_that_names_its_file(tmp_path):
    vm = read(write(tmp_path, "vmware", "ovf:/disk/vmdisk2", "ovf:/file/file2"))
    assert vm.disks[1].parts[0].path.endswith("web-disk2.vmdk")


def test_devices_that_share_an_id_by_mistake_are_kept(tmp_path):
    assert len(read(write(tmp_path, "vmware", "InstanceID>9<", "InstanceID>8<")).nics) == 2


def edited(tmp_path, source, *pairs):
    """Return the VM of a descriptor in which the first occurrence of some texts is replaced."""
    folder, (name, text, _disks) = write(tmp_path, source), SOURCES[source]
    for old, new in pairs:
        assert old in text
        text = text.replace(old, new, 1)
    (folder / name).write_text(text)
    return read(folder)


def test_networks_of_virtualbox_that_would_be_joined_are_listed(tmp_path):
    names = ('"82540EM"><NAT>', '"82540EM"><HostOnlyInterface name="vboxnet1"/><NAT>')
    vm = edited(tmp_path, "virtualbox", ("Connection>NAT<", "Connection>HostOnly<"), names)
    assert any(text.startswith("names of the networks HostOnly") for text in vm.dropped)


def test_older_form_of_virtualbox(tmp_path):
    vm = edited(tmp_path, "virtualbox", ("virtualbox-2.2", "vmx-6"), ("1.19-linux", "1.15-linux"))
    assert (vm.options["cpu"]["topology"]["cores"], vm.nics[0].options["link"], vm.convert) == (2, False, False)


def test_nics_of_ovirt_have_the_order_of_their_slots(tmp_path):
    vm = edited(tmp_path, "export_domain", ("slot=0x03", "slot=0x0a"))
    assert tuple(nic.options["mac"] for nic in vm.nics) == foreign.MACS[::-1]


def test_template_of_an_older_ovirt(tmp_path):
    assert edited(tmp_path, "export_domain", ("<IsS", f"<TemplateId>{foreign.UUID}</TemplateId><IsS")).is_template


def test_invalid_capacity_of_a_disk_with_an_image_is_listed(tmp_path):
    vm = edited(tmp_path, "vmware", ('capacity="1024"', 'capacity="2.5"'))
    assert any(text.startswith("capacity of disk vmdisk1") for text in vm.dropped)


def test_only_the_volume_of_cloud_init_is_omitted(tmp_path):
    more = ("local-lvm:vm-100-disk-1", "nfs-cloudinit:vm-100-disk-1"), ("local:iso/debian.iso", "a:vm-100-cloudinit")
    vm = edited(tmp_path, "proxmox", *more)
    assert (len(vm.disks), "ide2 (the drive of cloud-init)" in vm.dropped) == (2, True)


@pytest.mark.parametrize(("kind", "network"), [("nat", "nat"), ("custom", "VMnet2")])
def test_vnet_of_vmware_only_counts_for_a_custom_network(tmp_path, kind, network):
    lines = f'ethernet0.connectionType = "{kind}"\nethernet0.vnet = "VMnet2"'
    assert edited(tmp_path, "vmx", ('ethernet0.networkName = "VM Network"', lines)).nics[0].network == network

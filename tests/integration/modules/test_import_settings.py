# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings of other platforms that decide whether the VM starts, and what its guest sees.

The unit tests have the sources that are refused.
"""

from __future__ import annotations

import pytest
from lxml import etree

from tests.integration.support import foreign
from tests.integration.support.imports import importer

__all__ = ["importer"]


def values(vm, path):
    return etree.fromstring(vm.xml).xpath(path)


@pytest.mark.parametrize(
    ("scsihw", "count", "models"),
    [
        ("pvscsi", 2, ["vmpvscsi"]),
        ("virtio-scsi-single", 8, ["virtio-scsi"] * 2),
        ("megasas", 8, ["lsisas1078"] * 2),
    ],
)
def test_scsi_disks_stay_on_the_model_of_the_source(importer, scsihw, count, models):
    vm, src = importer, importer.pack("proxmox")
    more = range(3, count + 1)
    vm.sh("for n; do cp data proxmox/vm-100-disk-$n; done", *map(str, more))
    lines = "".join(f"scsi{number}: local-lvm:vm-100-disk-{number}\n" for number in more)
    vm.edit(src, "scsihw: virtio-scsi-single", f"{lines}scsihw: {scsihw}")
    disks = vm.started(src)["entry"]["disks"]
    assert len(disks) == count
    assert values(vm, "devices/controller[@type='scsi']/@model") == models
    vm.ensure(disks=[*disks, {"name": "later", "size": "1MiB", "bus": "scsi"}])
    vm.domain.destroy()
    vm.domain.create()


def test_volumes_with_one_name_in_two_storages(importer):
    vm, src = importer, importer.pack("proxmox")
    vm.edit(src, "local:100/vm-100-disk-0.qcow2,iothread=1,size=2G", "tank:vm-100-disk-1")
    assert "one for 'local-lvm' in storages" in vm.refused(src)
    vm.sh("mkdir tank; cp root tank/vm-100-disk-1")
    vm.check_content(vm.run(src, storages={"tank": f"{vm.directory}/tank"}))
    vm.ensure(state="running")


def test_extracted_backup_with_uefi(importer):
    vm, src = importer, importer.pack("proxmox")
    vm.sh("cd proxmox; rm -r images vm-*; cp ../root disk-drive-scsi0.raw")
    vm.edit(src, ",size=2G", "", "discard=on", "backup=0", "numa: 0", "bios: OVMF")
    result = vm.started(f"{vm.directory}/proxmox")
    assert (result["vm"]["firmware"], len(result["vm"]["disks"])) == ("efi", 1)
    assert "scsi1 (it has backup=0, so the backup does not contain it)" in result["dropped"]


def test_old_vm_of_a_russian_vmware(importer):
    vm, src = importer, importer.pack("vmx")
    name = f"{vm.name}-Склад"
    vm.edit(
        src,
        *('"UTF-8"', '"windows-1251"', f'displayName = "{vm.name}"', f'displayName = "{name}"', "café", "|E4|E0"),
        *("scsi0:0.", "ide0:0.", "scsi0:1.", "sata0:1.", 'ethernet0.virtualDev = "vmxnet3"'),
        'ethernet0.virtualDev = "vlance"\nsata0:1.mode = "independent-nonpersistent"',
        encoding="CP1251",
    )
    assert vm.run(src, convert=False, check=True)["entry"]["name"] == name
    result = vm.started(src, name=vm.name)
    assert result["vm"]["description"] == "Shop: да"
    assert sorted(values(vm, "devices/disk/target/@bus")) == ["ide", "sata"]
    assert "i440fx" in result["vm"]["machine"]
    assert [nic["model"] for nic in result["vm"]["nics"]] == ["pcnet", "vmxnet3"]
    assert any(text.startswith("sata0:1.mode (the disk now keeps its writes") for text in result["dropped"])


def test_boot_order_and_slots_of_vmware(importer):
    vm, src = importer, importer.unpacked("vmware")
    order = '<vmw:BootOrderSection vmw:instanceId="6" vmw:type="disk"/></VirtualSystem>'
    vm.edit(src, "</VirtualSystem>", order, "AddressOnParent>7<", "AddressOnParent>10<")
    result = vm.started(src)
    assert [disk.get("boot_order") for disk in result["vm"]["disks"]] == [None, 1]
    assert tuple(nic["mac"] for nic in result["vm"]["nics"]) == foreign.MACS[::-1]


def test_configurations_and_properties(importer):
    """The second disk is replaced by an empty one in the default configuration."""
    vm, src = importer, importer.unpacked("vmware")
    options = '<Configuration ovf:id="tiny"/><Configuration ovf:id="usual" ovf:default="true"/>'
    disk = '<Disk ovf:diskId="empty" ovf:capacity="${data_size}" ovf:capacityAllocationUnits="byte * 2^20"/>'
    item = (
        '<Item ovf:configuration="usual"><rasd:HostResource>ovf:/disk/empty</rasd:HostResource>'
        "<rasd:InstanceID>6</rasd:InstanceID><rasd:ResourceType>17</rasd:ResourceType></Item>"
    )
    product = '<ProductSection><Property ovf:key="data_size" ovf:value="5"/></ProductSection>'
    vm.edit(
        src,
        *("</DiskSection>", f"{disk}</DiskSection><DeploymentOptionSection>{options}</DeploymentOptionSection>"),
        *("</VirtualHardwareSection>", f"{item}</VirtualHardwareSection>{product}"),
    )
    result = vm.started(src)
    assert [vm.domain.blockInfo(disk["target"])[0] for disk in result["vm"]["disks"]] == [4 << 20, 5 << 20]
    assert "disk vmdisk2 (it is not attached)" in result["dropped"]


def test_windows_of_virtualbox_gets_cores(importer):
    vm, src = importer, importer.unpacked("virtualbox")
    vm.edit(src, "Debian_64", "Windows10_64", "VirtualQuantity>2<", "VirtualQuantity>4<")
    topology = vm.started(src)["vm"]["cpu"]["topology"]
    assert (topology["sockets"], topology["cores"]) == (1, 4)

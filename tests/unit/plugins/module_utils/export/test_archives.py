# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The archives and the variables of exports, against the rules of the programs that read them."""

import io
import re
import subprocess
import tarfile

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.blocks.layered_image import Layer
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.sources import Source
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.export import ova, ovf, variables
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.export.source import Subject
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.export.store import NewExport
from lxml import etree

GIB = 1024**3
OPTIONS = {
    "vcpus": 8,
    "cpu": {"topology": {"sockets": 2, "cores": 2, "threads": 2}},
    "memory": "2GiB",
    "firmware": "efi",
    "secure_boot": True,
    "description": "<b> & ü",
    "disks": [{"name": "data", "bus": "scsi"}, {"name": "root", "bus": "virtio", "boot_order": 1}],
    "nics": [{"bridge": "br0", "model": "e1000e", "mac": "52:54:00:00:00:01"}],
}


def subject(name="web01", kind="vm", **options):
    options = {**OPTIONS, **options}
    disks = [
        Source(disk["name"], f"vd{number}", "", [Layer("/a", "raw")], GIB + 512, "", "", None)
        for number, disk in enumerate(options["disks"])
    ]
    return Subject(kind, name, "0b8f3c5e-7a31-4a40-9d55-0c1d2e3f4a5b", options, disks, "http://microsoft.com/win/11")


def packed(tmp_path, vm, export_format):
    new, names = NewExport(str(tmp_path / "export"), print), ova.image_names(vm, export_format)
    with new.locked(), pytest.MonkeyPatch.context() as patch:
        patch.setattr(new, "check_room", lambda: None)
        for name in names:
            new.write(name, [b"x" * 700])
        ova.pack(new, vm, export_format, [ovf.Image(name, 700, GIB) for name in names])
        with open(new.path(ova.ova_name(vm)), "rb") as file:
            return file.read()


def test_ovirt_finds_each_image_by_adding_sizes(tmp_path):
    with tarfile.open(fileobj=io.BytesIO(packed(tmp_path, subject("a" * 200), "ovirt"))) as archive:
        descriptor, *images = archive.getmembers()
        text = archive.extractfile(descriptor).read().decode()
    assert (descriptor.name, [image.size for image in images]) == ("vm.ovf", [1024, 1024])
    assert images[1].offset_data == images[0].offset_data + 1024 + 512
    # The engine removes the default namespace in this way.
    tree = etree.fromstring(re.sub(r"xmlns=[^-\s]*", "", text.replace("\n", "")).encode())

    def found(path):
        return tree.xpath(path, namespaces=tree.nsmap)

    assert "xmlns:ovirt" in text
    assert found("//*/File/@ovf:href") == found("//*/DiskSection/Disk/@ovf:fileRef") == [i.name for i in images]
    assert found("//Item/rasd:HostResource/text()") == [f"ovf:/disk/{name}" for name in found("//Disk/@ovf:diskId")]
    assert found("//Disk/@ovf:disk-interface | //Disk/@ovf:boot") == ["VirtIO_SCSI", "false", "VirtIO", "true"]
    assert found("//VirtualSystem/BiosType/text() | //VirtualSystem/Description/text()") == ["3", "<b> & ü"]
    assert found("//rasd:MACAddress/text() | //rasd:ResourceSubType/text()") == ["52:54:00:00:00:01", "6"]
    assert (
        found("//rasd:num_of_sockets/text() | //rasd:cpu_per_socket/text() | //rasd:threads_per_cpu/text()")
        == ["2"] * 3
    )


def test_vmware_gets_descriptor_manifest_and_images_in_this_order(tmp_path):
    with tarfile.open(fileobj=io.BytesIO(packed(tmp_path, subject("my vm ü"), "vmware"))) as archive:
        assert archive.getnames() == [f"my_vm__{end}" for end in (".ovf", ".mf", "-disk1.vmdk", "-disk2.vmdk")]
        archive.extractall(tmp_path, filter="data")
    subprocess.run(["sha256sum", "--strict", "-c", "my_vm__.mf"], cwd=tmp_path, check=True)


def test_vmware_boots_from_the_first_port_of_enough_controllers():
    vm = subject(disks=[{"name": f"d{number}", "boot_order": int(number == 5)} for number in range(31)])
    tree = etree.fromstring(ovf.vmware_descriptor(vm, [ovf.Image("a", 1, 1)] * 31))
    items = [{etree.QName(node).localname: node.text for node in item} for item in tree.iter("{*}Item")]
    first, second = (item["InstanceID"] for item in items if item["ResourceType"] == "20")
    disks = [item for item in items if item["ResourceType"] == "17"]
    assert (disks[0]["HostResource"], [disk["Parent"] for disk in disks]) == (
        "ovf:/disk/vmdisk6",
        [first] * 30 + [second],
    )


@pytest.mark.parametrize("size", [8 * GIB - 1, 8 * GIB, 3000 * GIB])
def test_tar_reads_the_size_of_a_large_image_from_one_header(tmp_path, size):
    with (tmp_path / "a.ova").open("wb") as file:
        assert file.write(next(ova.member("disk.vmdk", size, io.BytesIO()))) == 512
        file.seek(size + -size % 512, io.SEEK_CUR)
        file.writelines([*ova.member("next", 1, io.BytesIO(b"x")), bytes(1024)])
    lines = subprocess.run(["tar", "-tvf", file.name], capture_output=True, text=True, check=True).stdout.splitlines()
    assert [line.split()[2] for line in lines] == [str(size), "1"]


def test_variables_name_the_boot_disk_and_round_sizes_up():
    found = variables.variables_of(subject(), "qcow2", "/x")
    assert found["openstack_server"] == {
        "name": "web01",
        "image": "web01-root",
        "flavor": "web01",
        "volumes": ["web01-data"],
    }
    assert found["openstack_flavor"] == {"name": "web01", "vcpus": 8, "ram": 2048, "disk": 2}
    assert found["openstack_images"][1]["properties"]["os_secure_boot"] == "required"
    assert [(disk["interface"], disk["bootable"]) for disk in found["ovirt_disks"]] == [
        ("virtio_scsi", False),
        ("virtio", True),
    ]
    template = variables.variables_of(subject("debian:13", "template"), "ovirt", "/x")["ovirt_template"]
    assert template["kvm"] == {"url": "ova:///x/debian-13.ova"}


@pytest.mark.parametrize("name", ["{{ 1 + 1 }}", '"{% if 1 %}\\', "ü 😀"])
def test_names_in_variables_stay_text(tmp_path, name):
    written = variables.variables_of(subject(name), "qcow2", "/x")
    (tmp_path / "v.yml").write_bytes(variables.variables_file(written))
    loaded = DataLoader().load_from_file(str(tmp_path / "v.yml"), trusted_as_template=True)
    assert Templar(DataLoader()).template(loaded) == written

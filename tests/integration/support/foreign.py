# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pack two raw disks as the VM of another platform. The descriptors have the form that these products write.

The VM has 2 CPUs with 2 cores, and two NICs. This file also runs on hosts: FORMAT DIRECTORY NAME MIB DISK DISK.
"""

from __future__ import annotations

import hashlib
import subprocess
import sys
import tarfile
from pathlib import Path

FORMATS = ("vmware", "vmx", "ovirt", "virtualbox", "proxmox")
MACS = ("00:50:56:8a:00:01", "00:50:56:8a:00:02")
UUID = "564d1c2a-7b3e-4f60-9a11-0c5d2e8f4b77"
_CIM = "http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/CIM_"
_NAMESPACES = f"""xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
  xmlns:rasd="{_CIM}ResourceAllocationSettingData" xmlns:vssd="{_CIM}VirtualSystemSettingData\""""
_STREAM = "http://www.vmware.com/interfaces/specifications/vmdk.html#streamOptimized"
_OVIRT_DISKS = [f"0a6f1b3c-52d4-4c8e-b7a9-00000000000{number}" for number in (1, 2)]
OVIRT_IMAGES = [f"c41e9d70-8f25-4b16-a3d2-00000000000{number}" for number in (1, 2)]

_NO_ID = "00000000-0000-0000-0000-000000000000"
_SNAPSHOT, _TEMPLATE = (f"7d2b5e18-3c64-49af-8e07-00000000000{number}" for number in (1, 2))
IN_DOMAIN = f"master/vms/{UUID}/{UUID}.ovf"


def _item(more="", **values):
    return f"<Item>{''.join(f'<rasd:{key}>{value}</rasd:{key}>' for key, value in values.items())}{more}</Item>"


def _envelope(namespace, files, disks, networks, system):
    listed = "".join(f'<Network ovf:name="{network}"/>' for network in networks)
    return f"""<?xml version="1.0" encoding="UTF-8"?>
<Envelope {_NAMESPACES} {namespace}>
<References>{"".join(files)}</References>
<DiskSection><Info>Virtual disks</Info>{"".join(disks)}</DiskSection>
<NetworkSection><Info>Logical networks</Info>{listed}</NetworkSection>
{system}
</Envelope>
"""


def _hardware(family, items):
    system = f"<System><vssd:VirtualSystemType>{family}</vssd:VirtualSystemType></System>"
    return "\n".join(["<VirtualHardwareSection><Info>Hardware</Info>", system, *items, "</VirtualHardwareSection>"])


def _stream_disks(names, sizes):
    files = [f'<File ovf:href="{name}" ovf:id="file{n}"/>' for n, name in enumerate(names, 1)]
    disks = [
        f'<Disk ovf:capacity="{size}" ovf:diskId="vmdisk{n}" ovf:fileRef="file{n}" ovf:format="{_STREAM}"/>'
        for n, size in enumerate(sizes, 1)
    ]
    return files, disks


def vmware_ovf(name, memory, sizes):
    """Like ovftool, it lists the second disk first."""
    cores = '<vmw:CoresPerSocket ovf:required="false">2</vmw:CoresPerSocket>'
    disk = {"Parent": 3, "ResourceType": 17}
    nic = {"AutomaticAllocation": "true", "ResourceSubType": "VmxNet3", "ResourceType": 10}
    items = [
        _item(cores, AllocationUnits="hertz * 10^6", InstanceID=1, ResourceType=3, VirtualQuantity=2),
        _item(AllocationUnits="byte * 2^20", InstanceID=2, Reservation=64, ResourceType=4, VirtualQuantity=memory),
        _item(Address=0, ElementName="SCSI Controller 0", InstanceID=3, ResourceSubType="VirtualSCSI", ResourceType=6),
        _item(Address=1, ElementName="IDE 1", InstanceID=4, ResourceType=5),
        _item(AddressOnParent=0, ElementName="CD/DVD drive 1", InstanceID=5, Parent=4, ResourceType=15),
        _item(AddressOnParent=1, ElementName="Hard disk 2", HostResource="ovf:/disk/vmdisk2", InstanceID=6, **disk),
        _item(AddressOnParent=0, ElementName="Hard disk 1", HostResource="ovf:/disk/vmdisk1", InstanceID=7, **disk),
        _item(Address=MACS[0], AddressOnParent=7, Connection="VM Network", InstanceID=8, **nic),
        _item(Address=MACS[1], AddressOnParent=8, Connection="Backup", InstanceID=9, **nic),
        '<vmw:Config ovf:required="false" vmw:key="firmware" vmw:value="bios"/>',
        '<vmw:Config ovf:required="false" vmw:key="cpuHotAddEnabled" vmw:value="true"/>',
        '<vmw:Config ovf:required="false" vmw:key="memoryHotAddEnabled" vmw:value="false"/>',
    ]
    system = f"""<VirtualSystem ovf:id="{name}"><Info>A virtual machine</Info><Name>{name}</Name>
<OperatingSystemSection ovf:id="96" vmw:osType="debian11_64Guest"><Info>Guest</Info></OperatingSystemSection>
{_hardware("vmx-19", items)}
<AnnotationSection ovf:required="false"><Info>Notes</Info><Annotation>Shop: café</Annotation></AnnotationSection>
</VirtualSystem>"""
    images = _stream_disks([f"{name}-disk{n}.vmdk" for n in (1, 2)], sizes)
    return _envelope('xmlns:vmw="http://www.vmware.com/schema/ovf"', *images, ["VM Network", "Backup"], system)


def virtualbox_ovf(name, memory, sizes):
    disk, nic = {"Parent": 3, "ResourceType": 17}, {"ResourceSubType": "E1000", "ResourceType": 10}
    items = [
        _item(Caption="2 virtual CPU", InstanceID=1, ResourceType=3, VirtualQuantity=2),
        _item(AllocationUnits="MegaBytes", InstanceID=2, ResourceType=4, VirtualQuantity=memory),
        _item(Address=0, Caption="sataController0", InstanceID=3, ResourceSubType="AHCI", ResourceType=20),
        _item(AddressOnParent=3, Caption="sound", InstanceID=4, ResourceSubType="ensoniq1371", ResourceType=35),
        _item(AddressOnParent=0, Caption="disk1", HostResource="/disk/vmdisk1", InstanceID=5, **disk),
        _item(AddressOnParent=1, Caption="disk2", HostResource="/disk/vmdisk2", InstanceID=6, **disk),
        _item(AutomaticAllocation="true", Connection="NAT", InstanceID=7, **nic),
        _item(AutomaticAllocation="true", Connection="HostOnly", InstanceID=8, **nic),
    ]
    first, second = (mac.replace(":", "").upper() for mac in MACS)
    system = f"""<VirtualSystem ovf:id="{name}"><Info>A virtual machine</Info>
<OperatingSystemSection ovf:id="96"><Info>Guest</Info><Description>Debian_64</Description></OperatingSystemSection>
{_hardware("virtualbox-2.2", items)}
<vbox:Machine ovf:required="false" version="1.19-linux" uuid="{{{UUID}}}" name="{name}" OSType="Debian_64">
<ovf:Info>The configuration in the format of VirtualBox</ovf:Info>
<Hardware><CPU count="2"/><Memory RAMSize="{memory}"/><Display controller="VMSVGA" VRAMSize="16"/>
<Network>
<Adapter slot="0" enabled="true" MACAddress="{first}" type="82540EM"><NAT>
<Forwarding name="ssh" proto="1" hostport="2222" guestport="22"/></NAT></Adapter>
<Adapter slot="1" MACAddress="080027000009" type="82540EM"/>
<Adapter slot="2" enabled="true" MACAddress="{second}" type="82540EM"><HostOnlyInterface name="vboxnet0"/></Adapter>
</Network><RTC localOrUTC="UTC"/>
<SharedFolders><SharedFolder name="home" hostPath="/root" writable="true"/></SharedFolders></Hardware>
</vbox:Machine></VirtualSystem>"""
    images = _stream_disks([f"{name}-disk00{n}.vmdk" for n in (1, 2)], sizes)
    return _envelope('xmlns:vbox="http://www.virtualbox.org/ovf/machine"', *images, ["NAT", "HostOnly"], system)


def ovirt_ovf(name, memory, sizes):
    """The second disk is described as raw, although the engine has converted it to qcow2."""

    def device(kind, model):
        return f"<Type>{kind}</Type><Device>{model}</Device><IsPlugged>true</IsPlugged><IsReadOnly>false</IsReadOnly>"

    files = [f'<File ovf:href="{image}" ovf:id="{image}"></File>' for image in OVIRT_IMAGES]
    kinds = [("COW", "VirtIO_SCSI", "true"), ("RAW", "VirtIO_SCSI", "false")]
    disks = [
        f'<Disk ovf:diskId="{_OVIRT_DISKS[n]}" ovf:capacity="{-(-sizes[n] // 2**30)}" ovf:parentRef="" '
        f'ovf:capacityAllocationUnits="byte * 2^30" ovf:fileRef="{OVIRT_IMAGES[n]}" ovf:volume-format="{kind}" '
        f'ovf:disk-interface="{bus}" ovf:boot="{boots}" ovf:disk-alias="{name}_Disk{n + 1}"></Disk>'
        for n, (kind, bus, boots) in enumerate(kinds)
    ]
    topology = {"num_of_sockets": 1, "cpu_per_socket": 2, "threads_per_cpu": 1, "max_num_of_vcpus": 32}
    disk = {"ResourceType": 17, "Parent": "00000000-0000-0000-0000-000000000000"}
    nic = {"ResourceType": 10, "ResourceSubType": 3, "Linked": "true"}
    items = [
        _item(Caption="2 virtual cpu", InstanceId=1, ResourceType=3, **topology, VirtualQuantity=2),
        _item(InstanceId=2, ResourceType=4, AllocationUnits="MegaBytes", VirtualQuantity=memory),
        *(_item(device("disk", "disk"), HostResource=f"ovf:/disk/{key}", **disk) for key in _OVIRT_DISKS),
        _item(device("interface", "bridge"), Connection="ovirtmgmt", Name="nic1", MACAddress=MACS[0], **nic),
        _item(device("interface", "bridge"), Connection="backup", Name="nic2", MACAddress=MACS[1], **nic),
        _item(device("video", "qxl"), Caption="Graphical Controller", ResourceType=32768, VirtualQuantity=1),
        _item(device("balloon", "memballoon"), ResourceType=0),
        _item(device("watchdog", "watchdog"), ResourceType=0),
    ]
    system = f"""<VirtualSystem ovf:id="{UUID}"><Name>{name}</Name><Description>Shop: café</Description>
<Comment></Comment><ExportDate>2026/03/01 10:00:00</ExportDate><DeleteProtected>false</DeleteProtected>
<AutoStartup>true</AutoStartup><BiosType>1</BiosType><VmInit ovf:rootPassword="secret"></VmInit>
<OperatingSystemSection ovf:id="96" ovirt:id="1300" ovf:required="false"><Info>Guest Operating System</Info>
<Description>Debian 9+</Description></OperatingSystemSection>
{_hardware("ENGINE 4.5.0.0", items)}</VirtualSystem>"""
    return _envelope('xmlns:ovirt="http://www.ovirt.org/ovf"', files, disks, ["ovirtmgmt", "backup"], system)


def export_domain_ovf(name, memory):
    """The first disk has a snapshot. The second one is a thin copy of a template, whose volume is not described."""
    volumes = [
        (_OVIRT_DISKS[0], _SNAPSHOT, _NO_ID, "RAW"),
        (_OVIRT_DISKS[0], OVIRT_IMAGES[0], _SNAPSHOT, "COW"),
        (_OVIRT_DISKS[1], OVIRT_IMAGES[1], _TEMPLATE, "COW"),
    ]
    files, disks, items = [], [], []
    for disk, volume, parent, kind in volumes:
        files.append(f'<File ovf:href="{disk}/{volume}" ovf:id="{volume}" ovf:description="Active VM"/>')
        disks.append(
            f'<Disk ovf:diskId="{volume}" ovf:size="1" ovf:fileRef="{disk}/{volume}" ovf:volume-format="{kind}" '
            f'ovf:disk-interface="VirtIO" ovf:boot="{str(disk == _OVIRT_DISKS[0]).lower()}"/>'
        )
        items.append(_item(InstanceId=volume, ResourceType=17, HostResource=f"{disk}/{volume}", Parent=parent))
    items.append(_item(InstanceId=1, ResourceType=3, num_of_sockets=1, cpu_per_socket=2))
    items.append(_item(InstanceId=2, ResourceType=4, AllocationUnits="MegaBytes", VirtualQuantity=memory))
    for number, mac in enumerate(MACS, 1):
        address = "{type=pci, slot=0x03, bus=0x00}"
        nic = {"Connection": "ovirtmgmt", "Name": f"nic{number}", "MACAddress": mac, "Address": address}
        items.append(_item(InstanceId=number + 2, ResourceType=10, ResourceSubType=3, **nic))
    return f"""<?xml version="1.0" encoding="UTF-8"?>
<ovf:Envelope xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1/" xmlns:rasd="{_CIM}ResourceAllocationSettingData"
  xmlns:vssd="{_CIM}VirtualSystemSettingData" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
<References>{"".join(files)}</References>
<Section xsi:type="ovf:DiskSection_Type"><Info>Disks</Info>{"".join(disks)}</Section>
<Content ovf:id="out" xsi:type="ovf:VirtualSystem_Type"><Name>{name}</Name><IsStateless>false</IsStateless>
<Section ovf:id="{UUID}" xsi:type="ovf:OperatingSystemSection_Type"><Description>rhel_8x64</Description></Section>
<Section xsi:type="ovf:VirtualHardwareSection_Type">
<System><vssd:VirtualSystemType>ENGINE 4.4.0.0</vssd:VirtualSystemType></System>{"".join(items)}</Section>
<Section xsi:type="ovf:SnapshotsSection_Type">
<Snapshot><Type>REGULAR</Type><Description>before</Description></Snapshot>
<Snapshot><Type>ACTIVE</Type><Description>Active VM</Description></Snapshot></Section>
</Content></ovf:Envelope>
"""


def export_domain_metadata():
    """Return the .meta file of each volume, by the path of the volume in the domain."""
    files = {}
    for disk, image, base in zip(_OVIRT_DISKS, OVIRT_IMAGES, (_SNAPSHOT, _TEMPLATE)):
        files[f"images/{disk}/{base}"] = f"FORMAT=RAW\nLEGALITY=LEGAL\nPUUID={_NO_ID}\nEOF\n"
        files[f"images/{disk}/{image}"] = f"FORMAT=COW\nLEGALITY=LEGAL\nPUUID={base}\nEOF\n"
    return files


def vmx(name, memory):
    return f""".encoding = "UTF-8"
config.version = "8"
virtualHW.version = "19"
pciBridge0.present = "TRUE"
floppy0.present = "FALSE"
numvcpus = "2"
cpuid.coresPerSocket = "2"
memSize = "{memory}"
sched.cpu.min = "500"
scsi0.virtualDev = "pvscsi"
scsi0.present = "TRUE"
scsi0:1.fileName = "{name}_1.vmdk"
scsi0:1.present = "TRUE"
scsi0:0.deviceType = "scsi-hardDisk"
scsi0:0.fileName = "{name}.vmdk"
scsi0:0.present = "TRUE"
sata0.present = "TRUE"
sata0:0.deviceType = "cdrom-image"
sata0:0.fileName = "/vmfs/volumes/5f1c/iso/debian.iso"
sata0:0.present = "TRUE"
ethernet0.virtualDev = "vmxnet3"
ethernet0.networkName = "VM Network"
ethernet0.addressType = "vpx"
ethernet0.generatedAddress = "{MACS[0]}"
ethernet0.present = "TRUE"
ethernet1.virtualDev = "vmxnet3"
ethernet1.networkName = "Backup"
ethernet1.addressType = "static"
ethernet1.address = "{MACS[1]}"
ethernet1.present = "TRUE"
usb.present = "TRUE"
displayName = "{name}"
annotation = "Shop|3A café"
guestOS = "debian11-64"
uuid.bios = "56 4d 1c 2a 7b 3e 4f 60-9a 11 0c 5d 2e 8f 4b 77"
"""


def flat_vmdk(extent, size):
    return f"""# Disk DescriptorFile
version=1
encoding="UTF-8"
CID=5d0c41aa
parentCID=ffffffff
createType="vmfs"

# Extent description
RW {size // 512} VMFS "{extent}"

# The Disk Data Base
#DDB

ddb.adapterType = "lsilogic"
"""


def proxmox_conf(name, memory):
    return f"""#Shop%3A caf%C3%A9
agent: 1
args: -fw_cfg name=opt/x,file=/etc/hostname
boot: order=scsi0;ide2;net0
cipassword: secret
cores: 2
cpu: x86-64-v2-AES
ide2: local:iso/debian.iso,media=cdrom,size=628M
memory: {memory}
meta: creation-qemu=8.1.5,ctime=1712000000
name: {name}
net0: virtio={MACS[0].upper()},bridge=vmbr0,firewall=1
net1: virtio={MACS[1].upper()},bridge=vmbr0,tag=20
numa: 0
onboot: 1
ostype: l26
parent: before
scsi0: local:100/vm-100-disk-0.qcow2,iothread=1,size=2G
scsi1: local-lvm:vm-100-disk-1,discard=on,size=1K,ssd=1
scsi2: /dev/disk/by-id/ata-ST4000_Z30,size=4T
scsihw: virtio-scsi-single
smbios1: uuid={UUID}
sockets: 1

[before]
cores: 1
memory: 64
scsi0: local:100/vm-100-disk-0.qcow2,iothread=1,size=2G
snaptime: 1712000100
"""


def convert(disk, target, image_format, subformat=""):
    options = ["-o", f"subformat={subformat}"] if subformat else []
    subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", image_format, *options, disk, target], check=True)
    return Path(target)


def archive(target, files):
    """Move files into a tar archive."""
    with tarfile.open(target, "w", format=tarfile.GNU_FORMAT) as tar:
        for file in files:
            tar.add(file, file.name)
            file.unlink()
    return target


def manifest(target, files):
    lines = (f"SHA256({file.name})= {hashlib.sha256(file.read_bytes()).hexdigest()}\n" for file in files)
    return _write(target, "".join(lines))


def _write(path, text):
    path.write_text(text, encoding="utf-8")
    return path


def pack_export_domain(domain, name, memory, disks):
    """Each base has the older content of its disk, in which one cluster differs."""
    metadata = export_domain_metadata()
    paths = [domain / path for path in metadata]
    for path, text in zip(paths, metadata.values()):
        path.parent.mkdir(parents=True, exist_ok=True)
        _write(path.with_suffix(".meta"), text)
    for disk, base, top in zip(disks, paths[::2], paths[1::2]):
        with convert(disk, base, "raw").open("r+b") as file:
            file.write(b"older content")
        # The first command refers to the disk itself, and the second one copies what differs in the base.
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", disk, top], check=True)
        subprocess.run(["qemu-img", "rebase", "-F", "raw", "-b", base.name, top], check=True)
    (domain / "dom_md").mkdir()
    (domain / IN_DOMAIN).parent.mkdir(parents=True)
    return _write(domain / IN_DOMAIN, export_domain_ovf(name, memory))


def pack(source_format, directory, name, memory, disks):
    """Write a VM to a new directory, and return the file to import."""
    directory.mkdir(parents=True)
    sizes = [Path(disk).stat().st_size for disk in disks]
    if source_format == "export_domain":
        return pack_export_domain(directory / "5b8e0c42-91d7-4a3f-b6e5-2f7c1d9a4e60", name, memory, disks)
    if source_format == "proxmox":
        (directory / "images/100").mkdir(parents=True)
        convert(disks[0], directory / "images/100/vm-100-disk-0.qcow2", "qcow2")
        convert(disks[1], directory / "vm-100-disk-1", "raw")
        return _write(directory / "100.conf", proxmox_conf(name, memory))
    if source_format == "vmx":
        # One disk as ESXi stores it, and one as Workstation does.
        convert(disks[0], directory / f"{name}-flat.vmdk", "raw")
        _write(directory / f"{name}.vmdk", flat_vmdk(f"{name}-flat.vmdk", sizes[0]))
        convert(disks[1], directory / f"{name}_1.vmdk", "vmdk", "twoGbMaxExtentSparse")
        return _write(directory / f"{name}.vmx", vmx(name, memory))
    if source_format == "ovirt":
        images = [convert(disk, directory / image, "qcow2") for disk, image in zip(disks, OVIRT_IMAGES)]
        return archive(
            directory / f"{name}.ova", [_write(directory / "vm.ovf", ovirt_ovf(name, memory, sizes)), *images]
        )
    write, stem = (vmware_ovf, f"{name}-disk") if source_format == "vmware" else (virtualbox_ovf, f"{name}-disk00")
    images = [
        convert(disk, directory / f"{stem}{n}.vmdk", "vmdk", "streamOptimized") for n, disk in enumerate(disks, 1)
    ]
    descriptor = _write(directory / f"{name}.ovf", write(name, memory, sizes))
    digests = manifest(directory / f"{name}.mf", [descriptor, *images])
    return archive(directory / f"{name}.ova", [descriptor, digests, *images])


if __name__ == "__main__":
    sys.stdout.write(str(pack(sys.argv[1], Path(sys.argv[2]), sys.argv[3], sys.argv[4], sys.argv[5:])))

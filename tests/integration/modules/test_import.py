# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_import with small disks. virt-v2v is a stand-in here; test_import_debian_guest.py runs the real one."""

from __future__ import annotations

import json
import time

import pytest

from tests.integration.support import foreign
from tests.integration.support.fixtures import assert_success
from tests.integration.support.imports import NETWORKS, importer
from tests.integration.support.marks import memory_pool
from tests.integration.support.vms import plan

__all__ = ["importer"]

PASSWORD = "pa55 w0rd$HOME"
URL = "vpx://admin@vcenter.invalid/Datacenter/esxi1?no_verify=1"
# It has the output of virt-v2v 2.6, creates its files as that does, and connects to nothing.
FETCH = r"""#!/bin/sh -e
here=$(dirname "$(readlink -f "$0")")
echo "$*" >> "$here/arguments"
cat /proc/[0-9]*/cmdline /proc/self/environ >> "$here/processes" 2>/dev/null || true
for word; do
    case $last in -ip) cp "$word" "$here/password" ;; -os) out=$word ;; esac
    last=$word
done
[ "$out" ] || exec printf '%s\n' 'Source guest information (--print-source option):' '' '    source name: app 01' \
    'hypervisor type: vmware' '         memory: 67108864 (bytes)' '       nr vCPUs: 2' '      CPU model: ' \
    '   CPU topology: sockets: 1 cores/socket: 2 threads/core: 1' '       firmware: bios' 'disks:' '	0 [scsi]' \
    '	1 [scsi]' 'removable media:' '	CD-ROM [ide] in slot 2' 'NICs:' \
    '	Bridge "VM Network" mac: 00:50:56:8a:00:01 [vmxnet3]'
qemu-img convert -f raw -O qcow2 "$here/root" "$out/vm-sda"
qemu-img convert -f raw -O qcow2 "$here/data" "$out/vm-sdb"
echo "<domain><source file='$out/vm-sda'/><source file='$out/vm-sdb'/></domain>" > "$out/vm.xml"
"""
NOTHING = "#!/bin/sh\n"
# Prints the public endorsement key in the TPM state at a URI, with TPM2_ReadPublic.
READ_KEY = """
import socket, subprocess, sys
ours, theirs = socket.socketpair()
options = ["--tpm2", "--tpmstate", f"backend-uri={sys.argv[1]}", "--flags", "not-need-init,startup-clear"]
with subprocess.Popen(["swtpm", "chardev", "--fd", str(theirs.fileno()), *options], pass_fds=[theirs.fileno()]) as tpm:
    theirs.close()
    ours.send(bytes.fromhex("80010000000e0000017381010001"))
    print(ours.recv(4096).hex())
    tpm.terminate()
"""
FIRMWARE = """bios: ovmf
machine: q35
efidisk0: local:100/vm-100-disk-2.qcow2,efitype=4m,size=528K
tpmstate0: local-lvm:vm-100-disk-3,size=4M,version=v2.0
"""


def running(vm, pattern):
    return vm.sh('grep -las -- "$(cat)" /proc/[0-9]*/cmdline | xargs -r grep -Las ^grep || true', stdin=pattern).split()


@pytest.mark.parametrize("source_format", [*foreign.FORMATS, "export_domain"])
def test_import(importer, source_format):
    vm, src = importer, importer.pack(source_format)
    before = vm.listing()
    planned = vm.run(src, convert=False, check=True)
    assert vm.volumes() == []
    result = vm.run(src, convert=False)
    assert (plan(planned), planned["dropped"]) == (plan(result), result["dropped"])
    assert {**planned["entry"], "uuid": "", "machine": ""} == {**result["entry"], "uuid": "", "machine": ""}
    assert (result["vm"]["vcpus"], result["vm"]["memory"]) == (2, "64MiB")
    assert tuple(nic["mac"] for nic in result["vm"]["nics"]) == foreign.MACS
    vm.check_content(result)
    assert vm.listing() == before
    assert not vm.run(src)["changed"]
    assert not assert_success(vm.modules(vm.host, "kvm_fleet", vms=[result["entry"]], fleet="other"))["changed"]
    vm.ensure(state="running")


def test_later_runs(importer):
    vm, src = importer, importer.pack("proxmox")
    vm.run(src)
    vm.ensure(memory="96MiB")
    assert vm.run(src)["vm"]["memory"] == "96MiB"
    assert "was not imported from" in vm.refused(vm.pack("ovirt"))
    copy = f"{vm.name}-copy"
    assert f"'{vm.name}' has its MAC address {foreign.MACS[0]}" in vm.refused(src, name=copy)
    other = vm.run(src, name=copy, identity="new")["vm"]
    assert other["uuid"] != foreign.UUID
    assert {nic["mac"] for nic in other["nics"]}.isdisjoint(foreign.MACS)
    vm.sh("touch -d tomorrow proxmox/vm-100-disk-1")
    assert "has changed" in vm.refused(src)
    vm.sh("rm -r proxmox")
    assert not vm.run(src, name=vm.name)["changed"]


def test_maps(importer):
    vm, src = importer, importer.pack("proxmox")
    assert "{'vmbr0.20': default}" in vm.refused(src, networks={"vmbr0": "default"})
    assert "'far' has its MAC" in vm.refused(src, cluster_macs={"owners": {foreign.MACS[1].upper(): "far"}})
    vm.sh("mkdir lvm; mv proxmox/vm-100-disk-1 lvm/vm-100-disk-1.raw")
    pool = f"{vm.name}-pool"
    assert_success(vm.modules(vm.host, "kvm_pool", name=pool, target=f"/var/lib/libvirt/{pool}"))
    networks = {"vmbr0": "default", foreign.MACS[1].upper(): {"network": "default", "mtu": 1400}}
    result = vm.run(src, networks=networks, pools={"local-lvm": pool}, storages={"local-lvm": f"{vm.directory}/lvm"})
    assert vm.volumes() == [f"default/{vm.name}-root.qcow2", f"{pool}/{vm.name}-disk2.qcow2"]
    assert [nic.get("mtu") for nic in result["vm"]["nics"]] == [None, 1400]
    assert "secret" not in json.dumps(result)
    assert "/etc/hostname" not in vm.xml


def test_models_that_qemu_has_are_kept(importer):
    vm, src = importer, importer.pack("proxmox")
    vm.sh("sed -i -e '/^scsihw/d' -e 's/^net0: [a-z0-9]*=/net0: vmxnet3=/' $1", src)
    entry = vm.run(src, check=True)["entry"]
    assert (entry["nics"][0]["model"], entry["disks"][0]["bus"]) == ("vmxnet3", "scsi")


def test_firmware_state_of_proxmox(importer):
    """swtpm writes the volume as it does on Proxmox. Unlike the default ones, the variables have keys."""
    vm, src, variables = importer, importer.pack("proxmox"), "/usr/share/OVMF/OVMF_VARS_4M.ms.fd"
    volume, efi = f"{vm.directory}/proxmox/vm-100-disk-3", "proxmox/images/100/vm-100-disk-2.qcow2"
    vm.sh('cat - "$1" > new; mv new "$1"', src, stdin=FIRMWARE)

    def warnings():
        return " ".join(vm.run(src, check=True)["warnings"])

    assert "TPM is empty, because vm-100-disk-3 of tpmstate0 is missing" in warnings()
    # The length of the variables of the earlier firmware of 2 MiB.
    vm.sh(f"cp {variables} old; printf '\\0\\0\\2' | dd of=old bs=1 seek=32 conv=notrunc; truncate -s 4M {volume}")
    vm.sh(f"qemu-img convert -O qcow2 old {efi}")
    assert "no UEFI boot entries, because the firmware of this host has another size" in warnings()
    assert "tpmstate0 is empty or damaged" in warnings()
    vm.sh(f"cp {variables} new; truncate -s 4M new; qemu-img convert -O qcow2 new {efi}; rm {volume}")
    vm.sh(f"swtpm_setup --tpm2 --tpmstate file://{volume} --createek")
    key = vm.sh("python3 - $1", f"file://{volume}", stdin=READ_KEY)
    assert len(key) > 512

    assert [text for text in vm.run(src)["dropped"] if text.startswith(("UEFI", "TPM"))] == []

    vm.sh(f"cmp {variables} /var/lib/libvirt/qemu/nvram/{vm.name}_VARS.fd")
    vm.domain.create()
    vm.domain.destroy()
    assert vm.sh("python3 - $1", f"dir:///var/lib/libvirt/swtpm/{foreign.UUID}/tpm2", stdin=READ_KEY) == key


def test_unpacked_and_compressed_ovf(importer):
    vm, src = importer, importer.pack("vmware")
    edit = 's,disk1.vmdk",disk1.vmdk.gz" ovf:compression="gzip",'
    vm.sh('cd vmware; tar xf "$1"; rm "$1" *.mf; gzip *disk1.vmdk; sed -i "$2" *.ovf', src, edit)
    vm.check_content(vm.run(f"{vm.directory}/vmware", convert=False))


def test_raw_disk_with_a_forged_header(importer):
    """A guest can write this to its disk. It stays data."""
    vm = importer
    vm.sh("qemu-img create -q -f qcow2 -F raw -b $PWD/root header; dd if=header of=data conv=notrunc")
    vm.check_content(vm.run(vm.pack("proxmox")))


REFUSED = {
    "backing file": ("proxmox", "qemu-img rebase -u -F raw -b $PWD/../root images/100/*", "has a backing file"),
    "data file": ("proxmox", "qemu-img create -f qcow2 -o data_file=$PWD/x images/100/* 1M", "external data file"),
    "truncated": ("proxmox", "truncate -s -128K images/100/*", "truncated"),
    "truncated raw disk": ("proxmox", "sed -i s/size=1K/size=4M/ 100.conf", "it has 3MiB, but scsi1 has size=4M"),
    "other base": (
        "export_domain",
        "qemu-img rebase -u -F raw -b $PWD/../root */images/*1/c41*1",
        "is not based on the volume",
    ),
    "truncated archive": ("ovirt", "truncate -s -128K *.ova", "truncated"),
    "truncated extent": ("vmx", "truncate -s -128K *-s001.vmdk", "truncated"),
    "checksum": (
        "vmware",
        "tar xf *.ova; echo x | dd of=$(ls *2.vmdk) bs=1 seek=9000 conv=notrunc; tar cf *.ova *.ovf *.mf *.vmdk",
        "does not match its checksum",
    ),
}


@pytest.mark.parametrize("case", REFUSED)
def test_refused_image(importer, case):
    source_format, damage, message = REFUSED[case]
    src = importer.pack(source_format)
    importer.sh(f"cd {source_format}; {damage}")
    assert message in importer.refused(src, convert=False)


def test_source_in_use(importer):
    vm, src = importer, importer.pack("proxmox")
    disk = f"{vm.directory}/proxmox/vm-100-disk-1"
    vm.sh('qemu-nbd --fork --pid-file=$PWD/pid -k $PWD/socket -f raw "$1" >/dev/null 2>&1', disk)
    try:
        assert "is in use" in vm.refused(src)
    finally:
        vm.sh("kill $(cat pid)")
    owner = f"{vm.name}-owner"
    assert_success(vm.modules(vm.host, "kvm_vm", name=owner, disks=[{"path": disk, "format": "raw"}]))
    assert f"is a disk of VM '{owner}'" in vm.refused(src)


def test_image_that_expands_beyond_its_pool(importer):
    vm = importer
    vm.sh("yes | head -c 80M > data")
    src = vm.pack("virtualbox")
    with memory_pool(vm.lab, vm.host, f"{vm.name}-pool", "100M"):
        assert "was not copied" in vm.refused(src, pool=f"{vm.name}-pool")


def test_small_vm_fits_into_a_nearly_full_pool(importer):
    """The qcow2 file of the raw disk is longer than its data."""
    vm = importer
    with memory_pool(vm.lab, vm.host, f"{vm.name}-pool", "20M"):
        vm.check_content(vm.run(vm.pack("proxmox"), pool=f"{vm.name}-pool"))
        vm.ensure(state="absent", remove_disks=True)


@pytest.mark.parametrize("program", ["qemu-img", "virt-v2v-in-place"])
def test_killed(importer, program):
    """The stand-ins never end. That of virt-v2v has a child in a session of its own, and a temporary file."""
    vm, src, seconds = importer, importer.pack("vmx"), "86399.5"
    scripts = {
        "qemu-img": f'[ "$1" = convert ] || exec /usr/bin/qemu-img "$@"; touch {vm.directory}/began',
        "virt-v2v-in-place": f"setsid sleep {seconds} & touch /tmp/{vm.name} {vm.directory}/began",
    }
    vm.install("nbdkit", NOTHING)
    vm.install(program, f"#!/bin/sh\n{scripts[program]}\nexec sleep {seconds}\n")
    delay = 2
    while not vm.sh("ls began 2>/dev/null || true"):
        vm.modules.kill(vm.host, "kvm_import", delay, src=src, networks=NETWORKS, convert=program != "qemu-img")
        delay *= 2
    deadline = time.monotonic() + 60
    while running(vm, seconds):
        assert time.monotonic() < deadline
    assert vm.volumes()
    vm.sh(f"test ! -e /tmp/{vm.name}; rm /usr/local/bin/{program}")
    result = vm.run(src, convert=False)
    assert plan(result)[0].startswith("clean up after an interrupted run")
    vm.check_content(result)
    assert len(vm.volumes()) == 2


def test_results_of_the_conversion(importer):
    vm, src = importer, importer.pack("vmware")
    vm.install("nbdkit", NOTHING)
    vm.install("virt-v2v-in-place", "#!/bin/sh\necho 'virt-v2v-in-place: error: no root device\nfound'; exit 1")
    assert "virt-v2v has failed (no root device found)" in vm.refused(src)
    vm.sh("printf '#!/bin/sh\\nexec sleep 600' > virt-v2v-in-place")
    assert "raise 'timeout'" in vm.refused(src, timeout=5)
    vm.sh("printf '#!/bin/sh\\necho This guest does not have virtio drivers installed.' > virt-v2v-in-place")
    result = vm.run(src)
    assert {disk["bus"] for disk in result["vm"]["disks"]} == {"sata"}
    assert {nic["model"] for nic in result["vm"]["nics"]} == {"e1000"}


def test_url(importer):
    vm = importer
    vm.install("nbdkit", NOTHING)
    vm.install("virt-v2v", FETCH)
    options = {"name": vm.name, "guest": "app 01", "password": PASSWORD}
    planned, result = vm.run(URL, check=True, **options), vm.run(URL, **options)
    assert plan(planned) == plan(result)
    vm.check_content(result)
    assert [nic["mac"] for nic in result["vm"]["nics"]] == [foreign.MACS[0]]
    assert not vm.run(URL, **options)["changed"]
    calls = vm.sh("cat arguments").splitlines()
    assert [call.endswith(f"-i libvirt -ic {URL} -- app 01") for call in calls] == [True] * 3
    assert vm.sh("cat password") == PASSWORD
    processes = vm.sh("tr -cd '[:print:]' < processes")
    assert URL in processes
    assert "pa55" not in processes + json.dumps([planned, result]) + vm.xml
    assert "pa55" not in json.dumps(vm.attempt("esx://root:pa55@esxi.invalid", name=vm.name))

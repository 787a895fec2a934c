# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Debian guest with two disks is imported from each format, and boots. Under emulation, this takes very long."""

from __future__ import annotations

import subprocess

import pytest

from tests.integration.support import foreign
from tests.integration.support.guests import run_in_guest
from tests.integration.support.imports import importer
from tests.integration.support.modules import ROOT

__all__ = ["importer"]

IMAGE = "/var/cache/kvmops-lab/guests/debian.qcow2"
TIMEOUT = 3 * 3600
# The guest boots with syslinux. virt-v2v only finds kernels through the configuration of GRUB.
PREPARE = r"""
qemu-img convert -O raw guest.qcow2 root
system="root?offset=$((63 << 20))"
version=$(debugfs -R 'ls -p /boot' "$system" | sed -n 's,.*/vmlinuz-\([^/]*\)/.*,\1,p')
printf '%s\n' 'default 0' 'title Debian' 'root (hd0,1)' "kernel /boot/vmlinuz-$version root=LABEL=root" \
    "initrd /boot/initrd.img-$version" > menu.lst
printf '%s\n' 'mkdir /boot/grub' 'cd /boot/grub' 'write menu.lst menu.lst' 'cd /etc/cloud' \
    'write menu.lst cloud-init.disabled' | debugfs -w -f - "$system"
mkdir content; echo "$1" > content/mark; rm data; mke2fs -q -t ext4 -L data -d content data 8M
"""


@pytest.mark.parametrize("source_format", foreign.FORMATS)
def test_guest_boots_with_its_data(importer, source_format):
    vm, is_vmware = importer, source_format in ("vmware", "vmx")
    subprocess.run([ROOT / "tests/lab/lab", "build", "debian"], check=True)
    with open(IMAGE, "rb") as image:
        subprocess.run(vm.lab.ssh(vm.host, "dd", f"of={vm.directory}/guest.qcow2", "bs=1M"), stdin=image, check=True)
    vm.sh(PREPARE, source_format)
    if is_vmware:
        vm.sh("apt-get -qq update")
        vm.sh("DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends virt-v2v nbdkit")
    src = vm.pack(source_format, memory=512)
    before = vm.listing()
    result = vm.run(src, timeout=TIMEOUT)
    assert vm.listing() == before
    assert not is_vmware or {disk["bus"] for disk in result["vm"]["disks"]} == {"virtio"}
    vm.ensure(state="running", wait_for="agent", timeout=TIMEOUT)
    assert run_in_guest(vm, "mount -r LABEL=data /mnt && cat /mnt/mark").strip() == source_format
    assert set(foreign.MACS) < set(run_in_guest(vm, "cat /sys/class/net/*/address").split())
    assert run_in_guest(vm, "nproc").strip() == "2"
    # virt-v2v keeps the initramfs that it has replaced.
    assert (".pre-v2v" in run_in_guest(vm, "ls /boot")) == is_vmware

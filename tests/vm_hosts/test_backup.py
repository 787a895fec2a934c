# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups of LVM volumes and of confined VMs, to a target on NFS. The host enforces AppArmor."""

from __future__ import annotations

import pytest

from tests.integration.support.backups import SavedVm
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.servers import nfs_export
from tests.vm_hosts.confinement import enforced_profile

HOST, SERVER, NAME = "v1", "h1", "t-vh-backup"
GROUP, DEVICE, TARGET = "t_backup", "/dev/vdb", "/srv/t-vh-backup"


@pytest.fixture
def saved(lab, run_module):
    """A VM that does not exist yet, with a pool that no profile of AppArmor mentions."""
    vm = SavedVm(lab, run_module, HOST, NAME, NAME, f"/data/{NAME}", TARGET)

    def clean():
        remove_all(lab.libvirt(HOST), NAME)
        vm.sh("sh", "-c", f"umount {TARGET}; vgremove -qf {GROUP}; wipefs -qa {DEVICE}; rm -rf {vm.directory} {TARGET}")

    clean()
    with nfs_export(lab, SERVER):
        vm.sh("sh", "-ec", f"mkdir {TARGET}; mount -t nfs {SERVER}:/export {TARGET}")
        assert_success(run_module(HOST, "kvm_pool", name=NAME, target=vm.directory, autostart=False))
        yield vm
        clean()


def test_confined_vm(saved):
    saved.create(state="running")
    saved.write(1)
    assert all(saved.reasons())
    saved.write(2)
    assert (saved.reasons(), saved.leftovers()) == ([None, None], [])
    saved.write(3)

    assert_success(saved.task(state="restored", overwrite=True))

    enforced_profile(HOST, NAME)
    assert saved.read() == 2


def test_logical_volume(saved):
    pool, source = f"{NAME}-lvm", {"name": GROUP, "devices": [DEVICE]}
    # The zeros of the backup must replace what a new volume still contains.
    saved.sh("qemu-io", "-f", "raw", "-c", "write -P 9 2M 32M", DEVICE)
    assert_success(saved.modules(HOST, "kvm_pool", name=pool, type="logical", source=source, build=True))
    saved.create(state="stopped", pool=pool, disks=[{"name": "root", "size": "8MiB", "format": "raw"}])
    device = saved.config.xpath("string(devices/disk/source/@dev)")
    for number, state in enumerate(("stopped", "paused"), 1):
        saved.sh("qemu-io", "-f", "raw", "-c", "write -z 0 8M", "-c", f"write -P {number} 1M 1M", device)
        saved.ensure(state=state)
        assert saved.back_up()["disks"][0]["mode"] == "full"
        image = saved.image_in(saved.ids()[-1])
        saved.compare(image, device)
        assert int(saved.sh("stat", "--format=%s", image)) < 2 * 2**20

    copy = saved.other("-copy")
    assert_success(saved.task(state="restored", new_name=copy.name, start=False))

    restored = copy.config.xpath("string(devices/disk/source/@dev)")
    assert restored.startswith(f"/dev/{GROUP}/{copy.name}")
    saved.compare(restored, device)

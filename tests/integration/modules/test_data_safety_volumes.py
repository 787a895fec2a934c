# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_volume does not delete images in use, whatever path refers to them."""

from __future__ import annotations

import libvirt
import pytest

from tests.integration.support.fixtures import assert_success
from tests.integration.support.images import StorageHost, check_start, disk_xml, storage

pytestmark = pytest.mark.quick

__all__ = ["storage"]


def expect_kept(storage: StorageHost, name: str) -> str:
    """Try to delete a volume, which must fail. Return the error message."""
    with storage.assert_unchanged(f"{storage.folder}/{name}"):
        result = storage.run("kvm_volume", name=name, pool=storage.pool, state="absent")
    assert result["failed"], result
    return str(result["msg"])


OTHER_PATHS = {
    "bind mount": "mount --bind $POOL .",
    "hard link": "ln $POOL/disk disk",
    "symbolic link": "ln -s $POOL/disk disk",
}


@pytest.mark.parametrize("path_type", OTHER_PATHS)
def test_keep_disk_used_by_another_path(storage: StorageHost, path_type: str) -> None:
    storage.images("disk")
    storage.shell(OTHER_PATHS[path_type])
    user = storage.define("user", disk_xml(f"{storage.outside}/disk"))
    assert user.name() in expect_kept(storage, "disk")
    check_start(user)


CREATE_MIDDLE = "qemu-img create -q -f qcow2 -b $POOL/base -F raw middle.qcow2"
JSON_BACKING = """json:{"driver": "raw", "file": {"driver": "file", "filename": "'$POOL'/base"}}"""
BACKING_STORE = "<backingStore type='file'><format type='qcow2'/><source file='{}/middle.qcow2'/></backingStore>"

# Commands to create top.qcow2 on top of volume `base`, and the <backingStore> of its disk.
CHAINS = {
    "two files": (f"{CREATE_MIDDLE}; qemu-img create -q -f qcow2 -b middle.qcow2 -F qcow2 top.qcow2", ""),
    "json": (f"qemu-img create -q -f qcow2 -b '{JSON_BACKING}' -F raw top.qcow2", ""),
    "backingStore": (f"{CREATE_MIDDLE}; qemu-img create -q -f qcow2 top.qcow2 1M", BACKING_STORE),
}


@pytest.mark.parametrize("chain", CHAINS)
def test_keep_backing_image_of_files_outside_of_pools(storage: StorageHost, chain: str) -> None:
    storage.images("base")
    commands, backing_store = CHAINS[chain]
    storage.shell(commands)
    user = storage.define(
        "user", disk_xml(f"{storage.outside}/top.qcow2", "qcow2", backing_store.format(storage.outside))
    )
    assert user.name() in expect_kept(storage, "base")
    check_start(user)


def test_keep_kernel_initrd_and_medium(storage: StorageHost) -> None:
    kernel, initrd, _medium = storage.images("kernel", "initrd", "medium")
    media = [{"pool": storage.pool, "volume": "medium"}]
    name = f"{storage.prefix}vm"
    assert_success(
        storage.run("kvm_vm", name=name, memory="32MiB", nics=[], kernel=kernel, initrd=initrd, cdroms=media)
    )
    for image in ("kernel", "initrd", "medium"):
        assert name in expect_kept(storage, image)


def test_keep_disk_of_saved_vm(storage: StorageHost) -> None:
    paths = storage.images("root", "data")
    disks = [disk_xml(paths[0]), disk_xml(paths[1], target="vdb")]
    saved = storage.define("saved", *disks)
    saved.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
    saved.managedSave()
    saved.detachDeviceFlags(disks[1], libvirt.VIR_DOMAIN_AFFECT_CONFIG)
    assert saved.name() in expect_kept(storage, "data")
    saved.create()
    assert paths[1] in saved.XMLDesc()


def test_keep_files_of_snapshot(storage: StorageHost) -> None:
    (path,) = storage.images("disk")
    vm = storage.define("vm", disk_xml(path))
    vm.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
    disks = f"<disks><disk name='vda'><source file='{storage.folder}/overlay'/></disk></disks>"
    memory = f"<memory snapshot='external' file='{storage.folder}/memory'/>"
    vm.snapshotCreateXML(f"<domainsnapshot><name>before</name>{memory}{disks}</domainsnapshot>")
    vm.destroy()
    storage.define("vm", uuid=vm.UUIDString())
    storage.refresh()
    for name in ("overlay", "memory"):
        assert vm.name() in expect_kept(storage, name)


def test_keep_target_of_block_copy(storage: StorageHost) -> None:
    path, copy = storage.images("disk", "copy")
    vm = storage.define("vm", disk_xml(path))
    vm.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
    flags = libvirt.VIR_DOMAIN_BLOCK_COPY_REUSE_EXT | libvirt.VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB
    vm.blockCopy("vda", f"<disk type='file'><source file='{copy}'/><driver type='raw'/></disk>", flags=flags)
    assert vm.name() in expect_kept(storage, "copy")


def test_keep_scratch_file_of_backup(storage: StorageHost) -> None:
    (path,) = storage.images("disk")
    vm = storage.define("vm", disk_xml(path))
    vm.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
    disks = f"<disks><disk name='vda' type='file'><scratch file='{storage.folder}/scratch'/></disk></disks>"
    server = f"<server transport='unix' socket='/var/lib/libvirt/qemu/{vm.name()}.nbd'/>"
    vm.backupBegin(f"<domainbackup mode='pull'>{server}{disks}</domainbackup>", None)
    storage.refresh()
    expect_kept(storage, "scratch")
    vm.abortJob()

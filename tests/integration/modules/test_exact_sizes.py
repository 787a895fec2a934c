# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each copy of a disk has its size. libvirt rounds new images up to KiB, and a GPT has its copy in the last sector."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from tests.integration.modules.test_backup import secret
from tests.integration.support.backups import saved
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import PASSPHRASE, disk, marked, memory_pool

__all__ = ["marked", "saved", "secret"]

SIZE = 8 * 2**20 + 512
STATES = pytest.mark.parametrize("state", ["stopped", "paused"])
FORMATS = pytest.mark.parametrize("image_format", ["raw", "qcow2"])


def define(vm, image_format, state="stopped", size=SIZE):
    path = f"{vm.directory}/original.{image_format}"
    vm.sh("qemu-img", "create", "-f", image_format, path, str(size))
    vm.sh("qemu-io", "-f", image_format, "-c", f"write -P 7 0 {size}", path)
    vm.sh("virsh", "pool-refresh", vm.pool)
    vm.define(disk(path, image_format=image_format))
    vm.ensure(state=state)


def check(vm, path=None, size=SIZE):
    path = path or vm.path()
    assert json.loads(vm.sh("qemu-img", "info", "-U", "--output=json", path))["virtual-size"] == size
    vm.sh("qemu-io", "-U", "-r", "-c", f"read -P 7 0 {size}", path)


def succeed(vm, module, /, **options):
    return assert_success(vm.modules(vm.host, module, **options))


@FORMATS
@pytest.mark.parametrize("size", [SIZE, 2**18 + 512])
def test_restore(saved, image_format, size):
    define(saved, image_format, size=size)
    saved.back_up()
    saved.do(state="restored", overwrite=True)
    check(saved, size=size)


@FORMATS
@STATES
@pytest.mark.parametrize("kind", ["full", "linked"])
def test_clone(marked, image_format, state, kind):
    define(marked, image_format, state)
    clone = marked.other("-clone")
    clone.ensure(clone_of=marked.name, clone=kind, state="stopped")
    check(clone)
    check(marked)


def test_raw_clone(marked):
    """Direct I/O would round it up to the blocks of the file system."""
    define(marked, "raw")
    clone = marked.other("-clone")
    clone.ensure(clone_of=marked.name, disks=[{"name": "vda", "format": "raw"}], state="stopped")
    check(clone)


@pytest.mark.parametrize(("image_format", "driver", "prefix"), [("raw", "luks", ""), ("qcow2", "qcow2", "encrypt.")])
@pytest.mark.usefixtures("fake_cpu_time")
def test_restore_of_an_encrypted_disk(saved, secret, image_format, driver, prefix):
    path, options = f"{saved.directory}/root", f"{prefix}key-secret=k,{prefix}iter-time=10"
    options += ",encrypt.format=luks" if prefix else ""
    saved.sh(
        "qemu-img", "create", "-f", driver, f"--object=secret,id=k,data={PASSPHRASE}", "-o", options, path, str(SIZE)
    )
    encryption = f"<encryption format='luks'><secret type='passphrase' uuid='{secret.UUIDString()}'/></encryption>"
    saved.define(disk(path, "vda", image_format, encryption))
    saved.back_up()
    assert_success(saved.task(state="restored", overwrite=True))
    assert json.loads(saved.sh("qemu-img", "info", "--output=json", saved.path()))["virtual-size"] == SIZE


@STATES
def test_snapshot(marked, state):
    define(marked, "raw", state)
    marked.snapshot("s", external=True)
    check(marked)


@FORMATS
@pytest.mark.parametrize("export_format", ["qcow2", "ovirt", "vmware"])
def test_export_and_import(saved, image_format, export_format):
    define(saved, image_format)
    succeed(saved, "kvm_export", name=saved.name, dest=saved.target, format=export_format)
    (source,) = saved.sh("find", saved.target, "-name", "export.json" if export_format == "qcow2" else "*.ova").split()
    saved.delete()
    copy = saved.other("-copy")
    succeed(saved, "kvm_import", src=source, name=copy.name, pool=saved.pool, convert=False)
    check(copy, copy.live.xpath("string(devices/disk/source/@file)"))


@FORMATS
@STATES
@pytest.mark.parametrize("new_format", ["raw", "qcow2"])
def test_disk_move(marked, image_format, state, new_format):
    define(marked, image_format, state)
    with memory_pool(marked.lab, marked.host, f"{marked.name}-other-pool"):
        move = {"pool": f"{marked.name}-other-pool", "format": new_format}
        succeed(marked, "kvm_migrate", name=marked.name, move_disks=[move])
        check(marked)
        marked.delete()


@FORMATS
@STATES
def test_migration_with_copies(marked, image_format, state):
    define(marked, image_format, state)
    with memory_pool(marked.lab, "h2", marked.pool):
        succeed(marked, "kvm_migrate", name=marked.name, destination="h2", encryption="none")
        check(replace(marked, host="h2"))


@FORMATS
@pytest.mark.parametrize("kind", ["full", "linked"])
def test_template(marked, image_format, kind):
    define(marked, image_format)
    template, clone = f"{marked.name}-template", marked.other("-clone")
    succeed(marked, "kvm_template", name=template, vm=marked.name, pool=marked.pool, seal=False)
    clone.ensure(template=template, clone=kind, pool=marked.pool, nics=[], state="stopped")
    check(clone)

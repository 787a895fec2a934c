# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No backup goes to the disk of the host while the storage of its target is gone."""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from tests.integration.support.backups import MOUNTS, saved
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import disk, marked
from tests.integration.support.uncached import uncached

__all__ = ["marked", "saved", "uncached"]


@pytest.fixture
def local(saved):
    """A stopped VM whose target is a directory of the root file system."""
    place = f"/srv/{saved.name}-place"
    saved.sh("mkdir", "-p", f"{place}/backups")
    saved.create(state="stopped")
    yield replace(saved, target=f"{place}/backups")
    saved.sh("sh", "-c", f"umount {place}/backups; umount {place}; rm -r {place}")


def mount(vm, point):
    vm.sh("sh", "-ec", f"mount -t tmpfs t {point}; mkdir -p {vm.target}")


def refusal(vm):
    before = vm.sh("find", vm.target)
    result = vm.run("kvm_backup", **vm.options)
    assert (result.get("failed"), vm.sh("find", vm.target)) == (True, before), result
    assert f"The target {vm.target} is not mounted" in result["msg"]
    return result["msg"]


def follow_the_advice(vm):
    vm.sh("sh", "-c", re.search(r"on the host: (touch .*)", refusal(vm))[1])


@pytest.mark.parametrize("above", [False, True])
def test_mount_is_gone_and_the_target_moves(local, above):
    point = local.target.removesuffix("/backups" * above)
    mount(local, point)
    local.back_up()
    local.sh("umount", point)
    assert f"mount {point}," in refusal(local)
    assert "is not mounted" in local.modules(local.host, "kvm_backup_info", target=local.target)["msg"]

    follow_the_advice(local)
    local.do()
    local.back_up()

    # The old backups in the directory do not count as the storage, and neither does the old answer.
    mount(local, point)
    local.back_up()
    local.sh("umount", point)
    refusal(local)


def test_host_has_no_record_of_the_mount(local):
    """As after a migration to a new host, or after an upgrade of the collection."""
    mount(local, local.target)
    local.back_up()
    local.sh("sh", "-ec", f"umount {local.target}; rm -rf {MOUNTS}")
    follow_the_advice(local)
    local.do()


@pytest.mark.parametrize("is_mounted", [True, False])
@pytest.mark.usefixtures("uncached")
def test_vm_arrives_on_a_host_without_backups(local, is_mounted):
    shared, there = f"/srv/shared/{local.name}", replace(local, host="h2")
    local.delete()
    local.sh("sh", "-ec", f"mkdir -p {shared}; qemu-img create -f qcow2 {shared}/root 4M")
    there.sh("mkdir", "-p", there.target)
    try:
        for vm in (local, there):
            assert_success(vm.modules(vm.host, "kvm_pool", name=f"{vm.name}-shared", target=shared))
        local.define(disk(f"{shared}/root").replace("<driver ", "<driver cache='none' "), start=True)
        if is_mounted:
            mount(local, local.target)
        local.back_up()
        assert_success(local.modules(local.host, "kvm_migrate", name=local.name, destination="h2", encryption="none"))
        if is_mounted:
            follow_the_advice(there)
        there.back_up()
    finally:
        for vm in (there, local):
            remove_all(vm.lab.libvirt(vm.host), vm.name)
        there.sh("rm", "-rf", shared, there.target.removesuffix("/backups"), MOUNTS)
        local.sh("rm", "-f", f"/var/lib/kvmops-datacenter/migrated/{local.name}")


def test_local_directory(local):
    local.task(check=True)
    assert not local.sh("sh", "-c", f"ls {MOUNTS}; true")
    for removed in (f"{local.target}/*", f"{local.target}/* {MOUNTS}"):
        local.back_up()
        local.sh("sh", "-c", f"rm -rf {removed}")
    local.back_up()


def test_readers_take_a_copy_and_a_read_only_target(saved, local):
    saved.write(1)
    saved.back_up()
    local.sh("cp", "-a", f"{saved.target}/.", local.target)
    mount(local, local.target)
    local.back_up()
    local.sh("sh", "-ec", f"umount {local.target}; mount -o remount,ro {saved.target}")
    for mark, vm in enumerate((saved, local)):
        assert vm.do(state="verified")["vms"][0]["verified"] == vm.ids()
        vm.do(state="restored", new_name=f"{vm.name}{mark}")
        assert vm.other(mark).read() == 1

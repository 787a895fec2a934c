# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups are never in the way of other operations: neither their bitmaps, nor a backup that is still running."""

from __future__ import annotations

import time
from dataclasses import replace

import pytest

from tests.integration.support.backups import saved, shared
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.marks import marked
from tests.integration.support.uncached import uncached

__all__ = ["marked", "saved", "shared", "uncached"]


def migrate(vm, destination="h2"):
    assert_success(vm.run("kvm_migrate", name=vm.name, destination=destination, encryption="none"))
    return replace(vm, host=destination)


def revert(vm):
    vm.snapshot("s", external=False)
    vm.back_up()
    vm.snapshot("s", "reverted")


def move(vm):
    assert_success(vm.run("kvm_migrate", name=vm.name, move_disks=[{"disk": "root", "pool": "default"}]))


def rename(vm):
    renamed = vm.other("-new")
    renamed.ensure(renamed_from=vm.name, apply="restart", force=True, timeout=1)
    return renamed


def clone(mode):
    def operation(vm):
        copy = vm.other("-copy")
        copy.ensure(clone_of=vm.name, clone=mode)
        assert (copy.read(), copy.bitmaps()) == (1, [])

    return operation


def ensure(**options):
    return lambda vm: vm.ensure(**options) and None


OPERATIONS = {
    "snapshot": lambda vm: vm.snapshot("s") and None,
    "internal revert": revert,
    "move": move,
    "resize": ensure(disks=[{"name": "root", "size": "8MiB"}, {"name": "data"}]),
    "save": ensure(state="saved"),
    "restart": ensure(state="restarted", force=True, timeout=1),
    "rename": rename,
    "full clone": clone("full"),
    "linked clone": clone("linked"),
}


@pytest.mark.parametrize("operation", OPERATIONS.values(), ids=OPERATIONS)
def test_operation_during_a_backup(saved, operation):
    saved.create(state="running")
    first = saved.back_up()["id"]
    saved.io("write -P 1 0 1M")
    wait = saved.start_slow_backup(bandwidth="16KiB")

    vm = operation(saved) or saved

    result = wait()
    assert (result["failed"], "was not backed up" in result["msg"]) == (True, True)
    vm.reasons()
    assert (vm.leftovers(), len(vm.bitmaps()), vm.do(state="verified")["vms"][0]["verified"][0]) == ([], 2, first)


@pytest.mark.parametrize("state", ["running", "stopped"])
def test_deletion_during_a_backup(saved, state):
    saved.create(state=state)
    saved.io("write -P 1 0 1M")
    wait = saved.start_slow_backup()
    saved.delete()
    assert (wait()["failed"], saved.files(), saved.sh("find", saved.target, "-mindepth", "2", "-type", "d")) == (
        True,
        [],
        "",
    )


def test_stopped_vm_starts_during_its_backup(saved):
    saved.create(state="stopped")
    saved.back_up()
    saved.io("write -P 1 0 1M")
    wait = saved.start_slow_backup()
    saved.write(2)
    assert "it was started, moved, or changed during its backup" in wait()["msg"]
    assert (saved.reasons(), len(saved.bitmaps())) == ([None, None], 2)


def test_device_of_a_stopped_vm_changes_during_its_backup(saved):
    """The VM can start and stop between two looks at it, and a device has no time of its last change."""
    device = saved.sh("losetup", "--find", "--show", saved.image("device", "raw")).strip()
    write = ("qemu-io", "-f", "raw", "-c", "write -P 1 0 2M", device)
    try:
        saved.define(f"<disk type='block'><source dev='{device}'/><target dev='vda'/></disk>")
        saved.sh(*write)
        saved.back_up()
        wait = saved.start_slow_backup()
        saved.sh(*write)
        assert "it was started, moved, or changed during its backup" in wait()["msg"]
    finally:
        saved.sh("losetup", "--detach", device)


def test_operations_after_a_crash(saved):
    """QEMU does not resize an image with an inconsistent bitmap."""
    saved.create(state="stopped")
    saved.back_up()
    saved.ensure(state="paused")
    saved.kill_qemu()
    saved.ensure(disks=[{"name": "root", "size": "8MiB"}, {"name": "data"}], state="paused")
    saved.ensure(disks=[{"name": "root"}, {"name": "data", "size": "8MiB"}])
    assert saved.reasons() == ["its size has changed"] * 2


@pytest.mark.usefixtures("uncached")
def test_migration_on_shared_storage_keeps_the_chain(shared):
    shared.create()
    shared.write(1)
    vm = migrate(shared)
    assert vm.reasons() == ["the VM has been paused since it was migrated or saved"] * 2
    vm.domain.resume()
    vm.back_up()
    vm.io("write -P 2 0 1M")
    wait = vm.start_slow_backup(bandwidth="16KiB")

    vm = migrate(vm, "h1")

    vm.io("write -P 3 2M 64k")
    assert (wait()["failed"], vm.reasons()) == (True, [None, None])
    vm.ensure(state="stopped", force=True, timeout=1)
    vm.io("write -P 4 0 64k")
    vm = migrate(vm)
    assert (vm.reasons(), len(vm.bitmaps())) == ([None, None], 2)


@pytest.mark.parametrize("state", ["running", "stopped"])
def test_migration_that_copies_the_disks(shared, state):
    shared.create(state=state, pool="default")
    shared.back_up()
    shared.io("write -P 1 0 64k")
    moved = migrate(shared)
    assert (moved.bitmaps(), all(moved.reasons())) == ([], True)


RECORDS = "/root/records"


def start_writing(vm):
    """The guest appends numbered lines. It only synchronizes some, so that the freeze has work."""
    loop = f"n=$(wc -l < {RECORDS}); while :; do n=$((n + 1)); echo $n; [ $((n % 5)) = 0 ] && sync; sleep 0.1; done"
    run_in_guest(vm, f"touch {RECORDS}; ({loop}) >> {RECORDS} 2> /dev/null &")


def count_records(vm):
    lines = run_in_guest(vm, f"cat {RECORDS}").split()
    assert lines == [str(number) for number in range(1, len(lines) + 1)]
    return len(lines)


def fail_over(vm):
    """The QEMU process dies, and another host starts the VM from the shared storage, as the cluster does."""
    run_in_guest(vm, "sync")
    xml = vm.xml
    vm.kill_qemu()
    vm.domain.undefineFlags(2)
    other = replace(vm, host="h1")
    other.lab.libvirt("h1").defineXML(xml).create()
    other.ensure(state="running", wait_for="agent", timeout=900)
    start_writing(other)
    return other


@pytest.mark.usefixtures("uncached")
def test_guest_that_writes_all_the_time(shared):
    shared.ensure(
        template=TEMPLATE, clone="full", pool=shared.pool, nics=[], state="running", wait_for="agent", timeout=900
    )
    start_writing(shared)
    steps = [
        (lambda vm: vm, "full"),
        (migrate, "incremental"),
        (ensure(disks=[{"name": "root"}, {"name": "data", "size": "8MiB"}]), "incremental"),
        (lambda vm: vm.snapshot("s") and None, "full"),
        (lambda vm: vm, "incremental"),
        (ensure(disks=[{"name": "root", "size": "128MiB"}, {"name": "data"}]), "full"),
        (lambda vm: vm, "incremental"),
        (fail_over, "full"),
        (lambda vm: vm, "incremental"),
    ]
    vm, backups = shared, {}
    for operation, mode in steps:
        vm = operation(vm) or vm
        time.sleep(1)
        before = count_records(vm)
        backup = vm.back_up()
        backups[backup["id"]] = before, count_records(vm)
        assert (backup["disks"][0]["mode"], backup["consistency"]) == (mode, "frozen"), backup

    copy = vm.other("-copy")
    vm.domain.destroy()
    for backup, (before, after) in backups.items():
        assert_success(vm.task(state="restored", backup=backup, new_name=copy.name, pool="default"))
        copy.ensure(state="running", wait_for="agent", timeout=900)
        assert 0 < before <= count_records(copy) <= after
        copy.ensure(state="absent", remove_disks=True, trash_days=0)

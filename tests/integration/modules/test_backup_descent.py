# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Only one copy of a VM continues its backups, and backups that something needs are not removed."""

from __future__ import annotations

from dataclasses import replace

import pytest

from tests.integration.support.backups import saved, shared
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import disk, marked
from tests.integration.support.uncached import uncached_storage

__all__ = ["marked", "saved", "shared"]

OTHER_COPY = "does not descend from its backups"
PRUNING = {"mode": "full", "keep": {"last": 1}}
# As a timer does if nothing is due.
RECENT = {"if_older_than": "1d"}


@pytest.fixture(scope="module", autouse=True)
def _storage(lab):
    """Each host sees the changes of the other one at once."""
    with uncached_storage(lab, "h1", "h2"):
        yield


def other_host(vm):
    return replace(vm, host="h1" if vm.host == "h2" else "h2")


@pytest.fixture
def local(shared):
    """A running VM with local disks and a backup."""
    shared.create(state="running", pool="default")
    shared.write(1)
    shared.back_up()
    yield shared
    for host in ("h1", "h2"):
        shared.lab.exec(host, "sh", "-c", f"rm -f /var/lib/libvirt/images/{shared.name}*")


def migrate_with_virsh(vm):
    vm.virsh("migrate", "--live", "--copy-storage-all", "--persistent", "qemu+ssh://h2/system")
    return other_host(vm)


@pytest.mark.quick
def test_old_copy_after_a_restore(local):
    local.domain.destroy()
    restored = other_host(local)
    restored.do(state="restored")
    ids = restored.ids()

    old = other_host(restored)
    old.domain.create()
    for options in (PRUNING, RECENT, {"state": "pruned", "keep": {"last": 1}}):
        assert f"{OTHER_COPY} in {old.target}, which belong to a copy that was last seen on h2" in old.error(**options)

    (found,) = old.modules("h1", "kvm_backup_info", target=old.target, compare_vms=True)["vms"]
    assert (found["ids"], found["is_other_copy"]) == (ids, True)
    assert restored.back_up(**PRUNING)["host"] == "h2.lab"


def test_restore_from_a_copy_of_the_target(local):
    """The target learns of it from the VM."""
    local.domain.destroy()
    restored = other_host(local)
    restored.sh("cp", "-a", local.target, f"{local.directory}/copy")
    restored.do(state="restored", target=f"{local.directory}/copy")
    local.back_up()

    assert other_host(local).back_up(**RECENT)["host"] == "h2.lab"
    assert OTHER_COPY in other_host(restored).error(**PRUNING)


def test_backup_of_an_old_copy_is_not_restored_by_default(local):
    """The moved VM has taken its place, but has no backup yet."""
    moved = migrate_with_virsh(local)
    local.back_up()
    moved.sh("sh", "-c", "mkdir -p /run/t-full; mount -t tmpfs -o size=1M t /run/t-full")
    try:
        moved.sh("sh", "-c", "fallocate -l 1M /run/t-full/file")
        assert "has no room for scratch files" in moved.error(scratch="/run/t-full")
    finally:
        moved.sh("umount", "/run/t-full")

    assert "may be that of another copy; set backup" in moved.error(state="restored", overwrite=True)


@pytest.mark.parametrize("first", ["old copy", "moved VM"])
def test_old_copy_after_a_migration(local, first):
    moved = migrate_with_virsh(local)
    moved.write(2)
    if first == "old copy":
        local.back_up(**PRUNING)

    result = other_host(local).do(**RECENT)

    assert ("backup" in result["vms"][0], moved.do(**RECENT)["changed"]) == (first == "old copy", False)
    assert OTHER_COPY in other_host(moved).error(**PRUNING)
    assert moved.read_image(moved.image_in(moved.back_up()["id"])) == 2


def test_spare_copy_gives_way_to_the_running_vm(local):
    (first,) = local.ids()
    spare = other_host(local)
    for target in ("vda", "vdb"):
        spare.sh("qemu-img", "create", "-f", "qcow2", local.path(target), "4M")
    spare.lab.libvirt("h2").defineXML(local.xml)

    assert "are kept until it has run here" in spare.do(**PRUNING)["warnings"][0]

    assert "if that is a spare one" in spare.task(check=True, state="restored", new_name="copy")["warnings"][0]
    assert (first in other_host(spare).ids(), local.back_up(**RECENT)["host"]) == (True, "h1.lab")
    assert OTHER_COPY in other_host(local).error(**PRUNING)


def create_with_the_module(vm, xml):
    vm.create(state="stopped", uuid=xml.findtext("uuid"))


def create_with_virsh(vm, xml):
    vm.define(disk(vm.image(f"{vm.name}-root.qcow2")), more=f"<uuid>{xml.findtext('uuid')}</uuid>")


@pytest.mark.parametrize("create", [create_with_the_module, create_with_virsh])
def test_lost_vm_is_created_again(saved, create):
    saved.create(state="stopped")
    saved.write(1)
    first, xml = saved.back_up()["id"], saved.config
    saved.delete(trash_days=0)
    create(saved, xml)

    assert OTHER_COPY in saved.error(keep={"daily": 7})

    assert saved.ids() == [first]
    saved.do(state="restored", overwrite=True)
    assert (saved.read(), saved.back_up()["id"] > first) == (1, True)


def test_new_vm_takes_over(saved):
    saved.create(state="stopped")
    first, xml = saved.back_up()["id"], saved.config
    saved.delete()
    create_with_the_module(saved, xml)

    saved.do(take_over=True, **PRUNING)

    last = saved.back_up(**PRUNING)["id"]
    assert [(item["id"], item["protected"]) for item in saved.history()["backups"]] == [(first, True), (last, False)]


def test_same_vm_without_its_metadata(saved):
    """Some teams define their VMs from files, again and again."""
    saved.define(disk(saved.image("root", "raw"), image_format="raw"))
    xml = saved.xml
    saved.back_up()
    saved.lab.libvirt(saved.host).defineXML(xml)
    saved.back_up()
    assert len(saved.ids()) == 2


def test_single_disk_does_not_make_a_new_vm_the_lost_one(saved):
    saved.create(state="stopped")
    saved.back_up()
    xml = saved.config
    saved.delete()
    create_with_the_module(saved, xml)
    saved.do(state="restored", overwrite=True, disks=["data"])
    assert OTHER_COPY in saved.error()


def test_line_that_cannot_be_read(saved):
    saved.create(state="stopped")
    saved.back_up()
    saved.do(state="restored", overwrite=True)
    saved.back_up()
    saved.flip(f"{saved.history()['directory']}/line.json", 0)
    assert "line.json cannot be read" in saved.error()
    saved.back_up(take_over=True)
    assert saved.reasons() == [None, None]


def test_backup_after_an_accident_keeps_the_one_before_it(saved):
    saved.create(state="stopped")
    ids = [saved.back_up(mode="full", keep={"daily": 7})["id"] for _count in range(2)]
    assert saved.ids() == ids


def test_protected_backup(saved):
    saved.create(state="stopped")
    first = saved.back_up(protected=True)["id"]
    last = saved.back_up(**PRUNING)["id"]
    assert (saved.ids(), "is protected" in saved.error(state="absent", backup="all")) == ([first, last], True)

    assert [saved.do(backup=first, protected=False)["changed"] for _count in range(2)] == [True, False]
    saved.do(backup="latest", protected=True)

    newest = saved.back_up(**PRUNING)["id"]
    assert saved.ids() == [last, newest]


def reader_of(vm, image, directory="/var/lib/libvirt"):
    """Define a VM with an overlay on an image of a backup."""
    reader, path = vm.other("-reader"), f"{directory}/{vm.name}-overlay.qcow2"
    vm.sh("qemu-img", "create", "-f", "qcow2", "-b", image, "-F", "qcow2", path)
    reader.define(disk(path))
    return reader


def test_backup_under_an_overlay_stays(saved):
    saved.create(state="stopped")
    saved.write(1)
    ids = [saved.back_up()["id"] for _count in range(2)]
    reader, renamed = reader_of(saved, saved.image_in(ids[1]), saved.directory), saved.other("-new")
    renamed.ensure(renamed_from=saved.name)

    warnings = renamed.do(**PRUNING)["warnings"]

    assert f"backup {ids[1]} has expired, but is kept: it is used by {reader.name}" in warnings[0]
    assert "cannot be removed: it is used by" in renamed.error(state="absent", backup="all")
    assert (reader.read(), renamed.history()["name"]) == (1, renamed.name)
    reader.delete(trash_days=0)
    assert [renamed.back_up(**PRUNING)["id"]] == renamed.ids()


def test_backup_that_a_stopped_vm_of_another_host_needs(shared):
    shared.create(state="stopped", pool="default")
    image = shared.image_in(shared.back_up()["id"])
    reader = reader_of(other_host(shared), image)
    # Its timer does this each hour.
    assert_success(reader.task(names=[]))

    assert "it is used on host h2" in shared.do(**PRUNING)["warnings"][0]

    reader.sh("rm", reader.path())
    reader.domain.undefine()
    assert_success(reader.task(names=[]))
    assert [shared.back_up(**PRUNING)["id"]] == shared.ids()

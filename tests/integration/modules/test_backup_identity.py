# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of VMs, disks, and files are reused. Restores and removals must still hit the right one."""

from __future__ import annotations

import pytest

from tests.integration.support.backups import saved
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import disk, marked
from tests.integration.support.vms import plan

__all__ = ["marked", "saved"]


def backed_up(vm, mark, count=1, **options):
    """Create a VM with full backups, and return its UUID."""
    vm.create(state="stopped", **options)
    vm.write(mark)
    for _count in range(count):
        vm.back_up(mode="full")
    return vm.domain.UUIDString()


@pytest.mark.quick
def test_name_of_a_renamed_vm_is_reused(saved):
    backed_up(saved, 1)
    archive = saved.other("-archive")
    archive.ensure(renamed_from=saved.name)
    saved.create(state="stopped")
    saved.write(2)

    for options in ({"state": "restored", "overwrite": True}, {"state": "absent", "backup": "all"}):
        assert f"is now named '{archive.name}'" in saved.error(**options)

    saved.back_up()
    saved.write(3)
    saved.do(state="restored", overwrite=True)
    assert (saved.read(), archive.read()) == (2, 1)


def test_present_vm_is_only_overwritten_with_the_backup_of_another_one_by_uuid(saved):
    old = backed_up(saved, 1)
    saved.delete()
    saved.create(state="stopped")
    new = saved.domain.UUIDString()

    message = saved.error(state="restored", overwrite=True)

    assert (f"{old} (backups until" in message, f"{new} (no backups, present)" in message) == (True, True)
    assert "several VMs" in saved.error(state="restored", overwrite=True, backup=saved.ids()[0])
    assert f"of VM {old} for VM {new}" in " ".join(plan(saved.do(names=[old], state="restored", overwrite=True)))
    assert (saved.read(), saved.domain.UUIDString()) == (1, new)


@pytest.mark.parametrize("options", [{"state": "absent", "backup": "all"}, {"state": "pruned", "keep": {"last": 1}}])
def test_name_that_two_vms_have_had(saved, options):
    old, other = backed_up(saved, 1, 2), saved.other("-b")
    saved.delete()
    new = backed_up(saved, 2, 2)
    backed_up(other, 3, 2)

    def counts():
        vms = saved.modules(saved.host, "kvm_backup_info", target=saved.target, names=[saved.name])["vms"]
        return {vm["uuid"]: len(vm["ids"]) for vm in vms}

    result = saved.task(names=[saved.name, other.name], **options)

    assert (list(result["errors"]), result["changed"], counts()) == ([saved.name], True, {old: 2, new: 2})
    assert (old in result["msg"], new in result["msg"]) == (True, True)
    saved.do(names=[old], **options)
    assert (counts().get(old, 0) < 2, counts()[new]) == (True, 2)


def test_restore_in_place_keeps_the_administration(saved):
    backed_up(saved, 1, fleet="staging", owner="ann", project="test", metadata={"team": "old"}, protected=True)
    present = {"fleet": "production", "owner": "bob", "project": "shop", "metadata": {"team": "new"}}
    renamed = saved.other("-new")
    renamed.ensure(renamed_from=saved.name, memory="64MiB", protected=False, **present)

    renamed.do(state="restored", overwrite=True)

    result = renamed.ensure(renamed_from=saved.name)
    assert ({key: result["vm"][key] for key in present}, result["vm"]["memory"]) == (present, "32MiB")
    assert (result.get("warnings"), bool(result["vm"].get("protected"))) == (None, False)


def replace_disk(vm, target, image="new.qcow2"):
    vm.virsh("detach-disk", target, "--config")
    vm.virsh("attach-disk", vm.image(image), target, "--subdriver=qcow2", "--config")
    vm.write(9, target)


@pytest.mark.parametrize("options", [{}, {"disks": ["vdb"]}])
def test_new_disk_at_the_target_of_an_old_one(saved, options):
    saved.define(disk(saved.image("system.qcow2")), disk(saved.image("old.qcow2"), "vdb"))
    saved.write(1, "vdb")
    saved.back_up()
    replace_disk(saved, "vdb")

    for _count in range(2):
        saved.do(state="restored", overwrite=True, **options)
        assert (saved.read("vdb"), saved.read("vdc"), len(saved.config.findall("devices/disk"))) == (1, 9, 3)


def test_new_disk_with_the_file_name_of_the_old_one(saved):
    saved.define(disk(saved.image("system.qcow2")), disk(saved.image("data.qcow2"), "vdb"))
    saved.back_up()
    saved.sh("mkdir", f"{saved.directory}/other")
    replace_disk(saved, "vdb", "other/data.qcow2")
    saved.do(state="restored", overwrite=True)
    assert (saved.read("vdb"), saved.read("vdc")) == (0, 9)


def test_new_boot_disk_is_detached_and_kept(saved):
    saved.define(disk(saved.image("system.qcow2")))
    saved.write(1)
    saved.back_up()
    replace_disk(saved, "vda")

    (warning,) = saved.do(state="restored", overwrite=True)["warnings"]

    assert "new.qcow2, which is detached" in warning
    assert (saved.read(), saved.read_image(f"{saved.directory}/new.qcow2")) == (1, 9)


@pytest.mark.parametrize("is_lost", [True, False], ids=["lost", "in place"])
def test_entry_of_an_adopted_vm_still_applies(saved, is_lost):
    path = saved.image("system disk.img", "raw")
    saved.define(disk(path, image_format="raw"))
    entry = {"disks": [{"name": "vda", "path": path, "format": "raw"}]}
    saved.snapshot("s")
    saved.write(1)
    saved.back_up()
    saved.delete(trash_days=0) if is_lost else None

    saved.do(state="restored", overwrite=not is_lost)

    assert (saved.path() == path, saved.read()) == (is_lost, 1)
    assert not assert_success(saved.ensure(**entry))["changed"]
    assert "Changing it is not supported" in saved.expect_error(disks=[{"name": "vda", "path": f"{path}2"}])


def test_copy_of_the_target_has_the_directories_of_two_names(saved):
    uuid = backed_up(saved, 1)
    saved.sh("cp", "-a", saved.history()["directory"], f"{saved.target}/former_{uuid}")
    saved.write(2)
    saved.back_up()
    saved.delete()
    saved.do(names=[uuid], state="restored")
    assert saved.read() == 2

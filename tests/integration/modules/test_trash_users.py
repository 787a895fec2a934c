# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entries stay in the trash while a VM uses their files, and a name selects the entries of one VM."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from tests.integration.support.backups import saved
from tests.integration.support.disks import BARE
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import TRASH
from tests.integration.support.marks import MarkedVm, disk, marked, memory_pool
from tests.integration.support.records import cleaned
from tests.integration.support.vms import plan

__all__ = ["marked", "saved"]

ROOT = [{"name": "root", "size": "4MiB"}]
PREFIX, SHARED = "t-trash-users-", "/srv/shared/t-trash-users"


@pytest.fixture
def shared(lab, run_module):
    """A VM of h1 and one of h2 that do not exist yet, in a shared pool."""
    with cleaned(lab, PREFIX, SHARED):
        vms = [MarkedVm(lab, run_module, host, f"{PREFIX}{host}", f"{PREFIX}pool", SHARED) for host in ("h1", "h2")]
        for vm in vms:
            assert_success(run_module(vm.host, "kvm_pool", name=vm.pool, target=SHARED))
        yield vms


def trashed(vm, name, mib=0):
    """Move a new volume to the trash, and return its path there."""
    if mib:
        vm.sh("fallocate", "-l", f"{mib}M", f"{vm.directory}/{name}")
    else:
        vm.image(name)
    assert_success(vm.modules(vm.host, "kvm_volume", pool=vm.pool, name=name, state="absent", other_hosts={}))
    (entry,) = vm.trash(names=[name])
    # QEMU must be able to reach the file.
    vm.sh("chmod", "-R", "a+X", f"{vm.directory}/{TRASH}")
    return f"{vm.directory}/{TRASH}/{entry['id']}/volumes/{name}"


def expire(vm):
    for file in vm.sh("find", f"{vm.directory}/{TRASH}", "-name", "record.json").split():
        vm.lab.exec(vm.host, "tee", file, stdin=json.dumps({**json.loads(vm.sh("cat", file)), "expires": 1}))


def warnings_of(vm, module, **options):
    """Run a module, and return its warnings as a text. Check mode must have the same ones."""
    checked, result = (assert_success(vm.modules(vm.host, module, check=check, **options)) for check in (True, False))
    assert (result.get("warnings"), result["plan"]) == (checked.get("warnings"), checked["plan"])
    return " ".join(result.get("warnings", ()))


def tidy(vm, **options):
    return warnings_of(vm, "kvm_vm", name=f"{vm.name}-none", state="absent", **options)


def names(vm):
    return [entry["name"] for entry in vm.trash()]


@pytest.mark.parametrize("use", ["running", "stopped", "overlay"])
def test_entry_in_use_neither_expires_nor_is_removed(marked, use):
    path, user = trashed(marked, "used"), marked.name
    trashed(marked, "unused")
    if use == "overlay":
        marked.image("top", "qcow2", "-b", path, "-F", "qcow2")
        user = f"{marked.pool}/top"
    else:
        marked.define(disk(path), start=use == "running")
    expire(marked)

    assert f"is used by {user}; " in tidy(marked)
    assert names(marked) == ["used"]
    assert f"is used by {user}; " in warnings_of(marked, "kvm_trash", state="absent", names=["used"])
    assert not marked.run("kvm_trash", state="absent", all=True, pool=marked.pool)["changed"]
    assert f"is used by {user}; " in marked.restore("used", force=True)["msg"]
    assert names(marked) == ["used"]

    marked.delete(remove_disks=False, trash_days=0)
    marked.sh("rm", "-f", f"{marked.directory}/top")
    assert (tidy(marked), names(marked)) == ("", [])


def test_entry_in_use_stays_in_all_its_pools(marked):
    with memory_pool(marked.lab, marked.host, f"{marked.pool}2") as directory:
        marked.ensure(**BARE, pool=marked.pool, disks=[*ROOT, {"name": "b", "size": "4MiB", "pool": f"{marked.pool}2"}])
        marked.delete()
        (entry,) = marked.trash()
        marked.other("b").define(disk(f"{directory}/{TRASH}/{entry['id']}/volumes/{marked.name}-b.qcow2"))
        expire(marked)

        assert f"is used by {marked.name}b" in tidy(marked)
        assert marked.trash()[0]["volumes"] == entry["volumes"]


def test_entry_in_use_makes_no_room(marked):
    """The pool has 512 MiB, so its reserve is 77 MiB."""
    first, *_others = (trashed(marked, name, 100) for name in ("first", "second", "third"))
    marked.define(disk(first, image_format="raw"))

    options = {"pool": marked.pool, "name": "new", "capacity": "230MiB", "format": "raw", "preallocation": "falloc"}
    warnings = warnings_of(marked, "kvm_volume", **options)

    assert f"is used by {marked.name}" in warnings
    assert "gives up volume second early" in warnings
    assert names(marked) == ["first", "third"]

    # A deletion makes room while it holds the lock of the gate.
    marked.sh("fallocate", "-l", "50M", f"{marked.directory}/grown")
    assert_success(marked.run("kvm_volume", pool=marked.pool, name="grown", state="absent"))
    assert names(marked) == ["first", "grown"]


def test_vms_of_other_hosts_keep_an_entry(shared):
    here, there = shared
    path = trashed(here, "used")
    trashed(here, "unused")
    expire(here)
    there.define(disk(path), start=True)

    assert "such as a VM on another host" in tidy(here)
    assert names(here) == ["used"]

    there.domain.destroy()
    images = assert_success(there.modules("h2", "kvm_vm_info", names=[], images_in_use=True))["images_in_use"]
    assert "is used by host h2" in tidy(here, other_hosts={"h2": images})
    assert "host h2 may need it" in tidy(here, other_hosts={"h2": None})
    assert "is used by host h2" in warnings_of(here, "kvm_trash", state="absent", all=True, other_hosts={"h2": images})
    assert "is used by host h2" in here.restore("used", other_hosts={"h2": images})["msg"]

    for vm in shared:
        records = {"host": vm.host, "pools": [vm.pool]}
        assert_success(vm.modules(vm.host, "kvm_pool", name=vm.pool, target=SHARED, _records=records))
    there.ensure(description="has a record")
    assert f"is used by {there.name} on h2" in tidy(here)
    assert names(here) == ["used"]

    there.delete(remove_disks=False, trash_days=0)
    assert (tidy(here, other_hosts={"h2": []}), names(here)) == ("", [])


def test_silent_host_does_not_prevent_a_restore(shared):
    trashed(shared[0], "volume")
    assert assert_success(shared[0].restore("volume", other_hosts={"h2": None}))["changed"]


def test_name_of_several_vms_removes_none_of_them(marked):
    other = marked.other("b")
    for vm in (marked, marked, other):
        vm.ensure(**BARE, pool=vm.pool, disks=ROOT)
        vm.delete()
    first, second, third = marked.trash()

    result = marked.run("kvm_trash", state="absent", names=[marked.name, other.name])

    assert list(result["errors"]) == [marked.name]
    assert all(entry[key] in result["msg"] for entry in (first, second) for key in ("id", "uuid"))
    assert third["uuid"] in result["plan"][0]["summary"]
    assert marked.trash() == [first, second]
    assert first["uuid"] in plan(marked.run("kvm_trash", state="absent", names=[first["id"]]))[0]
    assert marked.trash() == [second]


def test_same_uuid_on_two_hosts_is_ambiguous(shared):
    """The hosts can belong to two clusters."""
    for vm in (shared[0], replace(shared[1], name=shared[0].name)):
        vm.ensure(**BARE, pool=vm.pool, disks=ROOT, uuid="11111111-2222-4333-8444-555555555555")
        vm.delete()

    result = shared[0].run("kvm_trash", state="absent", names=[shared[0].name])

    assert (result["failed"], len(shared[0].trash())) == (True, 2)


@pytest.mark.parametrize("remove_disks", [True, False], ids=["disks in the trash", "kept disks"])
def test_vm_from_a_backup_is_not_taken_for_the_deleted_one(saved, remove_disks):
    with memory_pool(saved.lab, saved.host, f"{saved.pool}2"):
        saved.create()
        saved.write(1)
        saved.back_up()
        saved.write(2)
        saved.delete(remove_disks=remove_disks)
        (entry,) = saved.trash()
        saved.do(state="restored", pool=f"{saved.pool}2")

        by_name, by_id = saved.restore(), saved.restore(entry["id"])

        assert (by_name["changed"], saved.read()) == (False, 1)
        assert f"restore {entry['id']}" in by_name["warnings"][0]
        assert "a VM with this name exists; delete it with its disks" in by_id["msg"]
        assert saved.trash() == [{**entry, "replaced": True}]
        saved.delete()
        assert_success(saved.restore(entry["id"]))
        assert saved.read() == 2

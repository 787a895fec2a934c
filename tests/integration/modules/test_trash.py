# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The trash: what goes there, how it comes back, and when it is removed."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.disks import BARE, state_digests
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import TRASH
from tests.integration.support.marks import disk, marked, memory_pool
from tests.integration.support.vms import canonical, plan

pytestmark = pytest.mark.quick

__all__ = ["marked"]

ROOT = [{"name": "root", "size": "4MiB"}]


def volume(vm, name, **options):
    return vm.run("kvm_volume", pool=vm.pool, name=name, **options)


def filled(vm, name, mib):
    vm.sh("fallocate", "-l", f"{mib}M", f"{vm.directory}/{name}")


def names(vm):
    return [entry["name"] for entry in vm.trash()]


def template(vm, **options):
    source = {} if options else {"path": vm.image("golden")}
    result = vm.modules(vm.host, "kvm_template", name=vm.name, version="1", pool=vm.pool, **source, **options)
    vm.sh("rm", "-f", f"{vm.directory}/golden")
    return assert_success(result)


def test_vm_comes_back_with_everything(marked):
    """A linked clone with disks in two pools, snapshots, UEFI, and a TPM, whose template is deleted after it."""
    with memory_pool(marked.lab, marked.host, f"{marked.pool}2"):
        template(marked)
        disks = [{"name": "data", "size": "4MiB", "pool": f"{marked.pool}2"}]
        options = {**BARE, "memory": "64MiB", "template": marked.name, "disks": disks, "firmware": "efi", "tpm": {}}
        options.update(
            nics=[{"network": "default"}],
            autostart=True,
            tags=["web"],
            cloud_init={"instance_id": "i-1", "runcmd": ["true"]},
        )
        marked.ensure(**options, state="running")
        marked.write(1)
        marked.snapshot("s1")
        marked.write(2, "vdb")
        marked.snapshot("s2", memory=True)
        marked.write(3)
        marked.domain.destroy()
        xml, files, digests = canonical(marked.xml), marked.files(), state_digests(marked)

        marked.delete()
        template(marked, state="absent")

        assert marked.files() == []
        assert assert_success(marked.modules(marked.host, "kvm_volume_info", pool=marked.pool))["volumes"] == []
        entry = marked.trash()[0]
        assert (entry["kind"], entry["name"], entry["tags"]) == ("vm", marked.name, ["web"])
        assert not [name for name in entry["volumes"] if name.endswith(".iso")], "a seed can contain secrets"

        assert "is empty; run provision" in assert_success(marked.restore())["warnings"][0]

        assert (state_digests(marked), marked.domain.autostart(), marked.trash()) == (digests, 1, [])
        assert not marked.restore()["changed"]
        assert (canonical(marked.xml), marked.files()) == (xml, files)
        seed = marked.sh("grep", "-ao", "i-1\\|runcmd", f"{marked.directory}/{marked.name}-seed.iso")
        assert (seed.split(), marked.read(), marked.read("vdb")) == (["i-1"], 3, 2)
        marked.snapshot("s2", "reverted")
        assert (marked.read(), marked.read("vdb")) == (1, 2)
        marked.snapshot("s1", "reverted")
        assert (marked.read(), marked.read("vdb")) == (1, 0)
        assert any(name.endswith(".state") for name in names(marked)), "a revert overwrites UEFI variables and TPM"
        marked.delete(trash_days=0)


def test_large_disk_is_renamed(marked):
    assert_success(volume(marked, "large", capacity="20GiB"))
    marked.sh("qemu-io", "-c", "write -P 1 19G 64k", f"{marked.directory}/large")
    before = marked.sh("stat", "-c", "%i %Y %b", f"{marked.directory}/large")

    assert plan(volume(marked, "large", state="absent")) == [f"delete volume large of pool {marked.pool}"]

    (entry,) = marked.trash()
    assert marked.sh("stat", "-c", "%i %Y %b", f"{marked.directory}/{TRASH}/{entry['id']}/volumes/large") == before
    assert_success(marked.restore("large"))
    assert marked.sh("ls", "-A", marked.directory).split() == ["large"]


def test_name_is_free_and_nothing_is_replaced(marked):
    marked.ensure(**BARE, pool=marked.pool, disks=ROOT)
    marked.write(1)
    marked.delete()
    marked.ensure(**BARE, pool=marked.pool, disks=ROOT)
    (old,) = marked.trash()

    by_name, by_id = marked.restore(), marked.restore(old["id"])

    assert (by_name["changed"], marked.read()) == (False, 0)
    assert f"restore {old['id']}" in by_name["warnings"][0]
    assert "a VM with this name exists" in by_id["msg"]
    marked.delete()
    assert_success(marked.restore(old["id"]))
    assert marked.read() == 1
    assert "has no 'typo'" in marked.restore("typo")["msg"]


def test_transient_vm_and_kept_disks(marked):
    path, other = marked.image("root"), marked.other("b")
    marked.define(disk(path), start=True)
    marked.domain.undefine()
    uuid = marked.domain.UUIDString()
    marked.delete(remove_disks=False)
    other.define(disk(path))

    assert f"is also used by {other.name}" in marked.restore()["msg"]

    other.delete()
    assert_success(marked.restore())
    assert (marked.domain.UUIDString(), marked.files()) == (uuid, ["root"])


def test_image_of_a_revert_comes_back_until_its_base_changes(marked):
    marked.define(disk(marked.image("root")))
    marked.snapshot("s1")
    for mark in (1, 2):
        marked.write(mark)
        marked.snapshot("s1", "reverted")
    first, second = marked.trash(names=[marked.name])
    assert first["reason"] == "the VM was reverted to snapshot s1"

    assert_success(marked.restore(second["id"]))
    assert marked.read_image(f"{marked.directory}/{second['name']}") == 2

    assert_success(volume(marked, second["name"], state="absent", trash_days=0))
    marked.write(3)
    marked.snapshot("s1", "absent")
    assert "has changed since the deletion" in marked.restore(first["id"])["msg"]
    assert "has changed since the deletion" in marked.restore(first["id"], force=True)["warnings"][0]


def test_template_that_was_imported_again_is_not_mistaken(marked):
    template(marked)
    marked.ensure(**BARE, template=marked.name)
    marked.delete()
    template(marked, state="absent")
    template(marked)

    assert f"delete the present template {marked.name}:1" in marked.restore()["msg"]

    template(marked, state="absent")
    assert_success(marked.restore())
    marked.domain.create()


@pytest.mark.parametrize("options", [{"trash_days": 0}, {"wipe": "zero"}], ids=str)
def test_deleted_at_once(marked, options):
    marked.image("secret")
    assert_success(volume(marked, "secret", state="absent", **options))
    assert marked.sh("ls", "-A", marked.directory) == ""


def test_replaced_volume_goes_to_the_trash(marked):
    for mark in ("a", "b"):
        marked.sh("sh", "-c", f"yes {mark} | head -c 4096 > /run/{marked.name}")
        assert_success(volume(marked, "v", src=f"/run/{marked.name}", remote_src=True, format="raw"))
    assert [entry["reason"] for entry in marked.trash()] == ["it was replaced by an upload"]


def test_later_runs_remove_expired_entries(marked):
    for name in ("expired", "future", "recent"):
        marked.image(name)
        volume(marked, name, state="absent")
    for entry, change in zip(marked.trash(), ({"expires": 1}, {"expires": 1, "format": 99})):
        file = f"{marked.directory}/{TRASH}/{entry['id']}/record.json"
        marked.lab.exec(marked.host, "tee", file, stdin=json.dumps({**json.loads(marked.sh("cat", file)), **change}))

    marked.ensure(check=True, state="absent")
    assert len(marked.trash()) == 3
    assert not marked.ensure(state="absent")["changed"]

    assert [entry["kind"] for entry in marked.trash()] == ["unknown", "volume"]
    assert "set names, or 'all: true'" in marked.run("kvm_trash", state="absent")["msg"]
    assert len(plan(marked.run("kvm_trash", state="absent", all=True, pool=marked.pool))) == 2
    assert marked.sh("ls", "-A", marked.directory) == ""


def test_trash_gives_way(marked):
    """The pool has 512 MiB, so its reserve is 77 MiB."""
    for name in ("first", "second", "third"):
        filled(marked, name, 100)
        volume(marked, name, state="absent")

    thin = assert_success(volume(marked, "thin", capacity="400MiB"))
    assert (len(names(marked)), "only without its trash" in thin["warnings"][0]) == (3, True)
    volume(marked, "thin", state="absent", trash_days=0)

    options = {"pool": marked.pool, "name": "new", "capacity": "230MiB", "format": "raw", "preallocation": "falloc"}
    for check in (True, False):
        created = assert_success(marked.modules(marked.host, "kvm_volume", check=check, **options))
        assert "gives up volume first early" in created["warnings"][0]
    assert names(marked) == ["second", "third"]

    filled(marked, "grown", 50)
    marked.ensure(state="absent")
    assert names(marked) == ["third"]

    filled(marked, "grown", 180)
    marked.ensure(state="absent")
    filled(marked, "grown", 280)
    deleted = volume(marked, "new", state="absent")
    (summary,) = plan(deleted)
    assert "cannot be undone" in deleted["warnings"][0]
    assert summary.endswith(f"(cannot be undone: pool {marked.pool} has less than 15 % free, so it keeps no trash)")
    assert (names(marked), marked.files()) == ([], ["grown"])


@pytest.mark.parametrize("call", ["virStorageVol.delete", "virDomain.undefineFlags"])
@pytest.mark.parametrize("completed", [True, False], ids=["completed", "not completed"])
def test_killed_deletion_is_restored(marked, call, completed):
    marked.ensure(**BARE, pool=marked.pool, disks=ROOT)
    marked.write(1)
    marked.snapshot("s1")
    marked.modules.kill_after_call(marked.host, "kvm_vm", call, name=marked.name, state="absent", remove_disks=True)
    if completed:
        marked.delete()

    assert_success(marked.restore())

    assert (marked.read(), marked.domain.snapshotListNames(), marked.trash()) == (1, ["s1"], [])
    marked.ensure(description="accepts other tasks")


@pytest.mark.parametrize("call", ["virStoragePool.refresh", "virConnect.defineXML"])
def test_killed_restore_is_completed(marked, call):
    marked.ensure(**BARE, pool=marked.pool, disks=ROOT)
    marked.write(1)
    marked.snapshot("s1")
    marked.delete()
    marked.modules.kill_after_call(marked.host, "kvm_trash", call, names=[marked.name], state="restored")

    assert_success(marked.restore())

    assert (marked.read(), marked.domain.snapshotListNames(), marked.trash()) == (1, ["s1"], [])


def test_variables_in_a_pool_come_back(marked):
    variables = f"{marked.directory}/variables"
    loader = "<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader>"
    marked.sh("cp", "/usr/share/OVMF/OVMF_VARS_4M.fd", variables)
    marked.define(disk(marked.image("root")), boot=f"{loader}<nvram>{variables}</nvram>")
    digest = marked.digest(variables)
    marked.delete()
    assert marked.files() == []
    assert_success(marked.restore())
    assert marked.digest(variables) == digest


def test_disk_of_an_inactive_pool_follows_later(marked):
    with memory_pool(marked.lab, marked.host, f"{marked.pool}2"):
        marked.ensure(**BARE, pool=marked.pool, disks=[*ROOT, {"name": "b", "size": "4MiB", "pool": f"{marked.pool}2"}])
        marked.write(1, "vdb")
        marked.delete()
        marked.sh("virsh", "pool-destroy", f"{marked.pool}2")

        assert f"its part in pool '{marked.pool}2' is missing (start the pool" in marked.restore()["msg"]
        assert_success(marked.restore(force=True))
        marked.sh("virsh", "pool-start", f"{marked.pool}2")
        assert_success(marked.restore())

        assert marked.read("vdb") == 1


def test_other_hosts_see_the_names_on_shared_storage_as_free(marked, lab):
    """A client of GlusterFS remembers the names of files that another one has renamed."""
    shared = {"name": f"{marked.pool}-shared", "target": f"/srv/shared/{marked.pool}"}
    first, second = (replace(marked, host=host, pool=shared["name"]) for host in ("h1", "h2"))
    try:
        for vm in (first, second):
            assert_success(vm.modules(vm.host, "kvm_pool", **shared))
        for name in ("restored", "created"):
            assert_success(volume(second, name, capacity="1MiB"))
        first.sh("virsh", "pool-refresh", first.pool)
        for name in ("restored", "created"):
            assert_success(volume(second, name, state="absent", other_hosts={}))

        assert assert_success(first.restore("restored"))["changed"]
        assert assert_success(volume(first, "created", capacity="2MiB"))["changed"]

        assert second.sh("ls", shared["target"]).split() == ["created", "restored"]
        assert names(second) == ["created"]
    finally:
        for vm in (first, second):
            remove_all(lab.libvirt(vm.host), shared["name"])
        first.sh("rm", "-rf", shared["target"])


def test_definition_of_another_user_is_refused(marked):
    marked.define(disk(marked.image("root")))
    marked.delete()
    marked.sh("chown", "-R", "libvirt-qemu", f"{marked.directory}/{TRASH}")
    assert "was written by another user" in marked.restore()["msg"]

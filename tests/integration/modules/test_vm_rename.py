# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option renamed_from of kvm_vm and kvm_fleet."""

from __future__ import annotations

from dataclasses import replace

from tests.integration.support.disks import state_digests
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.marks import disk, marked, memory_pool
from tests.integration.support.vms import plan

__all__ = ["marked"]

SMALL = {"memory": "32MiB", "nics": [], "disks": [{"name": "root", "size": "1MiB"}]}
SEED = {"cloud_init": {"timezone": "UTC"}}
RESTART = {"apply": "restart", "force": True, "timeout": 1}


def names(vm):
    return [name for name in vm.lab.names(vm.host)["domains"] if name.startswith(vm.name)]


def test_vm_keeps_everything(marked):
    options = {**SMALL, **SEED, "pool": marked.pool, "autostart": True, "firmware": "efi", "tpm": {}}
    options.update(memory="128MiB", nics=[{"network": "default", "ip": ["192.168.101.6/24"]}])
    marked.ensure(**options, state="paused")
    marked.write(1)
    variables = marked.live.findtext("os/nvram")
    marked.ensure(state="stopped", force=True)
    marked.sh("sh", "-c", f"printf MARK | dd of={variables} bs=1 seek=60000 conv=notrunc status=none")
    for name in ("s1", "s2"):
        marked.snapshot(name)
    before, files = marked.ensure()["vm"], marked.files()
    firmware, tpm = (
        marked.digest(variables),
        marked.sh("sh", "-c", f"sha256sum /var/lib/libvirt/swtpm/{before['uuid']}/*/*.permall"),
    )

    new = marked.other("-new")
    result = new.ensure_idempotent(**options, renamed_from=marked.name)
    assert plan(result) == [f"rename {marked.name} -> {new.name}"]
    assert (result["vm"], marked.files(), names(marked)) == ({**before, "name": new.name}, files, [new.name])
    assert (new.domain.snapshotCurrent().getName(), new.domain.snapshotCurrent().getParent().getName()) == ("s2", "s1")
    moved = variables.replace(marked.name, new.name)
    assert (new.digest(moved), new.sh("sha256sum", tpm.split()[1])) == (firmware, tpm)
    assert variables not in new.sh("find", variables.rpartition("/")[0]).split()

    marked.ensure(**{**options, "nics": []}, state="paused")
    other = state_digests(marked)
    new.snapshot("s1", "reverted")
    assert not new.ensure(**options, renamed_from=marked.name)["changed"]
    assert (new.digest(moved), state_digests(marked)) == (firmware, other)
    new.ensure(state="paused")
    assert (new.read(), new.live.findtext("os/nvram")) == (1, moved)


def test_running_vm_follows_apply(marked):
    marked.ensure(**SMALL, pool=marked.pool, state="running")
    new, process = marked.other("-new"), marked.domain.ID()
    for apply in ("live", "next_boot"):
        result = new.ensure(renamed_from=marked.name, apply=apply, tags=["a"], state="running")
        assert result["restart_required"] == [f"name is {marked.name} and will be {new.name}"]
        assert (result["changed"], result["vm"]["name"], result["vm"]["tags"]) == (apply == "live", marked.name, ["a"])
    assert "did not shut down" in new.expect_error(renamed_from=marked.name, apply="restart", timeout=1)
    assert marked.domain.ID() == process
    result = new.ensure_idempotent(renamed_from=marked.name, vcpus=2, **RESTART)
    assert plan(result)[-3:] == ["shut down", f"rename {marked.name} -> {new.name}", "start"]
    assert (result["vm"]["state"], result["restart_required"], new.live.findtext("vcpu")) == ("running", [], "2")


def test_internal_snapshot_of_a_foreign_vm(marked):
    marked.define(disk(marked.image("disk.qcow2")), start=True)
    marked.write(1)
    marked.virsh("snapshot-create-as", "before")
    marked.write(2)
    new = marked.other("-new")
    new.ensure(renamed_from=marked.name, **RESTART)
    new.virsh("snapshot-revert", "before")
    assert (names(marked), new.read()) == ([new.name], 1)


def test_guest_continues_from_a_snapshot_with_memory(marked):
    marked.ensure(template=TEMPLATE, pool=marked.pool, nics=[], state="running", wait_for="agent", timeout=600)
    run_in_guest(marked, "echo alive > /dev/mark")
    marked.snapshot("memory", memory=True)
    old = marked
    for new in (marked.other("-with-a-longer-name"), marked.other("2")):
        new.ensure(renamed_from=old.name, state="stopped", force=True, timeout=1)
        new.snapshot("memory", "reverted")
        new.ensure(state="running", wait_for="agent", timeout=600)
        assert run_in_guest(new, "cat /dev/mark; hostname").split() == ["alive", marked.name.replace("_", "-")]
        old = new


def test_former_name_is_free(marked):
    options = {"template": TEMPLATE, "pool": marked.pool, "nics": [], **SEED}
    marked.ensure(**options)
    new, own = marked.other("-new"), marked.files()
    new.ensure(renamed_from=marked.name)
    marked.ensure_idempotent(**options)
    assert sorted({*marked.files()} - {*own}) == [f"{marked.name}-root-2.qcow2", f"{marked.name}-seed-2.iso"]
    seed = marked.digest(marked.path("vdz"))
    new.ensure_idempotent(renamed_from=marked.name, cloud_init={"timezone": "CET"})
    assert (new.path("vdz").split("/")[-1] in own, marked.digest(marked.path("vdz"))) == (True, seed)
    marked.delete()
    assert marked.files() == own
    new.delete()
    assert marked.files() == []

    marked.ensure(**options)
    assert_success(new.restore())
    assert len(marked.files()) == 4
    assert not new.ensure(renamed_from=marked.name)["changed"]


def test_purge_keeps_the_former_name(marked):
    other, new = marked.other("-other"), marked.other("-new")
    fleet = {"fleet": marked.name, "purge": True, "defaults": {**SMALL, "pool": marked.pool, "remove_disks": True}}
    assert_success(
        marked.run("kvm_fleet", **fleet, vms=[{"name": marked.name, "state": "paused"}, {"name": other.name}])
    )
    entry = {"name": new.name, "renamed_from": marked.name}
    result = assert_success(marked.run("kvm_fleet", **fleet, vms=[entry, {"name": other.name}]))
    assert (result["changed"], list(result["restart_required"])) == (False, [new.name])
    result = marked.run("kvm_fleet", **fleet, vms=[{**entry, "state": "absent"}, {"name": other.name}])
    assert "is not deleted" in " ".join(result["warnings"])
    assert_success(marked.run("kvm_fleet", **fleet, vms=[{**entry, **RESTART}, {"name": other.name}]))
    assert (names(marked), new.ensure()["vm"]["fleet"]) == ([new.name, other.name], marked.name)


def test_refusals_change_nothing(marked):
    other, new = marked.other("-other"), marked.other("-new")
    for vm in (marked, other):
        vm.ensure(**SMALL, pool=marked.pool, state="running" if vm is other else "stopped")
    other.snapshot("memory", memory=True)
    other.sh("truncate", "-s", "100", f"{other.directory}/{other.name}.snap1.memory")
    before = marked.lab.dump(marked.host)
    assert "neither does 't-missing'" in new.expect_error(renamed_from="t-missing", **SMALL)
    assert "another VM has the name" in other.expect_error(renamed_from=marked.name)
    assert "is the name of the VM itself" in marked.expect_error(renamed_from=marked.name)
    assert "the memory of its snapshots memory cannot be read" in new.expect_error(renamed_from=other.name, **RESTART)
    entry = {"name": new.name, "renamed_from": marked.name}
    assert "remove its entry" in marked.run("kvm_fleet", vms=[entry, {"name": marked.name}])["msg"]
    assert "more than once" in marked.run("kvm_fleet", vms=[entry, {**entry, "name": f"{new.name}2"}])["msg"]
    assert marked.lab.dump(marked.host) == before


def test_migration_takes_the_volumes_with_the_former_name(marked):
    marked.ensure(**SMALL, **SEED, pool=marked.pool, state="paused")
    marked.write(1)
    new, files = marked.other("-moved"), marked.files()
    new.ensure(renamed_from=marked.name, **RESTART)
    with memory_pool(marked.lab, "h2", marked.pool):
        assert_success(new.modules(new.host, "kvm_migrate", name=new.name, destination="h2", encryption="none"))
        moved = replace(new, host="h2")
        assert (marked.files(), moved.files(), moved.read()) == ([], files, 1)
        marked.ensure(**SMALL, pool=marked.pool)
        refusal = marked.modules(marked.host, "kvm_migrate", name=marked.name, destination="h2", encryption="none")
        assert "another volume with this name" in refusal["msg"]
        moved.delete()
        assert moved.files() == []
    new.ensure(state="absent")


def test_rebuild(marked):
    template = f"{marked.name}-template"
    for version in ("1", "2"):
        path = marked.image(f"{version}.qcow2")
        assert_success(marked.run("kvm_template", name=template, version=version, path=path, pool=marked.pool))
    files, new = marked.files(), marked.other("-new")
    marked.ensure(template=f"{template}:1", memory="32MiB", nics=[])
    marked.write(1)
    new.ensure_idempotent(renamed_from=marked.name, template=f"{template}:2", rebuild=True)
    assert (new.read(), marked.delete()) == (0, [])
    new.ensure(template=f"{template}:1", rebuild=True)
    assert new.read() == 1
    new.delete()
    assert marked.files() == files

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshots of VMs that other tools have created or changed, and snapshots that fail."""

from __future__ import annotations

import re

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import NAMESPACE

from tests.integration.support.disks import BARE
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import PASSPHRASE, disk, marked
from tests.integration.support.vms import plan

__all__ = ["marked"]

RUNNING = pytest.mark.parametrize("running", [True, False], ids=["running", "stopped"])


def spelled(vm, name, spelling):
    """Return a way to name an image of the pool."""
    vm.sh("ln", "-sfn", vm.directory, f"/run/{vm.pool}")
    return {"volume": (vm.pool, name), "slashes": f"{vm.directory}//{name}", "link": f"/run/{vm.pool}/{name}"}[spelling]


def attach(vm, path, target, *flags):
    vm.virsh("attach-disk", path, target, "--subdriver", "qcow2", *flags)


def power_cycle(vm):
    if vm.domain.isActive():
        vm.domain.destroy()
    vm.domain.create()


@pytest.mark.quick
@pytest.mark.parametrize("spelling", ["volume", "slashes", "link"])
def test_failed_snapshot_keeps_the_disk_and_its_golden_image(marked, spelling):
    golden = marked.image("golden")
    marked.image("clone", "qcow2", "-b", golden, "-F", "qcow2")
    marked.define(disk(spelled(marked, "clone", spelling)), start=True)
    marked.write(1)
    digest = marked.digest(golden)

    result = marked.modules(marked.host, "kvm_snapshot", vm=marked.name, name="s1", quiesce=True)

    assert "was not frozen" in result["msg"]
    assert (marked.files(), marked.digest(golden)) == (["clone", "golden"], digest)
    power_cycle(marked)
    assert marked.read() == 1


@RUNNING
@pytest.mark.parametrize(
    "spelling", [pytest.param("volume", marks=[pytest.mark.quick, pytest.mark.debian12]), "slashes", "link"]
)
def test_any_spelling_is_reverted_merged_and_deleted(marked, spelling, running):
    marked.image("root")
    marked.define(disk(spelled(marked, "root", spelling)), start=running)
    marked.write(1)
    marked.snapshot("s1")
    marked.write(2)
    marked.snapshot("s1", "reverted")
    assert marked.read() == 1
    marked.write(3)
    marked.snapshot("s1", "absent")
    assert marked.files() == ["root"]
    power_cycle(marked)
    assert marked.read() == 3
    marked.delete()
    assert marked.files() == []


def test_disk_that_is_only_attached_to_the_running_vm_is_kept(marked):
    marked.define(disk(marked.image("root")), start=True)
    data = marked.image("data")
    attach(marked, data, "vdb")
    marked.write(1, "vdb")
    marked.snapshot("s1")
    marked.write(2, "vdb")

    warning = marked.snapshot("s1", "reverted")
    marked.snapshot("s1", "absent")

    assert marked.read_image(data) == 1
    assert marked.read_image(re.search(r"(\S+) is detached and kept, because", warning)[1]) == 1


@pytest.mark.quick
def test_latest_content_of_a_detached_disk_is_kept(marked):
    marked.define(disk(marked.image("root")), start=True)
    attach(marked, marked.image("data"), "vdb")
    marked.snapshot("s1")
    marked.write(2, "vdb")
    overlay = marked.path("vdb")
    marked.domain.destroy()

    assert f"kept {overlay}, which has the latest content" in marked.snapshot("s1", "absent")
    assert marked.read_image(overlay) == 2
    assert not marked.run("kvm_snapshot", vm=marked.name, name="s1", state="absent")["changed"]


@pytest.mark.parametrize("how", ["pending", "excluded"])
def test_disk_that_is_not_in_a_snapshot_never_writes_into_a_later_one(marked, how):
    marked.define(disk(marked.image("root")), start=True)
    attach(marked, marked.image("data"), "vdb", "--config")
    if how == "pending":
        marked.snapshot("s1")
    power_cycle(marked)
    if how == "excluded":
        marked.virsh("snapshot-create-as", "s1", "--disk-only", "--diskspec", "vdb,snapshot=no")
    marked.write(1, "vdb")
    marked.snapshot("s2")
    marked.write(2, "vdb")

    marked.snapshot("s1", "reverted")
    continued = marked.read("vdb")
    marked.write(3, "vdb")
    marked.snapshot("s2", "reverted")

    assert (marked.read("vdb"), continued) == (1, 2)
    marked.snapshot("s1", "absent", children=True)
    assert (marked.files(), marked.read("vdb")) == (["data", "root"], 1)


@pytest.mark.parametrize("is_used", [True, False])
def test_excluded_disk_does_not_return_to_an_image_that_was_kept_for_another_vm(marked, is_used):
    marked.define(disk(marked.image("root")))
    attach(marked, marked.image("data"), "vdb", "--config")
    marked.snapshot("s1")
    marked.virsh("snapshot-create-as", "s2", "--disk-only", "--diskspec", "vdb,snapshot=no")
    (overlay,) = (name for name in marked.files() if "vdb" in name)
    other = marked.other("b")
    other.define(disk(f"{marked.directory}/{overlay}"))
    marked.snapshot("s1", "reverted")
    marked.write(1, "vdb")
    if not is_used:
        other.domain.undefine()

    marked.snapshot("s2", "reverted")

    assert marked.read("vdb") == 1
    assert (overlay in marked.files()) == is_used


def test_excluded_disk_keeps_its_content_from_another_branch(marked):
    marked.define(disk(marked.image("root")))
    attach(marked, marked.image("data"), "vdb", "--config")
    marked.snapshot("s1")
    marked.snapshot("s2")
    marked.virsh("snapshot-create-as", "s3", "--disk-only", "--diskspec", "vdb,snapshot=no")
    marked.snapshot("s1", "reverted")
    marked.write(1, "vdb")

    marked.snapshot("s3", "reverted")

    assert marked.read("vdb") == 1


@pytest.mark.debian12
def test_revert_to_another_branch_keeps_the_golden_image(marked):
    """The branches meet in an image that is no longer the content of a snapshot."""
    golden = marked.image("golden")
    marked.define(disk(marked.image("clone", "qcow2", "-b", golden, "-F", "qcow2")))
    digest = marked.digest(golden)
    marked.write(1)
    marked.snapshot("s1")
    marked.write(2)
    marked.snapshot("s2")
    marked.snapshot("s1", "reverted")
    marked.snapshot("s1", "absent")

    marked.snapshot("s2", "reverted")

    assert (marked.read(), marked.digest(golden)) == (2, digest)


@pytest.fixture
def secret(marked):
    xml = f"<secret private='yes'><usage type='volume'><volume>/{marked.name}</volume></usage></secret>"
    created = marked.lab.libvirt(marked.host).secretDefineXML(xml)
    created.setValue(PASSPHRASE.encode())
    yield f"<encryption format='luks'><secret type='passphrase' uuid='{created.UUIDString()}'/></encryption>"
    created.undefine()


@pytest.mark.parametrize(("image_format", "running"), [("raw", False), ("qcow2", True)])
@pytest.mark.usefixtures("fake_cpu_time")
def test_overlays_of_luks_disks_are_encrypted(marked, secret, image_format, running):
    options = "key-secret=k,iter-time=10"
    if image_format == "qcow2":
        options = "encrypt.format=luks,encrypt.key-secret=k,encrypt.iter-time=10"
    key = ("--object", f"secret,id=k,data={PASSPHRASE}", "-o", options)
    path = marked.image("root", image_format.replace("raw", "luks"), *key)
    marked.define(disk(path, "vda", image_format, secret), start=True)
    marked.write(1)
    if not running:
        marked.domain.destroy()

    marked.snapshot("s1")
    power_cycle(marked)
    marked.write(ord("x"))
    assert "0" in marked.sh("sh", "-c", f"grep -c {'x' * 64} {marked.path()}; true").split()
    assert marked.domain.blockInfo("vda")[0] == 4 * 1024**2
    marked.snapshot("s1", "reverted")
    marked.write(3)
    if not running:
        marked.domain.destroy()
        assert "it is encrypted; run kvm_snapshot again while the VM runs" in marked.snapshot("s1", "absent")
        marked.domain.create()
    marked.snapshot("s1", "absent")

    power_cycle(marked)
    assert (marked.files(), marked.read()) == (["root"], 3)


@pytest.mark.usefixtures("fake_cpu_time")
def test_overlay_has_the_size_of_a_raw_disk_that_the_guest_has_encrypted(marked):
    key = ("--object", f"secret,id=k,data={PASSPHRASE}", "-o", "key-secret=k,iter-time=10")
    marked.define(disk(marked.image("root", "luks", *key), "vda", "raw"))
    size = marked.domain.blockInfo("vda")[2]
    marked.snapshot("s1")
    assert marked.domain.blockInfo("vda")[0] == size


@pytest.mark.parametrize(("suffix", "name"), [("", "before upgrade, phase 1"), ("", "template"), (", b", "s1")])
def test_names_do_not_become_file_names(marked, suffix, name):
    vm = marked.other(suffix)
    vm.define(disk(vm.image("a, b")))
    vm.snapshot(name)
    vm.write(1)
    vm.snapshot(name, "absent")
    assert (vm.files(), vm.read()) == (["a, b"], 1)


@pytest.mark.parametrize("later", [False, True], ids=["alone", "after another snapshot"])
def test_snapshot_that_a_backup_script_has_overwritten_is_refused(marked, later):
    marked.define(disk(marked.image("root")), start=True)
    marked.write(1)
    marked.snapshot("s1")
    marked.write(2)
    marked.virsh("snapshot-create-as", "--no-metadata", "--disk-only", "--diskspec", f"vda,file={marked.directory}/b")
    marked.virsh("blockcommit", "vda", "--active", "--pivot")
    marked.sh("rm", f"{marked.directory}/b")
    if later:
        marked.snapshot("s2")
        marked.snapshot("s2", "absent")

    refused = marked.run("kvm_snapshot", vm=marked.name, name="s1", state="reverted")

    assert "the content of snapshot 's1' is lost" in refused.get("msg", "")
    marked.snapshot("s1", "absent", children=True)
    assert (marked.files(), marked.read()) == (["root"], 2)


@pytest.mark.parametrize("options", [{}, {"memory": True}, {"external": False}], ids=str)
def test_revert_without_its_iso(marked, options):
    iso = marked.image("iso", "raw")
    drive = f"<disk type='file' device='cdrom'><source file='{iso}'/><target dev='hdc'/></disk>"
    marked.define(disk(marked.image("root")), drive, start=True)
    marked.write(1)
    marked.snapshot("s1", **options)
    marked.write(2)
    marked.virsh("change-media", "hdc", "--eject", "--live", "--config", "--force")
    marked.sh("rm", iso)

    assert f"{iso} of the snapshot no longer exists" in marked.snapshot("s1", "reverted")
    assert (marked.domain.isActive(), marked.read()) == (1, 1)
    marked.ensure(description="accepts other tasks")


def test_vm_that_does_not_start_after_a_revert_accepts_other_tasks(marked):
    network = f"<network><name>{marked.name}</name></network>"
    created = marked.lab.libvirt(marked.host).networkCreateXML(network)
    nic = f"<interface type='network'><source network='{marked.name}'/></interface>"
    marked.define(disk(marked.image("root")), nic)
    marked.snapshot("s1")
    marked.ensure(nics=[], state="running")
    created.destroy()

    result = marked.modules(marked.host, "kvm_snapshot", vm=marked.name, name="s1", state="reverted")

    assert "has the disks of snapshot 's1', but did not start" in result["msg"]
    marked.ensure(nics=[], state="running")
    assert len(marked.files()) == 2


def test_description_applies_again_after_a_revert(marked):
    disks = [{"name": "root", "size": "4MiB"}, {"name": "data", "size": "4MiB"}]
    marked.ensure(**BARE, pool=marked.pool, disks=disks[:1])
    marked.snapshot("s1")
    marked.ensure(disks=disks)
    marked.write(1, "vdb")
    marked.snapshot("s2")
    marked.snapshot("s1", "reverted")

    marked.ensure_idempotent(disks=disks)

    assert marked.read("vdb") == 0
    marked.snapshot("s2", "reverted")
    assert marked.read("vdb") == 1


def test_empty_disk_with_an_internal_snapshot_grows(marked):
    marked.ensure(**BARE, pool=marked.pool, disks=[{"name": "root", "size": "4MiB"}])
    marked.snapshot("s1", external=False)
    marked.ensure_idempotent(disks=[{"name": "root", "size": "8MiB"}])
    assert marked.domain.blockInfo("vda")[0] == 8 * 1024**2


def test_internal_snapshot_is_deleted_before_one_with_a_pending_detach(marked):
    marked.define(disk(marked.image("root")), disk(marked.image("data"), "vdb"), start=True)
    marked.snapshot("s1", external=False)
    marked.virsh("detach-disk", "vdb", "--config")
    marked.snapshot("s2", external=False)
    marked.snapshot("s1", "absent")
    assert marked.domain.snapshotListNames() == ["s2"]
    assert " s1 " not in marked.sh("qemu-img", "snapshot", "-l", "-U", marked.path("vdb"))


def test_internal_snapshot_of_another_medium_is_deleted_after_a_shutdown(marked):
    marked.define(disk(marked.image("root")), "<disk device='cdrom'><target dev='hdc'/></disk>", start=True)
    marked.snapshot("s1", external=False)
    marked.virsh("change-media", "hdc", marked.image("iso", "raw"), "--live")
    assert "shut down the VM first" in marked.run("kvm_snapshot", vm=marked.name, name="s1", state="absent")["msg"]
    marked.domain.destroy()
    marked.snapshot("s1", "absent")


@pytest.mark.debian12
def test_internal_snapshot_with_a_space_in_its_name_is_deleted(marked):
    marked.define(disk(marked.image("root")))
    marked.domain.snapshotCreateXML("<domainsnapshot><name>before update</name></domainsnapshot>")
    marked.domain.create()
    if marked.domain.connect().getLibVersion() >= 10_009_000:
        refused = marked.run("kvm_snapshot", vm=marked.name, name="before update", state="absent")
        assert "shut down the VM first" in refused["msg"]
        marked.domain.destroy()
    marked.snapshot("before update", "absent")
    assert marked.domain.snapshotListNames() == []


@pytest.mark.parametrize("spelling", ["volume", "link"])
def test_any_spelling_grows_while_the_vm_runs(marked, spelling):
    marked.image("root")
    marked.define(disk(spelled(marked, "root", spelling)), start=True)
    marked.ensure_idempotent(disks=[{"name": "vda", "size": "8MiB"}])
    assert marked.domain.blockInfo("vda")[0] == 8 * 1024**2


@pytest.mark.quick
def test_snapshot_of_a_stopped_vm_follows_a_killed_one(marked):
    marked.define(disk(marked.image("root")))
    marked.modules.kill_after_call(marked.host, "kvm_snapshot", "virConnect.defineXML", vm=marked.name, name="s1")
    marked.write(1)
    marked.snapshot("s1")
    marked.write(2)
    marked.snapshot("s1", "reverted")
    assert (len(marked.files()), marked.read()) == (2, 1)


def test_merge_waits_until_a_vm_with_a_memory_snapshot_is_resumed(marked):
    marked.define(disk(marked.image("root")), start=True)
    marked.domain.suspend()
    marked.snapshot("s1", memory=True)
    assert "resume the VM first" in marked.run("kvm_snapshot", vm=marked.name, name="s2", memory=True)["msg"]
    assert "resume the VM first" in marked.run("kvm_vm", name=marked.name, state="saved")["msg"]
    assert "after it was resumed" in marked.snapshot("s1", "absent")
    marked.domain.resume()
    marked.snapshot("s1", "absent")
    assert marked.files() == ["root"]


@pytest.mark.quick
def test_merge_waits_while_another_vm_has_the_disk(marked):
    path, other = marked.image("root"), marked.other("b")
    marked.define(disk(path))
    marked.snapshot("s1")
    marked.write(1)
    other.define(disk(path))

    assert f"it is used by {other.name}" in marked.snapshot("s1", "absent")
    assert (other.read(), marked.read()) == (0, 1)

    other.domain.undefine()
    marked.snapshot("s1", "absent")
    assert (marked.files(), marked.read()) == (["root"], 1)
    other.define(disk(path))
    assert f"is also a disk of {other.name}" in marked.run("kvm_snapshot", vm=marked.name, name="s2")["msg"]


def test_merge_waits_while_a_stateless_vm_runs(marked):
    marked.define(disk(marked.image("root")))
    marked.snapshot("s1")
    marked.write(1)
    marked.ensure(stateless=True, state="running")

    assert "the VM is stateless" in marked.snapshot("s1", "absent")

    marked.domain.destroy()
    assert_success(marked.run("kvm_snapshot", vm=marked.name, name="s1", state="absent"))
    assert (marked.files(), marked.read()) == (["root"], 1)


@pytest.mark.parametrize("running", [False, True])
def test_stateless_vm_starts_after_a_merge_into_a_disk_of_the_type_volume(marked, running):
    marked.image("root")
    marked.define(disk((marked.pool, "root")), start=running)
    marked.snapshot("s1")
    marked.write(1)
    marked.ensure(stateless=True)
    marked.snapshot("s1", "absent")
    marked.ensure(state="stopped", force=True, timeout=1)
    assert marked.read() == 1
    marked.ensure(state="running")


@pytest.mark.quick
def test_interrupted_deletion_in_a_journal_of_format_2_is_completed(marked):
    """Its entries have no attribute `keep`, and the names of its files contain that of the snapshot."""
    base, memory = marked.image("root"), f"{marked.name}.s1.memory"
    marked.image(memory, "raw")
    marked.define(disk(marked.image(f"{marked.name}-vda.s1.qcow2", "qcow2", "-b", base, "-F", "qcow2")))
    marked.write(1)
    entries = "".join(f"<volume operation='snapshot' name='{marked.pool}/{name}'/>" for name in ("root", memory))
    marked.virsh("metadata", NAMESPACE, "--key", "kvmops", "--set", f"<vm><journal>{entries}</journal></vm>")

    marked.snapshot("s1", "absent")

    assert (marked.files(), marked.read()) == (["root"], 1)


@pytest.mark.parametrize("state", ["stopped", "running"])
@pytest.mark.parametrize("external", [True, False])
def test_revert_keeps_the_administration(marked, external, state):
    former = {"owner": "ann", "fleet": "staging", "tags": ["a"], "metadata": {"team": "old"}, "protected": True}
    marked.ensure(memory="32MiB", nics=[], pool=marked.pool, disks=[{"size": "1MiB"}], state=state, **former)
    marked.snapshot("s", external=external, memory=state == "running")
    present = {"owner": "bob", "fleet": "production", "tags": ["b"], "metadata": {"team": "new"}}
    marked.ensure(memory="64MiB", protected=False, apply="next_boot", **present)

    marked.snapshot("s", "reverted")

    facts = marked.ensure()["vm"]
    assert ({key: facts[key] for key in present}, facts["memory"]) == (present, "32MiB")
    assert (bool(facts.get("protected")), marked.live.xpath("string(//*[local-name()='owner'])")) == (False, "bob")


def test_revert_only_reports_the_images_that_it_has_deleted(marked):
    """While the VM runs, the plan cannot tell the lock of another program from that of the VM."""
    marked.define(disk(marked.image("root")), disk(marked.image("data"), "vdb"), start=True)
    marked.snapshot("s1")
    opened, other = (marked.path(target).rpartition("/")[2] for target in ("vda", "vdb"))
    reader = f"qemu-io -U -r -c 'sleep 600000' {marked.path()} >/dev/null 2>&1 </dev/null &"
    is_open = f"ls -l /proc/$!/fd | grep -qF {opened}"
    process = marked.sh("sh", "-c", f"{reader} until {is_open}; do sleep 0.1; done; echo $!").strip()
    try:
        result = marked.modules(marked.host, "kvm_snapshot", diff=True, vm=marked.name, name="s1", state="reverted")
    finally:
        marked.sh("sh", "-c", f"kill {process}; while ls /proc/{process}/fd/0; do sleep 0.1; done")

    assert (opened in marked.files(), other in marked.files()) == (True, False)
    assert plan(result)[1:] == [f"delete volume {marked.pool}/{other}"]
    assert opened not in str(result["diff"])
    assert f"kept {marked.pool}/{opened} unchanged: it is used by another program" in " ".join(result["warnings"])
    marked.snapshot("s1")
    assert opened not in marked.files()

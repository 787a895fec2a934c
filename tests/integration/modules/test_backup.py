# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create, verify, and prune backups. Each backup is compared with the disks of its VM."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from tests.integration.support.backups import saved
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import PASSPHRASE, disk, marked
from tests.integration.support.vms import plan

__all__ = ["marked", "saved"]

FIRST = "the target has no backup of it"


@pytest.mark.quick
@pytest.mark.debian12
def test_life_cycle(saved):
    saved.create()
    saved.write(1)
    first = saved.do()
    assert plan(first) == ["back up the definition", *(f"back up disk {d} (full: {FIRST})" for d in ("root", "data"))]
    saved.write(2)
    second = saved.do(keep={"last": 1})["vms"][0]["backup"]
    assert [(disk["mode"], disk["bytes_read"]) for disk in second["disks"]] == [
        ("incremental", 65536),
        ("incremental", 0),
    ]
    assert (saved.do(if_older_than="1h")["changed"], saved.leftovers(), len(saved.bitmaps())) == (False, [], 2)
    assert (
        saved.do(state="verified")["vms"][0]["verified"] == saved.ids() == [first["vms"][0]["last_good"], second["id"]]
    )
    assert "exists; set 'overwrite: true'" in saved.error(state="restored")

    saved.do(state="restored", backup=saved.ids()[0], overwrite=True, start=False)

    assert (saved.read(), sorted(entry["name"] for entry in saved.trash())) == (
        1,
        [f"{saved.name}-data.qcow2", f"{saved.name}-root.qcow2"],
    )


@pytest.mark.parametrize("state", ["paused", "stopped"])
@pytest.mark.parametrize("cluster", ["4k", "64k", "1M"])
def test_increments_have_all_kinds_of_writes(saved, state, cluster):
    """The size is no multiple of a cluster, and some changes are smaller than a cluster of the backup."""
    base, path = saved.image("base", "raw"), f"{saved.directory}/root.qcow2"
    saved.sh("qemu-io", "-f", "raw", "-c", "write -P 9 0 3M", base)
    saved.sh(
        "qemu-img", "create", "-fqcow2", "-b", base, "-Fraw", f"-ocluster_size={cluster}", path, str(8 * 2**20 + 1536)
    )
    saved.define(disk(path, more="").replace("<driver ", "<driver discard='unmap' "))
    saved.ensure(state=state)
    assert saved.reasons() == [FIRST]
    for commands in (
        ["write -P 1 4608 512", "write -P 2 5M 2M", "write -P 3 8M 1536"],
        ["write -z 64k 128k", "write -P 0 1M 1M", "write -z 2101248 4k"],
        ["discard 5M 1M", "write -z -u 8M 1536"],
        [],
    ):
        saved.io("length", *commands) if state == "stopped" else saved.io(*commands)
        assert saved.reasons() == [None]


@pytest.mark.debian12
def test_changes_are_recorded_across_starts_and_stops(saved):
    saved.create()
    saved.reasons()
    for mark, state in enumerate(["stopped", "paused", "saved", "running", "stopped"], 1):
        saved.io(f"write -P {mark} {mark * 64}k 64k") if not saved.domain.hasManagedSaveImage() else None
        saved.ensure(state=state, force=True, timeout=1)
        assert saved.reasons() == [None, None], state
    assert len(saved.bitmaps()) == 2


def crash(vm):
    vm.domain.destroy()
    vm.ensure(state="paused")
    vm.write(5)
    vm.kill_qemu()


def crash_and_start(vm):
    crash(vm)
    vm.ensure(state="paused")


def copy_other_disk(vm):
    """The file stays the same, and gets a complete bitmap of the same backup."""
    vm.domain.destroy()
    vm.sh("cp", vm.path("vdb"), vm.path())


def put_older_copy_back(vm):
    vm.domain.destroy()
    vm.sh("cp", vm.path(), f"{vm.directory}/old")
    vm.write(5)
    vm.back_up()
    vm.sh("cp", f"{vm.directory}/old", vm.path())


def revert(external):
    def change(vm):
        vm.domain.destroy()
        vm.snapshot("s", external=external)
        vm.write(5)
        vm.back_up()
        vm.snapshot("s", "reverted")

    return change


def stop_recording(vm):
    vm.domain.destroy()
    (name,) = (name for name in vm.bitmaps() if name.endswith("vda"))
    vm.sh("qemu-img", "bitmap", "--disable", vm.path(), name)
    vm.io("write -P 5 0 64k")


def rebase(vm):
    vm.domain.destroy()
    base = vm.image("base", "raw")
    vm.sh("qemu-io", "-f", "raw", "-c", "write -P 9 0 4M", base)
    vm.sh("qemu-img", "rebase", "-u", "-b", base, "-F", "raw", vm.path())


def write_to_backing_image(vm):
    rebase(vm)
    vm.back_up()
    vm.sh("qemu-io", "-f", "raw", "-c", "write -P 8 0 4M", f"{vm.directory}/base")


def remove_last_backup(vm):
    vm.write(5)
    vm.do(state="absent", backup=vm.back_up()["id"])


def damage_parent(vm):
    vm.write(5)
    vm.back_up()
    vm.flip(vm.image_in(vm.ids()[0]), -1)
    vm.error(state="verified")


DOUBTS = {
    "crash": (crash, "its record of changes is incomplete"),
    "crash and start": (crash_and_start, "its record of changes is incomplete"),
    "other disk": (copy_other_disk, "its record of changes is lost"),
    "older copy": (put_older_copy_back, "its record of changes is lost"),
    "external revert": (revert(True), "it has another image"),
    "internal revert": (revert(False), "its record of changes is lost"),
    "virsh snapshot": (lambda vm: vm.virsh("snapshot-create-as", "s", "--disk-only"), "it has another image"),
    "disabled bitmap": (stop_recording, "its record of changes is incomplete"),
    "rebase": (rebase, "its backing images have changed"),
    "backing image": (write_to_backing_image, "its backing images have changed"),
    "resize": (lambda vm: vm.virsh("blockresize", "vda", "8M"), "its size has changed"),
    "restore": (lambda vm: vm.do(state="restored", overwrite=True), "it has another image"),
    "removed backup": (remove_last_backup, "its record of changes is lost"),
    "damaged parent": (damage_parent, "the last backup is damaged"),
}


@pytest.mark.parametrize(("change", "reason"), DOUBTS.values(), ids=DOUBTS)
def test_doubt_causes_a_full_backup(saved, change, reason):
    saved.create()
    saved.write(1)
    saved.write(2, "vdb")
    saved.back_up()

    change(saved)

    assert saved.reasons()[0].startswith(reason)
    saved.io("write -P 7 1M 64k")
    assert saved.reasons() == [None, None]


def test_other_tools(saved):
    """Their checkpoints stay, and their writes and their snapshots do not end a chain."""
    saved.create()
    saved.virsh("checkpoint-create-as", "theirs")
    before = saved.virsh("checkpoint-dumpxml", "theirs")
    saved.reasons()
    saved.write(1)
    assert saved.reasons() == [None, None]
    assert (saved.virsh("checkpoint-dumpxml", "theirs"), saved.leftovers()) == (before, ["theirs"])
    saved.virsh("checkpoint-create-as", "later")
    assert saved.virsh("checkpoint-parent", "later").strip() == "theirs"
    saved.virsh("checkpoint-delete", "theirs", "--children", "--metadata")

    saved.virsh("snapshot-create-as", "s", "--disk-only", "--no-metadata", "--diskspec", "vdb,snapshot=no")
    saved.write(2)
    saved.virsh("blockcommit", "vda", "--active", "--pivot")
    assert saved.reasons() == [None, None]
    saved.do(state="absent", backup="all")
    assert (saved.bitmaps(), saved.sh("ls", "-A", saved.target)) == (["later", "later", "theirs", "theirs"], "")


def test_qemu_does_not_revert_behind_a_bitmap(saved):
    saved.create(state="stopped")
    saved.sh("qemu-img", "snapshot", "-c", "s", saved.path())
    saved.write(1)
    saved.back_up()
    saved.lab.exec(saved.host, "qemu-img", "snapshot", "-a", "s", saved.path(), check=False)
    assert (saved.read(), saved.reasons()) == (1, [None, None])


def test_two_targets(saved):
    saved.create()
    first, second = f"{saved.target}/one", f"{saved.target}/two"
    saved.sh("mkdir", first, second)
    for number, target in enumerate([first, second, second, first, second, first]):
        saved.io(f"write -P {number + 1} {number * 64}k 64k")
        assert saved.reasons(target=target) == [FIRST if number < 2 else None] * 2
    assert len(saved.bitmaps()) == 4


@pytest.mark.parametrize("state", ["paused", "stopped"])
def test_kinds_of_disks(saved, state):
    images = [saved.image("raw", "raw"), saved.image("old", "qcow2", "-ocompat=0.10"), saved.image("read-only")]
    shared, skipped = saved.image("shared", "raw"), saved.image("skipped")
    saved.sh("qemu-io", "-f", "raw", "-c", "write -P 1 1M 1M", images[0])
    saved.define(
        disk(images[0], "vda", "raw"),
        disk(images[1], "vdb"),
        disk(images[2], "vdc", more="<readonly/>"),
        disk(shared, "vdd", "raw", "<shareable/>"),
        disk(skipped, "vde"),
    )
    saved.ensure(state=state)
    result = saved.do(exclude_disks=["vde", "other"])
    assert "disk vdd is not backed up, because it is shared" in result["warnings"][0]
    assert result["vms"][0]["backup"]["excluded_disks"] == ["vdd", "vde"]
    assert [reason.split(",")[0] for reason in saved.reasons(exclude_disks=["vde"])] == [
        "it has the format raw",
        "its image has version 2 of qcow2",
        "it is read-only or transient",
    ]


@pytest.fixture
def secret(saved):
    xml = f"<secret><usage type='volume'><volume>/{saved.name}</volume></usage></secret>"
    created = saved.lab.libvirt(saved.host).secretDefineXML(xml)
    created.setValue(PASSPHRASE.encode())
    yield created
    created.undefine()


@pytest.mark.parametrize(("image_format", "state"), [("qcow2", "paused"), ("qcow2", "stopped"), ("raw", "stopped")])
@pytest.mark.usefixtures("fake_cpu_time")
def test_encrypted_disk(saved, secret, image_format, state):
    options = "key-secret=k,iter-time=10"
    if image_format == "qcow2":
        options = "encrypt.format=luks,encrypt.key-secret=k,encrypt.iter-time=10"
    path = saved.image(
        "root", image_format.replace("raw", "luks"), "--object", f"secret,id=k,data={PASSPHRASE}", "-o", options
    )
    encryption = f"<encryption format='luks'><secret type='passphrase' uuid='{secret.UUIDString()}'/></encryption>"
    saved.define(disk(path, "vda", image_format, encryption))
    saved.ensure(state=state)
    saved.write(1)
    saved.back_up()
    saved.write(ord("x"))

    assert saved.back_up()["disks"][0]["mode"] == ("full" if image_format == "raw" else "incremental")
    assert_success(saved.task(state="restored", overwrite=True, start=False))

    plain = saved.lab.exec(
        saved.host, "grep", "-rlE", f"x{{64}}|{PASSPHRASE}", saved.target, saved.directory, check=False
    )
    assert (saved.read(), plain) == (ord("x"), "")
    saved.write(2)
    saved.lab.libvirt(saved.host).secretDefineXML(secret.XMLDesc().replace("private='no'", "private='yes'"))
    assert "is private or has no value" in saved.error()


def test_each_flipped_byte_is_found(saved):
    saved.create(cloud_init={}, firmware="efi", memory="128MiB", tpm={}, disks=[{"size": "4MiB"}])
    for mark in (1, 2):
        saved.write(mark)
        last = saved.back_up()["id"]
    paths = saved.sh("find", saved.target, "-type", "f", "-mindepth", "3").split()
    names = {"SHA256SUMS", "manifest.json", "domain.xml", "vda.qcow2", "seed.iso", "uefi-variables", "tpm2-00.permall"}
    assert ({path.rpartition("/")[2] for path in paths}, len(paths)) == (names, 2 * len(names))
    saved.sh("sh", "-ec", f"for backup in {saved.target}/*/*/; do cd $backup; sha256sum -c SHA256SUMS; done")
    for path, offset in ((path, offset) for path in paths for offset in (0, 333, -1)):
        saved.flip(path, offset)
        assert path.split("/")[-2] in saved.error(state="verified", check=True)
        saved.flip(path, offset)
    assert not saved.do(state="verified")["changed"]

    image = saved.image_in(saved.ids()[0])
    saved.flip(image, -1)
    assert "has a wrong checksum; restore an earlier one" in saved.error(state="restored", new_name=f"{saved.name}-b")
    assert "vda.qcow2 has a wrong checksum" in saved.error(state="verified", backup=last)
    assert saved.history()["last_good"] is None
    saved.flip(image, -1)
    assert (saved.do(state="verified")["changed"], saved.history()["last_good"]) == (True, last)


def test_pruning_keeps_chains_and_the_last_good_backup(saved):
    saved.create()
    ids = [saved.back_up(max_increments=2)["id"] for _count in range(5)]
    assert "is needed by" in saved.error(state="absent", backup=ids[3])
    assert not saved.do(state="pruned", keep={"last": 3})["changed"]

    saved.flip(saved.image_in(ids[3]), -1)
    assert "no backup was removed, because the newest one is damaged" in saved.error(state="pruned", keep={"last": 1})
    assert (saved.do(state="pruned", keep={"last": 1})["changed"], saved.history()["last_good"]) == (False, ids[2])

    result = saved.do(keep={"last": 1}, mode="full")
    assert plan(result)[3:] == [f"remove backup {item} of VM {saved.domain.UUIDString()}" for item in reversed(ids)]
    assert saved.ids() == [result["vms"][0]["backup"]["id"]]


def test_missing_link(saved):
    saved.create()
    ids = [saved.back_up()["id"] for _count in range(3)]
    saved.sh("rm", "-r", f"{saved.history()['directory']}/{ids[1]}")
    problem = f"disk root needs backup {ids[1]}, but it is missing; the last good one is {ids[0]}."
    assert saved.error(state="restored", overwrite=True).endswith(problem)
    assert saved.reasons()[0].startswith("the last backup is damaged")


@pytest.mark.parametrize("state", ["running", "stopped"])
def test_full_target(saved, state):
    saved.create(state=state)
    first = saved.back_up()["id"]
    saved.io("write -P 1 0 4M")
    bitmaps, used = saved.bitmaps(), int(saved.sh("df", "-k", "--output=used", saved.target).split()[1])
    for free in (0, 100, 2000, 4300):
        saved.sh("mount", "-o", f"remount,size={used + free}k", saved.target)
        assert "No space left on device" in saved.error()
        assert (saved.leftovers(), saved.bitmaps(), saved.ids()) == ([], bitmaps, [first])
    saved.sh("mount", "-o", "remount,size=64M", saved.target)
    assert (saved.reasons(), saved.ensure()["vm"]["state"]) == ([None, None], state)


def test_target_that_vanishes(saved):
    saved.create(state="running")
    saved.io("write -P 1 0 512k")
    wait = saved.start_slow_backup()
    saved.sh("umount", "-l", saved.target)
    assert f"the target {saved.target} cannot be used" in wait()["msg"]
    assert (saved.leftovers(), saved.bitmaps(), saved.sh("ls", "-A", saved.target)) == ([], [], "")
    saved.sh("sh", "-c", f"touch /etc/fstab; echo 'server:/backups {saved.target} nfs nofail 0 0' >> /etc/fstab")
    try:
        assert "is not mounted" in saved.error()
    finally:
        saved.sh("sed", "-i", "$d", "/etc/fstab")
    assert "is not a directory on this host" in saved.error(target=f"{saved.target}/missing")


def test_backup_has_the_data_of_its_beginning(saved):
    saved.create()
    saved.io("write -P 1 0 512k")
    saved.write(1, "vdb")
    wait = saved.start_slow_backup()
    saved.write(2, "vdb")
    backup = assert_success(wait())["vms"][0]["backup"]["id"]
    assert (saved.read_image(saved.image_in(backup, "vdb")), saved.reasons()) == (1, [None, None])


def test_scratch_files_do_not_stop_the_guest(saved):
    saved.create(state="running")
    scratch = f"{saved.target}/scratch"
    saved.sh("sh", "-c", f"mkdir {scratch}; mount -t tmpfs -o size=20M t {scratch}")
    saved.io("write -P 1 0 1M")
    wait = saved.start_slow_backup(scratch=scratch)
    saved.sh("fallocate", "-l", "18500K", f"{scratch}/other")
    assert "its scratch directory was almost full" in wait()["msg"]
    assert "has no room for scratch files" in saved.error(scratch=scratch)
    assert (saved.domain.state()[0], saved.leftovers()) == (1, [])


def test_job_of_another_tool(saved):
    saved.create()
    server = "<server transport='unix' socket='/var/lib/libvirt/qemu/t-backup.sock'/>"
    saved.domain.backupBegin(f"<domainbackup mode='pull'>{server}</domainbackup>", None)
    assert "libvirt has another job for it" in saved.error()
    assert ("t-backup.sock" in saved.domain.backupGetXMLDesc(), any(saved.bitmaps())) == (True, False)


def test_one_vm_does_not_stop_the_others(saved):
    saved.create(graphics=[{"type": "vnc", "password": "pass0rd"}])
    result = saved.task(names=["missing", saved.name], target=saved.pool)
    assert (list(result["errors"]), [vm["name"] for vm in result["vms"]]) == (["missing"], [saved.name])
    assert not saved.lab.exec(saved.host, "grep", "-r", "pass0rd", saved.history(saved.pool)["directory"], check=False)
    assert json.dumps(saved.delete()).count("delete volume") == 2
    saved.do(target=saved.pool, state="absent", backup="all")


def test_target_of_a_mount_unit_or_a_pool_is_not_mounted(saved):
    saved.create(state="stopped")
    unit, place = "/etc/systemd/system/t-backup.mount", f"{saved.target}/my share"
    refusal = f"is not mounted; mount {place}"
    saved.sh("sh", "-c", f"mkdir '{place}'; printf '[Mount]\\nWhere = {place}\\r\\n' > {unit}")
    try:
        assert refusal in saved.error(target=place)
    finally:
        saved.sh("rm", unit)
    source = "<source><host name='h1'/><dir path='/none'/></source>"
    xml = f"<pool type='netfs'><name>{saved.name}-nfs</name>{source}<target><path>{place}</path></target></pool>"
    pool = saved.lab.libvirt(saved.host).storagePoolDefineXML(xml)
    try:
        assert refusal in saved.error(target=place)
    finally:
        pool.undefine()
    saved.back_up(target=place)


def test_name_that_only_libvirt_allows(saved):
    saved.create(state="stopped")
    saved.write(1)
    odd, copy = replace(saved, name=f".{saved.name} "), saved.other("-copy")
    saved.domain.rename(odd.name)
    try:
        odd.back_up()
        assert "as new_name" in odd.error(state="restored", overwrite=True)
        odd.do(state="restored", new_name=copy.name)
    finally:
        odd.domain.rename(saved.name)
    assert copy.read() == 1


def test_missing_library_is_found_in_check_mode(saved):
    saved.create(state="stopped")
    path = "/usr/lib/python3/dist-packages/nbd.py"
    saved.sh("mv", path, f"{path}.away")
    try:
        assert "install the package python3-libnbd" in saved.error(check=True)
    finally:
        saved.sh("mv", f"{path}.away", path)

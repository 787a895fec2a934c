# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option clone_of of kvm_vm and kvm_fleet."""

from __future__ import annotations

import json

import pytest

from tests.integration.support.disks import state_digests
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import agent_command, run_in_guest
from tests.integration.support.marks import PASSPHRASE, disk, marked, memory_pool
from tests.integration.support.vms import Vm, plan

__all__ = ["marked"]

DISKS = [{"name": "root", "size": "4MiB"}, {"name": "data", "size": "4MiB", "format": "raw"}]
SMALL = {"memory": "32MiB", "nics": [], "disks": DISKS}
# Each record goes to the root disk, and then to the second disk. Only the page cache has the latest ones.
WRITER = "i=0; while :; do i=$((i+1)); echo $i >> /root/records; echo $i >> /mnt/records; usleep 20000; done"


def source_with_marks(vm, **options):
    vm.ensure(**{**SMALL, "pool": vm.pool, "state": "paused", **options})
    vm.write(1, "vda")
    vm.write(2, "vdb")


def marks(vm):
    return [vm.read("vda"), vm.read("vdb")]


def warnings(result):
    return " ".join(result.get("warnings", ()))


@pytest.mark.quick
def test_clone_and_rename(marked):
    source_with_marks(marked)
    clone, renamed = marked.other("-copy"), marked.other("-renamed")
    clone.ensure_idempotent(clone_of=marked.name)
    renamed.ensure_idempotent(renamed_from=clone.name)
    assert marks(renamed) == [1, 2]


def test_check_mode_refuses_a_source_that_runs_stateless(vm):
    vm.ensure(template=TEMPLATE, nics=[], stateless=True, state="paused")
    result = vm.modules(vm.host, "kvm_vm", check=True, name=f"{vm.name}2", clone_of=vm.name)
    assert "runs with a transient disk" in result["msg"]


@pytest.mark.parametrize("mode", ["full", "linked"])
@pytest.mark.parametrize("state", ["paused", "stopped"])
def test_clone_is_independent(marked, mode, state):
    source_with_marks(marked)
    marked.ensure(state=state, force=True)
    clone = marked.other("-copy")
    with memory_pool(marked.lab, marked.host, f"{marked.name}-copy-pool") as directory:
        options = {"clone_of": marked.name, "clone": mode, "pool": f"{marked.name}-copy-pool", "state": "paused"}
        clone.ensure_idempotent(**options, disks=[{"name": "root"}, {"name": "data", "size": "8MiB"}])
        assert [clone.path(target).rpartition("/")[0] for target in ("vda", "vdb")] == [directory] * 2
        assert (marks(clone), clone.domain.blockInfo("vdb")[0]) == ([1, 2], 8 << 20)
        assert marked.domain.snapshotListNames() == ([f"clone-{clone.name}"] if mode == "linked" else [])
        marked.write(3)
        clone.write(4, "vdb")
        assert (marks(marked), marks(clone)) == ([3, 2], [1, 4])
        marked.delete()
        assert not clone.ensure(**options)["changed"]
        assert marks(clone) == [1, 4]
        assert bool(marked.files()) == (mode == "linked")


def test_base_of_linked_clones_does_not_change(marked):
    source_with_marks(marked)
    base, clones = marked.path(), [marked.other(f"-{number}") for number in (1, 2, 3)]
    defaults = {"clone_of": marked.name, "clone": "linked"}
    assert_success(marked.run("kvm_fleet", vms=[{"name": vm.name} for vm in clones], defaults=defaults))
    (snapshot,) = marked.domain.snapshotListNames()
    before = marked.digest(base)
    marked.write(3)
    assert "is used by" in marked.run("kvm_volume", pool=marked.pool, name=base.split("/")[-1], state="absent")["msg"]
    marked.snapshot(snapshot, "absent")
    assert (marked.digest(base), [marks(vm) for vm in clones]) == (before, [[1, 2]] * 3)
    for vm in clones:
        vm.delete()
    marked.snapshot(snapshot, "absent")
    assert (marked.path(), marks(marked), len(marked.files())) == (base, [3, 2], 2)


def test_clone_has_its_own_identity(marked):
    inherited = {"project": "shop", "tags": ["web"], "firmware": "efi", "tpm": {}, "memory": "128MiB"}
    own = {"owner": "alice", "fleet": "shop", "protected": True, "autostart": True}
    nics = [{"network": "default", "ip": ["192.168.101.5/24"], "target": "tclone0"}]
    source_with_marks(marked, **inherited, **own, nics=nics, metadata={"vm_pool": "desk", "note": "kept"})
    variables = marked.live.findtext("os/nvram")
    marked.sh("sh", "-c", f"printf MARK | dd of={variables} bs=1 seek=60000 conv=notrunc status=none")
    clone = marked.other("-copy")
    result = clone.ensure(clone_of=marked.name, state="paused")
    facts, source = result["vm"], marked.ensure()["vm"]
    assert "its TPM is empty" in warnings(result)
    assert [facts[name] for name in own] == [None, None, False, False]
    assert (facts["project"], facts["tags"], facts["metadata"]) == ("shop", ["web"], {"note": "kept"})
    assert facts["uuid"] != source["uuid"]
    assert facts["nics"][0]["mac"] != source["nics"][0]["mac"]
    assert "192.168.101.5" not in clone.xml
    assert clone.live.findtext("os/nvram") != variables
    assert clone.digest(clone.live.findtext("os/nvram")) == marked.digest(variables)
    assert state_digests(clone) != state_digests(marked)
    seed = clone.sh("xorriso", "-indev", clone.path("vdz"), "-osirrox", "on", "-concat", "append", "-", "/meta-data")
    assert json.loads(seed) == {"instance-id": facts["uuid"], "local-hostname": clone.name.replace("_", "-")}


def test_clone_of_a_foreign_vm(marked):
    golden = marked.image("golden.qcow2")
    marked.sh("qemu-io", "-c", "write -P 7 0 64k", golden)
    marked.image("top.qcow2", "qcow2", "-b", golden, "-F", "qcow2")
    forged, shared = marked.image("forged", "qcow2", "-b", golden, "-F", "qcow2"), marked.image("shared", "raw")
    devices = [
        disk((marked.pool, "top.qcow2")),
        disk(forged, "vdb", "raw"),
        disk(shared, "vdc", "raw", "<readonly/>"),
        "<interface type='network'><source network='default'/><target dev='tclone1'/></interface>",
        "<graphics type='vnc' port='5977' autoport='no'/>",
        f"<serial type='file'><source path='/var/log/libvirt/qemu/{marked.name}.serial'/></serial>",
        "<shmem name='t-clone'><model type='ivshmem-plain'/><size unit='M'>1</size></shmem>",
    ]
    marked.define(*devices)
    for name, state in (("-stopped", "stopped"), ("-running", "paused")):
        marked.ensure(state=state)
        clone = marked.other(name)
        result = clone.ensure_idempotent(clone_of=marked.name, template=TEMPLATE, state="paused")
        assert "shared memory" in warnings(result)
        assert "its guest has the host name" in warnings(result)
        # The header that the guest has written to its raw disk is data.
        assert (marks(clone), clone.path("vdc")) == ([7, ord("Q")], shared)
        assert not clone.ensure(clone_of=marked.name, template=TEMPLATE).get("warnings")


def test_pending_disks(marked):
    source_with_marks(marked)
    marked.ensure(disks=[DISKS[0], {"name": "later", "size": "1MiB", "target": "vdc"}], apply="next_boot")
    for mode in ("full", "linked"):
        clone = marked.other(f"-{mode}")
        assert "disk vdb is not cloned" in warnings(clone.ensure(clone_of=marked.name, clone=mode))
        assert (clone.read("vda"), clone.read("vdc"), clone.disk("vdb")) == (1, 0, None)
        assert not clone.disk("vdc").xpath("backingStore/source")


@pytest.mark.usefixtures("fake_cpu_time")
def test_encrypted_disk(marked):
    secret = marked.lab.libvirt(marked.host).secretDefineXML("<secret/>")
    secret.setValue(PASSPHRASE.encode())
    try:
        disks = [{"size": "1MiB", "encryption": {"secret": secret.UUIDString()}}]
        marked.ensure(**{**SMALL, "disks": disks}, pool=marked.pool)
        assert "is encrypted, so only its running VM" in marked.other("-full").expect_error(clone_of=marked.name)
        marked.ensure(state="paused")
        marked.write(5)
        for mode in ("full", "linked"):
            clone = marked.other(f"-{mode}")
            clone.ensure(clone_of=marked.name, clone=mode, state="paused")
            assert clone.read() == 5
            assert "encrypted: yes" in clone.sh("qemu-img", "info", "-U", clone.path())
    finally:
        secret.undefine()


def test_refusals_change_nothing(marked):
    source_with_marks(marked)
    clone, before = marked.other("-copy"), marked.lab.dump(marked.host)
    cases = {
        "does not exist on": {"clone_of": "t-missing"},
        "is the name of the VM itself": {"clone_of": clone.name},
        "cannot be used": {"clone_of": "a/b"},
        "is smaller than the disk of the source": {"disks": [{"name": "root", "size": "1MiB"}]},
        "must be a qcow2 file": {"clone": "linked", "disks": [{"name": "root", "format": "raw"}]},
        "Pool 't-missing' does not exist": {"pool": "t-missing"},
    }
    for message, options in cases.items():
        assert message in clone.expect_error(**{"clone_of": marked.name, **options})
    vms = [{"name": marked.name, "state": "absent"}, {"name": clone.name, "clone_of": marked.name}]
    assert "is deleted by the same task" in marked.run("kvm_fleet", vms=vms)["msg"]
    with memory_pool(marked.lab, marked.host, f"{marked.name}-copy-pool", "1M"):
        assert "of free space" in clone.expect_error(clone_of=marked.name, pool=f"{marked.name}-copy-pool")
    assert marked.lab.dump(marked.host) == before


def test_source_in_the_same_list(marked):
    clone = marked.other("-copy")
    vms = [{"name": clone.name, "clone_of": marked.name}, {"name": marked.name, **SMALL, "pool": marked.pool}]
    assert "does not exist yet; run the task again" in warnings(assert_success(marked.run("kvm_fleet", vms=vms)))
    vms[1].update(state="paused", disks=[{"name": "root", "size": "8MiB"}, DISKS[1]])
    assert f"define VM (full clone of {marked.name})" in plan(marked.run("kvm_fleet", vms=vms))
    assert plan(marked.run("kvm_fleet", vms=vms)) == []


def test_running_guest_with_numbered_records(vm):
    disks = [{"name": "root"}, {"name": "data", "size": "16MiB", "format": "raw"}]
    vm.ensure(template=TEMPLATE, disks=disks)
    vm.lab.exec(vm.host, "mkfs.ext4", "-q", vm.config.xpath("string(devices/disk[target/@dev='vdb']/source/@file)"))
    address = vm.ensure(state="running", wait_for="ssh", timeout=600)["status"]["ip"]
    vm.ensure(state="running", wait_for="agent", timeout=600)
    run_in_guest(vm, "mkdir -p /mnt && mount /dev/vdb /mnt")
    agent_command(vm, "guest-exec", path="/bin/sh", arg=["-c", WRITER])
    identity = "hostname; cat /etc/dropbear/* /etc/ssh/*key 2>/dev/null | md5sum"
    for mode in ("full", "linked"):
        clone = Vm(vm.lab, vm.modules, vm.host, f"{vm.name}-{mode}")
        before = int(run_in_guest(vm, "sleep 1; tail -n 1 /mnt/records"))
        assert not clone.ensure(clone_of=vm.name, clone=mode).get("warnings")
        assert agent_command(vm, "guest-fsfreeze-status") == "thawed"
        assert clone.ensure(state="running", wait_for="ssh", timeout=600)["status"]["ip"] not in (address, None)
        clone.ensure(state="running", wait_for="agent", timeout=600)
        run_in_guest(clone, "mount /dev/vdb /mnt")
        first, second = (run_in_guest(clone, f"cat {path}/records").split("\n")[:-1] for path in ("/root", "/mnt"))
        assert first == [str(number + 1) for number in range(len(first))]
        assert second in (first, first[:-1])
        assert before <= len(second) < int(run_in_guest(vm, "tail -n 1 /mnt/records"))
        (name, keys), (other_name, other_keys) = (run_in_guest(guest, identity).splitlines() for guest in (clone, vm))
        assert (name, other_name) == (clone.name.replace("_", "-"), vm.name.replace("_", "-"))
        assert keys != other_keys
        run_in_guest(clone, f"ping -c 1 -W 20 {address}")
        clone.ensure(state="absent", remove_disks=True)

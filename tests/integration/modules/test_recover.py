# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records of VMs without high availability, and the module _recover. The VMs of h3 end as in a power failure."""

from __future__ import annotations

from dataclasses import replace

import pytest

from tests.integration.support.cleaning import remove_domain
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import RECORDS
from tests.integration.support.records import cleaned, forget_store, records
from tests.integration.support.vms import Vm, plan

PREFIX = "t-recover-"
POOL, PATH, LOCAL = f"{PREFIX}shared", "/srv/shared/t-recover", "/var/lib/libvirt/t-recover"
ROOT = {"name": "root", "size": "4MiB", "cache": "none"}
GUEST = {"memory": "32MiB", "nics": [], "pool": POOL, "disks": [ROOT], "state": "running"}
NVRAM = "/var/lib/libvirt/qemu/nvram"


def set_up(run_module, host, name=None, check=False):
    pools = [{"name": POOL, "target": PATH}, {"name": f"{PREFIX}local", "target": LOCAL}]
    option = {"host": name or host, "pools": [f"{PREFIX}local", POOL]}
    return assert_success(run_module(host, "kvm_pool", check=check, pools=pools, _records=option))


@pytest.fixture
def vm(lab, run_module):
    with cleaned(lab, PREFIX, PATH, LOCAL):
        for host in lab.hosts:
            assert plan(set_up(run_module, host, check=True)) == plan(set_up(run_module, host))
        yield Vm(lab, run_module, "h3", f"{PREFIX}a")


def recover(vm, uuid, host="h1", former="h3", check=False, state="defined", timeout=30):
    vms = [{"name": vm.name, "uuid": uuid, "host": former, "state": state}]
    return vm.modules(host, "_recover", check=check, vms=vms, timeout=timeout)


def fail_host(vm):
    vm.domain.destroy()
    return vm.domain.UUIDString()


def start_error(vm):
    return vm.lab.exec(vm.host, "sh", "-c", f"virsh -q start {vm.name} 2>&1 >/dev/null", check=False)


def test_records_follow_the_vm(vm, lab, run_module):
    def record():
        return records(lab, PATH, vm.host).get(vm.name)

    assert not set_up(run_module, "h3")["changed"]
    vm.ensure(**GUEST, autostart=True)
    assert [record()[key] for key in ("format", "host", "running", "autostart")] == [2, "h3", True, True]
    vm.ensure(description="changed")
    assert_success(run_module("h3", "kvm_snapshot", vm=vm.name, name="one"))
    assert ("changed" in record()["xml"], len(record()["snapshots"])) == (True, 1)

    assert_success(run_module("h3", "kvm_migrate", name=vm.name, destination="h2", encryption="none"))
    assert (record()["host"], record()["running"], len(record()["snapshots"])) == ("h2", True, 1)
    vm = replace(vm, host="h2")
    assert_success(run_module("h2", "kvm_snapshot", vm=vm.name, name="one", state="absent"))
    vm.ensure(state="stopped", force=True, timeout=1)
    assert (record()["running"], record()["snapshots"]) == (False, [])

    set_up(run_module, "h2", "renamed")
    assert record()["host"] == "renamed"
    vm.ensure(state="absent", remove_disks=True)
    assert (record(), vm.volumes()) == (None, [])
    assert_success(run_module("h2", "kvm_trash", names=[vm.name], state="restored"))
    assert record()["host"] == "renamed"
    assert_success(
        run_module("h2", "kvm_migrate", name=vm.name, move_disks=[{"disk": "root", "pool": f"{PREFIX}local"}])
    )
    assert record() is None


def test_vm_keeps_its_identity_and_firmware_state(vm, lab, run_module):
    secret = {"graphics": [{"type": "vnc", "password": "hidden42"}]}
    vm.ensure(**{**GUEST, "memory": "128MiB"}, firmware="efi", tpm={}, autostart=True, **secret)
    vm.domain.suspend()
    assert_success(run_module("h3", "kvm_snapshot", vm=vm.name, name="one"))
    checksums = (
        "sh",
        "-c",
        f"cat {NVRAM}/{vm.name}_VARS* /var/lib/libvirt/swtpm/{vm.domain.UUIDString()}/*/*.permall | md5sum",
    )
    assert "may still run" in recover(vm, vm.domain.UUIDString(), timeout=1)["msg"]
    vm.ensure(state="stopped", force=True, timeout=1)
    uuid, xml, state = vm.domain.UUIDString(), vm.xml, lab.exec("h3", *checksums)
    moved = replace(vm, host="h1")

    assert "run the playbook recover" in moved.expect_error(**GUEST)
    predicted, result = recover(vm, uuid, check=True), recover(vm, uuid)

    assert plan(predicted) == plan(result) == ["define from the record of h3, with 1 snapshot"]
    assert "hidden42" not in str(result)
    assert (moved.xml, moved.domain.snapshotListNames(), moved.domain.autostart()) == (xml, ["one"], 1)
    assert lab.exec("h1", *checksums) == state
    assert not assert_success(recover(vm, uuid))["changed"]
    assert not assert_success(recover(vm, uuid, "h2"))["changed"]
    assert "was recovered on another host" in start_error(vm)
    assert "was recovered on another host" in vm.expect_error(state="absent", remove_disks=True)
    assert assert_success(run_module("h3", "_recover"))["changed"]
    assert vm.name not in lab.names("h3")["domains"]
    assert [path for path in lab.files("h3", NVRAM) if vm.name in path] == []
    moved.ensure(state="running")
    assert_success(run_module("h1", "kvm_migrate", name=vm.name, destination="h3", encryption="none"))


@pytest.mark.quick
def test_record_protects_the_disks_until_it_is_discarded(vm, lab, run_module):
    vm.ensure(**GUEST)
    uuid, (volume,) = fail_host(vm), [name.partition("/")[2] for name in vm.volumes()]
    delete = {"name": volume, "pool": POOL, "state": "absent", "other_hosts": {}}
    assert f"{vm.name} on h3" in run_module("h1", "kvm_volume", **delete)["msg"]
    other = Vm(lab, run_module, "h1", f"{PREFIX}b")
    error = other.expect_error(**{**GUEST, "disks": [{"name": "root", "pool": POOL, "volume": volume}]})
    assert ("playbook recover" in error, "shareable" in error) == (True, False)

    assert_success(recover(vm, uuid, state="discarded"))

    assert "was recovered on another host" in start_error(vm)
    assert assert_success(run_module("h1", "kvm_volume", **delete))["changed"]


@pytest.mark.parametrize(("destination", "has_run"), [("h1", False), ("h2", False), ("h2", True)])
def test_vm_is_recovered_after_a_migration_with_virsh(vm, lab, run_module, destination, has_run):
    """`has_run` is whether a task on the old host has noticed the migration."""
    old = replace(vm, host="h1")
    old.ensure(**GUEST)
    lab.exec("h1", "virsh", "migrate", vm.name, "qemu+ssh://h3/system", "--live", "--persistent", "--undefinesource")
    uuid = fail_host(vm)
    if has_run:
        assert_success(run_module("h1", "_recover"))

    found = assert_success(run_module("h1", "_host_state", records_of="h3"))["state"]["records_of"]["vms"]
    assert [(entry["name"], entry["host"]) for entry in found] == [(vm.name, "h3")]
    assert "kvm_recover_host=h3" in old.expect_error(**GUEST)
    assert plan(recover(vm, uuid, destination)) == ["define from the record of h3", "start"]

    assert_success(run_module("h1", "_recover"))
    assert records(lab, PATH)[vm.name]["host"] == destination
    assert "was recovered on another host" in start_error(vm)
    replace(vm, host=destination).ensure(state="absent", remove_disks=True, force=True, timeout=1)
    assert records(lab, PATH) == {}


def test_deleted_vm_has_no_record_after_a_failed_migration(vm, lab):
    vm.ensure(**GUEST)
    error = f"virsh migrate {vm.name} qemu+ssh://h1/system tcp://h1:1 --listen-address 127.0.0.1 --live 2>&1"
    assert "error" in lab.exec("h3", "sh", "-c", error, check=False)
    assert lab.exec("h1", "cat", f"{PATH}/{RECORDS}/{vm.domain.UUIDString()}.moved").strip() == "h1"
    vm.ensure(state="absent", remove_disks=True, force=True, timeout=1)
    assert records(lab, PATH) == {}


def test_local_seed_is_recovered_from_the_record(vm):
    options = {**GUEST, "pool": f"{PREFIX}local", "disks": [{**ROOT, "pool": POOL}], "cloud_init": {"hostname": "a"}}
    vm.ensure(**options)
    assert assert_success(recover(vm, fail_host(vm)))["vms"] == [{"name": vm.name, "state": "running"}]
    assert not replace(vm, host="h1").ensure(**options)["changed"]


def test_outdated_record_is_refused(vm):
    vm.ensure(**GUEST)
    vm.lab.exec("h3", "virsh", "snapshot-create-as", vm.name, "later", "--disk-only")
    assert "its record may be outdated" in recover(vm, fail_host(vm))["msg"]
    assert vm.name not in vm.lab.names("h1")["domains"]


def test_stateless_vm_starts_despite_its_old_overlay(vm):
    vm.ensure(**GUEST, stateless=True)
    overlay = vm.live.xpath("string(devices/disk/source/@file)")
    uuid = fail_host(vm)
    vm.lab.exec("h1", "dd", f"of={overlay}", "status=none", stdin="left by the lost host")
    assert assert_success(recover(vm, uuid))["vms"] == [{"name": vm.name, "state": "running"}]


@pytest.mark.parametrize("call", ["defineXML", "snapshotCreateXML", "setAutostart", "create"])
def test_interrupted_run_is_completed(vm, call):
    vm.ensure(**GUEST, autostart=True)
    assert_success(vm.modules("h3", "kvm_snapshot", vm=vm.name, name="one"))
    uuid, moved = fail_host(vm), replace(vm, host="h1")
    vm.modules.kill_after_call("h1", "_recover", rf"\w+\.{call}", vms=[{"name": vm.name, "uuid": uuid, "host": "h3"}])
    assert_success(recover(vm, uuid))
    assert (moved.domain.isActive(), moved.domain.autostart(), moved.domain.snapshotListNames()) == (1, 1, ["one"])
    assert records(vm.lab, PATH)[vm.name]["host"] == "h1"


def test_only_a_new_installation_gets_its_vms_back(vm, lab, run_module):
    undefined = replace(vm, name=f"{PREFIX}b")
    undefined.ensure(**GUEST)
    remove_domain(undefined.domain)
    vm.ensure(**GUEST)
    assert list(records(lab, PATH, "h3")) == [vm.name]
    uuid = vm.domain.UUIDString()
    remove_domain(vm.domain)
    forget_store(lab, "h3")
    set_up(run_module, "h3")

    assert "run the playbook recover" in vm.expect_error(**GUEST)
    assert plan(recover(vm, uuid, "h3")) == ["define from the record of h3", "start"]
    assert not assert_success(recover(vm, uuid, "h3"))["changed"]


def test_vm_can_return_to_a_reinstalled_host(vm, lab, run_module):
    vm.ensure(**GUEST)
    assert_success(recover(vm, fail_host(vm)))
    remove_domain(vm.domain)
    forget_store(lab, "h3")
    set_up(run_module, "h3")
    assert_success(run_module("h1", "kvm_migrate", name=vm.name, destination="h3", encryption="none"))
    assert records(lab, PATH)[vm.name]["host"] == "h3"


def test_recorded_vm_does_not_start_without_the_records(vm):
    local = replace(vm, name=f"{PREFIX}b")
    local.ensure(**{**GUEST, "pool": f"{PREFIX}local", "state": "stopped"})
    vm.ensure(**{**GUEST, "state": "stopped"})
    vm.lab.exec("h3", "mv", f"{PATH}/{RECORDS}", f"{PATH}/away")
    assert "may have been recovered on another host" in start_error(vm)
    assert "may be outdated" in str(local.ensure(state="running")["warnings"])


def test_record_follows_a_rename_and_a_clone(vm, lab):
    uuid = vm.ensure(**GUEST, cloud_init={})["vm"]["uuid"]
    new, clone = (replace(vm, name=f"{PREFIX}{name}") for name in ("new", "clone"))
    clone.ensure(clone_of=vm.name, clone="linked")
    assert [len(record["snapshots"]) for _name, record in sorted(records(lab, PATH, "h3").items())] == [1, 0]
    replace(vm, host="h2", name=f"{PREFIX}taken").ensure(**{**GUEST, "state": "stopped"})
    assert "exists on h2" in replace(vm, name=f"{PREFIX}taken").expect_error(renamed_from=vm.name)
    new.ensure(renamed_from=vm.name, apply="restart", force=True, timeout=1)
    assert records(lab, PATH, "h3").keys() == {new.name, clone.name, f"{PREFIX}taken"}

    # The renamed VM has the names of its volumes.
    disks = replace(vm, host="h2").ensure(**GUEST, cloud_init={})["status"]["disks"]
    assert disks == {"root": f"{PATH}/{vm.name}-root-2.qcow2"}
    assert_success(recover(new, fail_host(new)))
    recovered = replace(new, host="h1")
    assert (recovered.domain.UUIDString(), recovered.domain.isActive(), recovered.domain.snapshotNum()) == (uuid, 1, 1)

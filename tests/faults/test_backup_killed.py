# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Killed backups, removals, and restores leave nothing. Older backups stay valid, and the next run succeeds."""

from __future__ import annotations

import random
import threading
import time
from dataclasses import replace

import pytest

from tests.faults.test_migration_faults import control
from tests.integration.support.backups import MARKERS, SavedVm, saved
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import marked
from tests.integration.support.vms import plan

__all__ = ["marked", "saved"]

LIBVIRT = (
    r"vir\w+\.(create|createXML|defineXML|setMetadata|destroy|delete|upload|backupBegin|abortJob|checkpointCreateXML)"
)
FILES = r"os\.(mkdir|rename|fsync|rmdir|truncate)"
STEPS = rf"{LIBVIRT}|{FILES}|subprocess\.Popen\.wait|libvirt_qemu\.qemuMonitorCommand"


def is_killed(vm, count, steps=STEPS, **options):
    """Run kvm_backup until a number of steps. Return False if it has fewer."""
    try:
        vm.modules.kill_after_call(vm.host, "kvm_backup", steps, count, **vm.options, **options)
    except AssertionError as error:
        if '"failed": true' in str(error):
            raise
        return False
    return True


def check_next_backup(vm, number):
    """Return the reasons of a backup after another write."""
    vm.io(f"write -P {number % 250 + 1} {number % 60 * 64}k 64k")
    reasons = vm.reasons(max_increments=200)
    assert (vm.leftovers(), len(vm.bitmaps())) == ([], 2)
    return reasons


@pytest.mark.parametrize("state", ["running", "stopped"])
def test_backup_at_each_step(saved, state):
    """The child process of the module cleans up, and the chain continues."""
    saved.create(state=state)
    saved.back_up()
    count = 1
    while is_killed(saved, count, max_increments=200):
        saved.wait_for_guard()
        assert (saved.leftovers(), len(saved.bitmaps())) == ([], 2), count
        assert check_next_backup(saved, count) == [None, None], count
        count += 1
    assert (count > 15, saved.do(state="verified")["changed"]) == (True, False)


@pytest.mark.parametrize(
    ("operation", "step"),
    [
        ("backup", "virDomain.checkpointCreateXML"),
        ("backup", "virDomain.backupBegin"),
        ("backup", r"os\.rename"),
        ("snapshot", "virDomain.checkpointCreateXML"),
        pytest.param("snapshot", "virDomain.backupBegin", marks=pytest.mark.quick),
        ("snapshot", r"os\.rename"),
    ],
)
def test_backup_with_its_child_process(saved, step, operation):
    saved.create(state="running")
    saved.back_up()
    saved.modules.kill_after_call(saved.host, "kvm_backup", f"{step}|with children", **saved.options)
    assert saved.leftovers()
    if operation == "snapshot":
        saved.snapshot("s")
    assert [bool(reason) for reason in check_next_backup(saved, 1)] == [operation == "snapshot"] * 2


def test_guest_is_thawed_at_once(saved):
    saved.ensure(template="t-tiny", pool=saved.pool, nics=[], state="running", wait_for="agent", timeout=900)
    saved.modules.kill_after_call(saved.host, "kvm_backup", "virDomain.backupBegin", **saved.options)
    saved.wait_for_guard()
    assert "thawed" in saved.virsh("qemu-agent-command", '{"execute": "guest-fsfreeze-status"}')
    assert saved.back_up()["consistency"] == "frozen"


def test_pruning_at_each_step(saved):
    saved.create(state="stopped")
    for mode in ("full", "incremental", "full", "incremental"):
        saved.back_up(mode=mode)
    kept, copy, count = saved.ids()[2:], f"{saved.directory}/copy", 1
    saved.sh("cp", "-a", saved.target, copy)
    options = {"state": "pruned", "keep": {"last": 1}}
    while is_killed(saved, count, rf"{FILES}|os\.unlink", **options):
        saved.do(state="verified")
        assert_success(saved.task(**options))
        assert (saved.ids(), saved.leftovers()) == (kept, [])
        saved.sh("cp", "-a", f"{copy}/.", saved.target)
        count += 1
    assert count > 12


@pytest.mark.parametrize("in_place", [False, True])
def test_restore_at_each_step(saved, in_place):
    saved.create(state="running", cloud_init={})
    saved.write(1)
    saved.write(1, "vdb")
    saved.back_up()
    vm = saved if in_place else saved.other("-copy")
    options, count = {"state": "restored", **({"overwrite": True} if in_place else {"new_name": vm.name})}, 1
    saved.write(2)
    saved.write(2, "vdb")
    while is_killed(saved, count, rf"{LIBVIRT}|os\.rename|subprocess\.Popen\.wait", **options):
        assert not in_place or saved.read() == saved.read("vdb")
        assert_success(saved.task(**options))
        assert (vm.read(), vm.read("vdb"), vm.domain.isActive(), vm.ensure()["changed"]) == (1, 1, in_place, False)
        assert len(saved.files()) == (3 if in_place else 6), count
        if in_place:
            saved.write(2)
            saved.write(2, "vdb")
        else:
            vm.ensure(state="absent", remove_disks=True, trash_days=0)
        count += 1
    assert count > 8


@pytest.fixture
def lasting(lab, run_module):
    """A VM whose pool and target survive a power failure. Its host is not the one that other tests have prepared."""
    name = "t-backup-lasting"
    vm = SavedVm(lab, run_module, "h3", name, name, f"/var/tmp/{name}", f"/var/tmp/{name}-target")
    remove_all(lab.libvirt(vm.host), name)
    vm.sh("sh", "-c", f"rm -rf {vm.directory} {vm.target}; mkdir {vm.target}")
    assert_success(run_module(vm.host, "kvm_pool", name=name, target=vm.directory))
    yield vm
    remove_all(lab.libvirt(vm.host), name)
    vm.sh("rm", "-r", vm.directory, vm.target)


def kill_libvirtd(vm):
    vm.sh("systemctl", "kill", "--signal=KILL", "--kill-whom=main", "libvirtd")
    vm.sh("sh", "-c", "systemctl reset-failed; systemctl restart libvirtd")


def cut_power(vm):
    control(vm.lab, "kill", vm.host)
    vm.modules.disconnect(vm.host)
    control(vm.lab, "start", vm.host)


FAULTS = {"module": (None, 10), "libvirtd": (kill_libvirtd, 10), "QEMU": (SavedVm.kill_qemu, 7), "host": (cut_power, 3)}
TASKS = {
    "backup": {"max_increments": 200},
    "prune": {"mode": "full", "keep": {"last": 1}},
    "restore": {"state": "restored", "overwrite": True},
}


def run_with_fault(vm, fault, seconds, options):
    if fault is None:
        vm.modules.kill(vm.host, "kvm_backup", seconds, **vm.options, **options)
        return
    timer = threading.Timer(seconds, fault, [vm])
    timer.start()
    try:
        assert "exception" not in vm.modules(vm.host, "kvm_backup", **vm.options, **options)
    except (AssertionError, ValueError):
        if fault is not cut_power:
            raise
    finally:
        timer.join()


@pytest.mark.parametrize("options", TASKS.values(), ids=TASKS)
@pytest.mark.parametrize(("fault", "times"), FAULTS.values(), ids=FAULTS)
def test_at_random_moments(lasting, fault, times, options):
    vm = lasting
    vm.create(state="running")
    vm.io("write -P 1 0 4M")
    vm.back_up()
    start = time.monotonic()
    assert_success(vm.task(**options))
    duration = time.monotonic() - start
    for number in range(times):
        vm.io(f"write -P {number + 2} 1M 3M")
        run_with_fault(vm, fault, random.uniform(0.01, duration), options)
        vm.sh("sh", "-c", f"for marker in {MARKERS}/*; do flock $marker true; done")
        if fault is kill_libvirtd:
            assert_success(vm.task(repair_libvirt=True, if_older_than="1h"))
            vm.lab.disconnect(vm.host)
        assert_success(vm.task(**options))
        vm.ensure(state="running")
        check_next_backup(vm, number)
        assert (vm.do(state="verified")["changed"], len(vm.files())) == (False, 2)


def test_libvirtd_is_killed_during_the_copy(saved):
    saved.create()
    saved.io("write -P 1 0 512k")
    wait = saved.start_slow_backup()
    kill_libvirtd(saved)
    assert wait()["failed"]
    saved.wait_for_guard()
    saved.lab.disconnect(saved.host)
    assert (all(saved.reasons()), saved.leftovers()) == (True, [])


@pytest.fixture
def slow(saved):
    """A directory on a file system of its own, whose writers hang while it is frozen with fsfreeze."""
    image, directory = f"{saved.target}/slow.img", f"{saved.target}/slow"
    saved.sh("sh", "-ec", f"mkfs.ext4 -q {image} 64M; mkdir {directory}; mount -o loop {image} {directory}")
    saved.sh("chmod", "755", directory)
    yield directory
    saved.sh("sh", "-c", f"fsfreeze --unfreeze {directory}; umount -l {directory}")


def check_recovery(vm, wait, qemu):
    """Backups report the state, and only repair it on request."""
    assert wait()["failed"]
    vm.sh("sh", "-c", f"for marker in {MARKERS}/*; do flock $marker true; done")
    vm.lab.disconnect(vm.host)
    daemon = vm.sh("cat", "/run/libvirt/qemu/driver.pid")
    assert "kvm_backup_repair_libvirt=true" in vm.run("kvm_backup", **vm.options, if_older_than="1h").get("msg", "")
    with vm.timer("yearly") as run:
        code, output = run()
    assert (code, "kvm_backup_repair_libvirt=true" in output) == (1, True), output
    repair = f"repair /run/libvirt/qemu/{vm.name}.xml, and restart libvirtd"
    assert plan(vm.task(check=True, repair_libvirt=True)) == [repair]
    assert vm.sh("cat", "/run/libvirt/qemu/driver.pid") == daemon

    assert plan(assert_success(vm.task(repair_libvirt=True)))[:2] == [repair, "back up the definition"]

    vm.lab.disconnect(vm.host)
    assert not vm.do(repair_libvirt=True, if_older_than="1h")["changed"]
    assert (vm.domain.state()[0], vm.leftovers(), vm.sh("cat", f"/run/libvirt/qemu/{vm.name}.pid")) == (1, [], qemu)
    check_next_backup(vm, 1)
    vm.snapshot("s")


def test_libvirtd_is_killed_while_it_begins_the_job(saved, slow):
    """libvirt hangs when it creates a scratch file. After the kill, it restores a job that no call ends."""
    saved.create(state="running")
    saved.back_up()
    qemu = saved.sh("cat", f"/run/libvirt/qemu/{saved.name}.pid")
    saved.sh("fsfreeze", "--freeze", slow)
    wait = saved.modules.start_async(saved.host, "kvm_backup", **saved.options, scratch=slow)
    has_begun = f"until grep -q \"async='backup'\" /run/libvirt/qemu/{saved.name}.xml; do sleep 0.1; done"
    saved.sh("timeout", "300", "sh", "-c", has_begun)
    saved.sh("sh", "-c", f"kill -9 $(cat /run/libvirt/qemu/driver.pid); fsfreeze --unfreeze {slow}")
    check_recovery(saved, wait, qemu)


def test_libvirtd_is_killed_before_it_stores_the_last_disk(saved):
    """A kill rarely hits this moment, so the test removes what libvirt would not have written."""
    saved.create(state="running")
    saved.io("write -P 1 0 512k")
    qemu, wait = saved.sh("cat", f"/run/libvirt/qemu/{saved.name}.pid"), saved.start_slow_backup()
    edit = f"sed -i \"/<disk name='vdb'/s/ state='running'//\" {saved.name}.xml"
    saved.sh("sh", "-ec", f"cd /run/libvirt/qemu; kill -STOP $(cat driver.pid); {edit}; kill -9 $(cat driver.pid)")
    check_recovery(saved, wait, qemu)
    assert f"Failed to load config for domain '{saved.name}'" in saved.sh("journalctl", "--unit=libvirtd")


def test_guest_is_thawed_while_libvirt_shows_it_as_stopped(saved, slow):
    """The module is stopped before it can thaw the guest. As above, the test makes the stored state incomplete."""
    saved.ensure(template="t-tiny", pool=saved.pool, nics=[], state="running", wait_for="agent", timeout=900)
    saved.sh("fsfreeze", "--freeze", slow)
    wait = saved.modules.start_async(saved.host, "kvm_backup", **saved.options, scratch=slow)
    script = f"""
        cd /run/libvirt/qemu
        until grep -q "async='backup'" {saved.name}.xml; do sleep 0.1; done
        module=$(lslocks -nu --output PID,PATH | awk '/{saved.domain.UUIDString()}$/ {{print $1}}')
        kill -STOP $module
        fsfreeze --unfreeze {slow}
        until grep -q "backup='yes'.* state='running'" {saved.name}.xml; do sleep 0.1; done
        kill -STOP $(cat driver.pid)
        sed -i "/backup='yes'/s/ state='running'//" {saved.name}.xml
        kill -9 $(cat driver.pid)
        kill -CONT $module
    """
    saved.sh("timeout", "300", "sh", "-ec", script)
    assert wait()["failed"]
    saved.lab.disconnect(saved.host)
    saved.wait_for_guard()
    assert "libvirt shows the VM as stopped although it runs" in saved.error()
    assert_success(saved.task(repair_libvirt=True, quiesce=False))
    saved.lab.disconnect(saved.host)
    assert "thawed" in saved.virsh("qemu-agent-command", '{"execute": "guest-fsfreeze-status"}')


def test_target_that_hangs(saved, slow):
    """The backup waits for its target. The guest and other tasks do not."""
    vm = replace(saved, target=slow)
    vm.create(state="running")
    vm.io("write -P 1 0 4M")
    wait = vm.start_slow_backup()
    vm.sh("fsfreeze", "--freeze", slow)
    vm.sh("timeout", "300", "sh", "-c", "until ps -eo stat,comm | grep -q '^D.* python'; do sleep 0.1; done")
    vm.io("write -P 2 0 4M")
    vm.snapshot("s")
    assert vm.monitor("query-jobs") == []
    vm.sh("fsfreeze", "--unfreeze", slow)
    assert "another task has aborted the backup" in wait()["msg"]
    assert (vm.leftovers(), all(vm.reasons())) == ([], True)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clones and renames that are killed after each call that changes something. The next run completes them."""

from __future__ import annotations

import time

import pytest

from tests.integration.support.fixtures import TEMPLATE
from tests.integration.support.guests import agent_command
from tests.integration.support.marks import marked
from tests.integration.support.vms import Vm, plan, vm

__all__ = ["marked", "vm"]

SMALL = {"memory": "32MiB", "nics": [], "disks": [{"name": "root", "size": "4MiB"}, {"name": "data", "size": "4MiB"}]}
CHANGES = r".*\.(create|createXML|defineXML|setMetadata|snapshotCreateXML|backupBegin|destroy|rename|delete|upload)"


def is_killed(vm, count, **options):
    """Run kvm_vm until a number of changes. Return False if it has fewer."""
    try:
        vm.modules.kill_after_call(vm.host, "kvm_vm", CHANGES, count, name=vm.name, **options)
    except AssertionError as error:
        if '"failed": true' in str(error):
            raise
        return False
    return True


@pytest.mark.parametrize("mode", ["full", "linked"])
def test_clone(marked, mode):
    marked.ensure(**SMALL, pool=marked.pool, state="paused")
    marked.write(1)
    clone, files = marked.other("-copy"), marked.files()
    options, count = {"clone_of": marked.name, "clone": mode}, 1
    while is_killed(clone, count, **options):
        clone.ensure(**options)
        marked.write(count + 1)
        assert (clone.read(), marked.read(), clone.ensure(**options)["changed"]) == (count, count + 1, False)
        clone.delete()
        if mode == "linked":
            marked.snapshot(f"clone-{clone.name}", "absent")
        assert (marked.files(), marked.domain.snapshotNum()) == (files, 0)
        count += 1
    assert count > 5


@pytest.mark.parametrize("state", ["present", "absent"])
def test_copy_that_still_runs(marked, state):
    """QEMU needs some seconds for the empty parts of a large disk. It is halted during check mode."""
    marked.ensure(**{**SMALL, "disks": [{"size": "1TiB", "overcommit": True}]}, pool=marked.pool, state="paused")
    marked.write(1)
    clone, files = marked.other("-copy"), marked.files()
    process = marked.sh("cat", f"/run/libvirt/qemu/{marked.name}.pid").strip()
    marked.modules.kill_after_call(
        marked.host, "kvm_vm", "virDomain.backupBegin", name=clone.name, clone_of=marked.name
    )
    marked.sh("kill", "-STOP", process)
    try:
        assert plan(clone.ensure(check=True, state="absent"))[0] == f"abort the copy of the disks of {marked.name}"
    finally:
        marked.sh("kill", "-CONT", process)
    clone.ensure(clone_of=marked.name, state=state)
    assert (marked.domain.jobInfo()[0], marked.read()) == (0, 1)
    assert clone.read() == 1 if state == "present" else marked.files() == files


def test_guest_is_thawed(vm):
    vm.ensure(template=TEMPLATE, nics=[], state="running", wait_for="agent", timeout=600)
    clone = Vm(vm.lab, vm.modules, vm.host, f"{vm.name}-copy")
    vm.modules.kill_after_call(vm.host, "kvm_vm", "virDomain.fsFreeze", name=clone.name, clone_of=vm.name)
    assert agent_command(vm, "guest-fsfreeze-status") == "frozen"
    deadline = time.monotonic() + 600
    while agent_command(vm, "guest-fsfreeze-status") == "frozen":
        assert time.monotonic() < deadline
        time.sleep(1)
    assert not clone.ensure(clone_of=vm.name).get("warnings")


def test_rename(marked):
    marked.ensure(**{**SMALL, "memory": "128MiB"}, pool=marked.pool, firmware="efi", autostart=True, state="paused")
    for mark in (1, 2):
        marked.write(mark)
        marked.snapshot(f"s{mark}")
    variables = marked.live.findtext("os/nvram")
    marked.sh("sh", "-c", f"printf MARK | dd of={variables} bs=1 seek=60000 conv=notrunc status=none")
    firmware, old, count = marked.digest(variables), marked, 1
    while True:
        new, options = marked.other(f"-{count}"), {"renamed_from": old.name, "apply": "restart", "force": True}
        if not is_killed(new, count, **options):
            break
        facts = new.ensure(**options)["vm"]
        assert (facts["name"], facts["state"], facts["autostart"]) == (new.name, "paused", True)
        assert (new.domain.snapshotNum(), new.domain.snapshotCurrent().getName()) == (2, "s2")
        assert new.sh("find", variables.rpartition("/")[0], "-name", f"{marked.name}*").split() == [
            new.live.findtext("os/nvram")
        ]
        assert (new.digest(new.live.findtext("os/nvram")), new.ensure(**options)["changed"]) == (firmware, False)
        old, count = new, count + 1
    assert count > 12
    new.snapshot("s1", "reverted")
    assert new.read() == 1

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A killed export, and one to a full or vanished destination, leave nothing that looks complete."""

from __future__ import annotations

import time
from itertools import count

import pytest

from tests.integration.support.backups import saved
from tests.integration.support.exports import FORMATS, exported
from tests.integration.support.marks import marked

__all__ = ["exported", "marked", "saved"]

STEPS = r"virDomain\.(backupBegin|abortJob)|os\.(rename|fsync)|subprocess\.Popen\.wait"


def is_killed(vm, number, steps=STEPS, **options):
    try:
        vm.modules.kill_after_call(vm.host, "kvm_export", steps, number, name=vm.name, dest=vm.target, **options)
    except AssertionError as error:
        if '"failed": true' in str(error):
            raise
        return False
    return True


@pytest.mark.parametrize(("state", "export_format"), [("running", "vmware"), ("stopped", "qcow2")])
def test_replacement_at_each_step(exported, state, export_format):
    """The child process of the module cleans up. The directory has the former export, or the new one."""
    exported.create(state=state)
    found, last = exported.export(format=export_format), 0
    for number in count(1):
        exported.io(f"write -P {number} 0 64k")
        if not is_killed(exported, number, format=export_format, overwrite=True):
            break
        exported.wait_for_guard()
        assert (exported.leftovers(), exported.listing()) == ([], [f"{exported.name}-{export_format}"]), number
        mark = exported.read_image(exported.images(found)[0])
        assert mark in (last, number)
        last = mark
    assert (number > 8, exported.read_image(exported.images(found)[0])) == (True, number)


def test_export_with_its_child_process(exported):
    exported.create(state="running")
    assert is_killed(exported, 1, "virDomain.backupBegin|with children")
    assert (exported.listing(), "job" in exported.leftovers()) == ([f".{exported.name}-qcow2.partial"], True)
    exported.compare_with(exported.images(exported.export()))
    assert exported.leftovers() == []


@pytest.mark.parametrize("export_format", FORMATS)
def test_full_destination_keeps_the_former_export(exported, export_format):
    exported.create(state="stopped")
    former = exported.export(format=export_format)
    exported.sh(
        "sh", "-c", 'head -c 4M /dev/urandom >"$0.raw"; qemu-img convert -n "$0.raw" -O qcow2 "$0"', exported.path()
    )
    used = int(exported.sh("df", "-k", "--output=used", exported.target).split()[1])
    options = {"name": exported.name, "dest": exported.target, "format": export_format, "overwrite": True}
    for free in (4, 2000, 4400 if export_format == "qcow2" else 7000):
        exported.sh("mount", "-o", f"remount,size={used + free}k", exported.target)
        assert "is mounted and has room" in exported.modules(exported.host, "kvm_export", **options)["msg"]
        assert (exported.leftovers(), exported.read_image(exported.images(former)[0])) == ([], 0)


@pytest.mark.parametrize("event", ["umount", "start", "write"])
def test_event_during_the_copy(exported, event):
    """A wrapper of qemu-img waits for the event."""
    exported.create(state="running" if event == "write" else "stopped")
    exported.write(1)
    wrapper, waiting = "/usr/local/bin/qemu-img", f"{exported.directory}/waiting"
    pause = f"touch {waiting}; while [ -e {waiting} ]; do sleep 0.1; done"
    script = f'case "$*" in convert*{exported.name}*vda.qcow2) {pause}; esac'
    exported.lab.exec(exported.host, "tee", wrapper, stdin=f'#!/bin/sh\n{script}\nexec /usr/bin/qemu-img "$@"\n')
    try:
        exported.sh("chmod", "+x", wrapper)
        wait = exported.modules.start_async(exported.host, "kvm_export", name=exported.name, dest=exported.target)
        deadline = time.monotonic() + 120
        while "waiting" not in exported.files():
            assert time.monotonic() < deadline
            time.sleep(0.1)
        exported.sh("umount", "-l", exported.target) if event == "umount" else exported.write(2)
    finally:
        exported.sh("rm", "-f", wrapper, waiting)
    result = wait()
    if event == "write":
        assert exported.read_image(exported.images(result["exports"][0])[0]) == 1
    else:
        assert ("is mounted" if event == "umount" else "changed during its export") in result["msg"]
        assert exported.listing() == []

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time and memory of backups in relation to nbdcopy and virtnbdbackup, and the time for which a guest is frozen."""

from __future__ import annotations

import json

import pytest

from tests.benchmarks.test_compare import CODE_DIR, code_archive, run
from tests.benchmarks.test_fleet import HERE
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import TEMPLATE, assert_success

VM, TARGET, MIB = "bench-backup", "/var/lib/libvirt/bench-backup", 2**20


@pytest.fixture
def host(lab, prepared_host):
    remove_all(lab.libvirt(prepared_host), VM)
    yield prepared_host
    remove_all(lab.libvirt(prepared_host), VM)
    lab.exec(prepared_host, "rm", "-rf", TARGET, CODE_DIR)


def test_full_backup_and_increment(lab, run_module, host, table):
    """The disk has 4 GiB of data, of which 64 MiB change. The fastest of three turns counts."""
    lab.exec(
        host, "sh", "-c", "apt-get -qq update; apt-get -qq install --no-install-recommends libnbd-bin virtnbdbackup"
    )
    options = {"name": VM, "memory": "32MiB", "nics": [], "disks": [{"size": "4GiB"}]}
    path = assert_success(run_module(host, "kvm_vm", **options))["status"]["disks"]["root"]
    lab.exec(host, "qemu-img", "bench", "-q", "-w", "-f", "qcow2", "-s", "1M", "-c", "4096", "--pattern", "90", path)
    assert_success(run_module(host, "kvm_vm", name=VM, state="paused"))
    run(lab, host, "mkdir", "-p", CODE_DIR)
    run(lab, host, "tar", "-xzf", "-", "-C", CODE_DIR, stdin=code_archive())
    command = ("env", f"PYTHONPATH={CODE_DIR}", "/usr/bin/python3", "-c", (HERE / "backup_work.py").read_text())
    params = {"vm": VM, "alias": "ua-root", "target": TARGET, "turns": 3}
    found = json.loads(run(lab, host, *command, stdin=json.dumps(params).encode()))
    full, increment, copy, other = (min(found[name]) for name in ("full", "increment", "nbdcopy", "virtnbdbackup"))
    read, memory = max(found["read"]) / (64 * MIB), found["memory"] / MIB
    table.add("nbdcopy of 4 GiB to qcow2, without checksums", copy)
    table.add("virtnbdbackup of the same disk", other)
    table.add(
        "full backup", full, f"{full / copy:.2f} x nbdcopy (target 1.2), {full / other:.2f} x virtnbdbackup (target 1)"
    )
    table.add(
        "increment of 64 MiB", increment, f"{increment / full:.2f} x (target 0.2), reads {read:.2f} x, {memory:.0f} MiB"
    )
    standard = min(found["qemu-nbd"])
    table.add(
        "full backup that qemu-nbd writes", standard, f"image_writer.py takes {full / standard:.2f} x (at most 0.8)"
    )
    targets = {"nbdcopy": full <= 1.2 * copy, "virtnbdbackup": full <= other, "increment": increment <= full / 5}
    targets.update(read=read <= 1.1, memory=memory < 200, writer=full <= 0.8 * standard)
    assert [name for name, is_met in targets.items() if not is_met] == []


def test_frozen_time(lab, run_module, host, table):
    assert_success(
        run_module(host, "kvm_vm", name=VM, template=TEMPLATE, nics=[], state="running", wait_for="agent", timeout=900)
    )
    lab.exec(host, "mkdir", "-p", TARGET)
    backups = [
        assert_success(run_module(host, "kvm_backup", names=[VM], target=TARGET))["vms"][0] for _turn in range(5)
    ]
    longest = max(backup["frozen_ms"] for backup in backups) / 1000
    table.add("longest freeze of a guest in five backups", longest, "target 1 s")
    assert 0 < longest < 1

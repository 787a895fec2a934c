# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Back up a running VM with the collection, nbdcopy, and virtnbdbackup, on a host.

Input: JSON with the VM, the alias of its disk, a directory, and the number of turns. Output: JSON with lists of
durations in seconds, the bytes that the increments have read, and the peak memory in bytes. Each time includes writing
the data to disk.
"""

from __future__ import annotations

import json
import os
import resource
import shutil
import subprocess
import sys
import time
from collections.abc import Sequence
from typing import Any, Callable
from unittest.mock import patch

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.disk_image import DiskImage
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.resource import converge_backups
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.spec import BackupSpec

SOCKET, MIB = "/var/lib/libvirt/qemu/bench.sock", 2**20


def run(command: Sequence[str]) -> tuple[int, str, str]:
    done = subprocess.run(command, check=False, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    return done.returncode, done.stdout, done.stderr


def call(*command: str) -> None:
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stdin=subprocess.DEVNULL)


def seconds(work: Callable[[], Any]) -> float:
    os.sync()
    start = time.monotonic()
    work()
    os.sync()
    return time.monotonic() - start


def back_up(vm: str, target: str, read: list[int]) -> None:
    with connect("qemu:///system", run) as host:
        (outcome,) = converge_backups(host, BackupSpec(target, names=[vm]), False, lambda _text: None)
    if outcome.error:
        raise outcome.error
    read.append(outcome.facts["backup"]["disks"][0]["bytes_read"])


def nbdcopy(vm: str, target: str) -> None:
    """Copy the export of the same kind of job to the same format."""
    with connect("qemu:///system") as host:
        domain, image = host.connection.lookupByName(vm), f"{target}/copy.qcow2"
        domain.backupBegin(
            f"<domainbackup mode='pull'><server transport='unix' socket='{SOCKET}'/></domainbackup>", None
        )
        call("qemu-img", "create", "-q", "-f", "qcow2", image, str(domain.blockInfo("vda")[0]))
        server = ["[", "qemu-nbd", "--cache=unsafe", "-f", "qcow2", image, "]"]
        call("nbdcopy", "--destination-is-zero", "--", f"nbd+unix:///vda?socket={SOCKET}", *server)
        domain.abortJob()


def main() -> None:
    params = json.load(sys.stdin)
    vm, target = params["vm"], params["target"]
    results: dict[str, Any] = {
        name: [] for name in ("full", "increment", "qemu-nbd", "nbdcopy", "virtnbdbackup", "read")
    }

    def empty() -> None:
        shutil.rmtree(target, ignore_errors=True)
        os.mkdir(target)

    for _turn in range(params["turns"]):
        empty()
        results["full"].append(seconds(lambda: back_up(vm, target, [])))
        results.setdefault("memory", sum(resource.getrusage(who).ru_maxrss for who in (0, -1)) * 1024)
        for offset in range(0, 4096 * MIB, 256 * MIB):
            write = f'qemu-io -d /machine/peripheral/{params["alias"]}/virtio-backend "write -P 7 {offset} 4M"'
            call("virsh", "qemu-monitor-command", vm, "--hmp", write)
        results["increment"].append(seconds(lambda: back_up(vm, target, results["read"])))
        empty()
        with patch.object(DiskImage, "write", DiskImage.write_with_qemu):
            results["qemu-nbd"].append(seconds(lambda: back_up(vm, target, [])))
        empty()
        results["nbdcopy"].append(seconds(lambda: nbdcopy(vm, target)))
        empty()
        command = (
            "virtnbdbackup",
            "--domain",
            vm,
            "--level",
            "copy",
            "--output",
            target,
            "--noprogress",
            "--socketfile",
            SOCKET,
        )
        results["virtnbdbackup"].append(seconds(lambda command=command: call(*command)))
    shutil.rmtree(target)
    json.dump(results, sys.stdout)


if __name__ == "__main__":
    main()

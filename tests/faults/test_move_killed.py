# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupted disk moves: after a kill at a random moment, the next run of kvm_migrate completes the move without data
loss.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import libvirt
import pytest
from lxml import etree

from tests.faults.support.direct import LocalModule
from tests.integration.support.lab import Lab

HOST = "h1"
POOLS = ("t-move-killed-a", "t-move-killed-b")
VM = "t-move-killed"
FOLDERS = [f"/var/lib/libvirt/{pool}" for pool in POOLS]
DISK = (
    f"<disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='{FOLDERS[0]}/disk.raw'/>"
    "<target dev='vda' bus='virtio'/><alias name='ua-root'/></disk>"
)
VM_XML = (
    f"<domain type='qemu'><name>{VM}</name><memory unit='MiB'>16</memory><os><type machine='q35'>hvm</type></os>"
    f"<devices>{DISK}</devices></domain>"
)


@pytest.fixture
def vm(lab: Lab) -> Iterator[Any]:
    """A VM whose disk, filled with random data, is in the first of two pools."""
    connection = lab.libvirt(HOST)
    lab.exec(HOST, "mkdir", "-p", *FOLDERS)
    lab.exec(HOST, "sh", "-c", f"head -c 16M /dev/urandom > {FOLDERS[0]}/disk.raw")
    pools = []
    for name, folder in zip(POOLS, FOLDERS):
        pools.append(
            connection.storagePoolCreateXML(
                f"<pool type='dir'><name>{name}</name><target><path>{folder}</path></target></pool>"
            )
        )
    domain = connection.defineXML(VM_XML)
    yield domain
    if domain.isActive():
        domain.destroy()
    domain.undefine()
    for pool in pools:
        pool.destroy()
    lab.exec(HOST, "rm", "-rf", *FOLDERS)


def sources(domain: Any) -> set[str]:
    """Return the paths of the VM's disk in the configuration and in the live XML."""
    trees = [etree.fromstring(domain.XMLDesc(flags)) for flags in (0, libvirt.VIR_DOMAIN_XML_INACTIVE)]
    return {source.get("file") for tree in trees for source in tree.iterfind("devices/disk//source")}


@pytest.mark.parametrize(("running", "kills"), [(True, 4), (False, 2)])
def test_kill_during_disk_move(lab: Lab, vm: Any, tmp_path: Path, running: bool, kills: int) -> None:
    if running:
        vm.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
    module = LocalModule(tmp_path, HOST, "kvm_migrate")
    digest = lab.exec(HOST, "sha256sum", f"{FOLDERS[0]}/disk.raw").split()[0]

    def options(attempt: int) -> dict[str, Any]:
        return {"name": VM, "move_disks": [{"disk": "root", "pool": POOLS[attempt % 2]}]}

    start = time.monotonic()
    module.finish(**options(1), bandwidth="32MiB")
    max_delay = 1.1 * (time.monotonic() - start)
    delays = []
    for attempt in range(2, 2 + kills):
        delays.append(module.kill_at_random(max_delay, **options(attempt), bandwidth="32MiB"))
        module.finish(**options(attempt))
        path = f"{FOLDERS[attempt % 2]}/disk.raw"
        assert sources(vm) == {path}, f"killed after {delays}"
        assert lab.files(HOST, *FOLDERS) == [path], f"killed after {delays}"
        assert lab.exec(HOST, "sha256sum", path).split()[0] == digest, f"killed after {delays}"
        assert "journal" not in vm.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE), f"killed after {delays}"
    assert not module.finish(**options(1 + kills))["changed"]

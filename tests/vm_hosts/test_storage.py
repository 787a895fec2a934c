# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Storage that needs its own kernel: LVM volumes, a mounted NFS export, and an iSCSI LUN."""

from __future__ import annotations

import base64
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.servers import PASSWORD, USER, chap_secret, iscsi_target, nfs_export
from tests.integration.support.vms import plan
from tests.vm_hosts.resets import eventually

HOST, SERVER = "v1", "h1"
PREFIX = "t-tier-"
POOL, VOLUME = f"{PREFIX}pool", f"{PREFIX}volume"
GROUP, DEVICE = "t_tier", "/dev/vdb"
IQN = "iqn.2026-01.org.example:t-tier"
MIB = 1024**2
CONTENT = "written-by-the-host"
VM, LOG = f"{PREFIX}vm", f"/var/log/libvirt/qemu/{PREFIX}vm.txt"
# A guest of one sector, and the text that it prints on its serial port.
GUEST, GREETING = Path("/var/cache/kvmops-lab/guests/hello.img"), "KVMOPS-HELLO"


@pytest.fixture(autouse=True)
def _clean(lab: Lab) -> Iterator[None]:
    """Remove all objects of these tests before and after each test."""
    remove_all(lab.libvirt(HOST), PREFIX)
    yield
    remove_all(lab.libvirt(HOST), PREFIX)


def run_idempotent(modules: Modules, module: str, **options: Any) -> dict[str, Any]:
    """Run a module twice, and check that only the first run changes something. Return the first result."""
    result = assert_success(modules(HOST, module, **options))
    assert result["changed"], result
    assert plan(modules(HOST, module, **options)) == []
    return result


def pool_facts(modules: Modules) -> dict[str, Any]:
    """Return the facts of the pool."""
    (pool,) = assert_success(modules(HOST, "kvm_pool_info", names=[POOL]))["pools"]
    return dict(pool)


@pytest.fixture
def _group(lab: Lab) -> Iterator[None]:
    """An empty disk for a volume group. It is wiped before and after the test."""
    wipe = f"vgremove -qf {GROUP} 2>&-; wipefs -qa {DEVICE}"
    lab.exec(HOST, "sh", "-c", wipe)
    yield
    remove_all(lab.libvirt(HOST), PREFIX)
    lab.exec(HOST, "sh", "-c", wipe)


@pytest.mark.usefixtures("_group")
def test_lvm_volumes(lab: Lab, run_module: Modules) -> None:
    source = {"name": GROUP, "devices": [DEVICE]}
    run_idempotent(run_module, "kvm_pool", name=POOL, type="logical", source=source, build=True, autostart=False)
    volume = run_idempotent(run_module, "kvm_volume", name=VOLUME, pool=POOL, capacity="64MiB")["volume"]
    assert (volume["path"], volume["format"], volume["capacity"]) == (f"/dev/{GROUP}/{VOLUME}", "raw", "64MiB")
    assert size_of(lab, volume["path"]) == 64 * MIB
    lab.exec(HOST, "dd", f"of={volume['path']}", "conv=fsync,notrunc", "status=none", stdin=CONTENT)

    message = run_module(HOST, "kvm_volume", name=VOLUME, pool=POOL, capacity="96MiB")["msg"]
    assert "extend it with lvextend, and refresh the pool" in message
    lab.exec(HOST, "lvextend", "-q", "-L", "96M", volume["path"])
    assert_success(run_module(HOST, "kvm_pool", name=POOL, refresh=True))
    assert plan(run_module(HOST, "kvm_volume", name=VOLUME, pool=POOL, capacity="96MiB")) == []
    assert lab.exec(HOST, "head", "-c", str(len(CONTENT)), volume["path"]) == CONTENT

    disk = {"name": "root", "pool": POOL, "size": "4MiB", "format": "raw"}
    check_boot(lab, run_module, disk, f"/dev/{GROUP}/{VM}-root.raw")
    assert sorted(volumes(lab)) == [f"{VM}-root.raw", VOLUME]
    assert_success(run_module(HOST, "kvm_vm", name=VM, state="absent", remove_disks=True))
    assert_success(run_module(HOST, "kvm_volume", name=VOLUME, pool=POOL, state="absent"))
    assert volumes(lab) == []


def check_boot(lab: Lab, modules: Modules, disk: dict[str, Any], device: str) -> None:
    """Create a VM with a disk, write a guest to its device, and check that the VM boots it."""
    options = {"memory": "64MiB", "nics": [], "disks": [disk], "serials": [{"type": "file", "path": LOG}]}
    run_idempotent(modules, "kvm_vm", name=VM, **options, state="stopped")
    encoded_guest = base64.b64encode(GUEST.read_bytes()).decode()
    lab.exec(HOST, "sh", "-c", f"base64 -d | dd of={device} conv=fsync,notrunc status=none", stdin=encoded_guest)
    run_idempotent(modules, "kvm_vm", name=VM, **options, state="running")
    eventually(lambda: GREETING in lab.exec(HOST, "cat", LOG, check=False))
    assert_success(modules(HOST, "kvm_vm", name=VM, state="stopped", force=True, timeout=1))


def volumes(lab: Lab) -> list[str]:
    """Return the logical volumes of the volume group."""
    return lab.exec(HOST, "lvs", "--noheadings", "-o", "lv_name", GROUP).split()


def size_of(lab: Lab, device: str) -> int:
    """Return the size of a block device in bytes."""
    return int(lab.exec(HOST, "blockdev", "--getsize64", device))


def test_nfs_pool(lab: Lab, run_module: Modules) -> None:
    target = f"/srv/{POOL}"
    with nfs_export(lab, SERVER) as export:
        try:
            find = {"type": "netfs", "host": SERVER}
            (source,) = assert_success(run_module(HOST, "kvm_pool_info", names=[], find=find))["sources"]
            assert source["host"] == SERVER
            run_idempotent(
                run_module, "kvm_pool", name=POOL, type="netfs", source=source, target=target, autostart=False
            )
            mounted = lab.exec(HOST, "findmnt", "-n", "-o", "SOURCE,FSTYPE", target).split()
            assert mounted in ([f"{SERVER}:{source['dir']}", nfs_type] for nfs_type in ("nfs", "nfs4"))
            run_idempotent(run_module, "kvm_volume", name=VOLUME, pool=POOL, capacity="8MiB")
            assert '"virtual-size": 8388608' in lab.exec(
                SERVER, "qemu-img", "info", "--output=json", f"{export}/{VOLUME}"
            )
            assert pool_facts(run_module)["source"] == {**source, "format": "nfs"}
            run_idempotent(run_module, "kvm_volume", name=f"{PREFIX}raw", pool=POOL, capacity="1MiB", format="raw")
            check_boot(lab, run_module, {"pool": POOL, "volume": f"{PREFIX}raw"}, f"{target}/{PREFIX}raw")
        finally:
            remove_all(lab.libvirt(HOST), PREFIX)
            lab.exec(HOST, "sh", "-c", f"rmdir {target}")


def test_iscsi_pool(lab: Lab, run_module: Modules) -> None:
    with iscsi_target(lab, SERVER, IQN, 64 * MIB) as lun, chap_secret(lab, HOST, PREFIX) as secret:
        try:
            source = {"host": SERVER, "devices": [IQN], "username": USER, "secret": secret}
            result = run_idempotent(run_module, "kvm_pool", name=POOL, type="iscsi", source=source, autostart=False)
            assert PASSWORD not in str(result)
            assert pool_facts(run_module)["capacity"] == 64 * MIB
            (name,) = lab.libvirt(HOST).storagePoolLookupByName(POOL).listVolumes()
            volume_result = assert_success(run_module(HOST, "kvm_volume", name=name, pool=POOL, capacity="64MiB"))
            assert (volume_result["changed"], volume_result["volume"]["format"]) == (False, "raw")
            path = volume_result["volume"]["path"]
            assert path.startswith("/dev/disk/by-path/")
            lab.exec(HOST, "dd", f"of={path}", "conv=fsync,notrunc", "status=none", stdin=CONTENT)
            assert lab.exec(SERVER, "head", "-c", str(len(CONTENT)), lun) == CONTENT
            check_boot(lab, run_module, {"pool": POOL, "volume": name}, path)
            failure = run_module(HOST, "kvm_volume", name=VOLUME, pool=POOL, capacity="1MiB")
            assert "create the LUN on the storage system" in failure["msg"]
            assert_success(run_module(HOST, "kvm_vm", name=VM, state="absent"))
            assert_success(run_module(HOST, "kvm_pool", name=POOL, state="absent"))
            assert IQN not in lab.exec(HOST, "iscsiadm", "-m", "session", check=False)
        finally:
            remove_all(lab.libvirt(HOST), PREFIX)

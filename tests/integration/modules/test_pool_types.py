# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_pool with the pool types that are possible on the lab hosts. docs/testing.md lists the others.

Disks are loop devices, which the lab hosts share with this machine. The iSCSI target runs in user space.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

import pytest

from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.servers import PASSWORD, USER, chap_secret, iscsi_target

Modules = Callable[..., dict[str, Any]]
HOST, STORAGE = "h1", "h2"
POOL = "it-types"
GROUP = "it_types"
TARGET = f"/srv/{POOL}"
FOLDER = f"/var/tmp/{POOL}"
READ_ONLY = ("uuid", "capacity", "allocation", "available")
IQN = "iqn.2026-01.org.example:it-types"
INITIATOR = "iqn.2026-01.org.example:it-types-h1"
SIZE = 64 * 2**20
USAGE = "it-types-chap"


def plan(result: dict[str, Any]) -> list[str]:
    return [line["summary"] for line in assert_success(result)["plan"]]


def pool_options(modules: Modules) -> dict[str, Any]:
    facts = assert_success(modules(HOST, "kvm_pool_info", names=[POOL]))["pools"][0]
    return {name: value for name, value in facts.items() if name not in READ_ONLY}


def check_unchanged(modules: Modules, options: dict[str, Any]) -> None:
    """Check that neither the options nor the returned facts cause changes."""
    assert plan(modules(HOST, "kvm_pool", **options)) == []
    assert plan(modules(HOST, "kvm_pool", **pool_options(modules))) == []


def content_of(lab: Lab, device: str) -> str:
    """Return what blkid detects on a device, or "" if it is empty."""
    return lab.exec(HOST, "blkid", "-p", "-o", "export", device, check=False)


def undefine_pool(lab: Lab) -> None:
    """Stop and undefine the pool. Its storage is kept."""
    for pool in lab.libvirt(HOST).listAllStoragePools():
        if pool.name() == POOL:
            if pool.isActive():
                pool.destroy()
            pool.undefine()


@pytest.fixture(autouse=True)
def _clean(lab: Lab) -> Iterator[None]:
    undefine_pool(lab)
    yield
    undefine_pool(lab)
    lab.exec(HOST, "sh", "-c", f"test ! -e {TARGET} || rmdir {TARGET}")


@pytest.fixture
def devices(lab: Lab) -> Iterator[list[str]]:
    """Two empty disks."""
    create = f"mkdir -p {FOLDER}; for n in a b; do truncate -s 256M {FOLDER}/$n; losetup -f --show {FOLDER}/$n; done"
    paths = lab.exec(HOST, "sh", "-ec", create).split()
    try:
        yield paths
    finally:
        undefine_pool(lab)
        lab.exec(HOST, "vgremove", "-f", GROUP, check=False)
        for device in paths:
            lab.exec(HOST, "losetup", "-d", device)
        lab.exec(HOST, "rm", "-r", FOLDER)


def test_fs_pool_on_empty_device(lab: Lab, run_module: Modules, devices: list[str]) -> None:
    source = {"devices": devices[:1], "format": "ext4"}
    options = {"name": POOL, "type": "fs", "source": source, "target": TARGET, "autostart": False}
    failure = run_module(HOST, "kvm_pool", **options)
    assert failure["failed"], "the device was formatted without 'build'"
    assert f"{POOL}: start pool {POOL}" in failure["msg"]
    assert content_of(lab, devices[0]) == ""

    options["build"] = True
    check_result = run_module(HOST, "kvm_pool", check=True, **options)
    assert content_of(lab, devices[0]) == ""
    result = run_module(HOST, "kvm_pool", **options)
    build = f"build pool {POOL} (create directory and file system ext4 on {devices[0]} if empty)"
    assert plan(result) == plan(check_result) == [build, f"start pool {POOL}"]
    assert result["pool"]["state"] == "active"
    assert lab.exec(HOST, "findmnt", "-n", "-o", "SOURCE,FSTYPE", TARGET).split() == [devices[0], "ext4"]
    check_unchanged(run_module, options)

    assert_success(run_module(HOST, "kvm_volume", name="kept", pool=POOL, capacity="1MiB"))
    assert plan(run_module(HOST, "kvm_pool", name=POOL, state="inactive")) == [f"stop pool {POOL}"]
    assert plan(run_module(HOST, "kvm_pool", **options)) == [build, f"start pool {POOL}"]
    assert not run_module(HOST, "kvm_volume", name="kept", pool=POOL)["changed"], "the file system was created again"


def test_device_with_data_is_not_formatted(lab: Lab, run_module: Modules, devices: list[str]) -> None:
    lab.exec(HOST, "mkfs.ext4", "-q", "-L", "precious", devices[0])
    before = content_of(lab, devices[0])
    assert "LABEL=precious" in before
    for pool_type, pool_format, target in (
        ("fs", "xfs", {"target": TARGET}),
        ("disk", "gpt", {}),
        ("logical", None, {}),
    ):
        source = {"devices": devices[:1], **({"format": pool_format} if pool_format else {"name": GROUP})}
        failure = run_module(HOST, "kvm_pool", name=POOL, type=pool_type, source=source, build=True, **target)
        assert failure["failed"]
        assert content_of(lab, devices[0]) == before
        assert_success(run_module(HOST, "kvm_pool", name=POOL, state="absent"))


def test_disk_of_a_vm_is_not_formatted(lab: Lab, run_module: Modules, devices: list[str]) -> None:
    """libvirt does not recognize the data on the disk, and would format it."""
    lab.exec(HOST, "sh", "-c", f"printf precious > {devices[0]}")
    disk = f"<disk type='block'><source dev='{devices[0]}'/><target dev='vda'/></disk>"
    domain_content = f"<name>{POOL}</name><memory>65536</memory><os><type>hvm</type></os><devices>{disk}</devices>"
    domain = lab.libvirt(HOST).defineXML(f"<domain type='qemu'>{domain_content}</domain>")
    try:
        source = {"devices": devices[:1], "format": "ext4"}
        failure = run_module(HOST, "kvm_pool", name=POOL, type="fs", source=source, target=TARGET, build=True)
    finally:
        domain.undefine()
    assert failure["failed"]
    assert f"{devices[0]} was not changed: it is used by {POOL}" in failure["msg"]
    assert lab.exec(HOST, "head", "-c", "8", devices[0]) == "precious"


def test_logical_pool(lab: Lab, run_module: Modules, devices: list[str]) -> None:
    source = {"name": GROUP, "devices": devices}
    options = {"name": POOL, "type": "logical", "source": source, "autostart": False, "build": True}
    result = run_module(HOST, "kvm_pool", **options)
    assert plan(result)[1] == f"build pool {POOL} (create volume group on {', '.join(devices)} if empty)"
    assert result["pool"]["target"] == f"/dev/{GROUP}"
    assert lab.exec(HOST, "vgs", "--noheadings", "-o", "vg_name,pv_count", GROUP).split() == [GROUP, "2"]
    check_unchanged(run_module, options)

    sources = assert_success(run_module(HOST, "kvm_pool_info", names=[], find={"type": "logical"}))["sources"]
    assert {**source, "format": "lvm2"} in [{**entry, "devices": sorted(entry["devices"])} for entry in sources]
    failure = run_module(HOST, "kvm_volume", name="v", pool=POOL, capacity="4MiB", format="qcow2")
    assert "only supports raw volumes; set 'format: raw'" in failure["msg"]
    failure = run_module(HOST, "kvm_pool", name=POOL, source={"devices": devices[:1]})
    assert "libvirt cannot add or remove devices" in failure["msg"]

    assert_success(run_module(HOST, "kvm_pool", name=POOL, state="absent"))
    existing_group = {"name": POOL, "type": "logical", "source": {"name": GROUP}, "autostart": False}
    assert plan(run_module(HOST, "kvm_pool", **existing_group)) == [
        f"define pool {POOL} (logical at /dev/{GROUP})",
        f"start pool {POOL}",
    ]


def test_missing_volume_group(run_module: Modules) -> None:
    source = {"name": f"{GROUP}-none"}
    failure = run_module(HOST, "kvm_pool", name=POOL, type="logical", source=source, autostart=False)
    assert failure["failed"]
    assert "the volume group does not exist; create it, or correct its name" in failure["msg"]


def test_disk_pool(lab: Lab, run_module: Modules, devices: list[str]) -> None:
    source = {"devices": devices[:1], "format": "gpt"}
    options = {"name": POOL, "type": "disk", "source": source, "autostart": False, "build": True}
    result = assert_success(run_module(HOST, "kvm_pool", **options))
    assert result["pool"]["capacity"] > 200 * 2**20
    assert "PTTYPE=gpt" in content_of(lab, devices[0])
    check_unchanged(run_module, options)
    assert_success(run_module(HOST, "kvm_pool", name=POOL, state="inactive"))
    assert_success(run_module(HOST, "kvm_pool", **options))
    failure = run_module(HOST, "kvm_volume", name="v", pool=POOL, capacity="4MiB")
    assert "create the partition with the tools of the system" in failure["msg"]


def test_usage_warning(run_module: Modules, devices: list[str]) -> None:
    source = {"devices": devices[:1], "format": "ext4"}
    options = {"name": POOL, "type": "fs", "source": source, "target": TARGET, "autostart": False, "build": True}
    result = assert_success(run_module(HOST, "kvm_pool", **options, usage_warning_percent=90))
    assert "of the pool is in use" not in str(result)
    result = assert_success(run_module(HOST, "kvm_pool", **options, usage_warning_percent=0))
    assert not result["changed"]
    assert "of the pool is in use, more than 0 %" in str(result["warnings"])


@pytest.fixture
def target(lab: Lab) -> Iterator[str]:
    """Host of an iSCSI target with one LUN. The other host has a secret with its CHAP password."""
    with chap_secret(lab, HOST, USAGE), iscsi_target(lab, STORAGE, IQN, SIZE):
        try:
            yield STORAGE
        finally:
            undefine_pool(lab)


def test_iscsi_direct_pool(lab: Lab, run_module: Modules, target: str) -> None:
    credentials = {"username": USER, "secret": USAGE}
    source = {"host": target, "devices": [IQN], "initiator": INITIATOR, **credentials}
    options = {"name": POOL, "type": "iscsi-direct", "source": source, "autostart": False}
    result = assert_success(run_module(HOST, "kvm_pool", **options))
    # libvirt uses the number of the last block as the number of blocks.
    assert result["pool"]["capacity"] == SIZE - 512
    assert PASSWORD not in str(result)
    check_unchanged(run_module, options)
    assert "warnings" not in assert_success(run_module(HOST, "kvm_pool", **options, usage_warning_percent=50))

    # LUN 0 is the controller of the target.
    assert "unit:0:0:1" in lab.libvirt(HOST).storagePoolLookupByName(POOL).listVolumes()
    volume = assert_success(run_module(HOST, "kvm_volume", name="unit:0:0:1", pool=POOL, capacity=f"{SIZE - 512}B"))
    assert (volume["changed"], volume["volume"]["format"]) == (False, "raw")
    failure = run_module(HOST, "kvm_volume", name="v", pool=POOL, capacity="1MiB")
    assert "create the LUN on the storage system, and refresh the pool" in failure["msg"]


def test_find_iscsi_targets(run_module: Modules, target: str) -> None:
    find = {"type": "iscsi-direct", "host": target, "initiator": INITIATOR}
    sources = assert_success(run_module(HOST, "kvm_pool_info", names=[], find=find))["sources"]
    assert [IQN] in [source["devices"] for source in sources]

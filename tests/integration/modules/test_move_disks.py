# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disk moves between pools: with a running guest that writes, of a stopped VM, and to a full pool."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.vms import Vm, plan

IMAGE = f"/var/lib/libvirt/images/{TEMPLATE}+1.template.qcow2"
BARE: dict[str, Any] = {"memory": "32MiB", "nics": [], "cloud_init": {"enabled": False}}

# Runs in the guest: continuously write random blocks to the disk, and to a copy in memory.
WRITE_SCRIPT = """
dd if=/dev/zero of=/run/same bs=1M count=16
cat /run/same > /dev/vdb
while [ ! -e /run/stop ]; do
    dd if=/dev/urandom of=/run/block bs=32k count=1
    place=$(( ( $(od -An -N2 -tu2 /run/block) ) % 512 ))
    dd if=/run/block of=/dev/vdb bs=32k seek=$place conv=notrunc,fsync
    dd if=/run/block of=/run/same bs=32k seek=$place conv=notrunc
    echo >> /run/count
done
touch /run/stopped
"""
STOP_WRITING = "touch /run/stop; until [ -e /run/stopped ]; do sleep 0.1; done; sync; echo 3 > /proc/sys/vm/drop_caches"


@pytest.fixture
def pools(vm: Vm) -> Iterator[tuple[str, str]]:
    """Two pools. The second one has a capacity of 12 MiB."""
    first, small = (f"{vm.name}-{name}" for name in ("first", "small"))
    folders = [f"/var/lib/libvirt/{name}" for name in (first, small)]
    vm.lab.exec(vm.host, "mkdir", "-p", *folders)
    vm.lab.exec(vm.host, "mount", "-t", "tmpfs", "-o", "size=12m", "tmpfs", folders[1])
    for name, folder in zip((first, small), folders):
        assert_success(vm.modules(vm.host, "kvm_pool", name=name, target=folder))
    yield first, small
    if vm.name in vm.lab.names(vm.host)["domains"]:
        vm.ensure(state="absent", force=True)
    for name in (first, small):
        assert_success(vm.modules(vm.host, "kvm_pool", name=name, state="absent"))
    vm.lab.exec(vm.host, "umount", folders[1])
    vm.lab.exec(vm.host, "rm", "-rf", *folders)


def move(vm: Vm, check: bool = False, **options: Any) -> dict[str, Any]:
    return assert_success(vm.modules(vm.host, "kvm_migrate", check=check, diff=True, name=vm.name, **options))


def move_idempotent(vm: Vm, **options: Any) -> dict[str, Any]:
    """Move disks in check mode, for real, and again. Check that both plans match, and that the last run changes
    nothing.
    """
    check_result = move(vm, check=True, **options)
    result = move(vm, **options)
    assert (plan(result), result["diff"]) == (plan(check_result), check_result["diff"])
    assert result["changed"]
    second_run = move(vm, **options)
    assert (second_run["changed"], plan(second_run), second_run["vms"]) == (False, [], result["vms"])
    return result


def sources(tree: Any) -> list[str]:
    return [node.find("source").get("file") for node in tree.iterfind("devices/disk")]


def image_info(vm: Vm, path: str) -> dict[str, Any]:
    return dict(json.loads(vm.lab.exec(vm.host, "qemu-img", "info", "-U", "--output=json", path)))


def test_move_disks_of_writing_guest(vm: Vm, pools: tuple[str, str]) -> None:
    pool, source_dir = pools[0], "/var/lib/libvirt/images"
    target_dir = f"/var/lib/libvirt/{pool}"
    disks = [{"name": "root"}, {"name": "data", "size": "16MiB", "format": "raw"}]
    options: dict[str, Any] = {"template": TEMPLATE, "memory": "128MiB", "pool": "default", "disks": disks}
    vm.ensure(**options, state="running", wait_for="agent", timeout=120)
    run_in_guest(vm, f"cat > /run/writing << 'END'\n{WRITE_SCRIPT}END\nsetsid sh /run/writing > /dev/null 2>&1 &")
    blocks = int(run_in_guest(vm, "until [ -s /run/count ]; do sleep 0.1; done; wc -l < /run/count"))
    result = move_idempotent(vm, move_disks=[{"pool": pool}], bandwidth="10MiB")
    assert int(run_in_guest(vm, "wc -l < /run/count")) > blocks

    assert plan(result) == [
        f"move disk root default/{vm.name}-root.qcow2 -> {pool}/{vm.name}-root.qcow2 (qcow2 backed by {IMAGE}, live)",
        f"delete volume {vm.name}-root.qcow2 of pool default",
        f"move disk data default/{vm.name}-data.raw -> {pool}/{vm.name}-data.raw (raw, live)",
        f"delete volume {vm.name}-data.raw of pool default",
    ]
    names = [f"{vm.name}-root.qcow2", f"{vm.name}-data.raw"]
    seed = f"{source_dir}/{vm.name}-seed.iso"
    assert (
        sorted(sources(vm.live))
        == sorted(sources(vm.config))
        == sorted([*(f"{target_dir}/{name}" for name in names), seed])
    )
    assert sorted(vm.volumes()) == sorted([*(f"{pool}/{name}" for name in names), f"default/{vm.name}-seed.iso"])
    assert "journal" not in vm.xml
    assert [disk["volume"] for disk in result["vms"][0]["disks"]] == names
    assert image_info(vm, f"{target_dir}/{names[0]}")["backing-filename"] == IMAGE

    run_in_guest(vm, STOP_WRITING)
    run_in_guest(vm, "cmp /run/same /dev/vdb")
    assert not vm.ensure(**options, state="running")["changed"], "moved disks were not matched by name"


@pytest.mark.quick
def test_move_disks_of_stopped_vm(vm: Vm, pools: tuple[str, str]) -> None:
    pool = pools[0]
    disks = [{"name": "root"}, {"name": "data", "size": "8MiB"}]
    vm.ensure(**BARE, template=TEMPLATE, disks=disks)
    old_prefix, new_prefix = (
        f"{folder}/{vm.name}-" for folder in ("/var/lib/libvirt/images", f"/var/lib/libvirt/{pool}")
    )
    for name, offset in (("root", "80M"), ("data", "1M")):
        vm.lab.exec(vm.host, "qemu-io", "-c", f"write -P 7 {offset} 2M", f"{old_prefix}{name}.qcow2")
    result = move_idempotent(vm, move_disks=[{"disk": "root", "pool": pool, "keep_source": True}])
    volumes = f"default/{vm.name}-root.qcow2 -> {pool}/{vm.name}-root.qcow2"
    assert plan(result) == [f"move disk root {volumes} (qcow2 backed by {IMAGE}, offline)"]
    compare = ("qemu-img", "compare", "-q", f"{old_prefix}root.qcow2")
    vm.lab.exec(vm.host, *compare, f"{new_prefix}root.qcow2")
    assert image_info(vm, f"{new_prefix}root.qcow2")["backing-filename"] == IMAGE
    assert sources(vm.config) == [f"{new_prefix}root.qcow2", f"{old_prefix}data.qcow2"]

    disk_moves = [{"disk": "root", "pool": pool, "format": "raw"}, {"disk": "vdb", "pool": pool, "keep_source": True}]
    move_idempotent(vm, move_disks=disk_moves)
    vm.lab.exec(vm.host, *compare, f"{new_prefix}root.raw")
    vm.lab.exec(vm.host, "qemu-img", "compare", "-q", f"{old_prefix}data.qcow2", f"{new_prefix}data.qcow2")
    assert sources(vm.config) == [f"{new_prefix}root.raw", f"{new_prefix}data.qcow2"]
    assert sorted(vm.volumes()) == sorted(
        [
            *(f"{pool}/{vm.name}-{name}" for name in ("root.raw", "data.qcow2")),
            *(f"default/{vm.name}-{name}" for name in ("root.qcow2", "data.qcow2")),
        ]
    )
    failure = vm.modules(vm.host, "kvm_migrate", name=vm.name, move_disks=[{"disk": "data", "pool": "default"}])
    assert f"volume '{vm.name}-data.qcow2' already exists in pool 'default'" in failure["msg"]


@pytest.fixture
def compressed_image(vm: Vm, pools: tuple[str, str]) -> str:
    """Path of a compressed image in the first pool. An uncompressed copy is much larger."""
    path = f"/var/lib/libvirt/{pools[0]}/{vm.name}-dense.qcow2"
    make = f"head -c 32M /dev/zero | tr '\\0' A > {path}.raw && qemu-img convert -c -O qcow2 {path}.raw {path}"
    vm.lab.exec(vm.host, "sh", "-c", f"{make} && rm {path}.raw")
    return path


CANCEL = "until virsh blockjob {0} vda --raw | grep -q .; do sleep 0.1; done; virsh blockjob {0} vda --abort"


def test_failed_copy_keeps_the_source(vm: Vm, pools: tuple[str, str], compressed_image: str) -> None:
    first, small = pools
    vm.ensure(**BARE, state="paused", disks=[{"pool": first, "volume": f"{vm.name}-dense.qcow2", "format": "qcow2"}])
    options: dict[str, Any] = {"name": vm.name, "move_disks": [{"disk": "root", "pool": small}]}
    too_small = [{"disk": "root", "pool": small, "format": "raw"}]
    failure = vm.modules(vm.host, "kvm_migrate", name=vm.name, move_disks=too_small)
    assert f"disk root needs 32MiB in pool '{small}', which only has 12MiB free" in failure["msg"]

    full_pool_result = vm.modules(vm.host, "kvm_migrate", **options)
    assert full_pool_result["failed"]
    assert "the block copy job failed or was cancelled; the disk remains on" in full_pool_result["msg"]
    assert f"the copy was deleted (pool '{small}' has 0B free)" in full_pool_result["msg"]

    vm.lab.exec(vm.host, "sh", "-c", f"({CANCEL.format(vm.name)}) > /dev/null 2>&1 &")
    options["move_disks"][0]["pool"] = "default"
    cancelled_result = vm.modules(vm.host, "kvm_migrate", **options, bandwidth="8MiB")
    assert "the block copy job failed or was cancelled; the disk remains on" in cancelled_result["msg"]
    assert "journal" not in vm.xml
    assert sources(vm.live) == sources(vm.config) == [compressed_image]
    assert vm.volumes() == [f"{first}/{vm.name}-dense.qcow2"]

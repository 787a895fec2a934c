# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hotplug and unplug of disks, with and without a response from the guest."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.disks import BARE, IMAGES, MIB
from tests.integration.support.fixtures import TEMPLATE
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm, plan


def test_hotplug_scsi_disk_and_controller(vm: Vm) -> None:
    vm.ensure(**BARE, disks=[], state="paused")
    attached = vm.ensure_idempotent(disks=[{"name": "a", "size": "1MiB", "bus": "scsi"}, {"name": "b", "size": "1MiB"}])
    assert plan(attached)[-3:] == [
        "attach controller scsi 0 (type scsi, index 0, model virtio-scsi)",
        f"attach disk a ({IMAGES}/{vm.name}-a.qcow2)",
        f"attach disk b ({IMAGES}/{vm.name}-b.qcow2)",
    ]
    update = vm.ensure_idempotent(
        controllers=[{"type": "scsi", "index": 1, "model": "virtio-scsi", "queues": 2, "max_sectors": 128}],
        disks=[{"name": "b"}],
    )
    assert plan(update) == [
        "detach disk a",
        "attach controller scsi 1 (type scsi, index 1, model virtio-scsi, queues 2, max_sectors 128)",
    ]
    for tree in (vm.live, vm.config):
        assert [node.get("model") for node in tree.iterfind("devices/controller[@type='scsi']")] == ["virtio-scsi"] * 2
        assert [node.get("dev") for node in tree.iterfind("devices/disk/target")] == ["vda"]
    assert vm.ensure(controllers=[{"type": "usb", "model": "qemu-xhci", "ports": 8}])["restart_required"] == [
        "controller usb 0 ports is none and will be 8"
    ]


def test_unplugged_disk_can_be_deleted_while_the_vm_runs(vm):
    vm.ensure(**BARE, disks=[], state="paused")
    vm.ensure(disks=[{"name": "a", "size": "1MiB", "bus": "scsi"}])
    vm.ensure(disks=[])
    result = vm.modules(vm.host, "kvm_volume", pool="default", name=f"{vm.name}-a.qcow2", state="absent")
    assert (result["failed"], result["changed"]) == (False, True), result


def test_disk_that_the_guest_does_not_release(vm: Vm) -> None:
    disks = [{"size": "1MiB"}, {"name": "data", "size": "1MiB"}]
    vm.ensure(**BARE, state="running", disks=disks)
    error = vm.expect_error(disks=disks[:1], timeout=1)
    assert f"VM '{vm.name}': the guest did not release disk data within 1 s; run the task again" in error
    for tree in (vm.live, vm.config):
        assert [node.get("dev") for node in tree.iterfind("devices/disk/target")] == ["vda", "vdb"]
    assert plan(vm.ensure(disks=disks)) == []
    vm.domain.destroy()
    assert plan(vm.ensure_idempotent(disks=disks[:1])) == ["detach disk data"]
    assert f"default/{vm.name}-data.qcow2" in vm.volumes()


PREFIX = f"t-{Path(__file__).stem.removeprefix('test_')}-guest-"
KEY = f"/root/{PREFIX}key"
SSH = ("ssh", "-i", KEY, "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null")


@pytest.fixture
def guest(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[Vm]:
    """A VM, and an SSH key for its guest."""
    remove_all(lab.libvirt(prepared_host), PREFIX)
    lab.exec(prepared_host, "rm", "-f", KEY, f"{KEY}.pub")
    lab.exec(prepared_host, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", KEY)
    yield Vm(lab, run_module, prepared_host, f"{PREFIX}a")
    remove_all(lab.libvirt(prepared_host), PREFIX)
    lab.exec(prepared_host, "rm", "-f", KEY, f"{KEY}.pub")


def test_hotplug_with_running_guest(guest: Vm) -> None:
    key = guest.lab.exec(guest.host, "cat", f"{KEY}.pub").strip()
    seed = {"ssh_authorized_keys": [key]}
    result = guest.ensure(template=TEMPLATE, state="running", cloud_init=seed, wait_for="ssh", timeout=120)

    def run_in_guest(*command: str) -> str:
        ip = result["status"]["ip"]
        return guest.lab.exec(guest.host, *SSH, f"root@{ip}", *command, check=False).strip()

    disks: list[dict[str, Any]] = [{"name": "root"}, {"name": "hot", "size": "12MiB", "serial": "HOT1"}]
    attached = guest.ensure_idempotent(disks=disks)
    assert attached["restart_required"] == []
    # Device names depend on the order of attachment, so the disk is identified by its serial number.
    assert run_in_guest("cat", "/sys/block/*/serial") == "HOT1"
    assert str(12 * MIB // 512) in run_in_guest("cat", "/sys/block/*/size").split()
    detached = guest.ensure_idempotent(disks=disks[:1], timeout=60)
    assert plan(detached) == ["detach disk hot"]
    assert detached["restart_required"] == []
    assert run_in_guest("cat", "/sys/block/*/serial") == ""
    assert str(12 * MIB // 512) not in run_in_guest("cat", "/sys/block/*/size").split()
    for tree in (guest.live, guest.config):
        assert tree.find("devices/disk[serial='HOT1']") is None

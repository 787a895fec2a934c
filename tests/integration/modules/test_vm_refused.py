# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes that a running VM, its guest, or its host rejects: they are applied at the next boot, or not at all."""

from __future__ import annotations

from typing import Any

import pytest

from tests.integration.support.disks import BARE, create_volume
from tests.integration.support.vms import Vm, canonical, plan


def test_memory_not_released_by_guest(vm: Vm) -> None:
    """The guest has no balloon driver. This does not cause repeated changes."""
    sizes: dict[str, Any] = {"memory": "64MiB", "memory_max": "128MiB"}
    vm.ensure(**{**BARE, **sizes}, disks=[], state="running")
    assert plan(vm.ensure(**sizes)) == []


@pytest.mark.parametrize("steps", [(4,), (2, 3)], ids=["from-the-start", "plugged-in"])
def test_vcpus_not_released_by_guest(vm: Vm, steps: tuple[int, ...]) -> None:
    for vcpus in steps:
        vm.ensure(**BARE, disks=[], vcpus=vcpus, vcpus_max=4, state="running")
    result = vm.ensure_idempotent(vcpus=2)
    assert result["plan"] == [{"summary": f"set vcpus {steps[-1]} -> 2", "when": "next_boot"}]
    assert result["restart_required"] == [f"vcpus is {steps[-1]} and will be 2"]
    restart = vm.ensure(vcpus=2, apply="restart", force=True, timeout=1)
    assert plan(restart) == ["shut down", "start"]
    assert restart["restart_required"] == []


def test_rejected_nic_is_not_in_configuration(vm: Vm) -> None:
    nic = {"name": "a", "network": "default"}
    # A guaranteed bandwidth requires a network with a bandwidth limit.
    limit = {"bandwidth": {"inbound": {"average": 100, "floor": 50}}}
    vm.ensure(**{**BARE, "nics": [nic]}, disks=[], state="paused")
    before = canonical(vm.xml)
    for nics in ([{**nic, **limit}], [nic, {**nic, **limit, "name": "b"}]):
        assert "floor requires an inbound limit of network 'default'" in vm.expect_error(nics=nics)
        assert canonical(vm.xml) == before
    assert len(plan(vm.ensure_idempotent(nics=[nic, {**nic, "name": "b"}]))) == 1


def test_host_that_cannot_limit_bandwidth(vm: Vm) -> None:
    """The kernel of the lab is that of the machine, so tc is hidden to get the same result everywhere."""
    nic = {"name": "a", "network": "default"}
    vm.ensure(**{**BARE, "nics": [nic]}, disks=[], state="paused")
    before = vm.xml, vm.domain.XMLDesc(0)
    vm.lab.exec(vm.host, "mount", "--bind", "/bin/false", "/sbin/tc")
    try:
        for direction, missing in (("inbound", "sch_sfq"), ("outbound", "act_police")):
            message = vm.expect_error(tags=["a"], nics=[{**nic, "bandwidth": {direction: {"average": 100}}}])
            assert "NIC a: this host cannot limit bandwidth" in message
            assert missing in message
    finally:
        vm.lab.exec(vm.host, "umount", "/sbin/tc")
    assert (vm.xml, vm.domain.XMLDesc(0)) == before


@pytest.mark.debian12
def test_eject_medium_of_hotplugged_drive(vm: Vm) -> None:
    first, second = ({"bus": "scsi", "path": create_volume(vm, name)} for name in ("1.iso", "2.iso"))
    vm.ensure(**BARE, disks=[], state="paused")
    vm.ensure(cdroms=[first])
    result = vm.modules(vm.host, "kvm_vm", name=vm.name, cdroms=[{"path": ""}])
    if result["failed"]:
        assert "remove the drive from the list to detach it" in result["msg"]
        assert first["path"] in vm.xml
        vm.ensure(cdroms=[])
        vm.ensure(cdroms=[second])
        assert second["path"] in vm.domain.XMLDesc(0)
    else:
        assert first["path"] not in vm.domain.XMLDesc(0)


def test_rejected_disk_is_not_in_configuration(vm: Vm) -> None:
    vm.ensure(**BARE, disks=[], state="paused")
    disk = {"name": "data", "size": "1MiB"}
    # QEMU rejects logical blocks that are larger than physical blocks.
    assert "block_size" in vm.expect_error(disks=[{**disk, "logical_block_size": 4096, "physical_block_size": 512}])
    assert vm.config.find("devices/disk") is None
    vm.ensure(disks=[disk])
    assert [len(tree.findall("devices/disk")) for tree in (vm.live, vm.config)] == [1, 1]
    assert plan(vm.ensure(disks=[disk])) == []

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sizes that libvirt or QEMU round up are not changed by the next run."""

from __future__ import annotations

from functools import partial

import pytest

from tests.integration.support.disks import BARE
from tests.integration.support.fixtures import assert_success
from tests.integration.support.images import StorageHost, storage
from tests.integration.support.vms import Vm, plan

__all__ = ["storage"]


@pytest.mark.parametrize("image_format", ["qcow2", "raw"])
def test_volume(storage: StorageHost, image_format: str) -> None:
    volume = partial(storage.run, "kvm_volume", pool=storage.pool, format=image_format)
    for options in ({"name": "v"}, {"name": "copy", "source": {"name": "v"}}):
        for capacity in ("500000000B", "500100001B") if "source" in options else ("500000000B",):
            assert assert_success(volume(**options, capacity=capacity))["changed"]
            assert plan(assert_success(volume(**options, capacity=capacity))) == []
    assert_success(volume(name="linked", backing={"name": "v"}, format="qcow2", capacity="500000000B"))
    assert "set shrink: true" in volume(name="v", capacity="499999000B")["msg"]


@pytest.mark.parametrize("image_format", ["qcow2", "raw"])
def test_disk_of_a_vm(vm: Vm, image_format: str) -> None:
    vm.ensure(**BARE)
    for state, size in (("stopped", "5000000B"), ("stopped", "6000001B"), ("running", "7000001B")):
        vm.ensure(state=state)
        disks = [{"name": "data", "format": image_format, "size": size}]
        assert vm.ensure(disks=disks)["changed"]
        assert plan(vm.ensure(disks=disks)) == []

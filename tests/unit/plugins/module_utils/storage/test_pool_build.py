# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build of a pool: concurrent builds by several hosts, and existing content.

The pool is a fake, because builds never fail in the test driver of libvirt.
"""

from __future__ import annotations

import errno
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import SYSTEM_ERROR, Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.pool_types import NO_OVERWRITE
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.gate import ImageInUse
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.changes import BuildPool
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.plan import plan_pool
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.spec import PoolSpec

from tests.unit.plugins.module_utils.fake_libvirt import FakeImageUse
from tests.unit.plugins.module_utils.storage.test_pool_types import CREATED

NO_SUPPORT = libvirt.VIR_ERR_NO_SUPPORT


class FakePool:
    """Fake of a connection and its only pool. Builds fail in turn with the given libvirt codes and errnos."""

    def __init__(self, *failures: tuple[int, int]) -> None:
        self.failures = list(failures)
        self.builds = 0
        self.flags = -1

    def storagePoolLookupByName(self, _name: str) -> FakePool:
        return self

    def XMLDesc(self, _flags: int) -> str:
        return "<pool><source><device path='/dev/x'/><device path='/dev/y'/></source></pool>"

    def build(self, flags: int) -> None:
        self.builds += 1
        self.flags = flags
        if self.failures:
            code, number = self.failures.pop(0)
            error = libvirt.libvirtError("it failed")
            error.err = (code, 0, "it failed", 2, None, None, None, number, -1)
            raise error


def build(pool: Any, flags: int = 0) -> None:
    BuildPool("images", flags).apply(Hypervisor(pool, "test:///default"))


@pytest.mark.parametrize(("failures", "builds"), [([], 1), ([(SYSTEM_ERROR, errno.EEXIST)], 2)])
def test_build_with_directory_of_another_host(failures: list[tuple[int, int]], builds: int) -> None:
    pool = FakePool(*failures)
    build(pool)
    assert pool.builds == builds


@pytest.mark.parametrize(
    ("failures", "builds"),
    [
        ([(SYSTEM_ERROR, errno.EACCES)], 1),
        ([(NO_SUPPORT, errno.EEXIST)], 1),
        ([(SYSTEM_ERROR, errno.EEXIST), (SYSTEM_ERROR, errno.EEXIST)], 2),
    ],
)
def test_build_reports_other_errors(failures: list[tuple[int, int]], builds: int) -> None:
    pool = FakePool(*failures)
    with pytest.raises(libvirt.libvirtError):
        build(pool)
    assert pool.builds == builds


@pytest.mark.parametrize("flags", [0, NO_OVERWRITE])
def test_build_ignores_existing_content(image_use: FakeImageUse, flags: int) -> None:
    pool = FakePool((libvirt.VIR_ERR_STORAGE_POOL_BUILT, 0))
    build(pool, flags)
    assert (pool.builds, pool.flags) == (1, flags)


def test_build_reports_probe_error(image_use: FakeImageUse) -> None:
    with pytest.raises(libvirt.libvirtError):
        build(FakePool((libvirt.VIR_ERR_STORAGE_PROBE_FAILED, 0)), NO_OVERWRITE)


def test_build_rejects_disk_of_vm(image_use: FakeImageUse) -> None:
    """libvirt does not detect the disk of a VM without a partition table or file system."""
    pool = FakePool()
    image_use.users["/dev/y"] = ["web01"]
    with pytest.raises(ImageInUse, match="/dev/y was not changed: it is used by web01"):
        build(pool, NO_OVERWRITE)
    assert pool.builds == 0


def test_build_never_overwrites_devices() -> None:
    assert NO_OVERWRITE == libvirt.VIR_STORAGE_POOL_BUILD_NO_OVERWRITE
    params_list = [params for params, _expected, _steps in CREATED if params.get("build")]
    builds = [change for params in params_list for change in planned_builds(params)]
    assert [change.flags for change in builds] == [NO_OVERWRITE] * len(params_list) != []
    assert {
        change.flags
        for params, _expected, _steps in CREATED
        if not params.get("build")
        for change in planned_builds(params)
    } == {0}


def planned_builds(params: dict[str, Any]) -> list[BuildPool]:
    plan = plan_pool(PoolSpec.from_params({"name": "p", **params}), None)
    return [change for change in plan.changes if isinstance(change, BuildPool)]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""QEMU appends the bitmaps of backups to its images at the end of a migration, and the destination must see them."""

from __future__ import annotations

from dataclasses import replace

import pytest

from tests.integration.support.backups import shared
from tests.integration.support.fixtures import assert_success
from tests.integration.support.uncached import uncached_storage

__all__ = ["shared"]


@pytest.fixture(scope="module", autouse=True)
def _storage(lab):
    with uncached_storage(lab, "h1", "h2"):
        yield


@pytest.mark.debian12
def test_short_migrations_of_a_vm_with_backups(shared):
    vm = shared
    vm.create(state="running", memory="32MiB")
    vm.back_up()
    for mark, destination in enumerate(["h2", "h1", "h2"], 1):
        vm.write(mark)
        assert_success(vm.run("kvm_migrate", name=vm.name, destination=destination, encryption="none"))
        vm = replace(vm, host=destination)
        assert (vm.read(), vm.back_up()["disks"][0]["mode"]) == (mark, "incremental")

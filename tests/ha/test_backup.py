# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups of a VM of the cluster: it still moves and fails over, and a restore does not count as a failure."""

from __future__ import annotations

import pytest

from tests.ha.support import eventually
from tests.ha.vms import BLANK, HA, check_state
from tests.integration.support.backups import SavedVm

NAME, TARGET = "db01", "/srv/shared/ha-backups"


@pytest.fixture(autouse=True)
def _clean(cluster):
    cluster.shell("h1", f"rm -rf {TARGET}; mkdir {TARGET}")
    yield
    cluster.delete(NAME)
    cluster.shell("h1", f"rm -r {TARGET}")


def on(cluster, host):
    return SavedVm(cluster.lab, cluster.modules, host, NAME, "shared", "/srv/shared/ha", TARGET)


def test_move_restore_and_failover(cluster):
    vm = on(cluster, "h1")
    vm.ensure(**BLANK, state="running", ha={**HA, "monitor_interval": 1, "max_restarts": 0})
    vm.back_up()
    vm.io("write -P 1 0 1M")
    wait = vm.start_slow_backup(bandwidth="16KiB")

    cluster.run("h3", "kvm_ha", vm=NAME, avoid=["h1", "h3"])

    check_state(cluster, "running", "h2")
    vm = on(cluster, "h2")
    assert (wait()["failed"], vm.reasons()) == (True, [None])

    cluster.run("h3", "kvm_ha", vm=NAME, avoid=[])
    vm.write(2)
    vm.do(state="restored", overwrite=True)
    check_state(cluster, "running", "h2")
    vm.back_up()
    vm.write(3)

    vm.kill_qemu()

    host = eventually(lambda: set(cluster.running_on(NAME)) - {"h2"}).pop()
    cluster.wait_until_healthy()
    vm = on(cluster, host)
    assert (vm.reasons()[0].startswith("its record of changes is"), vm.read()) == (True, 3)

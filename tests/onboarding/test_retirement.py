# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Two hosts are onboarded, get a VM, and shrink to one. test_cluster.py retires a host with a running guest."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.onboarding.datacenter import two_hosts
from tests.onboarding.support import VM


@pytest.mark.oldest
def test_last_host_gets_the_stopped_vm_of_a_retired_one(tmp_path: Path) -> None:
    vm = {"name": VM, "host": "h2", "memory": "32MiB", "disks": [], "nics": [], "state": "stopped"}
    cluster = two_hosts(tmp_path, kvm_vms=[vm])
    connect = "virsh -c qemu+tls://h1/system hostname"
    cluster.play("onboard")
    assert cluster.shell("h2", connect) == "h1.lab"
    cluster.play("site")
    assert cluster.defined_on(VM) == ["h2"]

    cluster.play("retire", {"kvm_retire_host": "h2"})

    assert cluster.defined_on(VM) == ["h1"]
    assert cluster.shell("h2", connect, check=False) == ""

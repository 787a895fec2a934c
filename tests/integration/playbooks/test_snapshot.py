# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in docs/snapshots.md."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.playbooks.running import Run, play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tools.pages import commands

VMS = {"web01": "h1", "db01": "h2"}
CREATE, REVERT, DELETE, LIST, SERIES = commands(
    "snapshots.md", "ansible-playbook -i INVENTORY kvmops.datacenter.snapshot"
)


def run(command: str) -> Run:
    """Run a command of the documentation on the lab hosts."""
    result = play("snapshot", {}, *shlex.split(command))
    assert result.code == 0, result.output
    return result


@pytest.fixture
def vms(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[None]:
    """A VM with an empty disk on each of two hosts."""
    options: dict[str, Any] = {"nics": [], "memory": "16MiB", "disks": [{"name": "root", "size": "1MiB"}]}
    for name, host in VMS.items():
        remove_all(lab.libvirt(host), name)
        assert_success(run_module(host, "kvm_pool", name="default", target="/var/lib/libvirt/images"))
        assert_success(run_module(host, "kvm_vm", name=name, tags=[name[:-2]], state="paused", **options))
    yield
    for name, host in VMS.items():
        remove_all(lab.libvirt(host), name)


def snapshots(lab: Lab) -> dict[str, list[str]]:
    """Return the names of the snapshots of each VM."""
    return {name: sorted(lab.domain(host, name).snapshotListNames()) for name, host in VMS.items()}


def test_documented_commands(lab: Lab, vms: None) -> None:
    both = {name: ["before-update"] for name in VMS}
    assert run(CREATE).changed["h1"] == 1
    assert snapshots(lab) == both
    assert "before-update" in run(LIST).output
    assert run(REVERT).changed["h2"] == 1
    run(SERIES)
    assert [len(names) for names in snapshots(lab).values()] == [2, 1]
    run(DELETE)
    assert [len(names) for names in snapshots(lab).values()] == [1, 0]

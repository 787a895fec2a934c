# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plans for modular daemons, which Debian does not have. systemctl is a fake."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.access import driver
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.files import DeleteFile, WriteFile

DAEMONS = ("virtqemud", "virtproxyd", "virtnetworkd", "virtstoraged")


def systemctl(command):
    states = ["ActiveState=active" if name.startswith(DAEMONS) else "LoadState=not-found" for name in command[3:]]
    return 0, "\n\n".join(states) or "Version=252-32.el9", ""


@pytest.fixture
def host(tmp_path, monkeypatch):
    monkeypatch.setattr(driver, "DIRECTORY", str(tmp_path))
    monkeypatch.setattr(driver, "_drop_in", lambda name: str(tmp_path / f"{name}.unit"))
    return Hypervisor(None, "qemu:///system", systemctl)


def test_users_are_admitted_only_while_all_daemons_have_the_driver(host, tmp_path):
    running = set()
    for plan in (driver.plan_driver(host, 1, []), driver.plan_no_driver(host, 1)):
        admitted = []
        for change in list(plan):
            if isinstance(change, (WriteFile, DeleteFile)):
                change.apply(host)
            configured = {file.stem for file in tmp_path.glob("*.conf") if "polkit" in file.read_text()}
            if isinstance(change, driver.RestartDaemons):
                assert {*change.services, *change.others} == {f"{name}.service" for name in DAEMONS}
                running = configured
            admitted.append(Path(driver.ENFORCED).exists())
            assert not admitted[-1] or running == configured == set(DAEMONS)
        assert admitted[-1] == bool(running)
    assert not running

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory and the commands in docs/clone.md."""

from __future__ import annotations

import pytest
import yaml

from tests.integration.playbooks.running import run_command
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.onboarding.support import examples
from tools.pages import commands

CHECK, APPLY = commands("clone.md")
(EXAMPLE,) = examples("clone.md")
HOSTS = {"web01": "h2", "db01": "h3"}
PREFIXES = (*HOSTS, "shop-db")


@pytest.fixture(autouse=True)
def vms(lab, run_module):
    """Members of a fleet without an operating system. The first host has no VM, so it would get a new one."""
    options = {"nics": [], "memory": "16MiB", "disks": [{"size": "1MiB"}], "state": "paused", "fleet": "t-clone"}
    for name, host in HOSTS.items():
        assert_success(run_module(host, "kvm_pool", name="default", target="/var/lib/libvirt/images"))
        assert_success(run_module(host, "kvm_vm", name=name, **options))
    yield
    for host in lab.hosts:
        for prefix in PREFIXES:
            remove_all(lab.libvirt(host), prefix)


def test_documented_commands(lab):
    uuid = lab.domain("h3", "db01").UUIDString()
    fleet = {"kvm_fleet_name": "t-clone", "kvm_purge": True, "kvm_vm_defaults": {"force": True}}
    checked, applied, again = (
        run_command(command, {**yaml.safe_load(EXAMPLE), **fleet}) for command in (CHECK, APPLY, APPLY)
    )
    assert [run.code for run in (checked, applied, again)] == [0] * 3, checked.output + applied.output + again.output
    assert checked.plans() == applied.plans()
    assert applied.plans().keys() == {("h2", "vm", "web01-test"), ("h3", "vm", "shop-db")}
    assert set(again.changed.values()) == {0}
    assert lab.domain("h2", "web01-test").isActive()
    assert lab.domain("h3", "shop-db").UUIDString() == uuid

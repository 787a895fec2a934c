# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host returns with the old definition of a VM that runs on another host."""

from __future__ import annotations

import subprocess

import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import MarkedVm, disk
from tools.link import ROOT

NAME, PATH = "t-stale", "/srv/shared/t-stale"


@pytest.fixture
def vms(lab, run_module):
    """The same VM on h1 and on h3, with a pool on GlusterFS."""
    found = [MarkedVm(lab, run_module, host, NAME, NAME, PATH) for host in ("h1", "h3")]
    for vm in found:
        remove_all(lab.libvirt(vm.host), NAME)
        assert_success(run_module(vm.host, "kvm_pool", name=NAME, target=PATH))
    yield found
    for vm in found:
        remove_all(lab.libvirt(vm.host), NAME)
    lab.exec("h1", "rm", "-rf", PATH)


def test_disks_that_another_host_has_open_are_kept(vms, lab, run_module):
    """After the reboot of one of its servers, GlusterFS answers that the image has no locks."""
    running, stale = vms
    running.define(disk(running.image("root")), start=True)
    lab.libvirt("h3").defineXML(running.xml)
    running.write(1)
    lab.disconnect("h3")
    run_module.disconnect("h3")
    for command in ("stop", "start"):
        subprocess.run([ROOT / "tests/lab/lab", command, "h3"], check=True)
    lab.exec("h3", "systemctl", "is-system-running", "--wait", check=False)
    assert_success(run_module("h3", "kvm_pool", name=NAME, state="active"))

    result = assert_success(stale.run("kvm_vm", name=NAME, state="absent", remove_disks=True))

    assert stale.files() == ["root"]
    assert "another program that has it open" in result["warnings"][0]
    running.write(2)
    assert running.read() == 2

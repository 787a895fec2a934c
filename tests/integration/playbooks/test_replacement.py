# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in docs/replacement.md: a fleet moves to another template version in batches, and returns."""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterator
from itertools import cycle
from typing import Any

import pytest

from tests.integration.playbooks.running import Run, play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import TINY, assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm
from tools.pages import commands

REPLACE, WITH_SURGE = commands("replacement.md", "ansible-playbook -i INVENTORY kvmops.datacenter.")
# `make soak` replaces 9 VMs in batches of 3.
IS_LONG = int(os.environ.get("KVMOPS_TEST_GUESTS", "1")) > 1
COUNT, BATCH = (9, 3) if IS_LONG else (3, 1)
PREFIX = "fleet"
NAMES = [f"{PREFIX}{number}" for number in range(1, COUNT + 1)]
# This VM is in the second batch. Version 2 of the template does not work for it.
BROKEN = NAMES[COUNT // 2]
STORAGE = f"{PREFIX}-storage"


WITH_GUEST: dict[str, Any] = {"state": "running", "wait_for": "agent", "timeout": 600}
WITHOUT_GUEST: dict[str, Any] = {"state": "paused", "force": True}


def run(command: str, version: int, broken: dict[str, Any]) -> Run:
    """Run a command of the documentation with this version of the template. `broken` are options of the VM BROKEN."""
    playbook, *arguments = shlex.split(command)
    others = {**WITH_GUEST, "health_check": {"command": ["/bin/true"]}} if IS_LONG else WITHOUT_GUEST
    template = {"template": f"{PREFIX}:{version}", "rebuild": True}
    variables: dict[str, Any] = {
        "kvm_vm_defaults": {**template, "memory": "128MiB", "nics": []},
        "kvm_vms": [{"name": name, **(broken if name == BROKEN else others)} for name in NAMES],
        "kvm_fleet_name": PREFIX,
    }
    return play(playbook, variables, *arguments, "-e", f"kvm_batch_size={BATCH}")


def checked(seconds: int) -> dict[str, Any]:
    """Return the options of a VM that works only if its root disk has a certain file."""
    return {**WITH_GUEST, "health_check": {"command": ["/bin/ls", "/root/works"], "timeout": seconds}}


def vms(run_module: Modules, lab: Lab) -> dict[str, Vm]:
    """Return the VMs by name."""
    found = {host: [domain.name() for domain in lab.libvirt(host).listAllDomains()] for host in lab.hosts}
    return {name: Vm(lab, run_module, host, name) for host in found for name in found[host] if name.startswith(PREFIX)}


def versions(run_module: Modules, lab: Lab) -> list[int]:
    """Return the template version of each VM."""
    current = vms(run_module, lab)
    return [int(current[name].ensure()["vm"]["template"].partition(":")[2]) for name in NAMES]


@pytest.fixture(autouse=True)
def templates(lab: Lab, run_module: Modules) -> Iterator[None]:
    """Two versions of a template, in a pool that all hosts share."""
    _clean(lab)
    for host in lab.hosts:
        assert_success(run_module(host, "kvm_pool", name=STORAGE, target=f"/srv/shared/{STORAGE}"))
    for version in ("1", "2"):
        assert_success(run_module("h1", "kvm_template", name=PREFIX, version=version, src=TINY, pool=STORAGE))
    yield
    _clean(lab)


def _clean(lab: Lab) -> None:
    for host in lab.hosts:
        remove_all(lab.libvirt(host), PREFIX)
    lab.exec("h1", "rm", "-rf", f"/srv/shared/{STORAGE}")


def test_fleet_is_replaced_until_a_vm_fails_and_returns(lab: Lab, run_module: Modules) -> None:
    created = run(REPLACE, 1, WITH_GUEST)
    assert created.code == 0, created.output
    run_in_guest(vms(run_module, lab)[BROKEN], "touch /root/works; sync")

    position = COUNT // 2 // BATCH * BATCH
    expected = [2] * (position + BATCH) + [1] * (COUNT - position - BATCH)
    for _attempt in range(2):
        failed = run(REPLACE, 2, checked(seconds=3))
        assert f"VM '{BROKEN}' did not pass its health check" in " ".join(failed.failures())
        assert versions(run_module, lab) == expected
    guests = [vm for vm in vms(run_module, lab).values() if vm.ensure()["vm"]["state"] == "running"]
    assert sorted(vm.name for vm in guests) == (NAMES if IS_LONG else [BROKEN])
    assert all(run_in_guest(vm, "hostname").strip() == vm.name for vm in guests)

    returned = run(REPLACE, 1, checked(seconds=600))
    assert returned.code == 0, returned.output
    assert versions(run_module, lab) == [1] * COUNT
    assert set(run(REPLACE, 1, checked(seconds=600)).changed.values()) == {0}


@pytest.mark.oldest
def test_temporary_vms_keep_the_capacity(lab: Lab, run_module: Modules) -> None:
    options = {"fleet": PREFIX, "template": f"{PREFIX}:1", "memory": "128MiB", "nics": [], **WITHOUT_GUEST}
    for name, host in zip(NAMES, cycle(lab.hosts)):
        Vm(lab, run_module, host, name).ensure(**options)
    result = run(WITH_SURGE, 2, WITHOUT_GUEST)
    assert result.code == 0, result.output
    created = [
        change for _host, made in result.results("kvm_fleet") for change in made["plan"] if "surge" in change["name"]
    ]
    assert len({change["name"] for change in created}) == min(3, COUNT)
    assert sorted(vms(run_module, lab)) == NAMES
    assert versions(run_module, lab) == [2] * COUNT

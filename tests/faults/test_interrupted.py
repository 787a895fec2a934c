# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupted runs of kvm_fleet: after a kill at a random moment, the next run completes the changes, deletes
leftovers, and a further run changes nothing.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.faults.support.killing import Run
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import INVENTORY, Modules

P = "t-interrupted-"
# A guest of one sector, which prints a message and halts. It needs almost no CPU time.
IMAGE = "/var/cache/kvmops-lab/guests/hello.img"
# More VMs than the module changes at the same time.
VM_NAMES = [f"{P}{number}" for number in range(5)]
VOLUMES = sorted(f"{name}-{disk}" for name in VM_NAMES for disk in ("root.qcow2", "data.qcow2", "seed.iso"))

PRESENT: dict[str, Any] = {
    "template": f"{P}hello",
    "memory": "32MiB",
    "nics": [{"network": "default"}],
    "disks": [{"name": "root"}, {"name": "data", "size": "5MiB"}],
    "state": "running",
}
ABSENT: dict[str, Any] = {"state": "absent", "remove_disks": True}

PrepareRun = Callable[[dict[str, Any]], Run]


def fleet(defaults: dict[str, Any]) -> dict[str, Any]:
    """Return the options of kvm_fleet for all VMs."""
    return {"fleet": f"{P}fleet", "defaults": defaults, "vms": [{"name": name} for name in VM_NAMES]}


@pytest.fixture(scope="module")
def host(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[str]:
    """A host with the template of a minimal guest."""
    remove_all(lab.libvirt(prepared_host), P)
    assert_success(run_module(prepared_host, "kvm_template", name=f"{P}hello", version="1", src=IMAGE, pool="default"))
    yield prepared_host
    remove_all(lab.libvirt(prepared_host), P)


@pytest.fixture
def prepare_run(lab: Lab, host: str, tmp_path: Path) -> PrepareRun:
    """Return a function that prepares a run of kvm_fleet that can be killed."""
    return lambda defaults: Run(lab, str(INVENTORY), host, "kvm_fleet", fleet(defaults), tmp_path)


def remaining_objects(lab: Lab, host: str) -> tuple[dict[str, bool], list[str]]:
    """Return the VMs of the test, each with whether it is running, and their volumes."""
    domains = {domain.name(): bool(domain.isActive()) for domain in lab.libvirt(host).listAllDomains()}
    volumes = [volume.partition("/")[2] for volume in lab.names(host)["volumes"]]
    own_volumes = [name for name in volumes if name.startswith(P) and ".template." not in name]
    return {name: active for name, active in domains.items() if name.startswith(P)}, sorted(own_volumes)


def check_recovery(lab: Lab, modules: Modules, host: str, defaults: dict[str, Any], moment: str) -> None:
    """Check that the run after an interrupted one completes the changes, and that a further run changes nothing."""
    expected = dict.fromkeys(VM_NAMES, True), VOLUMES
    result = modules(host, "kvm_fleet", **fleet(defaults))
    assert not result["failed"], (moment, result["msg"])
    assert remaining_objects(lab, host) == (({}, []) if defaults is ABSENT else expected), (moment, result["plan"])
    assert not any(vm.get("incomplete") for vm in result["vms"]), moment
    second_run = modules(host, "kvm_fleet", **fleet(defaults))
    assert (second_run["failed"], second_run["changed"], second_run["plan"]) == (False, False, []), (moment, second_run)


def test_kill_module_on_host(lab: Lab, run_module: Modules, host: str) -> None:
    """The module is killed after it has created or deleted a random volume. The VM of this volume is incomplete."""
    for killed, repeated in ((PRESENT, PRESENT), (ABSENT, PRESENT), (ABSENT, ABSENT), (PRESENT, ABSENT)):
        call = "virStoragePool.createXML" if killed is PRESENT else "virStorageVol.delete"
        count = random.randint(1, len(VOLUMES))
        moment = f"killed after call {count} of {call}, then {repeated['state']}"
        run_module.kill_after_call(host, "kvm_fleet", call, count, **fleet(killed))
        assert any("kvmops:journal" in lab.domain_xml(host, name) for name in remaining_objects(lab, host)[0]), moment
        check_recovery(lab, run_module, host, repeated, moment)


@pytest.mark.parametrize(
    "defaults", [pytest.param(PRESENT, marks=pytest.mark.quick), ABSENT], ids=["present", "absent"]
)
def test_kill_ansible(
    lab: Lab, run_module: Modules, host: str, prepare_run: PrepareRun, defaults: dict[str, Any]
) -> None:
    before = ABSENT if defaults is PRESENT else PRESENT
    assert_success(run_module(host, "kvm_fleet", **fleet(before)))
    delay = random.uniform(1.0, 3.0)
    running = prepare_run(defaults).kill_ansible(delay)
    check_recovery(lab, run_module, host, defaults, f"Ansible killed after {delay:.3f} s (still running: {running})")

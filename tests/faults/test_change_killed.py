# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupted changes of running VMs: after a kill at a random moment, the next run produces the same result as an
uninterrupted run.
"""

from __future__ import annotations

import difflib
import random
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import libvirt
import pytest
from lxml import etree

from tests.faults.support.killing import Run
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import INVENTORY, Modules

P = "t-change_killed-"
# A guest of one sector, which prints a message and halts. It needs almost no CPU time.
IMAGE = "/var/cache/kvmops-lab/guests/hello.img"
VM_NAMES = [f"{P}{number}" for number in range(2)]
KILLS = 3
ATTEMPTS = 16 * KILLS

BEFORE: dict[str, Any] = {
    "template": f"{P}hello",
    "memory": "32MiB",
    "nics": [{"network": "default"}],
    "disks": [{"name": "root"}],
    "state": "running",
}
# Creates and attaches volumes and a NIC, sets I/O limits live, and changes metadata.
AFTER: dict[str, Any] = {
    **BEFORE,
    "description": "changed",
    "disks": [
        {"name": "root", "iotune": {"total_iops_sec": 500}},
        {"name": "extra", "size": "5MiB"},
        {"name": "more", "size": "6MiB"},
    ],
    "nics": [
        {"network": "default"},
        {"name": "second", "network": "default", "link": False},
    ],
    "tags": ["changed"],
}


def fleet(defaults: dict[str, Any]) -> dict[str, Any]:
    """Return the options of kvm_fleet for all VMs."""
    return {"fleet": f"{P}fleet", "defaults": defaults, "vms": [{"name": name} for name in VM_NAMES], "parallel": 1}


def vm_state(lab: Lab, host: str, name: str) -> dict[str, Any]:
    """Return the power state, configuration, and live XML of a VM, without values that differ between VMs."""
    domain = lab.libvirt(host).lookupByName(name)
    flags = {"config": libvirt.VIR_DOMAIN_XML_INACTIVE | libvirt.VIR_DOMAIN_XML_SECURE, "live": 0}
    return {
        "running": bool(domain.isActive()),
        **{view: _stable_lines(domain.XMLDesc(flag)) for view, flag in flags.items()},
    }


def differences(current: list[dict[str, Any]], expected: list[dict[str, Any]]) -> list[str]:
    """Return the differences between current and expected VMs as lines of a diff."""
    assert all(vm["running"] for vm in current)
    pairs = [(vm[key], expected_vm[key]) for vm, expected_vm in zip(current, expected) for key in ("config", "live")]
    return [line for vm, expected_vm in pairs for line in difflib.unified_diff(expected_vm, vm, lineterm="", n=0)]


# Values that differ between VMs, or change at each start: IDs, addresses, terminals, and ports.
_VOLATILE = {
    "domain": ("id",),
    "mac": ("address",),
    "target": ("dev",),
    "source": ("path", "tty", "portid"),
    "console": ("tty",),
    "graphics": ("port",),
}


def _stable_lines(xml: str) -> list[str]:
    tree = etree.fromstring(xml)
    for node in [*tree.iter("uuid", "{*}member", "seclabel", "address")]:
        node.getparent().remove(node)
    for node in tree.iter():
        for key in _VOLATILE.get(etree.QName(node).localname, ()):
            node.attrib.pop(key, None)
    etree.indent(tree)
    return [line for line in etree.tostring(tree, encoding="unicode").splitlines() if line.strip()]


def volumes(lab: Lab, host: str) -> list[str]:
    """Return the volumes of the test, without those of the template."""
    names = [volume.partition("/")[2] for volume in lab.names(host)["volumes"]]
    return sorted(name for name in names if name.startswith(P) and ".template." not in name)


@pytest.fixture
def host(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[str]:
    """A host with the template of a minimal guest."""
    remove_all(lab.libvirt(prepared_host), P)
    assert_success(run_module(prepared_host, "kvm_template", name=f"{P}hello", version="1", src=IMAGE, pool="default"))
    yield prepared_host
    remove_all(lab.libvirt(prepared_host), P)


def test_kill_during_update_of_running_vms(lab: Lab, run_module: Modules, host: str, tmp_path: Path) -> None:
    def recreate() -> None:
        assert_success(run_module(host, "kvm_fleet", **fleet({"state": "absent", "remove_disks": True})))
        assert_success(run_module(host, "kvm_fleet", **fleet(BEFORE)))

    def update(delay: float | None = None) -> tuple[float, bool]:
        run = Run(lab, str(INVENTORY), host, "kvm_fleet", fleet(AFTER), tmp_path)
        return run.kill_on_host() if delay is None else run.kill_on_host(delay)

    recreate()
    before = [vm_state(lab, host, name) for name in VM_NAMES]
    duration, _killed = update()
    expected = [vm_state(lab, host, name) for name in VM_NAMES]
    expected_volumes = volumes(lab, host)
    assert len(expected_volumes) == 4 * len(VM_NAMES)  # root, seed, and two volumes of the update
    kills = partial = 0
    early = late = 0.0
    # A run changes the VMs between `early` and `late`. Both are adjusted to the speed of the host.
    for number in range(ATTEMPTS):
        if number % (2 * KILLS) == 0:
            # The load of the machine may have changed.
            early, late = 0.2 * duration, 0.9 * duration
        recreate()
        seconds, killed = update(random.uniform(early, late))
        current = [vm_state(lab, host, name) for name in VM_NAMES]
        kills += killed
        if current == before:
            early += (seconds - early) / 2
        elif current == expected:
            late += (seconds - late) / 2
        else:
            partial += 1
        description = f"number {number}, {'killed' if killed else 'ended'} after {seconds:.3f} s"
        print(description)
        result = run_module(host, "kvm_fleet", **fleet(AFTER))
        assert not result["failed"], (description, result)
        assert "\n".join(differences([vm_state(lab, host, name) for name in VM_NAMES], expected)) == "", description
        assert volumes(lab, host) == expected_volumes, description
        assert result["restart_required"] == {}, description
        second_run = run_module(host, "kvm_fleet", **fleet(AFTER))
        assert (second_run["failed"], second_run["changed"], second_run["plan"]) == (False, False, []), (
            description,
            second_run,
        )
        if kills >= KILLS and partial:
            break
    assert kills >= KILLS
    assert partial, "no run was killed between its first and its last change"

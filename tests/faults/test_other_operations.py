# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After an operation was killed, other operations refuse the VM until it is complete. The VM never runs twice."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

HOSTS = ("h1", "h2")
VM = "t-other-operations"
POOL, OTHER_POOL = f"{VM}-a", f"{VM}-b"
FOLDERS = {pool: f"/var/lib/libvirt/{pool}" for pool in (POOL, OTHER_POOL)}
ROOT, DATA, NEW = ({"name": name, "size": "1MiB", "pool": POOL} for name in ("root", "data", "new"))
DEFINITION: dict[str, Any] = {"name": VM, "memory": "32MiB", "nics": [], "disks": [ROOT, DATA]}
MIGRATION: dict[str, Any] = {"name": VM, "destination": "h2", "encryption": "none"}
# The module and its options, and the call of libvirt after which it is killed.
OPERATIONS: dict[str, tuple[str, dict[str, Any], str]] = {
    "update": ("kvm_vm", {"name": VM, "disks": [ROOT, NEW]}, "virStoragePool.createXML"),
    "deletion": ("kvm_vm", {"name": VM, "state": "absent", "remove_disks": True}, "virDomain.setMetadata"),
    "disk move": ("kvm_migrate", {"name": VM, "move_disks": [{"pool": OTHER_POOL}]}, "virDomain.setMetadata"),
    "snapshot": ("kvm_snapshot", {"vm": VM, "name": "first"}, "virDomain.setMetadata"),
    "migration": ("kvm_migrate", MIGRATION, "virStoragePool.createXML"),
}


@pytest.fixture(autouse=True)
def vm(lab: Lab, run_module: Modules) -> Iterator[None]:
    """A stopped VM on the first host, with disks in a local pool that both hosts have."""
    for host in HOSTS:
        pools = [{"name": pool, "target": folder} for pool, folder in FOLDERS.items()]
        assert_success(run_module(host, "kvm_pool", pools=pools))
    # Removes the record that a VM of an earlier test has left this host.
    assert_success(run_module("h1", "kvm_vm", name=VM, state="absent"))
    assert_success(run_module("h1", "kvm_vm", **DEFINITION))
    yield
    for host in HOSTS:
        remove_all(lab.libvirt(host), VM)
        lab.exec(host, "rm", "-rf", *FOLDERS.values())


def locations(lab: Lab) -> dict[str, bool]:
    """Return the hosts that have the VM, and whether it runs there."""
    domains = [(host, domain) for host in HOSTS for domain in lab.libvirt(host).listAllDomains()]
    return {host: bool(domain.isActive()) for host, domain in domains if domain.name() == VM}


def files(lab: Lab, host: str) -> list[str]:
    return lab.files(host, *FOLDERS.values())


@pytest.mark.parametrize(
    ("killed", "refused"),
    [
        ("update", ["disk move", "snapshot", "migration"]),
        ("deletion", ["disk move", "snapshot", "migration"]),
        ("disk move", ["update", "snapshot", "migration"]),
        ("snapshot", ["update", "disk move", "migration"]),
        ("migration", ["update", "deletion", "disk move", "snapshot"]),
    ],
)
def test_other_operations_are_refused(lab: Lab, run_module: Modules, killed: str, refused: list[str]) -> None:
    module, options, call = OPERATIONS[killed]
    run_module.kill_after_call("h1", module, call, **options)
    before = lab.domain_xml("h1", VM), files(lab, "h1"), files(lab, "h2")
    for other_module, other_options, _call in map(OPERATIONS.__getitem__, refused):
        message = run_module("h1", other_module, **other_options).get("msg", "")
        assert "interrupted" in message, other_options
        assert killed in message
    assert (lab.domain_xml("h1", VM), files(lab, "h1"), files(lab, "h2")) == before
    assert_success(run_module("h1", module, **options))
    assert not any("journal" in lab.domain_xml(host, VM) for host in locations(lab))


def test_stopped_vm_on_both_hosts_does_not_run_twice(lab: Lab, run_module: Modules) -> None:
    """Each host has a copy of the disks, so no lock of an image prevents a second start."""
    run_module.kill_after_call("h1", "kvm_migrate", "virConnect.defineXML", **MIGRATION)
    assert_success(run_module("h2", "kvm_vm", name=VM, state="running"))
    refused: list[tuple[str, str, dict[str, Any], str]] = [
        ("h1", "kvm_vm", {"state": "running"}, "may be on another host"),
        ("h1", "kvm_migrate", {"destination": "h1"}, "was migrated to h2"),
        ("h2", "kvm_vm", {"state": "absent"}, "has an interrupted migration; run kvm_migrate for it on h1"),
        ("h2", "kvm_migrate", {"destination": "h3"}, "has an interrupted migration; run kvm_migrate for it on h1"),
    ]
    for host, module, options, message in refused:
        assert message in run_module(host, module, name=VM, **options).get("msg", ""), options
        assert locations(lab) == {"h1": False, "h2": True}, options
    assert not assert_success(run_module("h2", "kvm_migrate", name=VM, destination="h2"))["changed"]
    # Another URI of the same host.
    assert_success(run_module("h1", "kvm_migrate", name=VM, destination="qemu+ssh://h2/system"))
    assert locations(lab) == {"h2": True}
    assert files(lab, "h1") == []


def test_vm_that_libvirt_has_migrated_is_not_created_again(lab: Lab, run_module: Modules) -> None:
    assert_success(run_module("h1", "kvm_vm", name=VM, state="running"))
    run_module.kill_after_call("h1", "kvm_migrate", "virDomain.migrateToURI3", **MIGRATION)
    old_disk = {"name": "root", "pool": POOL, "volume": f"{VM}-root.qcow2"}
    result = run_module("h1", "kvm_vm", **{**DEFINITION, "disks": [old_disk]}, state="running")
    assert "was migrated to h2" in result.get("msg", "")
    assert locations(lab) == {"h2": True}


def test_migration_is_canceled(lab: Lab, run_module: Modules) -> None:
    run_module.kill_after_call("h1", "kvm_migrate", "virStoragePool.createXML", **MIGRATION)
    assert assert_success(run_module("h1", "kvm_migrate", check=True, name=VM, destination="h1"))["changed"]
    assert files(lab, "h2")
    for changed in (True, False):
        assert assert_success(run_module("h1", "kvm_migrate", name=VM, destination="h1"))["changed"] == changed
    assert files(lab, "h2") == []
    assert_success(run_module("h1", "kvm_vm", name=VM, state="running"))
    assert locations(lab) == {"h1": True}


def test_source_is_lost(lab: Lab, run_module: Modules) -> None:
    """The record names a source that does not exist, which is faster than a power failure."""
    run_module.kill_after_call("h1", "kvm_migrate", "virConnect.defineXML", **MIGRATION)
    source = lab.libvirt("h1").getHostname()
    lab.libvirt("h2").defineXML(lab.domain_xml("h2", VM).replace(f'source="{source}"', 'source="lost.invalid"'))
    result = assert_success(run_module("h2", "kvm_migrate", name=VM, destination="h2"))
    assert "on lost.invalid, which is unreachable" in result["warnings"][0]
    assert_success(run_module("h2", "kvm_snapshot", vm=VM, name="first"))
    # If the source returns, it still completes the migration.
    assert_success(run_module("h1", "kvm_migrate", **MIGRATION))
    assert locations(lab) == {"h2": False}
    assert files(lab, "h1") == []


def test_destination_is_lost(lab: Lab, run_module: Modules) -> None:
    """The steps of docs/migration.md. The record names a destination that does not exist."""
    run_module.kill_after_call("h1", "kvm_migrate", "virStoragePool.createXML", **MIGRATION)
    lab.libvirt("h1").defineXML(lab.domain_xml("h1", VM).replace("@h2/", "@lost.invalid/"))
    assert "may run on the other host" in run_module("h1", "kvm_migrate", name=VM, destination="h1")["msg"]
    lab.exec("h1", "virsh", "start", VM)
    result = assert_success(run_module("h1", "kvm_migrate", name=VM, destination="h1"))
    assert "on lost.invalid, which is unreachable" in result["warnings"][0]
    assert_success(run_module("h1", "kvm_snapshot", vm=VM, name="first"))

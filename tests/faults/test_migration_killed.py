# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupted migrations: after a kill at a random moment, the next run completes the migration without data loss."""

from __future__ import annotations

import random
import time
from collections.abc import Iterator
from typing import Any

import libvirt
import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

HOSTS = ("h1", "h2")
POOL = "t-migration-killed"
VM = "t-migration-killed"
FOLDER = f"/var/lib/libvirt/{POOL}"
DISK = (
    f"<disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='{FOLDER}/disk.raw'/>"
    "<target dev='vda' bus='virtio'/><alias name='ua-root'/></disk>"
)
VM_XML = (
    f"<domain type='qemu'><name>{VM}</name><memory unit='MiB'>16</memory><os><type machine='q35'>hvm</type></os>"
    f"<devices>{DISK}</devices></domain>"
)


@pytest.fixture
def vm(lab: Lab) -> Iterator[Any]:
    """A VM on the first host, with a disk of random data in a local pool that both hosts have."""
    for host in HOSTS:
        lab.exec(host, "mkdir", "-p", FOLDER)
        pool = f"<pool type='dir'><name>{POOL}</name><target><path>{FOLDER}</path></target></pool>"
        lab.libvirt(host).storagePoolDefineXML(pool).create()
    lab.exec(HOSTS[0], "sh", "-c", f"head -c 16M /dev/urandom > {FOLDER}/disk.raw")
    yield lab.libvirt(HOSTS[0]).defineXML(VM_XML)
    for host in HOSTS:
        remove_all(lab.libvirt(host), VM)
        lab.exec(host, "rm", "-rf", FOLDER)


def locations(lab: Lab) -> dict[str, bool]:
    """Return the hosts that have the VM, and whether it runs there."""
    found = {host: [domain for domain in lab.libvirt(host).listAllDomains() if domain.name() == VM] for host in HOSTS}
    return {host: bool(domains[0].isActive()) for host, domains in found.items() if domains}


@pytest.mark.parametrize(("running", "kills"), [(True, 4), (False, 3)])
def test_kill_during_migration(lab: Lab, run_module: Modules, vm: Any, running: bool, kills: int) -> None:
    if running:
        vm.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
    digest = lab.exec(HOSTS[0], "sha256sum", f"{FOLDER}/disk.raw").split()[0]
    for source, destination in (HOSTS, reversed(HOSTS)):
        # The first migration includes the start of libvirt.
        start = time.monotonic()
        assert_success(run_module(source, "kvm_migrate", name=VM, destination=destination, encryption="none"))
    max_delay = 1.1 * (time.monotonic() - start)
    delays = []
    for attempt in range(kills):
        source, destination = HOSTS[attempt % 2], HOSTS[(attempt + 1) % 2]
        options: dict[str, Any] = {"name": VM, "destination": destination, "encryption": "none"}
        delays.append(random.uniform(0.1, max_delay))
        run_module.kill(source, "kvm_migrate", delays[-1], **options)
        assert_success(run_module(source, "kvm_migrate", **options))
        assert locations(lab) == {destination: running}, f"killed after {delays}"
        assert lab.files(source, FOLDER) == [], f"killed after {delays}"
        assert lab.exec(destination, "sha256sum", f"{FOLDER}/disk.raw").split()[0] == digest, f"killed after {delays}"
        assert "kvmops" not in lab.domain_xml(destination, VM), f"killed after {delays}"
        assert not assert_success(run_module(source, "kvm_migrate", **options))["changed"]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts of a host, with the test driver of libvirt."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.facts import state
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt import capacity

DOMAIN = "<domain type='test'><name>{}</name><memory>1024</memory><os><type>hvm</type></os></domain>"
POOL = "<pool type='dir'><name>another</name><target><path>/another</path></target></pool>"


@pytest.fixture
def host() -> Iterator[Hypervisor]:
    connection = libvirt.open("test:///default")
    yield Hypervisor(connection, "test:///default")
    connection.close()


def test_vms_are_counted_by_state(host: Hypervisor) -> None:
    for name in ("off", "asleep", "held"):
        host.connection.defineXML(DOMAIN.format(name))
    for name in ("asleep", "held"):
        host.connection.lookupByName(name).create()
    host.connection.lookupByName("asleep").managedSave(0)
    host.connection.lookupByName("held").suspend()
    facts, problems = state.read_host(host)
    assert facts["vms"] == {"running": 1, "paused": 1, "saved": 1, "stopped": 1}
    assert facts["vm_names"] == ["asleep", "held", "off", "test"]
    assert problems == []


def test_pools_and_networks_have_the_facts_of_their_modules(host: Hypervisor) -> None:
    host.connection.storagePoolDefineXML(POOL)
    facts, _problems = state.read_host(host)
    pools = [(pool["name"], pool["type"], pool["state"], pool["target"]) for pool in facts["pools"]]
    assert pools == [("another", "dir", "inactive", "/another"), ("default-pool", "dir", "active", "/default-pool")]
    (network,) = facts["networks"]
    assert (network["name"], network["mode"], network["ip"][0]["address"]) == ("default", "nat", "192.168.122.1/24")


def test_cpu_and_memory(host: Hypervisor) -> None:
    facts, _problems = state.read_host(host)
    assert (facts["arch"], facts["cpus"], facts["memory"]) == ("i686", 16, 3 * 1024**3)
    assert facts["cpu_topology"] == {"numa_cells": 2, "sockets": 2, "cores": 2, "threads": 2}
    # The test driver does not report free memory.
    assert (facts["memory_free"], facts["memory_available"]) == (None, None)


def test_available_memory_includes_caches(host: Hypervisor, monkeypatch: pytest.MonkeyPatch) -> None:
    stats = {"total": 8000, "free": 1000, "buffers": 200, "cached": 3000}
    monkeypatch.setattr(capacity, "_memory_stats", lambda _connection: stats)
    facts, _problems = state.read_host(host)
    sizes = [facts[name] for name in ("memory", "memory_free", "memory_available")]
    assert sizes == [8000 * 1024, 1000 * 1024, 4200 * 1024]


def test_unreadable_pool_is_a_warning(host: Hypervisor, monkeypatch: pytest.MonkeyPatch) -> None:
    def failing_pool_state(pool: Any) -> Any:
        if pool.name() == "another":
            raise libvirt.libvirtError("the disk is gone")
        return original(pool)

    original = state.pool_state
    monkeypatch.setattr(state, "pool_state", failing_pool_state)
    host.connection.storagePoolDefineXML(POOL)
    facts, problems = state.read_host(host)
    assert [pool["name"] for pool in facts["pools"]] == ["default-pool"]
    assert problems == ["pool 'another': read the status: it failed (libvirt: the disk is gone)."]

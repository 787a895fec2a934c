# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sources that fail or hang, on the test driver of libvirt."""

from __future__ import annotations

import threading

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor, connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.overview import storage, vms
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.overview.sources import Sources

URI = "test:///default"


@pytest.fixture
def hang():
    end = threading.Event()
    yield lambda *_arguments: end.wait()
    end.set()


@pytest.fixture
def sources():
    return Sources(Hypervisor(None, URI))


def test_each_source_fails_alone(sources, hang):
    good, missing = (lambda host, name=name: host.connection.lookupByName(name).name() for name in ("test", "none"))
    sources.read({"libvirt": missing, "data": lambda _host: int("x"), "good": good}, 600)
    sources.read({"hangs": hang}, 0.01)
    assert sources.values == {"good": "test"}
    assert {name: text.split(":")[0] for name, text in sources.errors.items()} == {
        "libvirt": "Read libvirt",
        "data": "ValueError",
        "hangs": "No answer within 0.01 s.",
    }


def test_vm_that_cannot_be_read_is_named(sources):
    with connect(URI) as host:
        assert vms.each_vm(sources, "the disks", lambda *_vm: {}["key"], host) == {}
    assert list(sources.errors) == ["the disks of VM test"]


def test_pool_that_hangs_is_listed_without_figures(sources, hang, monkeypatch):
    monkeypatch.setattr(storage, "_POOL_SECONDS", 0.01)
    monkeypatch.setattr(storage, "_measured", hang)
    with connect(URI) as host:
        pools = {pool["name"]: pool for pool in storage.read_space(sources, host)}
    assert (pools["default-pool"]["hangs"], pools["default-pool"]["total"]) == (True, None)
    assert "pool default-pool" in sources.errors

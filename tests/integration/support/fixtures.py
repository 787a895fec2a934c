# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for tests on the lab hosts. A conftest.py imports the fixtures that its tests need."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.harness import own_lab
from tests.integration.support.cleaning import remove_all
from tests.integration.support.lab import Lab, run_lab, running_lab
from tests.integration.support.modules import INVENTORY, Modules

HOST = "h1"
TINY = "/var/cache/kvmops-lab/guests/tiny.qcow2"
# Changes 128 MiB of its memory all the time, and does not use its disk.
DIRTY = "/var/cache/kvmops-lab/guests/dirty.img"
TEMPLATE = "t-tiny"


@pytest.fixture(scope="package")
def lab() -> Lab:
    """The running lab, or a new one. It keeps running after the tests."""
    own_lab.enter()
    return running_lab()


@pytest.fixture(scope="package", autouse=True)
def disposable_lab() -> Iterator[None]:
    """For tests that start their own hosts, which no other test can use. With KVMOPS_KEEP_LAB=1, they keep running."""
    own_lab.enter()
    yield
    if not os.environ.get("KVMOPS_KEEP_LAB"):
        run_lab("down")


@pytest.fixture(scope="package")
def run_module(lab: Lab) -> Modules:
    """Run a module on a host: `run_module("h1", "kvm_vm", name="web01", check=True)` returns its result."""
    assert lab.hosts
    return Modules(str(INVENTORY))


@pytest.fixture(scope="package")
def prepared_host(lab: Lab, run_module: Modules) -> str:
    """Name of a host with pool `default`, network `default`, and template `t-tiny`. Other tests share them, so they are
    not removed.
    """
    pools, networks = (
        [obj.name() for obj in objects]
        for objects in (lab.libvirt(HOST).listAllStoragePools(), lab.libvirt(HOST).listAllNetworks())
    )
    if "default" not in pools:
        assert_success(run_module(HOST, "kvm_pool", name="default", target="/var/lib/libvirt/images"))
    if "default" not in networks:
        dhcp = {"start": "192.168.101.10", "end": "192.168.101.250"}
        ip = [{"address": "192.168.101.1/24", "dhcp": {"ranges": [dhcp]}}]
        assert_success(run_module(HOST, "kvm_network", name="default", mode="nat", ip=ip))
    templates = assert_success(run_module(HOST, "kvm_template_info"))["templates"]
    if TEMPLATE not in [template["name"] for template in templates]:
        tiny: dict[str, Any] = {"src": TINY, "pool": "default", "defaults": {"memory": "128MiB", "vcpus": 1}}
        assert_success(run_module(HOST, "kvm_template", name=TEMPLATE, version="1", **tiny))
    return HOST


@pytest.fixture
def name_prefix(request: pytest.FixtureRequest, lab: Lab, prepared_host: str) -> Iterator[str]:
    """Prefix for the names of all objects of a test. They are removed before and after the test."""
    name = f"t-{request.path.stem.removeprefix('test_')}-"
    remove_all(lab.libvirt(prepared_host), name)
    yield name
    remove_all(lab.libvirt(prepared_host), name)


@pytest.fixture
def post_copy_allowed() -> Iterator[None]:
    """Allow post-copy on this machine, whose kernel is that of all labs. Tests in other labs wait for this one."""
    setting = Path("/proc/sys/vm/unprivileged_userfaultfd")
    with setting.open(encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        before = setting.read_text()
        setting.write_text("1")
        yield
        setting.write_text(before)


def assert_success(result: dict[str, Any]) -> dict[str, Any]:
    """Return the result of a module. Fail if the module failed."""
    assert not result["failed"], result
    return result

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Objects that check mode assumes to exist, with libvirt's test driver."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import (
    AssumedObjects,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor, connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import converge
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.resource import VOLUME
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.spec import VolumeSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.context.plan_context import PlanContext
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.devices.disk_backends import existing_volume

PARAMS: dict[str, Any] = {
    "assume_present": {
        "pools": [
            {"name": "fast", "target": "/srv/fast", "type": None, "source": None},
            {"name": "default-pool", "target": None},
            {"name": "lvm", "type": "logical"},
            {"name": "group", "type": "logical", "source": {"name": "vg"}},
            {"name": "san", "type": "iscsi"},
            {"name": "ceph", "type": "rbd"},
        ],
        "templates": [
            {
                "name": "tiny",
                "version": "2",
                "pool": "fast",
                "capacity": 1024,
                "defaults": {"memory": "96MiB"},
            }
        ],
    }
}


@pytest.fixture
def host() -> Iterator[Hypervisor]:
    with connect("test:///default") as connected:
        connected.assumed = AssumedObjects.from_params(PARAMS, check_mode=True)
        yield connected


@pytest.mark.parametrize(
    ("params", "check_mode"),
    [
        ({}, True),
        ({"assume_present": None}, True),
        ({"assume_present": {"pools": None, "templates": None}}, True),
        (PARAMS, False),
    ],
)
def test_no_objects_are_assumed_outside_check_mode_or_without_the_option(params: Any, check_mode: bool) -> None:
    assert AssumedObjects.from_params(params, check_mode) == AssumedObjects(assume_missing=check_mode)


def test_an_assumed_pool_is_empty_and_has_free_space(host: Hypervisor) -> None:
    context = PlanContext(host)
    context.check_pool("fast")
    assert context.pool_path("fast") == "/srv/fast"
    assert context.disk_kind("fast") == "file"
    assert context.pool_free("fast") > 2**60
    assert not context.volume_exists("fast", "web01-root.qcow2")
    assert context.volume("fast", "web01-root.qcow2") is None


@pytest.mark.parametrize(
    ("pool", "path", "pool_type", "disk_type"),
    [
        ("fast", "/srv/fast", "dir", "file"),
        ("lvm", "/dev/lvm", "logical", "block"),
        ("group", "/dev/vg", "logical", "block"),
        ("san", "/dev/disk/by-path", "iscsi", "block"),
        ("ceph", "", "rbd", "file"),
    ],
)
def test_type_of_an_assumed_pool(host: Hypervisor, pool: str, path: str, pool_type: str, disk_type: str) -> None:
    context, found = PlanContext(host), PlanContext(host).pool_type(pool)
    assert found is not None
    assert (context.pool_path(pool), found.name, context.disk_kind(pool)) == (path, pool_type, disk_type)


def test_an_existing_pool_is_read_although_it_is_assumed(host: Hypervisor) -> None:
    context = PlanContext(host)
    assert context.pool_path("default-pool") == "/default-pool"
    assert context.pool_free("default-pool") < 2**60


def test_an_inactive_pool_is_assumed_to_be_active(host: Hypervisor) -> None:
    host.connection.storagePoolLookupByName("default-pool").destroy()
    context = PlanContext(host)
    context.check_pool("default-pool")
    assert context.pool_path("default-pool") == "/default-pool"


def test_an_assumed_template_is_found_by_name_and_version(host: Hypervisor) -> None:
    context = PlanContext(host)
    template = context.template("tiny")
    assert context.template("tiny:2") == template
    assert (template.path, template.capacity) == ("/srv/fast/tiny+2.template.qcow2", 1024)
    assert template.defaults == {"memory": "96MiB"}


MISSING = [
    (lambda context: context.check_pool("slow"), "Pool 'slow' does not exist"),
    (lambda context: context.check_network("wan"), "Network 'wan' does not exist"),
    (lambda context: context.template("tiny:1"), "Template 'tiny:1' does not exist"),
    (lambda context: existing_volume("web01", "default-pool", "data", context), "volume 'data' does not exist"),
    (lambda context: existing_volume("web01", "slow", "data", context), "Pool 'slow' does not exist"),
]


@pytest.mark.parametrize(("read", "message"), MISSING)
def test_a_missing_object_is_a_warning_in_check_mode(host: Hypervisor, read: Any, message: str) -> None:
    read(PlanContext(host))
    read(PlanContext(host))
    assert len(host.assumptions) == 1, "the warning is not repeated"
    assert message in host.assumptions[0]
    assert host.assumptions[0].endswith("Check mode continues, because an earlier task may provide it.")


@pytest.mark.parametrize(("read", "message"), MISSING)
def test_a_missing_object_is_an_error_outside_check_mode(host: Hypervisor, read: Any, message: str) -> None:
    host.assumed = AssumedObjects.from_params(PARAMS, check_mode=False)
    with pytest.raises(ValidationError, match=message):
        read(PlanContext(host))


def test_placeholders_for_missing_objects(host: Hypervisor) -> None:
    context = PlanContext(host)
    assert context.pool_path("slow") == "/slow"
    assert existing_volume("web01", "slow", "data", context).path == "/slow/data"
    assert (context.template("big").label, context.template("big:7").label) == ("big:1", "big:7")


def test_a_warning_is_added_to_the_first_affected_plan(host: Hypervisor) -> None:
    specs = [VolumeSpec.from_params({"name": name, "pool": "slow", "capacity": "1GiB"}) for name in ("a", "b")]
    found = converge(host, VOLUME, specs, dry_run=True)
    assert [len(outcome.plan.warnings) for outcome in found] == [1, 0]
    assert [line["summary"] for line in found[1].plan.lines()] == ["create volume b in pool slow (1GiB qcow2)"]

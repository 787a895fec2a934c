# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates and creations that continue after an interrupted run."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.disk import source_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import read_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import Configure

from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    domain,
    incomplete_metadata,
    make_plan,
    metadata,
    state,
    summaries,
    volume,
)
from tests.unit.plugins.module_utils.vm.sample_xml import (
    CLEAR_PENDING,
    DATA,
    DISK_CONTEXT,
    PENDING_VOLUME,
    RECORD_SEED,
    ROOT,
    SEED,
    WRITE_SEED,
)


def test_incomplete_seed_is_rewritten() -> None:
    pending = metadata(PENDING_VOLUME.replace("web01-new.qcow2", "web01-seed.iso"))
    context = FakePlanContext(volumes=(volume("root"), volume("web01-seed.iso", image_format="raw")))
    lines = ["delete volume web01-seed.iso of pool default", CLEAR_PENDING, RECORD_SEED, WRITE_SEED]
    assert summaries(make_plan(state(ROOT, pending), context, cloud_init={}))[:4] == lines
    assert summaries(make_plan(state(ROOT + SEED, pending), context)) == [CLEAR_PENDING]


def test_detached_seed_is_deleted_by_the_next_run() -> None:
    context = FakePlanContext(volumes=(volume("root"), volume("web01-seed.iso", image_format="raw")))
    plan = make_plan(state(ROOT + SEED), context, cloud_init={"enabled": False})
    (configure,) = [change for change in plan.changes if isinstance(change, Configure)]
    tree, _edits = configure.desired.applied_to(domain(ROOT + SEED))
    assert read_metadata(tree) == {"journal": [{"operation": "update", "volume": "default/web01-seed.iso"}]}
    interrupted = state(ROOT, metadata(PENDING_VOLUME.replace("web01-new.qcow2", "web01-seed.iso")))
    assert summaries(make_plan(interrupted, context)) == ["delete volume web01-seed.iso of pool default", CLEAR_PENDING]


def test_incomplete_disk_is_created_again() -> None:
    context = FakePlanContext(volumes=(volume("root"), volume("web01-new.qcow2")))
    plan = make_plan(state(ROOT, metadata(PENDING_VOLUME)), context, disks=[{}, {"name": "new", "size": "1GiB"}])
    assert summaries(plan)[:2] == ["delete volume web01-new.qcow2 of pool default", CLEAR_PENDING]
    assert summaries(plan)[2:5] == [
        "record new volumes: default/web01-new.qcow2",
        "create volume web01-new.qcow2 in pool default (1GiB qcow2)",
        "attach disk new (/pool/web01-new.qcow2)",
    ]


def test_diff_omits_pending_volumes() -> None:
    plan = make_plan(state(ROOT, metadata(PENDING_VOLUME)), DISK_CONTEXT, disks=[{}, {"name": "fresh", "size": "1GiB"}])
    objects = {*plan.diff()["before"], *plan.diff()["after"]}
    assert objects == {"volume default/web01-fresh.qcow2", "volume default/web01-new.qcow2", "disk fresh"}


def test_attached_volumes_are_not_pending() -> None:
    """Otherwise, a later run could delete a disk that was detached in the meantime."""
    plan = make_plan(state(ROOT), DISK_CONTEXT, disks=[{}, {"name": "new", "size": "1GiB"}])
    (configure,) = [change for change in plan.changes if isinstance(change, Configure)]
    tree, _edits = configure.desired.applied_to(domain(ROOT, metadata(PENDING_VOLUME)))
    assert [source_of(node) for node in tree.iterfind("devices/disk")] == ["/pool/root", "/pool/web01-new.qcow2"]
    assert read_metadata(tree) == {}


def test_attached_disk_is_kept() -> None:
    attached = DATA.replace("/pool/data", "/pool/web01-new.qcow2").replace("ua-data", "ua-new")
    context = FakePlanContext(volumes=(volume("root"), volume("web01-new.qcow2")))
    plan = make_plan(
        state(ROOT + attached, metadata(PENDING_VOLUME)), context, disks=[{}, {"name": "new", "size": "1GiB"}]
    )
    assert summaries(plan) == [CLEAR_PENDING]


def test_incomplete_vm_is_created_again() -> None:
    current = state(properties=incomplete_metadata("default/web01-root.qcow2", "default/web01-seed.iso"))
    context = FakePlanContext(volumes=(volume("web01-root.qcow2"),))
    lines = summaries(make_plan(current, context, template="tiny", state="running"))
    assert lines[0] == "clean up after an interrupted run: delete default/web01-root.qcow2, default/web01-seed.iso"
    assert lines[1].startswith("define VM (")
    assert lines[-1] == "start"


def test_running_incomplete_vm_is_an_error() -> None:
    with pytest.raises(KvmError, match="is running without disks, because its creation was interrupted"):
        make_plan(state(properties=incomplete_metadata("default/x"), power="running"), FakePlanContext())

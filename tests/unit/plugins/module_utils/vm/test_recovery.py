# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes of interrupted runs are deleted, unless other VMs use them."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import Configure, SetMetadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState

from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    incomplete_metadata,
    journal_xml,
    make_plan,
    metadata,
    state,
    summaries,
    volume,
)

ROOT, DATA = "default/web01-root.qcow2", "default/web01-data.qcow2"
DRIVE = "<disk type='file'><source file='/pool/a'/><target dev='vda'/><alias name='ua-a'/></disk>"
VOLUMES = (volume("web01-root.qcow2"), volume("web01-data.qcow2"))
INCOMPLETE = state(properties=incomplete_metadata(ROOT, DATA))
PENDING = state(DRIVE, metadata(journal_xml("update", ROOT, DATA)))
CLEAR = "clean up after an interrupted run: delete "

INTERRUPTED: list[tuple[VmState, dict[str, Any]]] = [
    (INCOMPLETE, {"state": "absent"}),
    (INCOMPLETE, {}),
    (PENDING, {}),
    (PENDING, {"state": "absent"}),
]


def deleted_volumes(current: VmState, users: list[str], **params: Any) -> tuple[set[str], list[str]]:
    """Return the volumes that a plan deletes, and its warnings about kept volumes."""
    context = FakePlanContext(volumes=VOLUMES, used_by={"/pool/web01-root.qcow2": users})
    plan = make_plan(current, context, **params)
    lines = [line for line in summaries(plan) if line.startswith(("delete volume ", CLEAR))]
    warnings = [warning for warning in plan.warnings if warning.startswith("kept ")]
    return {
        volume_ref for volume_ref in (ROOT, DATA) if any(volume_ref.partition("/")[2] in line for line in lines)
    }, warnings


@pytest.mark.parametrize(("current", "params"), INTERRUPTED)
def test_volumes_of_other_vms_are_kept(current: VmState, params: dict[str, Any]) -> None:
    warning = f"kept volume {ROOT} of an interrupted run: it is used by db01, default/copy."
    assert deleted_volumes(current, ["db01", "default/copy"], **params) == ({DATA}, [warning])
    assert deleted_volumes(current, [], **params) == ({ROOT, DATA}, [])


@pytest.mark.parametrize(("current", "params"), INTERRUPTED)
def test_disks_of_the_vm_itself_are_kept(current: VmState, params: dict[str, Any]) -> None:
    assert deleted_volumes(current, ["web01"], **params)[0] == {DATA}


@pytest.mark.parametrize(
    ("current", "disks"),
    [
        (INCOMPLETE, [{"name": "root", "size": "1GiB"}]),
        (PENDING, [{"name": "a"}, {"name": "root", "size": "1GiB"}]),
    ],
)
def test_kept_volumes_are_not_overwritten(current: VmState, disks: list[Any]) -> None:
    context = FakePlanContext(volumes=(*VOLUMES, volume("a")), used_by={"/pool/web01-root.qcow2": ["db01"]})
    lines = [line["summary"] for line in make_plan(current, context, disks=disks).lines()]
    assert [line.split()[2] for line in lines if line.startswith("create volume")] == ["web01-root-2.qcow2"]
    assert not any("web01-root.qcow2" in line for line in lines)


class InactivePool(FakePlanContext):
    """A host whose pool is inactive."""

    def volume(self, pool: str, name: str) -> Any:
        raise ValidationError(f"Pool '{pool}' is not active; volume {name} cannot be read.")


def test_volumes_in_an_inactive_pool() -> None:
    """The plan lists the volumes. Their deletion fails, and the metadata of the VM is kept."""
    assert summaries(make_plan(INCOMPLETE, InactivePool(), state="absent")) == [f"{CLEAR}{DATA}, {ROOT}"]


def test_recovered_entries_are_not_written_again() -> None:
    """The VM was to be deleted after an interrupted update. Now it must exist, with another disk."""
    entries = journal_xml("delete", "default/a").replace("</k:journal>", "") + journal_xml("update", ROOT).replace(
        "<k:journal>", ""
    )
    context = FakePlanContext(volumes=(volume("a"), volume("web01-root.qcow2")))
    current = state(DRIVE, metadata(entries))
    plan = make_plan(current, context, disks=[{"name": "a"}, {"name": "new", "size": "1GiB"}])
    assert "keep the VM: none of its volumes was deleted" in summaries(plan)
    written = [change.value for change in plan.changes if isinstance(change, SetMetadata) and change.name == "journal"]
    (configure,) = [change for change in plan.changes if isinstance(change, Configure)]
    assert [[entry["operation"] for entry in value or ()] for value in written] == [["update"], [], ["update"]]
    assert configure.desired.record["journal"] is None

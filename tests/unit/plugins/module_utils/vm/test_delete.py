# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans that delete VMs, and volumes that are kept."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import DeleteVolumes
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import SetMetadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState

from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    incomplete_metadata,
    interrupted_move,
    journal_xml,
    make_plan,
    metadata,
    state,
    summaries,
    volume,
)


def disk(name: str, alias: str = "", elements: str = "") -> str:
    alias_xml = f"<alias name='ua-{alias}'/>" if alias else ""
    source = f"<source file='/pool/{name}'/><target dev='vd{name[0]}'/>"
    return f"<disk type='file' device='disk'>{source}{elements}{alias_xml}</disk>"


ROOT, SEED = disk("root", "root"), disk("web01-seed.iso", "seed", "<readonly/>")
NAMES = ("root", "data", "web01-seed.iso", "other-seed.iso", "x.template.qcow2")
POOL = FakePlanContext(volumes=tuple(volume(name) for name in NAMES))
DELETE_ROOT = ["record volumes to delete: default/root", "delete volume root of pool default", "undefine VM"]
PLANS: list[tuple[VmState | None, dict[str, Any], list[str]]] = [
    (None, {}, []),
    (None, {"remove_disks": True}, []),
    (state(ROOT), {}, ["undefine VM"]),
    (state(ROOT, power="running"), {}, ["power off", "undefine VM"]),
    (state(ROOT, power="paused"), {}, ["power off", "undefine VM"]),
    (state(ROOT, power="saved"), {}, ["undefine VM"]),
    (
        state(ROOT, power="running"),
        {"remove_disks": True},
        ["power off", *DELETE_ROOT],
    ),
    (
        state(ROOT + SEED),
        {},
        [
            "record volumes to delete: default/web01-seed.iso",
            "delete volume web01-seed.iso of pool default",
            "undefine VM",
        ],
    ),
    (state(disk("other-seed.iso", "seed", "<readonly/>")), {"remove_disks": True}, ["undefine VM"]),
    (
        state(ROOT),
        {"remove_disks": True, "autostart": True, "memory": "2GiB"},
        DELETE_ROOT,
    ),
    (state(ROOT, autostart=True), {"remove_disks": True}, ["set autostart off", *DELETE_ROOT]),
    (
        state(ROOT, power="running", persistent=False),
        {"remove_disks": True},
        ["define VM (it is transient, and would be lost when it stops)", "power off", *DELETE_ROOT],
    ),
]


@pytest.mark.parametrize(("current", "params", "lines"), PLANS)
def test_plan(current: VmState | None, params: dict[str, Any], lines: list[str]) -> None:
    assert summaries(make_plan(current, POOL, state="absent", **params)) == lines


def test_diff() -> None:
    diff = make_plan(state(ROOT, power="paused"), POOL, state="absent", remove_disks=True).diff()
    assert diff["before"] == {"state": "paused", "VM": "defined", "volume default/root": "present"}
    assert diff["after"] == {}


OLD = {"default/old": "/pool/old"}
DELETE_OLD = "delete volume old of pool default"
# The images of a VM with a snapshot.
OLD_CHAIN = {**OLD, "default/overlay": "/pool/overlay"}
# (state, remove_disks, host with disks that were kept when a VM of this name was deleted, summaries, warnings)
KEPT_BEFORE: list[tuple[VmState | None, bool, FakePlanContext, list[str], list[str]]] = [
    (None, True, FakePlanContext(kept=OLD), [DELETE_OLD], []),
    (None, False, FakePlanContext(kept=OLD), [], []),
    (
        None,
        True,
        FakePlanContext(kept=OLD, used_by={"/pool/old": ["db01"]}),
        [],
        ["kept /pool/old: it is used by db01."],
    ),
    (None, True, FakePlanContext(kept=OLD, doubts={"/pool/old": "unknown."}), [], ["kept /pool/old: unknown."]),
    (
        None,
        True,
        FakePlanContext(kept=OLD_CHAIN, used_by={"/pool/old": ["default/overlay"]}),
        [DELETE_OLD, "delete volume overlay of pool default"],
        [],
    ),
    (
        None,
        True,
        FakePlanContext(kept=OLD_CHAIN, used_by={"/pool/old": ["default/overlay"], "/pool/overlay": ["db01"]}),
        [],
        ["kept /pool/overlay: it is used by db01.", "kept /pool/old: it is used by default/overlay."],
    ),
    (state(ROOT), True, FakePlanContext(volumes=POOL.volumes, kept=OLD), [*DELETE_ROOT, DELETE_OLD], []),
    (state(ROOT), True, FakePlanContext(volumes=POOL.volumes, kept={"default/root": "/pool/root"}), DELETE_ROOT, []),
    (state(ROOT), False, FakePlanContext(volumes=POOL.volumes, kept=OLD), ["undefine VM"], []),
]


@pytest.mark.parametrize(("current", "remove_disks", "context", "lines", "warnings"), KEPT_BEFORE)
def test_delete_disks_of_an_earlier_vm(
    current: VmState | None, remove_disks: bool, context: FakePlanContext, lines: list[str], warnings: list[str]
) -> None:
    plan = make_plan(current, context, state="absent", remove_disks=remove_disks)
    assert (summaries(plan), plan.warnings) == (lines, warnings)


KEPT: list[tuple[str, dict[str, list[str]], list[str]]] = [
    (disk("root", elements="<readonly/>"), {}, ["kept /pool/root: the disk is read-only or shared."]),
    (disk("root", elements="<shareable/>"), {}, ["kept /pool/root: the disk is read-only or shared."]),
    (
        "<disk type='network' device='disk'><source protocol='nfs' name='/pool/root'/><target dev='vda'/></disk>",
        {},
        ["kept /pool/root: it is a network disk."],
    ),
    (disk("unknown"), {}, ["kept /pool/unknown: it is not a volume of an active pool."]),
    (disk("x.template.qcow2"), {}, ["kept /pool/x.template.qcow2: it is the image of a template."]),
    (ROOT, {"/pool/root": ["web01", "db01", "default/top"]}, ["kept /pool/root: it is used by db01, default/top."]),
    (
        "<disk type='file' device='disk'><target dev='vda'/></disk>",
        {},
        ["kept an empty disk: it is not a volume of an active pool."],
    ),
    ("<disk type='file' device='cdrom'><source file='/pool/data'/><target dev='sda'/></disk>", {}, []),
    ("<disk type='file' device='floppy'><source file='/pool/data'/><target dev='fda'/></disk>", {}, []),
]


@pytest.mark.parametrize(("disks", "used_by", "warnings"), KEPT)
def test_kept_disks(disks: str, used_by: dict[str, list[str]], warnings: list[str]) -> None:
    plan = make_plan(
        state(disks), FakePlanContext(volumes=POOL.volumes, used_by=used_by), state="absent", remove_disks=True
    )
    assert plan.warnings == warnings
    assert summaries(plan) == ["undefine VM"]


def test_delete_volume_without_other_users() -> None:
    plan = make_plan(
        state(ROOT),
        FakePlanContext(volumes=POOL.volumes, used_by={"/pool/root": ["web01"]}),
        state="absent",
        remove_disks=True,
    )
    assert "delete volume root of pool default" in summaries(plan)
    assert plan.warnings == []


def test_volumes_are_recorded_before_their_deletion() -> None:
    changes = make_plan(state(ROOT + SEED), POOL, state="absent", remove_disks=True).changes
    volume_refs = ["default/web01-seed.iso", "default/root"]
    entries = [
        {"operation": "delete", "volume": volume_ref, "trash": changes[2].deletion.id} for volume_ref in volume_refs
    ]
    assert changes[:3] == [
        SetMetadata("web01", "journal", None, entries, f"record volumes to delete: {', '.join(volume_refs)}"),
        # A seed cannot be a backing file.
        DeleteVolumes(("default/web01-seed.iso",), "web01", assume_unused=True),
        DeleteVolumes(("default/root",), "web01"),
    ]


CHAIN = {"/pool/root": ["web01", "default/data"], "/pool/data": ["web01"]}


@pytest.mark.parametrize(
    ("used_by", "doubts", "deleted", "warnings"),
    [
        # Disks in the same backing chain are deleted or kept together.
        (CHAIN, {}, ["root", "data"], []),
        (
            {**CHAIN, "/pool/data": ["web01", "db01"]},
            {},
            [],
            ["kept /pool/data: it is used by db01.", "kept /pool/root: it is used by default/data."],
        ),
        ({}, {"/pool/data": "unknown."}, ["root"], ["kept /pool/data: unknown."]),
    ],
)
def test_disks_in_a_backing_chain(
    used_by: dict[str, list[str]], doubts: dict[str, str], deleted: list[str], warnings: list[str]
) -> None:
    context = FakePlanContext(volumes=POOL.volumes, used_by=used_by, doubts=doubts)
    plan = make_plan(state(ROOT + disk("data")), context, state="absent", remove_disks=True)
    lines = [line for line in summaries(plan) if line.startswith("delete volume")]
    assert lines == [f"delete volume {name} of pool default" for name in deleted]
    assert plan.warnings == warnings


def move(source: str, destination: str, keep: str = "no") -> str:
    return metadata(interrupted_move(f"default/{source}", f"default/{destination}", keep))


@pytest.mark.parametrize(
    ("moving", "deleted"),
    [
        # The incomplete copy and the source are deleted.
        (move("root", "data"), ["data", "root"]),
        (move("data", "root"), ["data", "root"]),
        (move("data", "root", keep="yes"), ["root"]),
        (move("root", "data", keep="yes"), ["data", "root"]),
        (move("root", "missing"), ["root"]),
        # Neither volume belongs to the VM.
        (move("data", "other-seed.iso"), ["root"]),
    ],
)
def test_volumes_of_interrupted_moves(moving: str, deleted: list[str]) -> None:
    lines = summaries(make_plan(state(ROOT, moving), POOL, state="absent", remove_disks=True))
    assert sorted(line.split()[2] for line in lines if line.startswith("delete volume ")) == deleted
    assert not any("delete volume" in line for line in summaries(make_plan(state(ROOT, moving), POOL, state="absent")))


def test_copy_with_other_users_is_kept() -> None:
    context = FakePlanContext(volumes=POOL.volumes, used_by={"/pool/data": ["db01", "web01"]})
    plan = make_plan(state(ROOT, move("root", "data")), context, state="absent", remove_disks=True)
    assert plan.warnings == ["kept /pool/data: it is used by db01."]
    assert "delete volume data of pool default" not in summaries(plan)


def interrupted_deletion(*names: str) -> str:
    return metadata(journal_xml("delete", *(f"default/{name}" for name in names)))


KEEP = "keep the VM: none of its volumes was deleted"


@pytest.mark.parametrize(
    ("names", "params", "lines"),
    [
        (["root", "missing"], {"state": "absent"}, ["record volumes to delete: default/root", *DELETE_ROOT[1:]]),
        (["root"], {"state": "absent", "remove_disks": True}, DELETE_ROOT[1:]),
        # The disks are kept without `remove_disks`.
        (["root"], {"state": "absent"}, ["undefine VM"]),
        (["root", "missing"], {}, [*DELETE_ROOT[1:], "define VM (1 vCPU, 1GiB, qemu)"]),
        (["root"], {}, [KEEP]),
        (["root"], {"state": "running"}, [KEEP, "start"]),
    ],
)
def test_interrupted_deletion(names: list[str], params: dict[str, Any], lines: list[str]) -> None:
    assert summaries(make_plan(state(ROOT, interrupted_deletion(*names)), POOL, **params)) == lines


def test_delete_an_incomplete_vm() -> None:
    plan = make_plan(state(properties=incomplete_metadata("default/web01-root.qcow2")), POOL, state="absent")
    assert summaries(plan) == ["clean up after an interrupted run: delete default/web01-root.qcow2"]


@pytest.mark.parametrize("first", [True, False])
@pytest.mark.parametrize(("last", "deleted"), [(True, ["root", "web01-seed.iso"]), (False, ["web01-seed.iso"])])
def test_shared_volumes_are_deleted_with_the_last_vm(first: bool, last: bool, deleted: list[str]) -> None:
    """`first` and `last` are the values of `remove_disks` for the two VMs."""
    used_by = {f"/pool/{name}": ["copy"] for name in ("root", "web01-seed.iso")}
    context = FakePlanContext(volumes=POOL.volumes, used_by=used_by)
    assert summaries(make_plan(state(ROOT + SEED), context, state="absent", remove_disks=first)) == ["undefine VM"]
    plan = make_plan(replace(state(ROOT + SEED), name="copy"), context, name="copy", state="absent", remove_disks=last)
    assert sorted(
        volume_ref for change in plan.changes if isinstance(change, DeleteVolumes) for volume_ref in change.volume_refs
    ) == [f"default/{name}" for name in deleted]

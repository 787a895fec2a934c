# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans of disk moves, also after interrupted runs."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB, MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import Backing, VolumeState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.disk_move.changes import MoveDisk, MoveRunning
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.disk_move.plan import plan_moves
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.disk_move.plan_context import DiskMoveContext
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.disk_move.spec import (
    DiskMoveSpec,
    disk_move_options,
    disk_move_specs,
)

from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    incomplete_metadata,
    interrupted_move,
    metadata,
    state,
    summaries,
    volume,
)

BACKING = Backing("/pool/tiny+1.template.qcow2", "qcow2")
ROOT = replace(volume("web01-root.qcow2"), allocation=5 * MIB, backing=BACKING)
DATA = volume("web01-data.raw", image_format="raw")
TINY = replace(volume("tiny+1.template.qcow2"), allocation=30 * MIB)
COPY = volume("web01-root.qcow2", pool="fast")


@dataclass
class Host(FakePlanContext, DiskMoveContext):
    """Fake context of a plan with disk moves."""

    volumes: tuple[VolumeState, ...] = (ROOT, DATA, TINY)
    with_snapshots: bool = False
    saved: bool = False
    jobs: tuple[str, ...] = ()
    local: bool = True
    reserved: dict[str, int] = field(default_factory=dict)

    def reserve(self, pool: str, size: int) -> int:
        self.reserved[pool] = self.reserved.get(pool, 0) + size
        return self.reserved[pool]

    def has_snapshots(self, vm: str) -> bool:
        return self.with_snapshots

    def is_saved(self, vm: str) -> bool:
        return self.saved

    def has_job(self, vm: str, target: str) -> bool:
        return target in self.jobs

    def is_here(self, path: str) -> bool:
        return self.local


def disk(
    name: str, path: str, image_format: str = "qcow2", target: str = "vda", extra: str = "", disk_type: str = "file"
) -> str:
    source = f"<source file='{path}'/>" if path else ""
    parts = f"<driver name='qemu' type='{image_format}'/>{source}<target dev='{target}' bus='virtio'/>{extra}"
    return f"<disk type='{disk_type}' device='disk'>{parts}<alias name='ua-{name}'/></disk>"


def mirror(path: str, image_format: str = "qcow2") -> str:
    return f"<mirror type='file' job='copy'><format type='{image_format}'/><source file='{path}'/></mirror>"


def moving(volumes: tuple[str, str], keep: str = "no") -> str:
    return metadata(interrupted_move(*volumes, keep))


ROOT_DISK, DATA_DISK = disk("root", ROOT.path), disk("data", DATA.path, "raw", "vdb")
MOVED = disk("root", COPY.path)
SLICED = ROOT_DISK.replace(
    f"<source file='{ROOT.path}'/>",
    f"<source file='{ROOT.path}'><slices><slice type='storage' offset='0' size='512'/></slices></source>",
)
COPYING = disk("root", ROOT.path, extra=mirror(COPY.path))
ENTRY = ("default/web01-root.qcow2", "fast/web01-root.qcow2")
TO_FAST = {"disk": "root", "pool": "fast"}


def planned(current: VmState, context: Host | None = None, *moves: dict[str, Any], **options: Any) -> Plan:
    return plan_moves(spec(*moves or (TO_FAST,), **options), current, context or Host())


def spec(*moves: dict[str, Any], **options: Any) -> DiskMoveSpec:
    options_spec = disk_move_options()["move_disks"]["options"]
    entries = [{name: move.get(name, entry.get("default")) for name, entry in options_spec.items()} for move in moves]
    params = {"name": "web01", "names": None, "bandwidth": None, "timeout": 600, "move_disks": entries, **options}
    return disk_move_specs(params)[0]


def running(devices: str = ROOT_DISK + DATA_DISK, inside: str = "", live: str | None = None) -> VmState:
    return state(devices, inside, power="running", live=live)


LIVE, OFFLINE = "live", "offline"
DELETE = "delete volume web01-root.qcow2 of pool default"
DELETE_COPY = "delete volume web01-root.qcow2 of pool fast"
CLEAR_JOURNAL = "clear the journal entry for the move to fast/web01-root.qcow2"
MOVE_ROOT = "move disk root default/web01-root.qcow2 -> fast/web01-root.qcow2"
LINKED = f"{MOVE_ROOT} (qcow2 backed by {BACKING.path}, {LIVE})"
RAW = "move disk data default/web01-data.raw -> fast/web01-data.raw"
AFTER_DELETION = (COPY, DATA, TINY)
BOTH = (ROOT, COPY, DATA, TINY)

PLANS: dict[str, tuple[VmState, Host, list[dict[str, Any]], list[str]]] = {
    "running": (running(), Host(), [TO_FAST], [LINKED, DELETE]),
    "paused": (state(ROOT_DISK, power="paused"), Host(), [TO_FAST], [LINKED, DELETE]),
    "stopped": (state(ROOT_DISK), Host(), [TO_FAST], [LINKED.replace(LIVE, OFFLINE), DELETE]),
    "by its target": (running(), Host(), [{"disk": "vda", "pool": "fast"}], [LINKED, DELETE]),
    "of a foreign VM, its first disk": (
        state(ROOT_DISK.replace("<alias name='ua-root'/>", "")),
        Host(),
        [TO_FAST],
        [LINKED.replace(LIVE, OFFLINE).replace("disk root", "disk vda"), DELETE],
    ),
    "flattened": (running(), Host(), [{**TO_FAST, "flatten": True}], [f"{MOVE_ROOT} (qcow2, {LIVE})", DELETE]),
    "converted": (
        running(),
        Host(),
        [{**TO_FAST, "format": "raw"}],
        [f"{MOVE_ROOT.replace('fast/web01-root.qcow2', 'fast/web01-root.raw')} (raw, {LIVE})", DELETE],
    ),
    "converted in the same pool": (
        running(),
        Host(),
        [{"disk": "data", "pool": "default", "format": "qcow2"}],
        [
            f"move disk data default/web01-data.raw -> default/web01-data.qcow2 (qcow2, {LIVE})",
            "delete volume web01-data.raw of pool default",
        ],
    ),
    "source kept": (running(), Host(), [{**TO_FAST, "keep_source": True}], [LINKED]),
    "already moved": (running(MOVED), Host(volumes=AFTER_DELETION), [TO_FAST], []),
    "already moved, with the same format": (
        running(MOVED),
        Host(volumes=AFTER_DELETION),
        [{**TO_FAST, "format": "qcow2"}],
        [],
    ),
    "all": (
        running(),
        Host(),
        [{"pool": "fast"}],
        [LINKED, DELETE, f"{RAW} (raw, {LIVE})", "delete volume web01-data.raw of pool default"],
    ),
    "all others": (
        running(),
        Host(),
        [{"pool": "fast"}, {"disk": "root", "pool": "default"}],
        [f"{RAW} (raw, {LIVE})", "delete volume web01-data.raw of pool default"],
    ),
    "all that can be": (
        running(
            disk("a", DATA.path, extra="<readonly/>")
            + disk("b", DATA.path, extra="<shareable/>")
            + disk("c", DATA.path, extra="<transient/>")
            + disk("d", "")
            + disk("e", "/elsewhere/e.qcow2")
            + disk("f", DATA.path, extra="<encryption format='luks'/>")
            + disk("g", DATA.path, disk_type="network")
        ),
        Host(),
        [{"pool": "fast"}],
        [],
    ),
    "interrupted before the volume": (
        running(inside=moving(ENTRY)),
        Host(),
        [TO_FAST],
        [DELETE_COPY, CLEAR_JOURNAL, LINKED, DELETE],
    ),
    "interrupted before the copy": (
        running(inside=moving(ENTRY)),
        Host(volumes=BOTH),
        [TO_FAST],
        [DELETE_COPY, CLEAR_JOURNAL, LINKED, DELETE],
    ),
    "interrupted in the copy": (
        running(inside=moving(ENTRY), live=COPYING),
        Host(volumes=BOTH, jobs=("vda",)),
        [TO_FAST],
        [f"{MOVE_ROOT} (qcow2, {LIVE}, continues an interrupted run)", DELETE],
    ),
    "interrupted in the copy, source kept": (
        running(inside=moving(ENTRY, keep="yes"), live=COPYING),
        Host(volumes=BOTH),
        [TO_FAST],
        [f"{MOVE_ROOT} (qcow2, {LIVE}, continues an interrupted run)"],
    ),
    "interrupted in the copy, VM stopped since": (
        state(ROOT_DISK, moving(ENTRY)),
        Host(volumes=BOTH),
        [TO_FAST],
        [DELETE_COPY, CLEAR_JOURNAL, LINKED.replace(LIVE, OFFLINE), DELETE],
    ),
    "interrupted in the copy, new destination": (
        running(inside=moving(ENTRY)),
        Host(volumes=BOTH, pools={"default": "/pool", "fast": "/fast", "third": "/third"}),
        [{"disk": "root", "pool": "third"}],
        [DELETE_COPY, CLEAR_JOURNAL, LINKED.replace("-> fast", "-> third"), DELETE],
    ),
    "interrupted in the copy, move no longer requested": (
        running(inside=moving(ENTRY)),
        Host(volumes=BOTH),
        [{"disk": "root", "pool": "default"}],
        [DELETE_COPY, CLEAR_JOURNAL],
    ),
    "interrupted before the configuration update": (
        running(ROOT_DISK, moving(ENTRY), live=MOVED),
        Host(volumes=BOTH),
        [TO_FAST],
        ["set the source of disk root to fast/web01-root.qcow2 in the configuration", DELETE],
    ),
    "interrupted before the source was deleted": (
        running(MOVED, moving(ENTRY)),
        Host(volumes=BOTH),
        [TO_FAST],
        [DELETE],
    ),
    "interrupted before the journal was cleared": (
        running(MOVED, moving(ENTRY)),
        Host(volumes=AFTER_DELETION),
        [TO_FAST],
        [CLEAR_JOURNAL],
    ),
    "interrupted, source kept now": (
        running(MOVED, moving(ENTRY)),
        Host(volumes=BOTH),
        [{**TO_FAST, "keep_source": True}],
        [CLEAR_JOURNAL],
    ),
    "interrupted, source kept before": (
        running(MOVED, moving(ENTRY, keep="yes")),
        Host(volumes=BOTH),
        [TO_FAST],
        [CLEAR_JOURNAL],
    ),
    "copy attached as another disk": (
        state(ROOT_DISK + disk("more", COPY.path, target="vdc"), moving(ENTRY)),
        Host(volumes=BOTH),
        [{"disk": "root", "pool": "default"}],
        [CLEAR_JOURNAL],
    ),
    "neither volume is a disk": (
        running(DATA_DISK, moving(ENTRY)),
        Host(volumes=BOTH),
        [{"pool": "default"}],
        [CLEAR_JOURNAL],
    ),
    "interrupted move of another disk": (
        running(inside=moving(ENTRY)),
        Host(volumes=BOTH),
        [{"disk": "data", "pool": "default"}],
        [],
    ),
}


@pytest.mark.parametrize(("current", "context", "moves", "lines"), PLANS.values(), ids=PLANS)
def test_plan_moves(current: VmState, context: Host, moves: list[dict[str, Any]], lines: list[str]) -> None:
    assert summaries(planned(current, context, *moves)) == lines


REFUSALS: dict[str, tuple[VmState, Host, dict[str, Any], str]] = {
    "no such disk": (running(), Host(), {"disk": "x", "pool": "fast"}, "has no disk 'x'; its disks are root, data."),
    "no disk at all": (running(""), Host(), TO_FAST, "has no disk 'root'; it has no disks."),
    "CD-ROM drive": (
        state("<disk type='file' device='cdrom'><target dev='sda'/></disk>"),
        Host(),
        {"disk": "sda", "pool": "fast"},
        "sda is a CD-ROM drive, which cannot be moved",
    ),
    "cloud-init seed": (
        state(disk("seed", DATA.path, extra="<readonly/>")),
        Host(),
        {"disk": "seed", "pool": "fast"},
        "seed is the cloud-init seed, which cannot be moved",
    ),
    "no such pool": (running(), Host(), {"disk": "root", "pool": "x"}, "Pool 'x' does not exist"),
    "pool type without volumes": (
        running(),
        Host(pool_types={"fast": "iscsi"}),
        TO_FAST,
        "libvirt cannot create volumes in pool 'fast'",
    ),
    "format not supported by the pool": (
        running(),
        Host(pool_types={"fast": "logical"}),
        TO_FAST,
        "cannot be qcow2: pool 'fast' of type logical only supports raw volumes",
    ),
    "pool without a path": (
        running(),
        Host(pool_types={"fast": "rbd"}, pools={"default": "/pool", "fast": ""}),
        {"disk": "data", "pool": "fast"},
        "pool 'fast' has no path on this host",
    ),
    "format not supported for new volumes": (
        state(disk("root", ROOT.path, "vmdk")),
        Host(),
        TO_FAST,
        "disk root has the format vmdk, which is not supported for new volumes; set 'format' to qcow2 or raw",
    ),
    "too little space": (
        running(),
        Host(free_space=4 * MIB),
        TO_FAST,
        r"needs 5MiB in pool 'fast', which only has 4MiB free; free",
    ),
    "too little space for the backing chain": (
        running(),
        Host(free_space=34 * MIB),
        {**TO_FAST, "flatten": True},
        r"needs 35MiB in pool 'fast', which only has 34MiB free",
    ),
    "too little space for a raw disk": (
        running(),
        Host(free_space=GIB - 1),
        {"disk": "data", "pool": "fast"},
        "needs 1GiB in",
    ),
    "too little space for both": (
        running(),
        Host(free_space=GIB),
        {"pool": "fast"},
        "disk data needs 1GiB in pool 'fast', which only has 1GiB free for all moves of this run",
    ),
    "existing volume name": (
        running(),
        Host(volumes=BOTH),
        TO_FAST,
        "volume 'web01-root.qcow2' already exists in pool 'fast'",
    ),
    "read-only": (
        state(disk("root", ROOT.path, extra="<readonly/>")),
        Host(),
        TO_FAST,
        "disk root is read-only and cannot be moved",
    ),
    "shared": (state(disk("root", ROOT.path, extra="<shareable/>")), Host(), TO_FAST, "is shared by several VMs"),
    "transient disk": (
        state(disk("root", ROOT.path, extra="<transient/>")),
        Host(),
        TO_FAST,
        r"discards changes \(transient\)",
    ),
    "network disk": (
        state(disk("root", ROOT.path, disk_type="network")),
        Host(),
        TO_FAST,
        "disk root is a network disk",
    ),
    "empty": (state(disk("root", "")), Host(), TO_FAST, "disk root has no image"),
    "slice of an image": (state(SLICED), Host(), TO_FAST, "disk root uses a slice of an image"),
    "encrypted": (
        state(
            disk("root", "").replace("<target", "<source file='/pool/x'><encryption format='luks'/></source><target")
        ),
        Host(),
        TO_FAST,
        "disk root is encrypted",
    ),
    "not in a pool": (state(disk("root", "/x/y")), Host(), TO_FAST, "is on /x/y, which is not in an active pool"),
    "snapshots": (
        running(),
        Host(with_snapshots=True),
        TO_FAST,
        "cannot be moved while the VM has snapshots or checkpoints; delete them",
    ),
    "saved": (
        state(ROOT_DISK, power="saved"),
        Host(saved=True),
        TO_FAST,
        "cannot be moved while the VM has a saved memory state; start",
    ),
    "active block job": (running(), Host(jobs=("vda",)), TO_FAST, "has an active block job"),
    "active copy to another path": (
        running(inside=moving(ENTRY), live=disk("root", ROOT.path, extra=mirror("/elsewhere")) + DATA_DISK),
        Host(volumes=BOTH, jobs=("vda",)),
        TO_FAST,
        "has an active block job",
    ),
    "active copy to another pool": (
        running(inside=moving(ENTRY), live=COPYING),
        Host(volumes=BOTH),
        {"disk": "root", "pool": "default"},
        r"is still being copied to fast/web01-root.qcow2 \(qcow2\) .*virsh blockjob web01 vda --abort",
    ),
    "active copy with another format": (
        running(inside=moving(ENTRY), live=COPYING),
        Host(volumes=BOTH),
        {**TO_FAST, "format": "raw"},
        "is still being copied to fast/web01-root.qcow2",
    ),
    "different image in the running VM": (
        running(live=MOVED),
        Host(volumes=BOTH),
        TO_FAST,
        "differs between the running VM and its",
    ),
    "not attached to the running VM": (
        running(live=""),
        Host(),
        TO_FAST,
        "differs between the running VM and its configuration",
    ),
    "linked clone of a stopped VM on a remote host": (
        state(ROOT_DISK),
        Host(local=False),
        TO_FAST,
        "run the module on the host, or set 'flatten: true'",
    ),
    "transient VM": (state(ROOT_DISK, power="running", persistent=False), Host(), TO_FAST, "VM 'web01' is transient"),
    "incomplete VM": (
        state(properties=incomplete_metadata("default/x")),
        Host(),
        TO_FAST,
        "is incomplete, because its creation was interrupted; run kvm_vm",
    ),
}


@pytest.mark.parametrize(("current", "context", "move", "message"), REFUSALS.values(), ids=REFUSALS)
def test_plan_rejects_unsupported_moves(current: VmState, context: Host, move: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        planned(current, context, move)


def test_disk_with_name_and_target_entries() -> None:
    with pytest.raises(ValidationError, match="disk root has several entries in move_disks"):
        planned(running(), None, TO_FAST, {"disk": "vda", "pool": "default"})


USED = "kept source volume default/web01-root.qcow2: it is used by db01, default/copy."


@pytest.mark.parametrize(
    ("current", "context", "warning"),
    [
        (running(), Host(used_by={ROOT.path: ["db01", "default/copy", "web01"]}), USED),
        (running(MOVED, moving(ENTRY)), Host(volumes=BOTH, used_by={ROOT.path: ["db01", "default/copy"]}), USED),
        (
            running(disk("root", TINY.path)),
            Host(),
            "kept source volume default/tiny+1.template.qcow2: it is the image of a template.",
        ),
    ],
)
def test_source_volume_in_use_is_kept(current: VmState, context: Host, warning: str) -> None:
    plan = planned(current, context)
    assert plan.warnings == [warning]
    assert not any("delete" in line for line in summaries(plan))
    assert all(change.move.keep_source for change in plan.changes if isinstance(change, MoveDisk)), (
        "the journal entry is cleared immediately"
    )


def test_incomplete_copy_in_use_is_kept() -> None:
    context = Host(volumes=BOTH, used_by={COPY.path: ["db01"]})
    plan = planned(running(inside=moving(ENTRY)), context, {"disk": "root", "pool": "default"})
    assert summaries(plan) == [CLEAR_JOURNAL]
    assert plan.warnings == ["kept volume fast/web01-root.qcow2 of an interrupted run: it is used by db01."]


def test_move_parameters() -> None:
    change = planned(running(), None, bandwidth="100MiB", timeout=5).changes[0]
    assert isinstance(change, MoveRunning)
    assert (change.bandwidth, change.timeout, change.move.capacity, change.move.backing) == (100 * MIB, 5, GIB, BACKING)
    assert (change.move.target, change.move.disk_type) == ("vda", "file")
    block = planned(running(), Host(block_pools=("fast",)), {"disk": "data", "pool": "fast"}).changes[0]
    assert isinstance(block, MoveRunning)
    assert block.move.disk_type == "block"


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"bandwidth": "100MB"}, "bandwidth '100MB' has no binary unit"),
        ({"timeout": 0}, "timeout 0 is out of range"),
        ({"name": "a/b"}, "VM name 'a/b' cannot be used"),
        ({"name": None, "names": ["a", ".b"]}, "VM name '.b' cannot be used"),
    ],
)
def test_invalid_options(options: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        spec(TO_FAST, **options)


@pytest.mark.parametrize(
    ("moves", "message"),
    [
        ([{"pool": "a"}, {"pool": "b"}], "several entries without 'disk'"),
        ([{"disk": "root", "pool": "a"}, {"disk": "root", "pool": "b"}], "several entries for disk 'root'"),
        ([{"disk": "root", "pool": "a/b"}], "Pool name 'a/b' cannot be used"),
    ],
)
def test_conflicting_moves(moves: list[dict[str, Any]], message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        spec(*moves)


def test_duplicate_vm_names() -> None:
    params = {"name": None, "names": ["a", "b", "a"], "bandwidth": "3MiB", "timeout": 1, "move_disks": []}
    assert [(spec.name, spec.bandwidth) for spec in disk_move_specs(params)] == [("a", 3 * MIB), ("b", 3 * MIB)]

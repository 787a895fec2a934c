# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps of a disk move, and the result if one of them fails.

libvirt is a fake with one VM and two pools, because its test driver does not support block copies.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, WaitTimeoutError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import NAMESPACE, read_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import Backing
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.disk_move.changes import (
    ClearMoveJournal,
    DeleteSourceVolume,
    Move,
    MoveDisk,
    MoveRunning,
    MoveStopped,
    UpdateDiskSource,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.disk_move.resource import DISK_MOVE
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.disk_move.spec import DiskMove, DiskMoveSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

from tests.unit.plugins.module_utils.fake_libvirt import failure
from tests.unit.plugins.module_utils.vm.fake_context import domain

PIVOT = libvirt.VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT
REUSE = libvirt.VIR_DOMAIN_BLOCK_COPY_REUSE_EXT | libvirt.VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB
BROKEN = failure(libvirt.VIR_ERR_INTERNAL_ERROR)
ROOT = (
    "<disk type='volume' device='disk'><driver name='qemu' type='qcow2'/><source pool='a' volume='root.qcow2' "
    "startupPolicy='optional'><seclabel model='dac' relabel='no'/></source><backingStore/>"
    "<target dev='vda' bus='virtio'/><serial>7</serial><alias name='ua-root'/></disk>"
)


class FakeVolume:
    """Volume that records its deletion."""

    def __init__(self, pool: FakePool, name: str) -> None:
        self.pool, self._name, self.written = pool, name, "1.0"

    def name(self) -> str:
        return self._name

    def path(self) -> str:
        return f"/{self.pool.name()}/{self._name}"

    def info(self) -> list[int]:
        return [0, GIB, 0]

    def XMLDesc(self) -> str:
        times = f"<timestamps><mtime>{self.written}</mtime></timestamps>"
        target = f"<target><path>{self.path()}</path><format type='qcow2'/>{times}</target>"
        return f"<volume><name>{self._name}</name><capacity>{GIB}</capacity>{target}</volume>"

    def storagePoolLookupByVolume(self) -> FakePool:
        return self.pool

    def delete(self, flags: int) -> None:
        self.pool.host.record(f"delete {self.path()}")
        del self.pool.volumes[self._name]


class FakePool:
    """Pool that records the creation of volumes."""

    def __init__(self, host: FakeLibvirt, name: str, *volumes: str) -> None:
        self.host, self._name, self.refreshed = host, name, 0
        self.volumes = {volume: FakeVolume(self, volume) for volume in volumes}

    def name(self) -> str:
        return self._name

    def isActive(self) -> int:
        return 1

    def refresh(self) -> None:
        self.refreshed += 1

    def info(self) -> list[int]:
        return [2, GIB, GIB, 4096]

    def XMLDesc(self, _flags: int = 0) -> str:
        return f"<pool type='dir'><name>{self._name}</name><target><path>/{self._name}</path></target></pool>"

    def listAllVolumes(self) -> list[FakeVolume]:
        return list(self.volumes.values())

    def storageVolLookupByName(self, name: str) -> FakeVolume:
        if name not in self.volumes:
            raise failure(libvirt.VIR_ERR_NO_STORAGE_VOL)
        return self.volumes[name]

    def createXML(self, xml: str, flags: int) -> FakeVolume:
        return self._create("create", xml)

    def createXMLFrom(self, xml: str, source: FakeVolume, flags: int) -> FakeVolume:
        return self._create(f"clone {source.path()} to", xml)

    def _create(self, action: str, xml: str) -> FakeVolume:
        tree = parse_xml(xml)
        name = tree.findtext("name")
        self.host.record(f"{action} /{self._name}/{name}")
        self.volumes[name] = FakeVolume(self, name)
        return self.volumes[name]


class FakeLibvirt:
    """Connection and the only VM of its host.

    `events` run before a step, and `copied` after the start of a copy. An exception stops the step.
    """

    def __init__(self, active: bool = True, **events: Any) -> None:
        self.steps: list[str] = []
        self.active = active
        self.config, self.live = domain(ROOT), domain(ROOT)
        disk = self.live.find("devices/disk")
        disk.replace(disk.find("source"), parse_xml("<source file='/a/root.qcow2'/>"))
        self.pools = {"a": FakePool(self, "a", "root.qcow2"), "b": FakePool(self, "b")}
        self.events, self.copied = events, events.pop("copied", None)
        self.updates_config = True

    def record(self, step: str) -> None:
        self.steps.append(step)
        event = self.events.get(step.split(maxsplit=1)[0])
        if isinstance(event, BaseException):
            raise event
        if event:
            event(self)

    # The connection.

    def getURI(self) -> str:
        return "test:///default"

    def lookupByName(self, name: str) -> FakeLibvirt:
        return self

    def storagePoolLookupByName(self, name: str) -> FakePool:
        return self.pools[name]

    def storageVolLookupByPath(self, path: str) -> FakeVolume:
        pool, name = path.strip("/").split("/")
        return self.pools[pool].storageVolLookupByName(name)

    def listAllStoragePools(self, _which: int = 0) -> list[FakePool]:
        return list(self.pools.values())

    def listAllDomains(self, which: int = 0) -> list[FakeLibvirt]:
        """Return the VM. It has no saved state and no snapshots."""
        return [self] if not which or (which == libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE and self.active) else []

    def defineXML(self, xml: str) -> None:
        self.record("define")
        self.config = parse_xml(xml)

    # The VM.

    def UUIDString(self) -> str:
        return "uuid"

    def name(self) -> str:
        return "web01"

    def isActive(self) -> bool:
        return self.active

    def isPersistent(self) -> bool:
        return True

    def state(self) -> list[int]:
        return [libvirt.VIR_DOMAIN_RUNNING if self.active else libvirt.VIR_DOMAIN_SHUTOFF, 0]

    def autostart(self) -> int:
        return 0

    def hasManagedSaveImage(self) -> int:
        return 0

    def snapshotNum(self) -> int:
        return 0

    def listAllCheckpoints(self) -> list[Any]:
        return []

    def blockJobInfo(self, target: str) -> dict[str, int]:
        return {} if self.live.find("devices/disk/mirror") is None else {"type": 2}

    def XMLDesc(self, flags: int) -> str:
        return to_xml(self.config if flags & libvirt.VIR_DOMAIN_XML_INACTIVE or not self.active else self.live)

    def setMetadata(self, _kind: int, xml: str | None, _key: str, uri: str, flags: int) -> None:
        if not flags & libvirt.VIR_DOMAIN_AFFECT_CONFIG:
            return
        self.record("forget" if xml is None else "note")
        for known in self.config.findall("metadata"):
            self.config.remove(known)
        if xml:
            inside = xml.replace("<vm>", f"<vm xmlns='{uri}'>")
            self.config.append(parse_xml(f"<metadata>{inside}</metadata>"))

    @property
    def journal(self) -> Any:
        return read_metadata(self.config).get("journal")

    def blockCopy(self, target: str, xml: str, limits: dict[str, int], flags: int) -> None:
        path = parse_xml(xml).find("source").get("file")
        self.record(f"copy {target} to {path} by {flags} within {limits}")
        mirror = f"<mirror job='copy' ready='yes'><format type='qcow2'/><source file='{path}'/></mirror>"
        self.live.find("devices/disk").append(parse_xml(mirror))
        if self.copied:
            self.copied(self)

    def blockJobSetSpeed(self, target: str, speed: int, flags: int) -> None:
        self.record(f"speed {speed} {flags}")

    def blockJobAbort(self, target: str, flags: int) -> None:
        self.record("pivot" if flags == PIVOT else "abort")
        mirror = self.live.find("devices/disk/mirror")
        if flags == PIVOT:
            for tree in [self.live, self.config] if self.updates_config else [self.live]:
                disk = tree.find("devices/disk")
                disk.replace(disk.find("source"), parse_xml(to_xml(mirror.find("source"))))
        mirror.getparent().remove(mirror)


def drop_mirror(host: FakeLibvirt) -> None:
    mirror = host.live.find("devices/disk/mirror")
    mirror.getparent().remove(mirror)


def stop(host: FakeLibvirt) -> None:
    host.active = False


def create_first(host: FakeLibvirt) -> None:
    """Create the volume before the move does."""
    host.pools["b"].volumes["root.qcow2"] = FakeVolume(host.pools["b"], "root.qcow2")
    raise failure(libvirt.VIR_ERR_STORAGE_VOL_EXIST)


MOVE = Move("web01", "root", "vda", "a/root.qcow2", "b", "root.qcow2", "qcow2", "file", GIB)
LINKED = replace(MOVE, backing=Backing("/a/base", "raw"))
RUNNING = MoveRunning(MOVE, 0, 5)
CREATE, COPY = "create /b/root.qcow2", f"copy vda to /b/root.qcow2 by {REUSE} within {{}}"
ENTRY = {"operation": "move", "volume": "b/root.qcow2", "source": "a/root.qcow2", "keep": False}


def hypervisor(host: FakeLibvirt, run: Any = None) -> Hypervisor:
    return Hypervisor(host, "fake:///", run)


def source_file(tree: Any) -> str:
    return str(tree.find("devices/disk/source").get("file"))


def test_steps_for_running_vm() -> None:
    host = FakeLibvirt()
    RUNNING.apply(hypervisor(host))
    assert host.steps == ["note", CREATE, COPY, "pivot"]
    assert (source_file(host.live), source_file(host.config)) == ("/b/root.qcow2", "/b/root.qcow2")
    assert host.journal == [ENTRY], "until the source volume is deleted"
    DeleteSourceVolume("web01", "a/root.qcow2", "b/root.qcow2").apply(hypervisor(host))
    assert host.steps[4:] == ["delete /a/root.qcow2", "forget"]
    assert host.journal is None


def test_keep_source_clears_journal() -> None:
    host = FakeLibvirt()
    MoveRunning(replace(MOVE, keep_source=True), 0, 5).apply(hypervisor(host))
    assert host.steps == ["note", CREATE, COPY, "pivot", "forget"]


@pytest.mark.parametrize(
    ("change", "parameters"),
    [
        (MoveRunning(MOVE, 7, 5), f"by {REUSE} within {{'bandwidth': 7}}"),
        (MoveRunning(LINKED, 0, 5), f"by {REUSE | libvirt.VIR_DOMAIN_BLOCK_COPY_SHALLOW} within {{}}"),
    ],
)
def test_block_copy_parameters(change: MoveRunning, parameters: str) -> None:
    host = FakeLibvirt()
    change.apply(hypervisor(host))
    assert host.steps[2] == f"copy vda to /b/root.qcow2 {parameters}"


@pytest.mark.parametrize("bandwidth", [0, 9])
def test_resume_sets_bandwidth(bandwidth: int) -> None:
    host = interrupted()
    MoveRunning(MOVE, bandwidth, 5, is_copying=True).apply(hypervisor(host))
    assert host.steps == [f"speed {bandwidth} {libvirt.VIR_DOMAIN_BLOCK_JOB_SPEED_BANDWIDTH_BYTES}", "pivot"]
    assert source_file(host.live) == "/b/root.qcow2"


def interrupted() -> FakeLibvirt:
    """Return a host on which a run was killed during the copy."""
    host = FakeLibvirt(pivot=KeyboardInterrupt())
    with pytest.raises(KeyboardInterrupt):
        RUNNING.apply(hypervisor(host))
    host.steps, host.events = [], {}
    return host


def test_resume_after_pivot() -> None:
    host = interrupted()
    host.blockJobAbort("vda", PIVOT)
    host.steps.clear()
    MoveRunning(MOVE, 9, 5, is_copying=True).apply(hypervisor(host))
    assert host.steps == []


def test_configuration_is_updated() -> None:
    host = FakeLibvirt()
    host.updates_config = False
    RUNNING.apply(hypervisor(host))
    assert host.steps == ["note", CREATE, COPY, "pivot", "define"]
    disk = host.config.find("devices/disk")
    assert [disk.get("type"), source_file(host.config), disk.findtext("serial")] == ["file", "/b/root.qcow2", "7"]
    assert disk.find("backingStore") is None
    source = disk.find("source")
    assert dict(source.attrib) == {"file": "/b/root.qcow2", "startupPolicy": "optional"}
    assert source.find("seclabel").get("relabel") == "no", "other elements are preserved"
    assert host.journal == [ENTRY]
    UpdateDiskSource(MOVE).apply(hypervisor(host))
    assert host.steps[5:] == [], "already updated"


FAILURES: dict[str, tuple[Callable[[], FakeLibvirt], list[str], str]] = {
    "copy lost": (
        lambda: FakeLibvirt(copied=drop_mirror),
        ["delete /b/root.qcow2", "forget"],
        r"the block copy job failed or was cancelled; the disk remains on a/root\.qcow2, .* \(pool 'b' has 4KiB free\)",
    ),
    "copy rejected": (
        lambda: FakeLibvirt(copy=BROKEN),
        ["delete /b/root.qcow2", "forget"],
        "libvirt did not copy it: it failed",
    ),
    "volume rejected": (lambda: FakeLibvirt(create=BROKEN), ["forget"], "and the copy was deleted"),
    "volume of another process": (lambda: FakeLibvirt(create=create_first), ["forget"], "it was not changed"),
    "pivot fails": (
        lambda: FakeLibvirt(pivot=BROKEN),
        ["pivot", "abort", "delete /b/root.qcow2", "forget"],
        "libvirt did not copy it: it failed",
    ),
    "VM stops": (
        lambda: FakeLibvirt(copied=stop),
        ["delete /b/root.qcow2", "forget"],
        "the VM was stopped or the disk was detached during the copy",
    ),
}


@pytest.mark.parametrize(("create_host", "steps", "message"), FAILURES.values(), ids=FAILURES)
def test_failed_move_is_reverted(create_host: Callable[[], FakeLibvirt], steps: list[str], message: str) -> None:
    host = create_host()
    with pytest.raises(KvmError, match=f"VM 'web01': disk root was not moved to b/root.qcow2: .*{message}"):
        RUNNING.apply(hypervisor(host))
    assert [step for step in host.steps if not step.startswith(("note", "create", "copy"))] == steps
    assert host.journal is None
    assert host.config.find("devices/disk/source").get("volume") == "root.qcow2"


def test_copy_in_use_is_not_deleted() -> None:
    """libvirt reports an error although the VM has switched."""

    def pivoted(host: FakeLibvirt) -> None:
        host.events = {}
        host.blockJobAbort("vda", PIVOT)
        raise BROKEN

    host = FakeLibvirt(pivot=pivoted)
    with pytest.raises(KvmError, match=r"/b/root\.qcow2 was not changed: it is used by web01; .*\. Run"):
        RUNNING.apply(hypervisor(host))
    assert source_file(host.live) == "/b/root.qcow2"
    assert host.journal == [ENTRY]
    assert "root.qcow2" in host.pools["b"].volumes


def test_copy_continues_after_timeout() -> None:
    def not_ready(host: FakeLibvirt) -> None:
        host.live.find("devices/disk/mirror").attrib.pop("ready", None)

    host = FakeLibvirt(copied=not_ready)
    with pytest.raises(
        WaitTimeoutError, match="disk root was not copied within 0 s; run the task again to continue waiting"
    ):
        MoveRunning(MOVE, 0, 0).apply(hypervisor(host))
    assert host.steps == ["note", CREATE, COPY]
    assert host.journal == [ENTRY]


@pytest.mark.parametrize("change", [RUNNING, MoveStopped(MOVE)])
def test_existing_destination_is_preserved(change: MoveDisk) -> None:
    host = FakeLibvirt()
    host.pools["b"] = FakePool(host, "b", "root.qcow2")
    with pytest.raises(KvmError, match=r"volume b/root\.qcow2 was created by another process"):
        change.apply(hypervisor(host))
    assert host.steps == []


def test_steps_for_stopped_vm() -> None:
    host = FakeLibvirt(active=False)
    MoveStopped(MOVE).apply(hypervisor(host))
    assert host.steps == ["note", "clone /a/root.qcow2 to /b/root.qcow2", "define"]
    assert source_file(host.config) == "/b/root.qcow2"
    assert host.journal == [ENTRY]


def test_linked_clone_copies_top_image() -> None:
    commands: list[list[str]] = []

    def run(command: list[str]) -> tuple[int, str, str]:
        commands.append(command)
        return 0, "", ""

    host = FakeLibvirt(active=False)
    MoveStopped(LINKED).apply(hypervisor(host, run))
    assert host.steps == ["note", CREATE, "define"]
    backing = ["-B", "/a/base", "-F", "raw"]
    formats = ["-f", "qcow2", "-O", "qcow2"]
    paths = ["/a/root.qcow2", "/b/root.qcow2"]
    assert commands == [["qemu-img", "convert", *formats, "-t", "writeback", "-n", *backing, *paths]]


def start(host: FakeLibvirt) -> None:
    host.active = True


def write(host: FakeLibvirt) -> None:
    host.pools["a"].volumes["root.qcow2"].written = "2.0"


@pytest.mark.parametrize("event", [start, write])
def test_copy_of_changed_volume_is_deleted(event: Callable[[FakeLibvirt], None]) -> None:
    host = FakeLibvirt(active=False, clone=event)
    with pytest.raises(
        KvmError, match="the VM was started or the volume was changed during the copy; the disk remains"
    ):
        MoveStopped(MOVE).apply(hypervisor(host))
    assert host.steps[2:] == ["delete /b/root.qcow2", "forget"]


def test_disk_removed_from_configuration() -> None:
    host = FakeLibvirt(active=False, clone=lambda host: host.config.find("devices").clear())
    with pytest.raises(KvmError, match="disk root was removed from the configuration"):
        MoveStopped(MOVE).apply(hypervisor(host))
    assert "root.qcow2" in host.pools["a"].volumes


def test_source_volume_in_use_is_kept() -> None:
    host = FakeLibvirt()
    with pytest.raises(KvmError, match=r"source volume a/root\.qcow2 was not deleted: .* is used by web01"):
        DeleteSourceVolume("web01", "a/root.qcow2", "b/root.qcow2").apply(hypervisor(host))
    assert host.steps == []


def test_pools_are_refreshed_before_deletion() -> None:
    """The state of the pools dates from the plan, which may be hours old."""
    host = FakeLibvirt()
    RUNNING.apply(hypervisor(host))
    second_run = hypervisor(host)
    second_run.refreshed = {"a", "b"}
    for pool in host.pools.values():
        pool.refreshed = 0
    DeleteSourceVolume("web01", "a/root.qcow2", "b/root.qcow2").apply(second_run)
    assert all(pool.refreshed for pool in host.pools.values())


def test_clear_single_journal_entry() -> None:
    host = interrupted()
    other = replace(MOVE, name="data.raw", source="a/data.raw")
    with pytest.raises(KvmError):
        MoveStopped(replace(other, source="a/none")).apply(hypervisor(host))
    assert host.journal == [ENTRY], "the entry of the failed move is cleared"
    ClearMoveJournal("web01", "b/data.raw").apply(hypervisor(host))
    assert host.journal == [ENTRY]
    ClearMoveJournal("web01", "b/root.qcow2").apply(hypervisor(host))
    assert host.journal is None
    assert NAMESPACE not in host.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE)


SPEC = DiskMoveSpec("web01", (DiskMove("b", "root"),))
# State of the VM, whether libvirt updates the configuration, and the step before which the run is killed.
INTERRUPTIONS = [
    *((True, True, step) for step in ("note", "create", "copy", "pivot", "delete", "forget")),
    *((True, False, step) for step in ("pivot", "define", "delete", "forget")),
    *((False, True, step) for step in ("note", "clone", "define", "delete", "forget")),
]


def converge(host: FakeLibvirt) -> list[str]:
    """Plan and apply the move like a new run. Return the plan."""
    plan = DISK_MOVE.plan(hypervisor(host), SPEC)
    plan.apply(hypervisor(host))
    return [line["summary"] for line in plan.lines()]


@pytest.mark.parametrize(("active", "updates_config", "step"), INTERRUPTIONS)
def test_next_run_completes_interrupted_move(active: bool, updates_config: bool, step: str) -> None:
    host = FakeLibvirt(active, **{step: KeyboardInterrupt()})
    host.updates_config = updates_config
    with pytest.raises(KeyboardInterrupt):
        converge(host)
    host.events = {}
    converge(host)
    assert (
        (source_file(host.live) if active else source_file(host.config)) == source_file(host.config) == "/b/root.qcow2"
    )
    assert [list(pool.volumes) for pool in host.pools.values()] == [[], ["root.qcow2"]]
    assert host.journal is None
    assert converge(host) == []


def test_interrupted_move_of_vm_that_was_stopped() -> None:
    host = interrupted()
    drop_mirror(host)
    stop(host)
    assert "offline" in converge(host)[2]
    assert (source_file(host.config), host.journal, converge(host)) == ("/b/root.qcow2", None, [])

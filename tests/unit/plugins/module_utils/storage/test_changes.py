# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls to libvirt when volume changes are applied, and errors that stop them.

A fake records the calls: the test driver of libvirt builds volumes immediately, and supports neither uploads nor the
resize of disks of running VMs.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    NotFoundError,
    WaitTimeoutError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import Backing
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate import gate
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.gate import ImageInUse
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import (
    DeleteVolume,
    ResizeVolume,
    UploadVolume,
    WriteVolume,
    volume_xml,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.cloning import CloneVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.fake_libvirt import FakeImageUse, FakeLibvirtObject, FakeStream, failure

NO_VOLUME_ERROR, BUILDING_ERROR = failure(libvirt.VIR_ERR_NO_STORAGE_VOL), failure(libvirt.VIR_ERR_OPERATION_INVALID)


def pool_of(volume: FakeLibvirtObject | None, **answers: Any) -> FakeLibvirtObject:
    """Return an active pool with one volume, or with none."""
    found = NO_VOLUME_ERROR if volume is None else volume
    defaults = {"isActive": 1, "XMLDesc": "<pool type='dir'><name>p</name></pool>", "refresh": None}
    return FakeLibvirtObject(**{**defaults, "storageVolLookupByName": found, **answers})


def host_of(pool: FakeLibvirtObject, **answers: Any) -> Hypervisor:
    connection = {"storagePoolLookupByName": pool, "newStream": lambda _flags: FakeStream()}
    return Hypervisor(FakeLibvirtObject(**connection, **answers), "fake:///")


def volume(name: str = "v", size: int = GIB, **answers: Any) -> FakeLibvirtObject:
    return FakeLibvirtObject(**{"name": name, "path": f"/p/{name}", "info": [0, size, 0], "delete": None, **answers})


QCOW2 = "<volume><name>v</name><target><path>/p/v</path><format type='qcow2'/></target></volume>"
RESIZED, BYTES = ("resize", GIB, 0), libvirt.VIR_DOMAIN_BLOCK_RESIZE_BYTES
ONLINE = ("blockResize", "vdb", GIB, BYTES)
WITH_DISK = "<domain><devices><disk><source file='/p//v'/><target dev='vdb'/></disk></devices></domain>"


@pytest.mark.parametrize(
    ("running", "domain", "size", "volume_calls", "domain_calls"),
    [
        (None, FakeLibvirtObject(isActive=1), 1, [RESIZED], []),
        ("web01", FakeLibvirtObject(isActive=1, XMLDesc=WITH_DISK), 1, [], [ONLINE]),
        # The disk is pending.
        ("web01", FakeLibvirtObject(isActive=1, XMLDesc="<domain/>"), 1, [RESIZED], []),
        # The VM was stopped or deleted after the plan was made.
        ("web01", FakeLibvirtObject(isActive=0), 1, [RESIZED], []),
        ("web01", failure(libvirt.VIR_ERR_NO_DOMAIN), 1, [RESIZED], []),
        # Another process has already increased the capacity.
        (None, FakeLibvirtObject(isActive=1), 2 * GIB, [], []),
        ("web01", FakeLibvirtObject(isActive=1, XMLDesc=WITH_DISK), 2 * GIB, [], []),
    ],
)
def test_resize_volume(
    running: str | None, domain: Any, size: int, volume_calls: list[Any], domain_calls: list[Any]
) -> None:
    volume = FakeLibvirtObject(path="/p/v", info=[0, size, 0], XMLDesc=QCOW2)
    ResizeVolume("p", "v", 1, GIB, "qcow2", running=running).apply(host_of(pool_of(volume), lookupByName=domain))
    assert volume.calls == volume_calls
    assert getattr(domain, "calls", []) == domain_calls


def test_resize_missing_volume() -> None:
    with pytest.raises(NotFoundError, match="Volume 'v' does not exist in pool 'p'"):
        ResizeVolume("p", "v", 1, GIB, "qcow2").apply(host_of(pool_of(None)))


@pytest.mark.parametrize(("size", "calls"), [(GIB - 1, [RESIZED]), (GIB, []), (2 * GIB, [])])
def test_clone_extends_copy(size: int, calls: list[Any]) -> None:
    copy, source = FakeLibvirtObject(path="/p/v", info=[0, size, 0]), FakeLibvirtObject(XMLDesc=QCOW2, info=[0, GIB, 0])
    CloneVolume("p", "v", "p", "source", GIB).apply(host_of(pool_of(source, createXMLFrom=copy)))
    assert copy.calls == calls


@pytest.mark.parametrize(("pool_type", "allocation"), [("dir", "0"), ("logical", None)])
def test_clone_allocation(pool_type: str, allocation: str | None) -> None:
    """LVM needs the full allocation at creation."""
    allocations: list[Any] = []

    def create(xml: str, _source: Any, _flags: int) -> FakeLibvirtObject:
        allocations.append(parse_xml(xml).findtext("allocation"))
        return FakeLibvirtObject(path="/p/v", info=[0, GIB, 0])

    xml = f"<pool type='{pool_type}'><name>p</name></pool>"
    pool = pool_of(FakeLibvirtObject(XMLDesc=QCOW2, info=[0, GIB, 0]), createXMLFrom=create, XMLDesc=xml)
    CloneVolume("p", "v", "p", "source", GIB, "raw").apply(host_of(pool))
    assert allocations == [allocation]


def sequence(*results: Any) -> Any:
    """Return a function that returns or raises the next value at each call."""
    values: Iterator[Any] = iter(results)

    def call(*_arguments: Any) -> Any:
        value = next(values)
        if isinstance(value, Exception):
            raise value
        return value

    return call


@pytest.mark.parametrize(
    ("results", "error"),
    [
        ([0], None),
        # libvirt is still building the volume at first.
        ([BUILDING_ERROR, BUILDING_ERROR, 0], None),
        ([BUILDING_ERROR, NO_VOLUME_ERROR], None),
        ([NO_VOLUME_ERROR], None),
        ([failure(libvirt.VIR_ERR_INTERNAL_ERROR)], libvirt.libvirtError),
    ],
)
def test_delete_waits_for_build(image_use: FakeImageUse, results: list[Any], error: type[Exception] | None) -> None:
    flags_list: list[int] = []
    next_result = sequence(*results)

    def delete(flags: int) -> Any:
        flags_list.append(flags)
        return next_result()

    with pytest.raises(error) if error else nullcontext():
        DeleteVolume("p", "v").apply(host_of(pool_of(volume(delete=delete))))
    assert flags_list == [0] * len(results)
    assert image_use.queries == ["/p/v"] * len(results), "it may have come into use in the meantime"


def test_delete_times_out(image_use: FakeImageUse, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(gate, "_BUILD_SECONDS", 0)
    with pytest.raises(WaitTimeoutError, match="libvirt did not release p/v within"):
        DeleteVolume("p", "v").apply(host_of(pool_of(volume(delete=BUILDING_ERROR))))


def test_delete_missing_volume() -> None:
    DeleteVolume("p", "v").apply(host_of(pool_of(None)))


class RecordingPool(FakeLibvirtObject):
    """Pool with a volume `v` that records all changes in order."""

    def __init__(self) -> None:
        self.steps: list[Any] = []
        pool = pool_of(None, name="p", createXML=self._create, refresh=lambda: self.steps.append("refreshed"))
        super().__init__(**pool.results)
        self.results["storageVolLookupByName"] = self._find
        self.volumes = {"v": self._volume("v", GIB)}

    def _volume(self, name: str, size: int) -> FakeLibvirtObject:
        def delete(_flags: int) -> None:
            self.steps.append(f"deleted {name}")
            del self.volumes[name]

        def upload(stream: FakeStream, *_part: int) -> None:
            stream.take = lambda sent: self.steps.append(f"sent {sent.decode()}")

        return volume(name, size, delete=delete, upload=upload)

    def _find(self, name: str) -> FakeLibvirtObject:
        if name not in self.volumes:
            raise NO_VOLUME_ERROR
        return self.volumes[name]

    def _create(self, xml: str, flags: int) -> FakeLibvirtObject:
        tree = parse_xml(xml)
        name, image_format = tree.findtext("name"), tree.find("target/format").get("type")
        sizes = [int(tree.findtext(size)) for size in ("capacity", "allocation")]
        self.steps.append((name, image_format, *sizes, tree.findtext("target/permissions/mode"), flags))
        self.volumes[name] = self._volume(name, sizes[0])
        return self.volumes[name]


@pytest.fixture
def pool(image_use: FakeImageUse) -> RecordingPool:
    image_use.doubts = ["pool 'q' is not active, and its volumes may need it."]
    return RecordingPool()


MARKER = ("v.incomplete", "raw", 512, 0, None, 0)


def test_write_replaces_volume(pool: RecordingPool, image_use: FakeImageUse) -> None:
    """The VM is the only user, because such a volume has no overlays."""
    image_use.users["/p/v"] = ["web01"]
    image_use.only_as_medium.add("web01")
    change = WriteVolume("p", "v", b"secret", "seed", mode="0600", vm="web01")
    change.apply(host_of(pool))
    assert pool.steps == ["deleted v", ("v", "raw", 6, 0, "0600", 0), "sent secret"]
    with pytest.raises(ImageInUse, match="/p/v was not changed: it is used by web01"):
        replace(change, vm="other").apply(host_of(pool))
    assert pool.steps[3:] == []


def test_upload_replaces_volume(pool: RecordingPool, tmp_path: Path) -> None:
    """A marker exists during the upload."""
    (tmp_path / "file").write_text("content")
    change = UploadVolume("p", "v", str(tmp_path / "file"), 7, assume_unused=True)
    change.apply(host_of(pool))
    created = ("v", "raw", 7, 0, None, 0)
    steps = [step for step in pool.steps if step != "refreshed"]
    assert steps == ["deleted v", MARKER, created, "sent content", "deleted v.incomplete"]
    assert pool.steps[-1] == "refreshed"
    with pytest.raises(ImageInUse, match="pool 'q' is not active"):
        replace(change, assume_unused=False).apply(host_of(pool))
    assert [*pool.volumes] == ["v"]


def test_interrupted_upload_keeps_marker(pool: RecordingPool, tmp_path: Path) -> None:
    with pytest.raises(KvmError, match="cannot be read"):
        # A directory can be opened but not read.
        UploadVolume("p", "v", str(tmp_path), 7, assume_unused=True).apply(host_of(pool))
    assert [*pool.volumes] == ["v.incomplete", "v"]


def test_upload_of_unreadable_file_keeps_volume(pool: RecordingPool) -> None:
    with pytest.raises(KvmError, match="The file /none cannot be read; nothing was changed"):
        UploadVolume("p", "v", "/none", 7, assume_unused=True).apply(host_of(pool))
    assert [*pool.volumes] == ["v"]


def test_changes_in_inactive_pool(pool: RecordingPool) -> None:
    pool.results["isActive"] = 0
    for change in (WriteVolume("p", "v", b"", "seed"), DeleteVolume("p", "v")):
        with pytest.raises(KvmError, match="Pool 'p' is not active"):
            change.apply(host_of(pool))
    assert pool.steps == []


@pytest.mark.parametrize(
    ("options", "elements"),
    [
        ({}, []),
        ({"allocation": 0}, ["allocation"]),
        ({"mode": "0600"}, ["permissions", "mode"]),
        ({"secret": "s"}, ["encryption", "secret"]),
        ({"backing": Backing("/p/b", "raw")}, ["backingStore", "path", "format"]),
    ],
)
def test_volume_xml_elements(options: dict[str, Any], elements: list[str]) -> None:
    tags = [node.tag for node in parse_xml(volume_xml("v", GIB, "raw", **options)).iter()]
    assert sorted(tags) == sorted(["volume", "name", "capacity", "target", "format", *elements])

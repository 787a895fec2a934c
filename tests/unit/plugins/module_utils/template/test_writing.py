# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Imports of templates while other hosts write to the same pool, and after interrupted imports."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from pathlib import Path
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ConflictError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.gate import ImageInUse
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image import image_info
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_info import (
    ImageInfo,
    PreparedImage,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import ImageRef
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import (
    Template,
    read_descriptor,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._template import resource, shared_import
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.changes import (
    DescribeTemplate,
    ImportTemplate,
    RemoveTemplate,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.spec import TemplateSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.state import volume_stamp
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.clock import Clock
from tests.unit.plugins.module_utils.fake_libvirt import FakeImageUse, FakeStream, failure

IMAGE, DESCRIPTOR = "web+1.template.qcow2", "web+1.template.json"
CONTENT, OTHER_CONTENT = b"the wanted image", b"a part of some image"


class Volume:
    """A volume of the fake pool. Every write changes its modification time."""

    def __init__(self, pool: Pool, name: str, content: bytes) -> None:
        self.pool = pool
        self._name = name
        self.content = content
        self.mode = "0600"
        self.writes = 0

    def name(self) -> str:
        return self._name

    def path(self) -> str:
        return f"/images/{self._name}"

    def info(self) -> list[int]:
        return [0, len(self.content), len(self.content)]

    def infoFlags(self, _flags: int) -> list[int]:
        return self.info()

    def delete(self, _flags: int) -> None:
        del self.pool.volumes[self._name]

    def upload(self, stream: FakeStream, _offset: int, _size: int, _flags: int) -> None:
        stream.take = self.write

    def download(self, stream: FakeStream, _offset: int, size: int, _flags: int) -> None:
        stream.content = self.content[: size or None]

    def write(self, content: bytes) -> None:
        self.content = content + self.content[len(content) :]
        self.writes += 1

    def XMLDesc(self) -> str:
        size = len(self.content)
        times = f"<target><timestamps><mtime>{self.writes}</mtime></timestamps></target>"
        return f"<volume><capacity>{size}</capacity><allocation>{size}</allocation>{times}</volume>"


class Pool:
    """A fake of a file-based pool and of the connection to its host."""

    def __init__(self) -> None:
        self.volumes: dict[str, Volume] = {}
        # Called during a refresh, to simulate other hosts.
        self.on_refresh: Callable[[], Any] = lambda: None
        # Content that another host writes just before this one creates the volume.
        self.competing_content = b""

    def getURI(self) -> str:
        return "qemu:///system"

    def storagePoolLookupByName(self, _name: str) -> Pool:
        return self

    def listAllStoragePools(self, _flags: int) -> list[Pool]:
        return [self]

    def listVolumes(self) -> list[str]:
        return [*self.volumes]

    def newStream(self, _flags: int) -> FakeStream:
        return FakeStream()

    def name(self) -> str:
        return "images"

    def isActive(self) -> bool:
        return True

    def refresh(self) -> None:
        self.on_refresh()

    def info(self) -> list[int]:
        return [0, 0, 0, 10**9]

    def XMLDesc(self) -> str:
        return "<pool type='dir'/>"

    def storageVolLookupByName(self, name: str) -> Volume:
        if name not in self.volumes:
            raise failure(50)
        return self.volumes[name]

    def createXML(self, xml: str, _flags: int) -> Volume:
        volume_xml = parse_xml(xml)
        name = volume_xml.findtext("name")
        if self.competing_content:
            self.on_refresh = lambda: self.put(name, self.competing_content)
            raise failure(38)
        if name in self.volumes:
            raise failure(90)
        volume = self.put(name, bytes(int(volume_xml.findtext("capacity"))))
        volume.mode = volume_xml.findtext("target/permissions/mode")
        return volume

    def put(self, name: str, content: bytes) -> Volume:
        self.volumes[name] = Volume(self, name, content)
        return self.volumes[name]


@pytest.fixture
def pool(monkeypatch: pytest.MonkeyPatch, image_use: FakeImageUse) -> Pool:
    monkeypatch.setattr(shared_import, "time", Clock())
    return Pool()


@pytest.fixture
def host(pool: Pool) -> Hypervisor:
    return Hypervisor(pool, "fake")


@pytest.fixture
def prepared(tmp_path: Path) -> PreparedImage:
    (tmp_path / "image").write_bytes(CONTENT)
    return PreparedImage(str(tmp_path / "image"), len(CONTENT), 4096, hashlib.sha256(CONTENT).hexdigest(), {})


TEMPLATE = Template("web", "1", "images", f"/images/{IMAGE}", 4096, 16, "a" * 64, description="a long description")


def put(host: Hypervisor, prepared: PreparedImage, leftover: Any = None) -> None:
    shared_import.import_template(host, TEMPLATE, prepared, leftover)


def test_image_and_descriptor_are_written_read_only(pool: Pool, host: Hypervisor, prepared: PreparedImage) -> None:
    put(host, prepared)
    assert {name: (volume.content, volume.mode) for name, volume in pool.volumes.items()} == {
        IMAGE: (CONTENT, "0444"),
        DESCRIPTOR: (TEMPLATE.to_json(), "0644"),
    }


def test_image_of_another_run_is_not_changed(pool: Pool, host: Hypervisor, prepared: PreparedImage) -> None:
    other = pool.put(IMAGE, OTHER_CONTENT)
    with pytest.raises(ConflictError):
        put(host, prepared)
    assert pool.volumes[IMAGE] is other


def test_growing_image_is_not_changed(pool: Pool, host: Hypervisor, prepared: PreparedImage) -> None:
    other = pool.put(IMAGE, OTHER_CONTENT)
    before = volume_stamp(other)
    other.write(b"more")
    with pytest.raises(ConflictError):
        put(host, prepared, before)
    assert pool.volumes[IMAGE] is other


def test_complete_image_without_a_descriptor_is_kept(pool: Pool, host: Hypervisor, prepared: PreparedImage) -> None:
    existing = pool.put(IMAGE, CONTENT)
    put(host, prepared, volume_stamp(existing))
    assert (pool.volumes[IMAGE], existing.writes) == (existing, 0)
    assert DESCRIPTOR in pool.volumes


def test_incomplete_image_is_replaced(
    pool: Pool, host: Hypervisor, prepared: PreparedImage, image_use: FakeImageUse
) -> None:
    """It was never part of a template, so unknown users are impossible."""
    image_use.doubts = ["pool 'p' is not active"]
    existing = pool.put(IMAGE, OTHER_CONTENT)
    put(host, prepared, volume_stamp(existing))
    assert pool.volumes[IMAGE].content == CONTENT
    assert pool.volumes[IMAGE] is not existing


def test_image_in_use_is_never_replaced(
    pool: Pool, host: Hypervisor, prepared: PreparedImage, image_use: FakeImageUse
) -> None:
    image_use.users[f"/images/{IMAGE}"] = ["images/a.qcow2", "web01"]
    existing = pool.put(IMAGE, OTHER_CONTENT)
    with pytest.raises(ValidationError, match=r"images/a\.qcow2, web01"):
        put(host, prepared, volume_stamp(existing))
    assert pool.volumes[IMAGE] is existing


def test_complete_image_in_use_is_kept(
    pool: Pool, host: Hypervisor, prepared: PreparedImage, image_use: FakeImageUse
) -> None:
    image_use.users[f"/images/{IMAGE}"] = ["web01"]
    existing = pool.put(IMAGE, CONTENT)
    put(host, prepared, volume_stamp(existing))
    assert pool.volumes[IMAGE] is existing


def test_blocked_writer_detects_a_replaced_image(
    pool: Pool, host: Hypervisor, prepared: PreparedImage, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Another host has deleted its file and created a new one."""
    monkeypatch.setattr(Volume, "upload", lambda *_arguments: pool.put(IMAGE, OTHER_CONTENT[: len(CONTENT)]))
    with pytest.raises(ConflictError, match="was replaced by another run"):
        put(host, prepared)
    assert [*pool.volumes] == [IMAGE]


def test_image_is_locked_until_the_descriptor_exists(
    pool: Pool, host: Hypervisor, prepared: PreparedImage, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The gate does not delete locked images, so other hosts cannot replace it."""
    volumes: list[list[str]] = []

    @contextmanager
    def held_image(path: str) -> Iterator[None]:
        assert (path, pool.volumes[IMAGE].writes) == (f"/images/{IMAGE}", 0)
        yield
        volumes.append([*pool.volumes])

    monkeypatch.setattr(shared_import, "held_image", held_image)
    put(host, prepared)
    assert volumes == [[IMAGE, DESCRIPTOR]]


def test_incomplete_image_is_deleted_after_an_error(
    pool: Pool, host: Hypervisor, prepared: PreparedImage, image_use: FakeImageUse, monkeypatch: pytest.MonkeyPatch
) -> None:
    image_use.doubts = ["pool 'p' is not active"]

    def upload(*_arguments: Any) -> None:
        raise failure(38)

    monkeypatch.setattr(Volume, "upload", upload)
    with pytest.raises(libvirt.libvirtError):
        put(host, prepared)
    assert pool.volumes == {}


def test_conflict_with_another_host(pool: Pool, host: Hypervisor, prepared: PreparedImage) -> None:
    """libvirt on this host does not know the file yet and returns an error of the file system."""
    pool.competing_content = OTHER_CONTENT
    with pytest.raises(ConflictError):
        put(host, prepared)
    assert pool.volumes[IMAGE].content == OTHER_CONTENT


def test_error_of_the_pool_is_not_a_conflict(
    pool: Pool, host: Hypervisor, prepared: PreparedImage, monkeypatch: pytest.MonkeyPatch
) -> None:
    def create(_xml: str, _flags: int) -> None:
        raise failure(38)

    monkeypatch.setattr(pool, "createXML", create)
    with pytest.raises(libvirt.libvirtError, match="error 38"):
        put(host, prepared)


@pytest.mark.parametrize("description", ["", "x" * 500])
def test_descriptor_is_overwritten_in_place(pool: Pool, host: Hypervisor, description: str) -> None:
    shared_import.write_descriptor(host, TEMPLATE)
    existing = pool.volumes[DESCRIPTOR]
    after = replace(TEMPLATE, description=description)
    shared_import.write_descriptor(host, after)
    assert pool.volumes[DESCRIPTOR] is existing
    assert read_descriptor("images", TEMPLATE.path, existing.content) == after


def test_apply_a_changed_descriptor(pool: Pool, host: Hypervisor) -> None:
    shared_import.write_descriptor(host, TEMPLATE)
    after = replace(TEMPLATE, os="debian12")
    DescribeTemplate(TEMPLATE, after).apply(host)
    assert read_descriptor("images", TEMPLATE.path, pool.volumes[DESCRIPTOR].content) == after


SOURCE = ImageInfo(ImageRef("path", "/web.qcow2", None, "/web.qcow2"))


@pytest.mark.parametrize(
    ("margin", "leftover_size", "sufficient"), [(0, 0, True), (-1, 0, False), (-1, 1, True), (-2, 1, False)]
)
def test_import_requires_free_space(
    margin: int,
    leftover_size: int,
    sufficient: bool,
    pool: Pool,
    host: Hypervisor,
    prepared: PreparedImage,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The space of an incomplete import is available again."""
    monkeypatch.setattr(image_info, "prepared_image", lambda *_arguments: nullcontext(prepared))
    monkeypatch.setattr(Pool, "info", lambda _pool: [0, 1, 0, len(CONTENT) + margin])
    leftover = volume_stamp(pool.put(IMAGE, bytes(leftover_size))) if leftover_size else None
    change = ImportTemplate("images", "web", "1", SOURCE, leftover, os="debian12")
    with (
        nullcontext()
        if sufficient
        else pytest.raises(ValidationError, match="Pool 'images' has 0 MiB free, but 1 MiB are required")
    ):
        change.apply(host)
    assert [*pool.volumes] == ([IMAGE, DESCRIPTOR] if sufficient else [IMAGE] * leftover_size)
    if sufficient:
        template = read_descriptor("images", TEMPLATE.path, pool.volumes[DESCRIPTOR].content)
        assert template == Template(
            "web", "1", "images", TEMPLATE.path, 4096, len(CONTENT), prepared.sha256, os="debian12"
        )


def test_old_descriptor_is_deleted_before_the_import(
    pool: Pool, host: Hypervisor, prepared: PreparedImage, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An interruption never leaves a descriptor next to an incomplete image."""
    pool.put(DESCRIPTOR, TEMPLATE.to_json())

    def create(*_arguments: Any) -> None:
        assert pool.volumes == {}
        raise failure(38)

    monkeypatch.setattr(pool, "createXML", create)
    with pytest.raises(libvirt.libvirtError):
        put(host, prepared)


def test_descriptor_is_deleted_before_the_image(pool: Pool, host: Hypervisor, monkeypatch: pytest.MonkeyPatch) -> None:
    """An interrupted deletion never leaves a template without its image."""
    deleted: list[str] = []
    monkeypatch.setattr(Volume, "delete", lambda volume, _flags: deleted.append(volume.name()))
    for name in (IMAGE, DESCRIPTOR):
        pool.put(name, CONTENT)
    RemoveTemplate("images", "web", "1").apply(host)
    assert deleted == [DESCRIPTOR, IMAGE]


def test_template_in_use_is_not_deleted(pool: Pool, host: Hypervisor, image_use: FakeImageUse) -> None:
    for name in (IMAGE, DESCRIPTOR):
        pool.put(name, CONTENT)
    image_use.users[f"/images/{IMAGE}"] = ["web01"]
    with pytest.raises(ImageInUse, match="it is used by web01"):
        RemoveTemplate("images", "web", "1", assume_unused=True).apply(host)
    assert [*pool.volumes] == [IMAGE, DESCRIPTOR]


def test_deletion_invalidates_the_cache(pool: Pool, host: Hypervisor) -> None:
    refreshes: list[str] = []
    pool.on_refresh = lambda: refreshes.append("refresh")
    for name in (IMAGE, DESCRIPTOR):
        pool.put(name, CONTENT)
    results = [host.cached("templates", lambda: "both")]
    RemoveTemplate("images", "web", "1").apply(host)
    results.append(host.cached("templates", lambda: "none"))
    assert (pool.volumes, results, refreshes) == ({}, ["both", "none"], ["refresh"])


def plan_deletion(host: Hypervisor) -> list[str]:
    (outcome,) = resource.converge_templates(host, [TemplateSpec("web", "1", "absent", "images")], dry_run=True)
    if outcome.error:
        raise outcome.error
    return [line["summary"] for line in outcome.plan.lines()]


@pytest.mark.parametrize("descriptor", [None, b"", bytes(300), TEMPLATE.to_json()[:100]])
def test_unchanged_image_without_a_descriptor_is_abandoned(
    pool: Pool, host: Hypervisor, descriptor: bytes | None
) -> None:
    pool.put(IMAGE, OTHER_CONTENT)
    if descriptor is not None:
        pool.put(DESCRIPTOR, descriptor)
    assert plan_deletion(host) == ["delete template web:1 from pool images"]


@pytest.mark.parametrize(
    "continue_import",
    [
        lambda pool: pool.volumes[IMAGE].write(b"x"),
        lambda pool: pool.put(DESCRIPTOR, TEMPLATE.to_json()),
        lambda pool: pool.volumes.pop(IMAGE, None),
    ],
    ids=["writes", "completes", "fails"],
)
def test_template_is_not_changed_while_another_run_imports_it(
    pool: Pool, host: Hypervisor, monkeypatch: pytest.MonkeyPatch, continue_import: Callable[[Pool], Any]
) -> None:
    pool.put(IMAGE, OTHER_CONTENT)
    monkeypatch.setattr(shared_import.time, "sleep", lambda _seconds: continue_import(pool))
    with pytest.raises(ConflictError, match="'web:1' is being imported by another run; run the task again when"):
        plan_deletion(host)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measurement of images, and replacement of a volume by its sparse copy.

qemu-img and libvirt are fakes. The integration tests use the real ones.
"""

from __future__ import annotations

import json
import os
import shutil
import stat
from pathlib import Path
from typing import Any, Callable

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB, MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.blocks.measuring import (
    Measure,
    blocks_of,
    filled_bytes,
    measure,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume import sparsify
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.sparsify import SparsifyVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.fake_libvirt import FakeImageUse

KIB_64 = 64 * 1024
PLAIN = {"virtual-size": 64 * MIB, "cluster-size": KIB_64, "format": "qcow2"}


def host_with(results: dict[str, Any], code: int = 0) -> Hypervisor:
    """Return a host with a fake qemu-img that returns the given results by command."""

    def run(command: list[str]) -> tuple[int, str, str]:
        return code, json.dumps(results[command[1]]), "no such image\n" if code else ""

    return Hypervisor(None, "test:///default", run)


@pytest.mark.parametrize(
    ("start", "length", "blocks"),
    [
        (0, 0, []),
        (0, 100, [(0, 64), (64, 36)]),
        (60, 10, [(60, 4), (64, 6)]),
        (64, 128, [(64, 64), (128, 64)]),
    ],
)
def test_blocks_of_extent(start: int, length: int, blocks: list[tuple[int, int]]) -> None:
    assert list(blocks_of(start, length, 64)) == blocks


STORED = [
    (bytes(4 * KIB_64), [(0, 4 * KIB_64, 0)], 0),
    (b"x" * 4 * KIB_64, [(0, 4 * KIB_64, 0)], 4),
    (b"x" * 4 * KIB_64, [(KIB_64, KIB_64, 0), (5 * KIB_64, KIB_64, KIB_64)], 2),
    (bytes(KIB_64 - 1) + b"x" + bytes(3 * KIB_64), [(0, 4 * KIB_64, 0)], 1),
    # Two extents in the same block, in any order in the file.
    (b"x" * KIB_64, [(0, 4096, 8192), (8192, 4096, 0)], 1),
    (b"x" * 4 * KIB_64, [], 0),
]


@pytest.mark.parametrize(("content", "stored", "blocks"), STORED)
def test_filled_bytes(tmp_path: Path, content: bytes, stored: list[tuple[int, int, int]], blocks: int) -> None:
    file = tmp_path / "image"
    file.write_bytes(content)
    assert filled_bytes(str(file), stored, KIB_64) == blocks * KIB_64


SAVINGS = [(8 * MIB, MIB, True), (2 * MIB, MIB, False), (GIB, GIB, False), (102 * MIB, 100 * MIB, False), (0, 0, False)]


@pytest.mark.parametrize(("allocation", "needed", "can_sparsify"), SAVINGS)
def test_can_sparsify(allocation: int, needed: int, can_sparsify: bool) -> None:
    assert Measure(allocation, needed).can_sparsify is can_sparsify


def extent(start: int, length: int, **more: Any) -> dict[str, Any]:
    return {"start": start, "length": length, "data": True, "zero": False, "offset": start, **more}


MAPS: list[tuple[str, list[dict[str, Any]], int, int]] = [
    ("raw", [extent(0, 2 * MIB)], MIB, 0),
    ("raw", [extent(0, 2 * MIB, data=False)], 0, 0),
    ("qcow2", [extent(0, 2 * MIB)], MIB, 6 * KIB_64),
    ("qcow2", [extent(0, MIB, zero=True), {"start": MIB, "length": MIB, "data": True, "zero": False}], 0, 6 * KIB_64),
]


@pytest.mark.parametrize(("image_format", "extents", "filled", "metadata"), MAPS)
def test_measure(tmp_path: Path, image_format: str, extents: list[dict[str, Any]], filled: int, metadata: int) -> None:
    file = tmp_path / "image"
    file.write_bytes(b"x" * MIB + bytes(MIB))
    host = host_with({"info": PLAIN, "check": {}, "map": extents})
    measured = measure(host, "it", str(file), image_format)
    assert (measured.allocation, measured.needed) == (512 * file.stat().st_blocks, filled + metadata)


def info_with(**details: Any) -> dict[str, Any]:
    return {**PLAIN, "format-specific": {"data": details}}


UNSUPPORTED: list[tuple[dict[str, Any], dict[str, Any], str]] = [
    ({**PLAIN, "snapshots": [{}]}, {}, "it has internal snapshots"),
    (info_with(bitmaps=[{}]), {}, "it has persistent bitmaps for backups"),
    ({**PLAIN, "encrypted": True}, {}, "it is encrypted"),
    ({**PLAIN, "format": "luks"}, {}, "it is encrypted"),
    (info_with(**{"data-file": "x"}), {}, "it has an external data file"),
    (info_with(corrupt=True), {}, "it was not closed properly or is corrupt"),
    ({**PLAIN, "dirty-flag": True}, {}, "it was not closed properly or is corrupt"),
    (PLAIN, {"compressed-clusters": 1}, "it is compressed, so a copy would need more space"),
]


@pytest.mark.parametrize(("info", "check", "message"), UNSUPPORTED)
def test_measure_rejects_unsupported_image(
    tmp_path: Path, info: dict[str, Any], check: dict[str, Any], message: str
) -> None:
    file = tmp_path / "image"
    file.write_bytes(b"x")
    with pytest.raises(ValidationError, match=message):
        measure(host_with({"info": info, "check": check, "map": []}), "it", str(file), "qcow2")


def test_measure_rejects_links_and_missing_files(tmp_path: Path) -> None:
    (tmp_path / "image").touch()
    (tmp_path / "link").symlink_to("image")
    os.link(tmp_path / "image", tmp_path / "twin")
    for name, message in (
        ("none", "is not a file on this host"),
        ("link", "not a regular file with a single link"),
        ("twin", "a regular file with a single link"),
    ):
        with pytest.raises(ValidationError, match=message):
            measure(host_with({}), "it", str(tmp_path / name), "raw")


def test_measure_reports_qemu_img_error(tmp_path: Path) -> None:
    (tmp_path / "image").touch()
    with pytest.raises(KvmError, match=r"cannot be measured \(qemu-img info: no such image\)"):
        measure(host_with({"info": {}}, code=1), "it", str(tmp_path / "image"), "raw")


class FakePool:
    """Fake of a connection and a pool in a directory. Its volumes are files."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def storagePoolLookupByName(self, _name: str) -> FakePool:
        return self

    def getURI(self) -> str:
        return "test:///default"

    def name(self) -> str:
        return "p"

    def isActive(self) -> bool:
        return True

    def refresh(self) -> None:
        assert self.folder.is_dir()

    def storageVolLookupByName(self, name: str) -> FileVolume:
        return FileVolume(self.folder / name)

    def createXML(self, xml: str, _flags: int) -> FileVolume:
        copy = self.storageVolLookupByName(parse_xml(xml).findtext("name"))
        copy.file.touch(exist_ok=False)
        return copy

    def listVolumes(self) -> list[str]:
        return [path.name for path in self.folder.iterdir()]


class FileVolume:
    """Volume that is a raw file."""

    def __init__(self, file: Path) -> None:
        self.file = file

    def name(self) -> str:
        return self.file.name

    def path(self) -> str:
        return str(self.file)

    def info(self) -> list[int]:
        return [0, self.file.stat().st_size, 0]

    def XMLDesc(self) -> str:
        target = f"<target><path>{self.file}</path><format type='raw'/></target>"
        return f"<volume><name>{self.name()}</name>{target}</volume>"

    def delete(self, _flags: int) -> None:
        self.file.unlink(missing_ok=True)


def test_incomplete_copies(tmp_path: Path, image_use: FakeImageUse) -> None:
    names = [
        sparsify.new_copy_name("v"),
        sparsify.new_copy_name("v"),
        sparsify.new_copy_name("other"),
        "v",
        "v.sparse-0.incomplete",
    ]
    for name in names:
        (tmp_path / name).touch()
    host = Hypervisor(FakePool(tmp_path), "test:///default")
    assert names[0] != names[1]
    assert sparsify.incomplete_copies(host, "p", "v") == sorted(names[:2])
    image_use.users[f"{tmp_path}/{names[0]}"] = ["a"]
    assert sparsify.incomplete_copies(host, "p", "v") == names[1:2]


Event = Callable[[Path], object]


def touch(file: Path) -> None:
    os.utime(file, (1, 1))


REPLACEMENTS: list[tuple[Event, int, list[str], str]] = [
    (lambda _file: None, 0, [], ""),
    (lambda _file: None, 1, [], "qemu-img failed with code 1: differs"),
    (touch, 0, [], "was changed by another process during this run, so it was not replaced"),
    (lambda _file: None, 0, ["web"], "was not changed: it is used by web"),
]


@pytest.mark.parametrize(("event", "differs", "users", "message"), REPLACEMENTS)
def test_replace_volume_by_copy(
    tmp_path: Path, image_use: FakeImageUse, event: Event, differs: int, users: list[str], message: str
) -> None:
    file = tmp_path / "v"
    file.write_bytes(b"content")
    file.chmod(0o640)
    before = file.stat().st_ino
    commands: list[list[str]] = []

    def run(command: list[str]) -> tuple[int, str, str]:
        commands.append(command[1:2])
        if command[1] == "convert":
            shutil.copyfile(command[-2], command[-1])
            return 0, "", ""
        event(file)
        return differs, "", "differs"

    image_use.users[str(file)] = users
    change = SparsifyVolume("p", "v", "raw", Measure(8 * MIB, MIB))
    error = ""
    try:
        change.apply(Hypervisor(FakePool(tmp_path), "test:///default", run))
    except KvmError as caught:
        error = str(caught)
    assert message in error
    assert bool(message) is bool(error)
    assert commands == [["convert"], ["compare"]]
    assert (file.read_bytes(), stat.S_IMODE(file.stat().st_mode)) == (b"content", 0o640)
    assert (file.stat().st_ino == before) is bool(message)
    assert [path.name for path in tmp_path.iterdir()] == ["v"]

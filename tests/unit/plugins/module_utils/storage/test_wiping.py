# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Overwriting of files before their deletion."""

from __future__ import annotations

from pathlib import Path

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.wiping import WIPES, overwrite

EXTENTS: list[tuple[int, list[tuple[int, int]]]] = [
    (0, []),
    (8 * MIB, []),
    (8 * MIB, [(0, 5 * MIB)]),
    (8 * MIB, [(0, 10), (3 * MIB, MIB), (8 * MIB - 1, 1)]),
    (12345, [(0, 12345)]),
]


@pytest.mark.parametrize(("size", "extents"), EXTENTS)
def test_overwrite_preserves_holes(tmp_path: Path, size: int, extents: list[tuple[int, int]]) -> None:
    file = tmp_path / "file"
    with file.open("wb") as stream:
        stream.truncate(size)
        for start, length in extents:
            stream.seek(start)
            stream.write(b"x" * length)
    before = file.stat()
    overwrite(str(file))
    after = file.stat()
    assert file.read_bytes() == bytes(size)
    assert (after.st_size, after.st_blocks, after.st_ino) == (size, before.st_blocks, before.st_ino)


@pytest.mark.parametrize("name", ["none", "."])
def test_overwrite_reports_error(tmp_path: Path, name: str) -> None:
    with pytest.raises(KvmError, match="cannot be overwritten"):
        overwrite(str(tmp_path / name))


def test_wipe_algorithms_match_libvirt() -> None:
    assert {name: getattr(libvirt, f"VIR_STORAGE_VOL_WIPE_ALG_{name.upper()}") for name in WIPES} == WIPES

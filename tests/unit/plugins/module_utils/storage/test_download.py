# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download of a volume to a temporary file on the host.

The test driver of libvirt does not support streams, so a fake stream returns the content.
"""

from __future__ import annotations

import hashlib
import stat
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import MIB, TIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.download import (
    Destination,
    DownloadVolume,
    staged_files,
)

CHUNK = 256 * 1024


class FakePool:
    """Fake of a connection, a pool, its only volume, and a stream."""

    def __init__(self, content: bytes, allocation: int = 0) -> None:
        self.content, self.allocation = content, allocation
        self.aborted = False

    def __getattr__(self, name: str) -> Any:
        results = {"storagePoolLookupByName": self, "storageVolLookupByName": self, "newStream": self, "isActive": True}
        return lambda *_arguments: results.get(name)

    def name(self) -> str:
        return "v"

    def info(self) -> list[int]:
        return [0, len(self.content), self.allocation]

    def recvAll(self, handler: Any, opaque: Any) -> None:
        for start in range(0, len(self.content), CHUNK):
            handler(self, self.content[start : start + CHUNK], opaque)

    def abort(self) -> None:
        self.aborted = True


def download(pool: FakePool, staged: Path, size: int) -> tuple[Hypervisor, Destination]:
    host, to = Hypervisor(pool, "test:///default"), Destination("/d", str(staged))
    DownloadVolume("p", "v", size, to).apply(host)
    return host, to


CONTENTS = [b"", b"x", bytes(MIB) + b"x" * CHUNK + bytes(2 * MIB), bytes(3 * MIB), b"\0x" * MIB]


@pytest.mark.parametrize("content", CONTENTS)
def test_download_to_staged_file(tmp_path: Path, content: bytes) -> None:
    staged = tmp_path / "volume"
    host, _destination = download(FakePool(content), staged, len(content))
    assert staged.read_bytes() == content
    assert stat.S_IMODE(staged.stat().st_mode) == 0o600
    assert staged.stat().st_blocks * 512 <= len(content) - content.count(0) + len(content.strip(b"\0")) + CHUNK
    assert staged_files(host) == {str(staged): {"size": len(content), "sha256": hashlib.sha256(content).hexdigest()}}


@pytest.mark.parametrize(
    ("content", "size", "allocation", "file_exists", "message"),
    [
        (b"short", 10, 0, False, "Volume 'v' ended after 5 of 10 bytes"),
        (b"x", 1, 0, True, r"cannot be written \(File exists\)"),
        (b"x", 2**20 * TIB, 2**20 * TIB, False, "set ansible_remote_tmp to another"),
    ],
)
def test_download_errors(
    tmp_path: Path, content: bytes, size: int, allocation: int, file_exists: bool, message: str
) -> None:
    staged = tmp_path / "volume"
    if file_exists:
        staged.touch()
    with pytest.raises(KvmError, match=message):
        download(FakePool(content, allocation), staged, size)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compressed images are unpacked completely or rejected, and never exceed the available space."""

from __future__ import annotations

import bz2
import gzip
import lzma
import os
import subprocess
import zlib
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    ValidationError,
    WaitTimeoutError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image import compression
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.compression import (
    content_format,
    peek,
    unpack,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.formats import image_format
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.scratch_space import ScratchSpace

from tests.unit.plugins.module_utils.image.images import LABEL, qcow2, raw
from tests.unit.plugins.module_utils.media.programs import local_host

MIB = 1024**2
# Data between holes, larger than one read.
DISK = raw(510, b"\x55\xaa") + bytes(3 * MIB) + os.urandom(2 * MIB + 100) + bytes(MIB - 100)
COMPRESS = {"gzip": cache(gzip.compress), "bzip2": cache(bz2.compress), "xz": cache(lzma.compress)}


class FakeZstd:
    """A host whose zstd writes `content` to the pipe and exits with `code`, or does not open the pipe."""

    def __init__(self, content: bytes, code: int = 0, opens: bool = True) -> None:
        self.content, self.code, self.opens = content, code, opens
        self.written = 0

    def run_unchecked(self, command: list[str]) -> tuple[int, str, str]:
        if self.opens:
            try:
                with open(command[-1], "wb", buffering=0) as pipe:
                    for start in range(0, len(self.content), 4096):
                        self.written += pipe.write(self.content[start : start + 4096])
            except BrokenPipeError:
                return 1, "", "zstd: Broken pipe"
        return self.code, "", "zstd: it is\nbroken" if self.code else ""


@pytest.fixture(autouse=True)
def _installed_programs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(compression.shutil, "which", lambda program: f"/usr/bin/{program}")


def unpack_image(tmp_path: Path, algorithm: str, content: bytes, host: Any = None, free: int = 10 * MIB) -> Path:
    (tmp_path / "packed").write_bytes(content)
    target = tmp_path / "unpacked"
    host = host or local_host()
    unpack(host, LABEL, algorithm, str(tmp_path / "packed"), str(target), ScratchSpace(str(tmp_path), free), 60)
    return target


@pytest.mark.parametrize("algorithm", COMPRESS)
@pytest.mark.parametrize("padding", [b"", bytes(3 * MIB)], ids=["nothing", "zeros"])
@pytest.mark.parametrize("streams", [1, 3])
def test_unpack_to_a_sparse_file(tmp_path: Path, algorithm: str, padding: bytes, streams: int) -> None:
    step = -(-len(DISK) // streams)
    parts = [COMPRESS[algorithm](DISK[start : start + step]) for start in range(0, len(DISK), step)]
    target = unpack_image(tmp_path, algorithm, b"".join(parts) + padding)
    assert target.read_bytes() == DISK
    assert target.stat().st_blocks * 512 < 3 * MIB


@pytest.mark.parametrize("algorithm", COMPRESS)
def test_zeros_do_not_count_as_used_space(tmp_path: Path, algorithm: str) -> None:
    unpack_image(tmp_path, algorithm, COMPRESS[algorithm](DISK), free=2 * MIB + 400_000)
    (tmp_path / "unpacked").unlink()
    with pytest.raises(ValidationError, match=r"needs more than the 1 MiB available .* free space there"):
        unpack_image(tmp_path, algorithm, COMPRESS[algorithm](DISK), free=2 * MIB - 1)
    assert (tmp_path / "unpacked").stat().st_size <= len(DISK)


CORRUPTIONS: list[tuple[str, Callable[[bytes], bytes], str]] = [
    ("a byte is missing", lambda content: content[:-1], "truncated"),
    ("half of the file is missing", lambda content: content[: len(content) // 2], "truncated"),
    ("changed bytes", lambda content: content[:-1000] + b"\xff" * 900 + content[-100:], "cannot be unpacked"),
    ("a second stream is truncated", lambda content: content + content[:2], "truncated"),
]


@pytest.mark.parametrize("algorithm", COMPRESS)
@pytest.mark.parametrize(("change", "message"), [row[1:] for row in CORRUPTIONS], ids=[row[0] for row in CORRUPTIONS])
def test_corrupt_or_truncated_file_is_rejected(
    tmp_path: Path, algorithm: str, change: Callable[[bytes], bytes], message: str
) -> None:
    with pytest.raises(ValidationError, match=message) as caught:
        unpack_image(tmp_path, algorithm, change(COMPRESS[algorithm](DISK)))
    assert str(caught.value).startswith(f"{LABEL} cannot be unpacked ({algorithm}: ")
    assert "\n" not in str(caught.value)


SMALL = DISK[:200_000]


@pytest.mark.parametrize("algorithm", ["gzip", "bzip2"])
@pytest.mark.parametrize("rest", [b"\n", b"# fake certificate", bytes(70_000) + b"FWx0"], ids=len)
def test_data_after_the_stream_is_ignored_with_a_warning(tmp_path: Path, algorithm: str, rest: bytes) -> None:
    host = local_host()
    assert unpack_image(tmp_path, algorithm, COMPRESS[algorithm](SMALL) + rest, host).read_bytes() == SMALL
    assert [f"has other data after its {algorithm} stream" in warning for warning in host.warnings] == [True]


def test_xz_rejects_data_after_the_stream_like_its_program(tmp_path: Path) -> None:
    with pytest.raises(ValidationError, match="or unpack it with xz first"):
        unpack_image(tmp_path, "xz", lzma.compress(SMALL) + b"# fake certificate")


@pytest.mark.parametrize("command", ["pzstd -p 1", "zstd --long=30", "xz --format=lzma -0"])
def test_output_of_programs(tmp_path: Path, command: str) -> None:
    packed = subprocess.run([*command.split(), "-c"], input=SMALL, capture_output=True, check=True).stdout
    assert unpack_image(tmp_path, image_format(LABEL, packed, len(packed)), packed).read_bytes() == SMALL


def test_expansion_is_limited(tmp_path: Path) -> None:
    (tmp_path / "packed").write_bytes(gzip.compress(SMALL + bytes(3 * MIB)))
    scratch = ScratchSpace(str(tmp_path), 10 * MIB, MIB)
    with pytest.raises(ValidationError, match="expands to more than 8 GiB and 10000 times its size"):
        unpack(local_host(), LABEL, "gzip", str(tmp_path / "packed"), str(tmp_path / "unpacked"), scratch, 600)
    assert scratch.for_content_of(str(tmp_path / "packed")).max_size == 8 * 1024 * MIB
    os.truncate(tmp_path / "packed", MIB)
    assert scratch.for_content_of(str(tmp_path / "packed")).max_size == 10_000 * MIB


def test_peek_reads_several_streams() -> None:
    btrfs = raw(0x10040, b"_BHRfS_M")
    assert peek("gzip", gzip.compress(btrfs[:100]) + gzip.compress(btrfs[100:])) == btrfs


def test_content_that_is_not_a_disk_is_rejected_early(tmp_path: Path) -> None:
    with pytest.raises(ValidationError, match=f"The content of {LABEL} is not a disk image"):
        unpack_image(tmp_path, "gzip", gzip.compress(bytes(50 * MIB)))
    assert (tmp_path / "unpacked").stat().st_size < 2 * MIB


def test_memory_limit_of_xz(tmp_path: Path) -> None:
    filters = [{"id": lzma.FILTER_LZMA2, "preset": 0, "dict_size": 1024 * MIB}]
    # The dictionary size is a byte in the block header. It is changed here because a file with that dictionary is slow
    # to create.
    small = lzma.compress(DISK, filters=[{**filters[0], "dict_size": 4096}])
    header = bytearray(small[12:24])
    assert header[4] == 0
    header[4] = 40
    header[8:12] = _crc(bytes(header[:8]))
    with pytest.raises(ValidationError, match=r"xz: .*[Mm]emory"):
        unpack_image(tmp_path, "xz", small[:12] + bytes(header) + small[24:])


def _crc(content: bytes) -> bytes:
    return zlib.crc32(content).to_bytes(4, "little")


def test_unpack_timeout(tmp_path: Path) -> None:
    (tmp_path / "packed").write_bytes(gzip.compress(DISK))
    scratch = ScratchSpace(str(tmp_path), 10 * MIB)
    with pytest.raises(WaitTimeoutError, match="raise 'timeout'"):
        unpack(local_host(), LABEL, "gzip", str(tmp_path / "packed"), str(tmp_path / "unpacked"), scratch, 0)


def test_zstd_writes_to_a_pipe(tmp_path: Path) -> None:
    assert unpack_image(tmp_path, "zstd", b"", FakeZstd(DISK)).read_bytes() == DISK
    assert sorted(file.name for file in tmp_path.iterdir()) == ["packed", "unpacked"]


@pytest.mark.parametrize(
    ("host", "message"),
    [
        (FakeZstd(DISK[:MIB], 1), r"cannot be unpacked \(zstd: zstd: it is broken\)"),
        (FakeZstd(b"", 1, opens=False), r"cannot be unpacked \(zstd: zstd: it is broken\)"),
        (FakeZstd(DISK * 2), "needs more than the 3 MiB"),
        (FakeZstd(bytes(MIB)), "is not a disk image"),
    ],
)
def test_zstd_is_stopped_after_an_error(tmp_path: Path, host: FakeZstd, message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        unpack_image(tmp_path, "zstd", b"", host, 3 * MIB)
    assert host.written < 11 * MIB
    assert not (tmp_path / "unpacked.pipe").exists()


def test_missing_zstd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(compression.shutil, "which", lambda _program: None)
    with pytest.raises(KvmError, match="install the package zstd"):
        unpack_image(tmp_path, "zstd", b"", FakeZstd(DISK))


@pytest.mark.parametrize("algorithm", COMPRESS)
def test_peek_into_an_incomplete_file(algorithm: str) -> None:
    assert peek(algorithm, COMPRESS[algorithm](DISK[: 3 * MIB])[: 128 * 1024])[:1000] == DISK[:1000]
    assert peek(algorithm, b"anything else") == b""


def test_peek_does_not_support_zstd() -> None:
    assert peek("zstd", b"(\xb5/\xfd") == b""


@pytest.mark.parametrize(
    ("header", "format_name"), [(qcow2(), "qcow2"), (raw(257, b"ustar"), "ova"), (DISK[:1024], "raw")]
)
def test_format_of_the_content(header: bytes, format_name: str) -> None:
    assert content_format(LABEL, header) == format_name


def test_file_that_is_compressed_twice_is_rejected() -> None:
    with pytest.raises(ValidationError, match=r"compressed again \(gzip\)"):
        content_format(LABEL, gzip.compress(DISK))

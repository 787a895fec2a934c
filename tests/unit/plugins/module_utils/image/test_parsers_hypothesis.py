# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whatever the input, a parser returns the right content, or raises ValidationError and leaves no file."""

from __future__ import annotations

import bz2
import gzip
import lzma
import re
import tarfile
import tempfile
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image import image_info
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.checksum_list import find_checksum
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.compression import peek
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.digest_lines import decode_text
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.formats import disk_format
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import ChecksumList, ImageRef
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.scratch_space import (
    ScratchSpace,
    scratch_directory,
)
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.damage import damaged, many_examples
from tests.unit.plugins.module_utils.image.images import LABEL, qcow2
from tests.unit.plugins.module_utils.image.test_ova import OVF, VMWARE, create_ova, manifest
from tests.unit.plugins.module_utils.media.programs import local_host

DISK = qcow2() + bytes(range(256)) * 2
FILES = {"vm.ovf": OVF.encode(), "vm.mf": manifest("sha256", disk=DISK), "vm-disk1.vmdk": DISK}
XML_TOKENS = [b"<", b'"', b"&#0;", b"<!-- -->", b"%", b"../", b' chunkSize="1"', b' size="-1"', b"<Disk/>", b"<?x?>"]
XML_TOKENS += [VMWARE.format("efi", "true").replace("v:", "").encode(), b' xmlns:ovf=""']
TAR_TOKENS = [b"\xff" * 12, b"\x80" + b"\xff" * 11, b"77777777777\0", b"S", b"x", b"g", b"L", b"5", b"/", b"\0"]
PAX_KEYS = ["size", "path", *(f"GNU.sparse.{key}" for key in ("map", "size", "realsize", "major", "minor", "name"))]
PAX_VALUES = ["0", "1", "-512", "-1536", "x", "0,1024", "9,-9,0,5", "1024", str(2**70), "a.img"]


def disk_in(content: bytes) -> bytes | None:
    """Return the disk that qemu-img would get from a file, or None if the file is rejected."""

    def inspect(_host: Any, label: str, path: str, _timeout: int) -> bytes:
        with open(path, "rb") as file:
            disk = file.read(2**20)
        disk_format(label, disk, len(disk))
        return disk

    with tempfile.TemporaryDirectory() as directory, pytest.MonkeyPatch.context() as patch:
        patch.setattr(image_info, "inspect", inspect)
        source, workdir = Path(directory, "source"), Path(directory, "work")
        source.write_bytes(content)
        workdir.mkdir()
        disk: Any = None
        message = ""
        try:
            with scratch_directory(str(workdir)) as path:
                origin = ImageRef("path", LABEL, file=str(source))
                disk = image_info._unpacked_disk(local_host(), origin, ScratchSpace(path, 2**24), 600)[0]
        except ValidationError as error:
            message = str(error)
        assert disk or re.fullmatch(r"The .+[;:] .+\.", message)
        assert (list(workdir.iterdir()), source.read_bytes()) == ([], content)
    return bytes(disk) if disk else None


@st.composite
def archives(draw: st.DrawFn) -> bytes:
    """Return an OVA with a damaged header that has a valid checksum, so that tarfile reads its fields."""
    archive = create_ova(FILES)
    start = draw(st.sampled_from([match.start() - 257 for match in re.finditer(b"ustar", archive)]))
    header = bytearray(archive[start : start + 512])
    for offset, token in draw(
        st.dictionaries(st.sampled_from([0, 124, 156, 386, 482]), st.sampled_from(TAR_TOKENS))
    ).items():
        header[offset : offset + len(token)] = token
    header[148:156] = b"%06o\0 " % (sum(header[:148] + header[156:]) + 256)
    member = tarfile.TarInfo("x")
    member.pax_headers = draw(st.dictionaries(st.sampled_from(PAX_KEYS), st.sampled_from(PAX_VALUES)))
    return archive[:start] + member.tobuf(tarfile.PAX_FORMAT)[:-512] + header + archive[start + 512 :]


@many_examples
@given(archives() | damaged(create_ova(FILES)[:5120]))
def test_archive(content: bytes) -> None:
    disk = disk_in(content)
    # Damage can hide the manifest.
    assert disk in (None, DISK) or disk.startswith(b"QFI")


@many_examples
@given(damaged(OVF.encode(), XML_TOKENS), st.just(b"") | damaged(FILES["vm.mf"].splitlines()[1]))
def test_descriptor_and_manifest(descriptor: bytes, digests: bytes) -> None:
    assert disk_in(create_ova({**FILES, "vm.ovf": descriptor, "vm.mf": digests})) in (None, DISK)


STREAMS = {"gzip": gzip.compress(DISK, mtime=0), "bzip2": bz2.compress(DISK), "xz": lzma.compress(DISK, preset=0)}
# A frame with one uncompressed block, and without a checksum.
ZSTD = b"(\xb5/\xfd\0\x08" + (len(DISK) * 8 + 1).to_bytes(3, "little") + DISK


@many_examples
@given(st.sampled_from(sorted(STREAMS)), st.data())
def test_compressed_file(algorithm: str, data: st.DataObject) -> None:
    content = data.draw(damaged(STREAMS[algorithm]))
    assert len(peek(algorithm, content)) <= 128 * 1024
    assert disk_in(content) in ((DISK,) if content == STREAMS[algorithm] else (None, DISK))


@given(damaged(ZSTD))
def test_zstd_file(content: bytes) -> None:
    disk = disk_in(content)
    assert disk == DISK if content == ZSTD else disk is None or disk.startswith(b"QFI")


SUMS = f"{'a' * 64}  disk.raw\nSHA512 (b/disk.raw) = {'b' * 128}\n{'c' * 64} *other.raw\n".encode()


@many_examples
@given(damaged(SUMS, [b"\xff\xfe", b"\xef\xbb\xbf", b"\\", b"\r", b"\n", b" ", b"(", b") = ", b"SHA2-256", b"/"]))
def test_checksum_list(content: bytes) -> None:
    text = decode_text(content)
    try:
        checksum = find_checksum(ChecksumList("file:///SUMS"), text, "/disk.raw")
    except ValidationError as error:
        message = str(error)
        assert message.startswith("The checksum list file:///SUMS has ")
    else:
        assert checksum.digest in text.lower()
        assert len(checksum.digest) == {"sha256": 64, "sha512": 128}[checksum.algorithm]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats of image files, detected by their first bytes, and messages for unsupported files."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.formats import (
    check_end,
    disk_format,
    image_format,
)

from tests.unit.plugins.module_utils.image.images import DESCRIPTOR, GIB, LABEL, qcow2, raw, vdi, vhd, vmdk

DISK_IMAGES = [
    (qcow2(), 1024, "qcow2"),
    (qcow2(version=2), 1024, "qcow2"),
    # An empty image ends with its L1 table, not at a sector boundary.
    (qcow2(), 1000, "qcow2"),
    (qcow2(features=1), 1024, "qcow2"),
    (raw(510, b"\x55\xaa", 512), 512, "raw"),
    (raw(1080, b"\x53\xef"), GIB, "raw"),
    (raw(0, b"XFSB"), GIB, "raw"),
    (raw(0x10040, b"_BHRfS_M"), GIB, "raw"),
    (raw(512, b"LABELONE"), GIB, "raw"),
    (vmdk(), 1024, "vmdk"),
    (vmdk(DESCRIPTOR.replace("monolithicSparse", "streamOptimized")), 1024, "vmdk"),
    (vhd(), 2048, "vpc"),
    (b"vhdxfile" + bytes(504), 512, "vhdx"),
    (vdi(), 1024, "vdi"),
    (vdi(disk_type=2), 1024, "vdi"),
]

CONTAINERS = [
    (b"\x1f\x8b\x08" + bytes(600), 603, "gzip"),
    (b"\xfd7zXZ\x00" + bytes(600), 606, "xz"),
    (b"BZh91AY" + bytes(600), 607, "bzip2"),
    (b"(\xb5/\xfd" + bytes(600), 604, "zstd"),
    (raw(257, b"ustar", 1024), 1024, "ova"),
]

# A descriptor can name any file of the host, at any offset in the file.
FLAT_DESCRIPTOR = DESCRIPTOR.replace("monolithicSparse", "monolithicFlat").replace("disk.vmdk", "/etc/shadow")

REJECTED_FILES = [
    (b"", 0, "empty"),
    (b"\x04\x22M\x18" + bytes(600), 604, "lz4"),
    (b"PK\x03\x04" + bytes(600), 604, "zip"),
    (b"7z\xbc\xaf\x27\x1c" + bytes(600), 606, "7z"),
    (b"KDMV" + bytes(508), 512, "VMDK"),
    (b"# Disk DescriptorFile\n" + bytes(490), 512, "VMDK"),
    (b"LUKS\xba\xbe" + bytes(506), 512, "LUKS"),
    (raw(510, b"\x55\xaa")[:0x8001] + b"CD001" + bytes(100), GIB, "ISO 9660"),
    (qcow2(version=1), 1000, "qcow version 1"),
    (qcow2(backing=104), 1000, "backing file"),
    (qcow2(features=4), 1000, "external data file"),
    (qcow2(features=2), 1000, "corrupt"),
    (qcow2(encryption=2), 1000, "encrypted"),
    (qcow2()[:60], 60, "truncated"),
    (b"root:x:0:0:root:/root:/bin/bash\n" * 100, 3200, "not a disk image"),
    (bytes(1024), 1024, "not a disk image"),
    (raw(510, b"\x55\xaa", 512) + b"\0", 513, "not a disk image"),
    (FLAT_DESCRIPTOR.encode(), 1024, "VMDK"),
    (vmdk(FLAT_DESCRIPTOR), 1024, "monolithicFlat, which consists of several files"),
    (vmdk(FLAT_DESCRIPTOR, capacity=0), 1024, "without an embedded descriptor"),
    (vmdk(descriptor_offset=0), 1024, "without an embedded descriptor"),
    (vmdk(descriptor_offset=9), 1024, "without an embedded descriptor"),
    (vmdk(DESCRIPTOR.replace("createType", "type")), 1024, "unknown"),
    (vmdk(DESCRIPTOR + 'RW 1 FLAT "/etc/shadow" 0\n'), 1024, "several files"),
    (vmdk(DESCRIPTOR + 'parentFileNameHint="/etc/shadow"\n'), 1024, "with a parent image"),
    # QEMU also searches after the end of the descriptor.
    (vmdk(DESCRIPTOR + "\0" * 5000 + 'parentFileNameHint="/etc/shadow"\n'), 1024, "with a parent image"),
    (vmdk(), 1025, "truncated"),
    (vhd(disk_type=4), 2048, "VHD with a parent image"),
    (vhd(), 2047, "truncated"),
    (vhd()[:100], 100, "truncated"),
    (vdi(disk_type=4), 1024, "VDI with a parent image"),
    (b"vhdxfile" + bytes(505), 513, "truncated"),
    (b"COWD" + bytes(508), 512, "VMDK"),
    (b"QED\x00" + bytes(508), 512, "QED"),
]


@pytest.mark.parametrize(("header", "size", "format_name"), [*DISK_IMAGES, *CONTAINERS])
def test_format_of_a_file(header: bytes, size: int, format_name: str) -> None:
    assert image_format(LABEL, header, size) == format_name


@pytest.mark.parametrize(("header", "size", "format_name"), DISK_IMAGES)
def test_format_of_a_disk(header: bytes, size: int, format_name: str) -> None:
    assert disk_format(LABEL, header, size) == format_name


@pytest.mark.parametrize(("header", "size", "format_name"), CONTAINERS)
def test_container_is_not_a_disk(header: bytes, size: int, format_name: str) -> None:
    with pytest.raises(ValidationError, match=rf"contains a {format_name} file instead of a disk image"):
        disk_format(LABEL, header, size)


@pytest.mark.parametrize(("header", "size", "message"), REJECTED_FILES)
def test_unsupported_file_is_rejected_with_one_sentence(header: bytes, size: int, message: str) -> None:
    with pytest.raises(ValidationError) as caught:
        image_format(LABEL, header, size)
    text = str(caught.value)
    assert text.startswith(LABEL)
    assert message in text
    assert text.endswith(".")
    assert "\n" not in text


@pytest.mark.parametrize(("format_name", "content"), [("vpc", vhd()), ("vdi", vdi(blocks=3))])
def test_disk_without_its_end_is_rejected(format_name: str, content: bytes) -> None:
    check_end(LABEL, format_name, content, content[-512:], len(content))
    for size in range(512, len(content), 512):
        with pytest.raises(ValidationError, match="truncated"):
            check_end(LABEL, format_name, content[:512], bytes(512), size)

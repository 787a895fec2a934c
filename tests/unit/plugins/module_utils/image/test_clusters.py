# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Truncated qcow2 files are detected by their own tables, in every module."""

from __future__ import annotations

import struct
from collections.abc import Callable
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.formats import image_format
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image import file_format
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import ImageRef

from tests.unit.plugins.module_utils.image.images import CLUSTER, qcow2_file

# The functions by which kvm_volume and kvm_template detect formats.
DETECTORS = [file_format, image_format]
L1 = 8
COMPRESSED = 1 << 62


def compressed_entry(offset: int, additional_sectors: int) -> int:
    """Return the L2 entry of a compressed cluster at an offset."""
    return COMPRESSED | additional_sectors << (62 - 4) | offset


def with_header_field(offset: int, layout: str, value: int) -> bytes:
    """Return a file with another value in its header."""
    content = bytearray(qcow2_file())
    struct.pack_into(layout, content, offset, value)
    return bytes(content)


COMPLETE_FILES = [
    qcow2_file(),
    qcow2_file(version=2),
    qcow2_file(entry=0, data=0),
    # Some programs do not pad the last cluster.
    qcow2_file(5 * CLUSTER, data=CLUSTER + 512 - L1),
    # Compressed data is not aligned.
    qcow2_file(compressed_entry(4 * CLUSTER + 100, 1), data=700),
    # Extended L2 entries: every other value is a bitmap of subclusters.
    qcow2_file(features=1 << 4),
]
TRUNCATED_FILES = [
    (qcow2_file()[:-1], "its L1 table"),
    (qcow2_file(entry=0, data=0)[:-1], "its L1 table"),
    (qcow2_file(5 * CLUSTER), "a cluster"),
    (qcow2_file(5 * CLUSTER, data=CLUSTER + 1000), "a part of a sector"),
    (qcow2_file(compressed_entry(4 * CLUSTER + 100, 2), data=700), "a compressed cluster"),
    (with_header_field(20, ">I", 40), "a valid cluster size"),
    (with_header_field(36, ">I", 2**31), "an L1 table of valid size"),
]


@pytest.mark.parametrize("detect_format", DETECTORS)
@pytest.mark.parametrize("content", COMPLETE_FILES)
def test_complete_file_is_accepted(
    tmp_path: Path, detect_format: Callable[[str, bytes, int], str], content: bytes
) -> None:
    (tmp_path / "image").write_bytes(content)
    image = ImageRef("src", "image").with_header(str(tmp_path / "image"), detect_format)
    assert (image.format, image.size) == ("qcow2", len(content))


@pytest.mark.parametrize("detect_format", DETECTORS)
@pytest.mark.parametrize(
    ("content", "missing"), TRUNCATED_FILES, ids=[missing for _content, missing in TRUNCATED_FILES]
)
def test_truncated_file_is_rejected(
    tmp_path: Path, detect_format: Callable[[str, bytes, int], str], content: bytes, missing: str
) -> None:
    (tmp_path / "image").write_bytes(content)
    with pytest.raises(
        ValidationError, match=r"^The image image (is truncated|has a damaged header).*; download it again\.$"
    ):
        ImageRef("src", "image").with_header(str(tmp_path / "image"), detect_format)

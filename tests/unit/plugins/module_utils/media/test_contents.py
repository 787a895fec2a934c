# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Comparison of small volumes with expected content: images by xorriso, and invalid images."""

from __future__ import annotations

import struct
from collections.abc import Mapping
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.contents import has_files, has_text
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.iso9660 import (
    DESCRIPTORS_OFFSET,
    SECTOR,
    ReadFunction,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.iso_image import iso_image

from tests.unit.plugins.module_utils.media.programs import local_host

FILES = {"meta-data": '{"instance-id": "a"}\n', "user-data": "#cloud-config\nü\n", "network-config": "{}\n"}


def image_of(files: Mapping[str, str]) -> bytes:
    return iso_image(local_host(), "cidata", files)


def reader(content: bytes) -> ReadFunction:
    return lambda offset, count: content[offset : offset + count]


@pytest.fixture(scope="module")
def image() -> bytes:
    return image_of(FILES)


COMPARISONS: list[tuple[dict[str, Any], bool]] = [
    ({}, True),
    ({"meta-data": '{"instance-id": "b"}\n'}, False),
    ({"user-data": "#cloud-config\nü"}, False),
    ({"user-data": "#cloud-config\nüü\n"}, False),
    ({"network-config": None}, False),
    ({"more": "x"}, False),
]


@pytest.mark.parametrize(("changes", "expected"), COMPARISONS)
def test_files_of_an_image(image: bytes, changes: dict[str, Any], expected: bool) -> None:
    files = {name: text for name, text in {**FILES, **changes}.items() if text is not None}
    assert has_files(reader(image), files) == expected


def test_long_files_are_compared_completely() -> None:
    files = {**FILES, "user-data": "#cloud-config\n" + "x" * 100_000 + "y"}
    image = image_of(files)
    assert has_files(reader(image), files)
    assert not has_files(reader(image), {**files, "user-data": files["user-data"][:-1] + "z"})


def test_invalid_images_have_no_files(image: bytes) -> None:
    joliet = DESCRIPTORS_OFFSET + SECTOR
    assert image[joliet] == 2
    invalid = bytearray(image)
    # The top directory is after the end of the image.
    struct.pack_into("<I", invalid, joliet + 156 + 2, 2**32 - 1)
    for content in (
        b"",
        bytes(400_000),
        image[:DESCRIPTORS_OFFSET],
        image[: joliet + 100],
        b"\xff" * 400_000,
        bytes(invalid),
    ):
        assert not has_files(reader(content), FILES)


@pytest.mark.parametrize(("content", "expected"), [(b"ab", True), (b"a", False), (b"abc", False), (b"", False)])
def test_text_of_a_volume(content: bytes, expected: bool) -> None:
    assert has_text(reader(content), "ab") == expected

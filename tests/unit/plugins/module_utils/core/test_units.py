# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parsing and formatting of sizes."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import (
    GIB,
    KIB,
    MIB,
    format_size,
    libvirt_bytes,
    parse_size,
)
from hypothesis import example, given
from hypothesis import strategies as st

from tests.unit.plugins.module_utils.any_input import result_or_refusal

VALID = [
    ("4GiB", 4 * GIB),
    ("4gib", 4 * GIB),
    ("4 GiB", 4 * GIB),
    ("512MiB", 512 * MIB),
    ("1.5GiB", 1536 * MIB),
    ("0.5KiB", 512),
    ("1TiB", 1024 * GIB),
    ("2PiB", 2 * 1024 * 1024 * GIB),
    ("100B", 100),
    (" 20GiB ", 20 * GIB),
    ("2G", 2 * GIB),
    ("4096M", 4 * GIB),
    ("1k", KIB),
    ("2Gi", 2 * GIB),
    (".5t", 512 * GIB),
    ("512 bytes", 512),
    ("1.1GiB", 1181116007),
    ("1.0001KiB", 1025),
    ("8388607TiB", 8388607 * 1024 * GIB),
]


@pytest.mark.parametrize(("text", "size"), VALID)
def test_parse_size(text: str, size: int) -> None:
    assert parse_size(text, "memory") == size


INVALID = [
    ("4GB", "no binary unit; write 4GiB if you mean that."),
    ("500mb", "write 500MiB if you mean that."),
    ("4 giga", "no binary unit; use KiB, MiB, GiB or TiB."),
    ("1EiB", "no binary unit"),
    ("four", "is not a size; write a number with a unit"),
    ("", "is not a size"),
    ("-1", "is not a size"),
    ("1e9", "is not a size"),
    ("1,5GiB", "is not a size"),
    ("4GiB extra", "is not a size"),
    (2048, "has no unit; write 2048MiB or 2048GiB."),
    ("1.5", "has no unit; write 1.5MiB or 1.5GiB."),
    (2147483648, "has no unit; write 2147483648B or 2147483648KiB."),
    ("0", "is out of range"),
    ("0GiB", "is out of range"),
    ("8388608TiB", "is out of range"),
    ("999999999PiB", "is out of range"),
    (True, "is not a size"),
]


@pytest.mark.parametrize(("value", "problem"), INVALID)
def test_message_for_an_invalid_size(value: str | int, problem: str) -> None:
    with pytest.raises(ValidationError) as error:
        parse_size(value, "memory of web01")
    message = str(error.value)
    assert problem in message
    assert message.startswith(f"memory of web01 '{str(value).strip()}' ")
    assert message.endswith(".")


@given(st.builds(str.__add__, st.text("0123456789.,- ²٣", max_size=40), st.text("kKMGTPEiB \0", max_size=3)))
@example("9" * 5000 + "G")
def test_any_text_is_a_size_or_is_refused(text: str) -> None:
    size = result_or_refusal(parse_size, text, "size")
    assert size is None or parse_size(format_size(size), "size") == size


FORMATTED = [
    (2 * GIB, "2GiB"),
    (1536 * MIB, "1536MiB"),
    (GIB + 1, "1073741825B"),
    (3 * KIB, "3KiB"),
    (1, "1B"),
    (0, "0B"),
    (1024 * GIB, "1TiB"),
    (1024 * 1024 * GIB, "1PiB"),
]


@pytest.mark.parametrize(("size", "text"), FORMATTED)
def test_format_size(size: int, text: str) -> None:
    assert format_size(size) == text


@pytest.mark.parametrize("size", [1, 1023, KIB, 5 * MIB, 96 * MIB, 3 * GIB, 7 * 1024 * GIB, 2**63 - 1])
def test_formatted_sizes_can_be_parsed(size: int) -> None:
    assert parse_size(format_size(size), "size") == size


LIBVIRT = [
    ("4", "MiB", 4 * MIB),
    ("4", "M", 4 * MIB),
    ("4", "MB", 4_000_000),
    ("4", "KB", 4000),
    ("4", "k", 4 * KIB),
    ("4", "bytes", 4),
    ("4", "b", 4),
    ("1", "GB", 1000**3),
    ("1", "G", GIB),
    ("1", "TB", 1000**4),
    ("1", "TiB", 1024 * GIB),
]


@pytest.mark.parametrize(("number", "unit", "size"), LIBVIRT)
def test_scaled_integers_of_libvirt(number: str, unit: str, size: int) -> None:
    assert libvirt_bytes(number, unit) == size

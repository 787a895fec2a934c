# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images are read by their descriptors and boot catalog only. Damaged images never raise an error."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.iso9660 import (
    DESCRIPTORS_OFFSET,
    IsoImage,
    read_iso,
)
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.damage import many_examples
from tests.unit.plugins.module_utils.media.discs import (
    BIOS_AND_EFI,
    SECTOR,
    SIZE,
    boot_entry,
    boot_record,
    create_iso,
    descriptor,
    primary,
    section_header,
    validation_entry,
)

END = descriptor(255)
WRONG_CHECKSUM = bytes([1, 0, 9]) + validation_entry(0)[3:]
SEVERAL_SECTIONS = (
    validation_entry(0)
    + boot_entry()
    + section_header(1, 1, last=False)
    + boot_entry()
    + section_header(0xEF, 1)
    + boot_entry()
)
WITH_EXTENSION = (
    validation_entry(0)
    + boot_entry()
    + section_header(2, 1, last=False)
    + boot_entry()
    + b"\x44".ljust(32, b"\0")
    + section_header(0xEF, 1)
)


def read_bytes(content: bytes) -> IsoImage | None:
    return read_iso(lambda offset, count: content[offset : offset + count], len(content))


@pytest.mark.parametrize(
    ("content", "boot", "problem"),
    [
        (create_iso(), ("bios", "efi"), ""),
        (create_iso(catalog=validation_entry(0) + boot_entry()), ("bios",), ""),
        (create_iso(catalog=validation_entry(0xEF) + boot_entry()), ("efi",), ""),
        (create_iso(catalog=SEVERAL_SECTIONS), ("bios", "efi"), ""),
        (create_iso(catalog=WITH_EXTENSION + boot_entry()), ("bios", "efi"), ""),
        (
            create_iso(catalog=validation_entry(0) + boot_entry() + section_header(0xEF, 1) + boot_entry(0)),
            ("bios",),
            "",
        ),
        (
            create_iso(catalog=validation_entry(0) + boot_entry() + bytes(32) + section_header(0xEF, 1) + boot_entry()),
            ("bios",),
            "",
        ),
        (create_iso(descriptor(2), primary(), boot_record(), END), ("bios", "efi"), ""),
        (create_iso(primary(SIZE - SECTOR), boot_record(), END), ("bios", "efi"), ""),
        (create_iso(primary(SIZE, 512), boot_record(), END), ("bios", "efi"), ""),
        (create_iso(primary(), END), (), "has no boot record"),
        (create_iso(primary(), END, boot_record()), (), "has no boot record"),
        (create_iso(primary(), boot_record(name=b"SOMETHING ELSE"), END), (), "has no boot record"),
        (create_iso(primary(), boot_record(24), END), (), "after the end of the image"),
        (create_iso(primary(), boot_record(4_000_000_000), END), (), "after the end of the image"),
        (create_iso(catalog=b""), (), "catalog is damaged"),
        (create_iso(catalog=b"\x02" + BIOS_AND_EFI[1:]), (), "catalog is damaged"),
        (create_iso(catalog=WRONG_CHECKSUM + boot_entry()), (), "catalog is damaged"),
        (create_iso(catalog=validation_entry(0) + boot_entry(sector=24)), (), "catalog is damaged"),
        (create_iso(catalog=validation_entry(0) + boot_entry(0)), (), "no entry for BIOS or UEFI"),
        (create_iso(catalog=validation_entry(1) + boot_entry()), (), "no entry for BIOS or UEFI"),
        (create_iso()[: SIZE - 1], (), f"is truncated: it has {SIZE - 1} of {SIZE} bytes"),
        (create_iso()[: 17 * SECTOR], (), "is truncated"),
        (create_iso(boot_record(), END), (), "no primary volume descriptor"),
        (create_iso(bytes(SECTOR), descriptor(2), END), (), "no primary volume descriptor"),
        (create_iso(primary(block_size=0), boot_record(), END), (), "damaged volume descriptor"),
        (create_iso(primary(block_size=4096), boot_record(), END), (), "damaged volume descriptor"),
    ],
)
def test_boot_firmware_and_problems(content: bytes, boot: tuple[str, ...], problem: str) -> None:
    iso = read_bytes(content)
    assert iso is not None
    assert iso.boot == boot
    assert problem in iso.problem
    assert bool(iso.problem) == bool(problem)


@pytest.mark.parametrize(
    "content", [b"", bytes(SIZE), create_iso()[: 17 * SECTOR - 1], bytes(DESCRIPTORS_OFFSET) + b"CD001".ljust(SIZE)]
)
def test_other_files_are_not_iso_images(content: bytes) -> None:
    assert read_bytes(content) is None


def test_ids_without_padding() -> None:
    iso = read_bytes(create_iso(primary(volume=" a\x1bé", publisher=""), boot_record(), END))
    assert iso is not None
    assert (iso.volume_id, iso.system_id, iso.publisher_id, iso.application_id, iso.size) == (
        *(" a?é", "LINUX", "", "MAKER 1"),
        SIZE,
    )


def test_only_two_parts_are_read() -> None:
    content, reads = create_iso(), []

    def read(offset: int, count: int) -> bytes:
        reads.append((offset, count))
        return content[offset : offset + count]

    assert read_iso(read, 9 * 1024**3) is not None
    assert reads == [(DESCRIPTORS_OFFSET, 16 * SECTOR), (20 * SECTOR, SECTOR)]


@many_examples
@given(
    offset=st.integers(16 * SECTOR, 21 * SECTOR), damage=st.binary(min_size=1, max_size=64), keep=st.integers(0, SIZE)
)
def test_random_damage_never_raises(offset: int, damage: bytes, keep: int) -> None:
    content = create_iso()
    damaged = (content[:offset] + damage + content[offset + len(damage) :])[:keep]
    iso = read_bytes(damaged)
    assert iso is None or bool(iso.problem) or bool(iso.boot)

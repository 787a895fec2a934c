# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Properties of ISO 9660 images: IDs, size, and firmware that can boot them.

Only the descriptors and the boot catalog are read. Sources: ECMA-119 (https://ecma-international.org), the "El Torito"
Bootable CD-ROM Format Specification 1.0, and the UEFI specification 2.10, 13.3.2 (platform 0xEF).
"""

from __future__ import annotations

import struct
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Callable

SECTOR = 2048
# Offset of the volume descriptors, and the number of bytes to read there.
DESCRIPTORS_OFFSET = 16 * SECTOR
DESCRIPTORS_SIZE = 16 * SECTOR

# Reads `count` bytes from an offset, fewer if the image ends there.
ReadFunction = Callable[[int, int], bytes]

_MAGIC = b"CD001"
_BOOT_RECORD, _PRIMARY, _END = 0, 1, 255
_EL_TORITO = b"EL TORITO SPECIFICATION"
_BLOCK_SIZES = (512, 1024, 2048)

_ENTRY_SIZE = 32
_BOOTABLE, _SECTION_HEADER, _LAST_SECTION_HEADER = 0x88, 0x90, 0x91
# Continues the previous entry.
_SECTION_EXTENSION = 0x44
_FIRMWARE = {0x00: "bios", 0xEF: "efi"}


@dataclass(frozen=True)
class IsoImage:
    """Properties of an ISO 9660 image: IDs, size in bytes, and firmware that can boot it.

    `problem` completes a sentence about the image ("is truncated …"); it is empty if the image is valid.
    """

    volume_id: str = ""
    system_id: str = ""
    publisher_id: str = ""
    application_id: str = ""
    size: int = 0
    boot: tuple[str, ...] = ()
    problem: str = ""

    @property
    def ids(self) -> dict[str, str]:
        """Return the IDs that are set, with the parameter names of libosinfo (osinfo_db_identify_media)."""
        ids = {
            "volume-id": self.volume_id,
            "system-id": self.system_id,
            "publisher-id": self.publisher_id,
            "application-id": self.application_id,
        }
        return {name: value for name, value in ids.items() if value}


class _InvalidCatalog(Exception):
    """The boot catalog is not valid."""


def read_iso(read: ReadFunction, size: int) -> IsoImage | None:
    """Return the properties of an image of `size` bytes, or None if it is not an ISO 9660 image.

    Reads at most two parts.
    """
    if size < DESCRIPTORS_OFFSET + SECTOR:
        return None
    descriptors = list(_descriptors(read(DESCRIPTORS_OFFSET, DESCRIPTORS_SIZE)))
    if not any(_is_descriptor(sector) for sector in descriptors):
        return None
    primary = next((sector for sector in descriptors if _is_descriptor(sector, _PRIMARY)), None)
    if primary is None:
        return IsoImage(problem="is damaged: it has no primary volume descriptor; download it again")
    if struct.unpack_from("<H", primary, 128)[0] not in _BLOCK_SIZES:
        return IsoImage(problem="has a damaged volume descriptor; download it again")
    return _read_image(read, size, primary, descriptors)


def _descriptors(content: bytes) -> Iterator[bytes]:
    """Yield the volume descriptors up to the terminator of the set."""
    for offset in range(0, len(content) - SECTOR + 1, SECTOR):
        sector = content[offset : offset + SECTOR]
        yield sector
        if _is_descriptor(sector, _END):
            return


def _is_descriptor(sector: bytes, descriptor_type: int | None = None) -> bool:
    return sector[1:6] == _MAGIC and descriptor_type in (None, sector[0])


def _read_image(read: ReadFunction, size: int, primary: bytes, descriptors: Sequence[bytes]) -> IsoImage:
    blocks, block_size = struct.unpack_from("<I", primary, 80)[0], struct.unpack_from("<H", primary, 128)[0]
    declared_size = blocks * block_size
    boot: tuple[str, ...] = ()
    problem = ""
    if size < declared_size:
        problem = f"is truncated: it has {size} of {declared_size} bytes; download it again"
    else:
        boot, problem = _boot(read, size, descriptors)
    return IsoImage(
        volume_id=_text(primary[40:72]),
        system_id=_text(primary[8:40]),
        publisher_id=_text(primary[318:446]),
        application_id=_text(primary[574:702]),
        size=declared_size,
        boot=boot,
        problem=problem,
    )


def _text(field: bytes) -> str:
    """Return a field without padding. Characters that are not printable are replaced by question marks."""
    text = field.decode("utf-8", "replace").rstrip(" \0")
    return "".join(character if character.isprintable() else "?" for character in text)


def _boot(read: ReadFunction, size: int, descriptors: Sequence[bytes]) -> tuple[tuple[str, ...], str]:
    """Return the firmware types that can boot an image, and the problem if there are none."""
    records = (sector for sector in descriptors if _is_descriptor(sector, _BOOT_RECORD))
    record = next((sector for sector in records if sector[7:39].rstrip(b"\0 ") == _EL_TORITO), None)
    if record is None:
        return (), "is not bootable: it has no boot record"
    offset = struct.unpack_from("<I", record, 71)[0] * SECTOR
    if offset + SECTOR > size:
        return (), "is not bootable: its boot catalog is after the end of the image; download it again"
    try:
        boot = tuple(sorted(set(_firmware(read(offset, SECTOR), size))))
    except _InvalidCatalog:
        return (), "is not bootable: its boot catalog is damaged; download it again"
    return boot, "" if boot else "is not bootable: its boot catalog has no entry for BIOS or UEFI"


def _firmware(catalog: bytes, size: int) -> Iterator[str]:
    """Yield the firmware types of the bootable entries. Raise _InvalidCatalog if the boot catalog is damaged."""
    if len(catalog) < SECTOR or not _is_validation_entry(catalog[:_ENTRY_SIZE]):
        raise _InvalidCatalog
    platform, remaining = catalog[1], 1
    for offset in range(_ENTRY_SIZE, SECTOR, _ENTRY_SIZE):
        entry = catalog[offset : offset + _ENTRY_SIZE]
        if remaining:
            remaining -= 1
            if entry[0] == _BOOTABLE and platform in _FIRMWARE and _check_boot_image(entry, size):
                yield _FIRMWARE[platform]
        elif entry[0] in (_SECTION_HEADER, _LAST_SECTION_HEADER):
            platform, remaining = entry[1], struct.unpack_from("<H", entry, 2)[0]
        elif entry[0] != _SECTION_EXTENSION:
            return


def _is_validation_entry(entry: bytes) -> bool:
    """Return whether an entry is a valid first entry of a boot catalog. Its checksum must be 0."""
    return entry[0] == 1 and entry[30:] == b"\x55\xaa" and sum(struct.unpack("<16H", entry)) % 0x10000 == 0


def _check_boot_image(entry: bytes, size: int) -> bool:
    """Return True if the boot image of an entry starts within the image, else raise _InvalidCatalog."""
    if struct.unpack_from("<I", entry, 8)[0] * SECTOR >= size:
        raise _InvalidCatalog
    return True

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The images of a foreign VM as qemu-img opens them: in place, in a known format, and without the files they name."""

from __future__ import annotations

import hashlib
import json
import os
import struct
import time
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import replace
from typing import Any, NamedTuple

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.units import TIB
from ..._storage.blocks.layered_image import path_to
from ..._storage.image.clusters import check_length
from ..._storage.image.compression import gunzipped, until_deadline
from ..._storage.image.formats import SECTOR, check_end, disk_format, is_fixed_vhd
from ..._storage.image.image import HEADER_BYTES, QCOW2_MAGIC
from ..._storage.image.qemu_img import checked_capacity
from ..._storage.image.scratch_space import ScratchSpace
from .files import Folder, Part
from .model import ForeignDisk

_MAX_CAPACITY = 64 * TIB
# The signature, the version, and the offset and the length of the name of the backing file in a qcow2 header.
_BACKING_FILE = struct.Struct(">4sIQI")


class Image(NamedTuple):
    """The file name for qemu-img, the format, and the virtual size in bytes."""

    name: str
    format: str
    capacity: int


def in_memory(text: str, stack: ExitStack) -> str:
    """Return the path of a file with this text, which is on no disk, and exists as long as `stack`."""
    descriptor = os.memfd_create("import")
    stack.callback(os.close, descriptor)
    os.write(descriptor, text.encode())
    return path_to(descriptor)


def check_capacity(label: str, capacity: int) -> int:
    """Return the capacity of a disk. Raise ValidationError if no real disk has it."""
    if not 0 < capacity <= _MAX_CAPACITY:
        raise ValidationError(f"{label} is empty, or larger than {_MAX_CAPACITY // TIB} TiB; export the VM again.")
    return capacity


def open_image(host: Hypervisor, disk: ForeignDisk, stack: ExitStack, timeout: int) -> Image:
    """Return the image of a disk that is not packed. Raise ValidationError if it is damaged, or names other files."""
    label, options = disk.parts[0].label, _block_options(disk, stack)
    name = "json:" + json.dumps(options)
    try:
        capacity = checked_capacity(host, label, options["driver"], name, timeout)
    except ValidationError as error:
        raise ValidationError(str(error).replace(name, "the image")) from error
    if disk.base:
        # qemu-img only checks an image alone.
        base = open_image(host, disk.base, stack, timeout)
        name = "json:" + json.dumps({**options, "backing": json.loads(base.name.removeprefix("json:"))})
    return Image(name, options["driver"], check_capacity(label, capacity))


def _block_options(disk: ForeignDisk, stack: ExitStack) -> dict[str, Any]:
    """Return the options for QEMU without the base. They name each file, so that it follows no name in an image."""
    part = disk.parts[0]
    file: dict[str, Any] = {"driver": "file", "filename": path_to(part.descriptor)}
    if disk.descriptor:
        image_format, file["filename"] = "vmdk", in_memory(disk.descriptor, stack)
    else:
        image_format = _checked_format(part, disk.format, disk.base.name if disk.base else "")
        if part.offset:
            file = {"driver": "raw", "file": file, "offset": part.offset, "size": -(-part.size // SECTOR) * SECTOR}
    options: dict[str, Any] = {"driver": image_format, "file": file}
    if image_format in ("qcow2", "vmdk"):
        options["backing"] = None
    return options


def _checked_format(part: Part, declared: str, base: str) -> str:
    """Return the format of an image. A disk that is declared as raw can have any content."""
    if declared == "raw" and not base:
        if part.size % SECTOR:
            raise ValidationError(f"{part.label} is truncated, because it ends within a sector; copy it again.")
        return declared
    header, last_sector = part.read(0, HEADER_BYTES), part.read(max(0, part.size - SECTOR), SECTOR)
    if base:
        header = _without_base(part, header, base)
    found = disk_format(part.label, header, part.size)
    if declared not in ("", found):
        raise ValidationError(f"{part.label} has the format {found}, not {declared}; copy it again.")
    check_end(part.label, found, header, last_sector, part.size)
    if found == "qcow2":
        check_length(part.label, path_to(part.descriptor), header, part.size, part.offset)
    return "vpc" if found == "raw" and is_fixed_vhd(last_sector) else found


def _without_base(part: Part, header: bytes, base: str) -> bytes:
    """Return a qcow2 header without its backing file. Raise ValidationError unless that has the name `base`."""
    magic, version, offset, length = _BACKING_FILE.unpack_from(header.ljust(_BACKING_FILE.size, b"\0"))
    if magic != QCOW2_MAGIC or header[offset : offset + length].rpartition(b"/")[2] != base.encode():
        raise ValidationError(f"{part.label} is not based on the volume {base[:60]!a}; export the VM again.")
    return _BACKING_FILE.pack(magic, version, 0, 0) + header[_BACKING_FILE.size :]


def verified_blocks(part: Part) -> Iterator[bytes]:
    """Yield the bytes of a part. Raise ValidationError at their end if they do not have the expected digest."""
    digest = hashlib.new(part.digest.algorithm, usedforsecurity=False) if part.digest else None
    for block in part.blocks():
        if digest:
            digest.update(block)
        yield block
    if digest and part.digest and digest.hexdigest() != part.digest.digest:
        raise ValidationError(f"{part.label} does not match its checksum; copy the export again.")


def unpacked(host: Hypervisor, disk: ForeignDisk, scratch: ScratchSpace, stack: ExitStack, timeout: int) -> ForeignDisk:
    """Return a packed disk with a temporary copy as its image. The limits are those of templates."""
    label = disk.parts[0].label
    blocks = (block for part in disk.parts for block in verified_blocks(part))
    content = gunzipped(label, blocks, host.warnings.append) if disk.is_gzipped else blocks
    limited = scratch.for_content_of(path_to(disk.parts[0].descriptor))
    limited.write(label, os.path.join(scratch.path, "disk"), until_deadline(label, content, time.monotonic() + timeout))
    return replace(disk, parts=[replace(Folder(scratch.path, stack).part("disk"), label=label)], is_gzipped=False)

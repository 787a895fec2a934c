# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The images of a foreign VM as qemu-img opens them: in place, in a known format, and without the files they name."""

from __future__ import annotations

import hashlib
import json
import os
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
from ..._storage.image.image import HEADER_BYTES
from ..._storage.image.qemu_img import checked_capacity
from ..._storage.image.scratch_space import ScratchSpace
from .files import Folder, Part
from .model import ForeignDisk

_MAX_CAPACITY = 64 * TIB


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
    part = disk.parts[0]
    file: dict[str, Any] = {"driver": "file", "filename": path_to(part.descriptor)}
    if disk.descriptor:
        image_format, file["filename"] = "vmdk", in_memory(disk.descriptor, stack)
    else:
        image_format = _checked_format(part, disk.format)
        if part.offset:
            file = {"driver": "raw", "file": file, "offset": part.offset, "size": -(-part.size // SECTOR) * SECTOR}
    backing = {"backing": None} if image_format in ("qcow2", "vmdk") else {}
    name = "json:" + json.dumps({"driver": image_format, "file": file, **backing})
    try:
        capacity = checked_capacity(host, part.label, image_format, name, timeout)
    except ValidationError as error:
        raise ValidationError(str(error).replace(name, "the image")) from error
    return Image(name, image_format, check_capacity(part.label, capacity))


def _checked_format(part: Part, declared: str) -> str:
    """Return the format of an image. A disk that is declared as raw can have any content."""
    if declared == "raw":
        if part.size % SECTOR:
            raise ValidationError(f"{part.label} is truncated, because it ends within a sector; copy it again.")
        return declared
    header, last_sector = part.read(0, HEADER_BYTES), part.read(max(0, part.size - SECTOR), SECTOR)
    found = disk_format(part.label, header, part.size)
    if declared not in ("", found):
        raise ValidationError(f"{part.label} has the format {found}, not {declared}; copy it again.")
    check_end(part.label, found, header, last_sector, part.size)
    if found == "qcow2":
        check_length(part.label, path_to(part.descriptor), header, part.size, part.offset)
    return "vpc" if found == "raw" and is_fixed_vhd(last_sector) else found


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

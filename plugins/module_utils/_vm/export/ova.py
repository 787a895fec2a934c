# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pack images into an OVA.

oVirt reads the archive with a program of its own (extract_ova.py in https://github.com/oVirt/ovirt-engine). It knows no
extended headers and no manifest, and expects that the size of each image is a multiple of 512 bytes.
"""

from __future__ import annotations

import io
import re
import tarfile
import time
from collections.abc import Iterator, Sequence
from hashlib import sha256
from typing import BinaryIO

from ..._core.units import GIB, MIB
from .ovf import Image, ovirt_descriptor, ovirt_id, vmware_descriptor
from .source import Subject, file_of
from .spec import OVIRT, QCOW2
from .store import NewExport

# From this size on, a header of USTAR cannot hold the size. Both platforms write such files in the format of GNU.
_USTAR_LIMIT = 8 * GIB


def ova_name(subject: Subject) -> str:
    """Return the name of the archive."""
    return f"{_plain_stem(subject)}.ova"


def _plain_stem(subject: Subject) -> str:
    """Return a name that fits into a header, and needs no escapes in a URL or a manifest."""
    return re.sub(r"[^A-Za-z0-9_.-]|^-", "_", subject.stem)[:80]


def image_names(subject: Subject, export_format: str) -> list[str]:
    """Return the name of the file of each disk."""
    if export_format == QCOW2:
        return list(map(file_of, subject.disks))
    if export_format == OVIRT:
        return [ovirt_id(subject, "image", disk.target) for disk in subject.disks]
    return [f"{_plain_stem(subject)}-disk{number}.vmdk" for number in range(1, len(subject.disks) + 1)]


def pack(new: NewExport, subject: Subject, export_format: str, images: Sequence[Image]) -> None:
    """Replace the images in a new export with their archive."""
    if export_format == OVIRT:
        images = [Image(image.file, image.size + -image.size % tarfile.BLOCKSIZE, image.capacity) for image in images]
        small = {f"{subject.kind}.ovf": ovirt_descriptor(subject, images)}
    else:
        name, descriptor = _plain_stem(subject), vmware_descriptor(subject, images)
        digests = {f"{name}.ovf": sha256(descriptor).hexdigest()}
        digests |= {image.file: new.checksum(image.file).sha256 for image in images}
        manifest = "".join(f"SHA256({file})= {digest}\n" for file, digest in digests.items())
        small = {f"{name}.ovf": descriptor, f"{name}.mf": manifest.encode()}

    def blocks() -> Iterator[bytes]:
        for file, content in small.items():
            yield from member(file, len(content), io.BytesIO(content))
        for image in images:
            with new.consumed(image.file) as opened:
                yield from member(image.file, image.size, opened)
        yield bytes(2 * tarfile.BLOCKSIZE)

    new.write(ova_name(subject), blocks(), sum(image.size for image in images))


def member(name: str, size: int, file: BinaryIO) -> Iterator[bytes]:
    """Yield a file as a member of an archive: its header, its content, and zeros up to the next block."""
    header = tarfile.TarInfo(name)
    header.size, header.mtime = size, int(time.time())
    yield header.tobuf(tarfile.USTAR_FORMAT if size < _USTAR_LIMIT else tarfile.GNU_FORMAT)
    while block := file.read(MIB):
        yield block
    yield bytes(-file.tell() % tarfile.BLOCKSIZE)

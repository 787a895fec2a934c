# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inspection of images before the import, and their preparation as qcow2 files."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field, replace

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from .checksum_list import resolve_checksum
from .compression import content_format, peek, unpack
from .fetch import download, read_url_header
from .formats import COMPRESSED_FORMATS, CONTAINER_FORMATS, OVA, SECTOR, image_format
from .image import HEADER_BYTES, capacity_of, digests_of, read_header
from .image_ref import ImageRef
from .ova import extract_disk
from .qemu_img import ImageFile, convert, inspect
from .scratch_space import ScratchSpace, require_space, scratch_directory


@dataclass(frozen=True)
class ImageInfo:
    """Facts about a requested image.

    `digests` by algorithm. `required_space` is the minimum size in the pool in bytes. `image` is set for local files.
    `capacity` is the virtual size in bytes, 0 if unknown.
    """

    origin: ImageRef
    digests: Mapping[str, str] = field(default_factory=dict)
    required_space: int = 0
    image: ImageFile | None = None
    capacity: int = 0

    @property
    def source_record(self) -> Mapping[str, str]:
        """Return what the template records of its source, as far as known before the image is read."""
        return self.digests

    def prepare(self, host: Hypervisor, workdir: str, free: int, timeout: int) -> AbstractContextManager[PreparedImage]:
        """Prepare the image as `prepared_image` does."""
        return prepared_image(host, self, workdir, free, timeout)


@dataclass(frozen=True)
class PreparedImage:
    """A standalone, checked qcow2 image in a file of this host.

    `sha256` is its digest, `source` describes its origin.
    """

    path: str
    size: int
    capacity: int
    sha256: str
    source: Mapping[str, str]


def inspect_image(
    host: Hypervisor, origin: ImageRef, known_digests: Mapping[str, str] | None, timeout: int, workdir: str
) -> ImageInfo:
    """Return the facts that the plan needs. Nothing is downloaded.

    `known_digests` are the source digests of the existing template by algorithm, or None if there is no template. The
    image is not read if they are sufficient. `timeout` in seconds. Raise ValidationError if the image is missing, is
    not a disk image, or does not match its checksum.
    """
    origin = resolve_checksum(host, origin, workdir)
    if _is_answered_by_checksum(origin, known_digests):
        return ImageInfo(origin)
    if origin.file is not None:
        return _inspect_file(host, origin, origin.file, known_digests, timeout)
    if origin.source_type == "src":
        if known_digests is None:
            require_space(workdir, origin.size)
        required_space = origin.size if origin.format == "qcow2" else 0
        return ImageInfo(
            origin, {"sha256": origin.sha256} if origin.sha256 else {}, required_space, capacity=origin.capacity
        )
    return ImageInfo(origin) if known_digests is not None else _inspect_url(origin)


def _inspect_file(
    host: Hypervisor, origin: ImageRef, path: str, known_digests: Mapping[str, str] | None, timeout: int
) -> ImageInfo:
    digests = origin.digests()
    if origin.sha256 not in (None, digests["sha256"]):
        raise KvmError(f"{origin.label} has changed during the transfer to the host; run the task again.")
    if known_digests is not None:
        return ImageInfo(origin, digests)
    header, status = read_header(origin.label, path)
    if image_format(origin.label, header, status.st_size) in CONTAINER_FORMATS:
        return replace(_inspect_header(origin, header, status.st_size), digests=digests)
    image = inspect(host, origin.label, path, timeout)
    return ImageInfo(origin, digests, image.size if image.format == "qcow2" else 0, image, image.capacity)


def _is_answered_by_checksum(origin: ImageRef, known_digests: Mapping[str, str] | None) -> bool:
    """Return whether the checksum is sufficient to compare the image with the existing template."""
    if known_digests is None or origin.checksum is None:
        return False
    return origin.checksum.algorithm in ("sha256", *known_digests)


def _inspect_url(origin: ImageRef) -> ImageInfo:
    return _inspect_header(origin, *read_url_header(origin.location, HEADER_BYTES, origin.token))


def _inspect_header(origin: ImageRef, header: bytes, size: int | None) -> ImageInfo:
    """Return the facts from the first bytes of an image or of a compressed image.

    `size` in bytes, None if the server does not send it. Raise ValidationError if this is not a disk image.
    """
    format_name = image_format(origin.label, header, SECTOR if size is None and header else size or 0)
    if format_name in COMPRESSED_FORMATS:
        content = peek(format_name, header)
        format_name = content_format(origin.label, content) if content else format_name
        return ImageInfo(origin, capacity=capacity_of(format_name, content, 0))
    return ImageInfo(
        origin,
        required_space=(size or 0) if format_name == "qcow2" else 0,
        capacity=capacity_of(format_name, header, size or 0),
    )


@contextmanager
def prepared_image(
    host: Hypervisor, source: ImageInfo, workdir: str, free: int, timeout: int
) -> Iterator[PreparedImage]:
    """Yield the image as a standalone, checked qcow2 file.

    Temporary files are in `workdir` and are deleted afterwards. `free` is the free space of the pool in bytes,
    `timeout` in seconds applies to each step.
    """
    with scratch_directory(workdir) as path:
        scratch = ScratchSpace(path, free)
        local = _downloaded(source, scratch, timeout) if source.origin.file is None else source
        image, firmware = (local.image, "") if local.image else _unpacked_disk(host, local.origin, scratch, timeout)
        source_record = {
            **local.digests,
            **({"firmware": firmware} if firmware else {}),
            **({"url": source.origin.display_name} if source.origin.source_type == "url" else {}),
        }
        if image.format == "qcow2":
            sha256 = local.digests["sha256"] if image.path == local.origin.file else _sha256(image.path)
            yield PreparedImage(image.path, image.size, image.capacity, sha256, source_record)
            return
        target = os.path.join(path, "image.qcow2")
        convert(host, source.origin.label, image, target, scratch, timeout)
        yield PreparedImage(target, os.path.getsize(target), image.capacity, _sha256(target), source_record)


def _downloaded(source: ImageInfo, scratch: ScratchSpace, timeout: int) -> ImageInfo:
    """Download the image of a URL, and return it with its local file and digests."""
    file = os.path.join(scratch.path, "download")
    digests = download(source.origin, file, scratch, timeout)
    return replace(source, origin=replace(source.origin, file=file), digests=digests)


def _sha256(path: str) -> str:
    return digests_of("The image in the temporary directory", path, {"sha256"})["sha256"]


def _unpacked_disk(host: Hypervisor, origin: ImageRef, scratch: ScratchSpace, timeout: int) -> tuple[ImageFile, str]:
    """Return the disk image in a file that may be compressed or an archive, and the firmware that an archive names."""
    label, firmware = origin.label, ""
    scratch = scratch.for_content_of(str(origin.file))
    path = _decompressed(host, label, str(origin.file), scratch, timeout)
    if _format_of_file(label, path) == OVA:
        member = os.path.join(scratch.path, "member")
        firmware = extract_disk(label, path, member, scratch, timeout)
        if path != origin.file:
            os.unlink(path)
        label = f"The disk in {origin.display_name}"
        path = _decompressed(host, label, member, scratch, timeout)
    return inspect(host, label, path, timeout), firmware


def _decompressed(host: Hypervisor, label: str, path: str, scratch: ScratchSpace, timeout: int) -> str:
    """Return the path of the content of a compressed file. Any other file is its own content."""
    format_name = _format_of_file(label, path)
    if format_name not in COMPRESSED_FORMATS:
        return path
    target = os.path.join(scratch.path, "unpacked")
    unpack(host, label, format_name, path, target, scratch, timeout)
    header, status = read_header(label, target)
    # Some raw images end within a sector. They are not truncated, because their stream is complete.
    if header and content_format(label, header) == "raw":
        os.truncate(target, status.st_size + -status.st_size % SECTOR)
    return target


def _format_of_file(label: str, path: str) -> str:
    header, status = read_header(label, path)
    return image_format(label, header, status.st_size)

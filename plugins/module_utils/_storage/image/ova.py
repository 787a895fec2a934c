# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""OVA files (DMTF DSP0243): tar archives with a descriptor (.ovf), an optional manifest (.mf), and disks.

File names in the archive are never used as paths: the disk is copied into a new file.
"""

from __future__ import annotations

import hashlib
import re
import tarfile
import time
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any, BinaryIO, cast

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._core.units import MIB
from ..._xml.xml import parse_xml
from .compression import until_deadline
from .formats import disk_format
from .image import HEADER_BYTES
from .scratch_space import ScratchSpace

_CHUNK = MIB
_MAX_MEMBERS = 1000
# Limit for descriptors, manifests, and metadata of members.
_MAX_TEXT_SIZE = 8 * MIB
_MANIFEST_LINE = re.compile(r"(?P<algorithm>SHA1|SHA256|SHA512) ?\((?P<name>.+)\) ?= ?(?P<digest>[0-9a-fA-F]+)")
_MANIFEST_DIGEST = "the digest of its manifest (.mf)"


class _LimitedReader:
    """A file for tarfile that limits the total size of all reads, which comes from the archive itself."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self._remaining = _MAX_TEXT_SIZE
        self.seek, self.tell = file.seek, file.tell

    def read(self, size: int) -> bytes:
        if not 0 <= size <= self._remaining:
            raise tarfile.ReadError("the metadata of a member is too large")
        self._remaining -= size
        return self._file.read(size)


def extract_disk(label: str, path: str, target: str, scratch: ScratchSpace, timeout: float) -> None:
    """Copy the disk of the OVA at `path` into the new file `target`; `timeout` in seconds.

    Raise ValidationError if the archive is damaged, contains anything but regular files, does not contain exactly one
    disk in VMDK format, does not match its manifest, or if the disk exceeds the available space.
    """
    deadline = time.monotonic() + timeout
    with open(path, "rb") as file:
        members = _members(label, file)
        ovf = _single(label, [name for name in members if name.lower().endswith(".ovf")], "descriptor (.ovf)")
        descriptor = _read_text(label, file, members[ovf])
        disk = _disk_name(label, descriptor, members)
        manifest = _read_manifest(label, file, members)
        _check_digest(label, manifest, ovf, [descriptor])
        blocks = until_deadline(label, _content(file, members[disk]), deadline)
        scratch.write(label, target, _check_vmdk(label, blocks, members[disk].size))
        with open(target, "rb") as copy:
            blocks = until_deadline(label, iter(lambda: copy.read(_CHUNK), b""), deadline)
            _check_digest(label, manifest, disk, blocks)


def _members(label: str, file: BinaryIO) -> dict[str, tarfile.TarInfo]:
    """Return the files of the archive by name.

    Raise ValidationError for anything but regular files in the top directory.
    """
    members: dict[str, tarfile.TarInfo] = {}
    size = file.seek(0, 2)
    file.seek(0)
    try:
        with tarfile.open(fileobj=cast("BinaryIO", _LimitedReader(file)), mode="r:") as archive:
            for member in archive:
                name = member.name[2:] if member.name.startswith("./") else member.name
                _check_member(label, member, name, size)
                members[name] = member
                if len(members) > _MAX_MEMBERS:
                    raise ValidationError(f"{label} contains more than {_MAX_MEMBERS} files; an OVA has only a few.")
    except (tarfile.TarError, ValueError, OverflowError, EOFError) as error:
        raise ValidationError(
            f"{label} is a damaged tar archive ({' '.join(str(error).split())}); download it again."
        ) from error
    _check_end(label, file, members.values())
    return members


def _check_end(label: str, file: BinaryIO, members: Collection[tarfile.TarInfo]) -> None:
    """Raise ValidationError if the end-of-archive block is missing; the archive may be truncated between two files."""
    ends = [member.offset_data - -member.size // tarfile.BLOCKSIZE * tarfile.BLOCKSIZE for member in members]
    file.seek(max(ends, default=0))
    if file.read(tarfile.BLOCKSIZE) != bytes(tarfile.BLOCKSIZE):
        raise ValidationError(f"{label} is truncated between two files; download it again.")


def _check_member(label: str, member: tarfile.TarInfo, name: str, size: int) -> None:
    display_name = ascii(name[:80])
    if not member.isreg() or member.issparse():
        raise ValidationError(
            f"{label} contains {display_name}, which is not a regular file; OVA files with links or devices are not "
            "supported."
        )
    if "/" in name or name in ("", ".", ".."):
        raise ValidationError(
            f"{label} contains {display_name}, which is in another directory; such OVA files are not supported."
        )
    if member.offset_data + member.size > size:
        raise ValidationError(f"{label} is truncated within {display_name}; download it again.")


def _single(label: str, names: list[str], noun: str) -> str:
    if len(names) != 1:
        raise ValidationError(
            f"{label} must contain exactly one {noun}, but contains {len(names) or 'none'}; extract the disk, and set "
            "path to it."
        )
    return names[0]


def _content(file: BinaryIO, member: tarfile.TarInfo) -> Iterator[bytes]:
    file.seek(member.offset_data)
    remaining = member.size
    while remaining:
        block = file.read(min(remaining, _CHUNK))
        if not block:
            return
        remaining -= len(block)
        yield block


def _read_text(label: str, file: BinaryIO, member: tarfile.TarInfo) -> bytes:
    if member.size > _MAX_TEXT_SIZE:
        raise ValidationError(
            f"{label} contains a text file of {member.size // MIB} MiB, which is too large for a descriptor or "
            "manifest; use another file."
        )
    return b"".join(_content(file, member))


def _disk_name(label: str, descriptor: bytes, members: Mapping[str, tarfile.TarInfo]) -> str:
    """Return the file name of the only disk in a descriptor."""
    tree = _parse_descriptor(label, descriptor)
    files = {_attribute(node, "id"): node for node in tree.iter("{*}File")}
    disks = {_attribute(node, "fileRef") for node in tree.iter("{*}Disk")} - {""}
    file = files.get(_single(label, sorted(disks), "disk"))
    name = "" if file is None else _attribute(file, "href")
    if file is None or name not in members:
        raise ValidationError(
            f"{label} does not contain the disk that its descriptor names; download the complete OVA."
        )
    if _attribute(file, "compression") not in ("", "identity") or _attribute(file, "chunkSize"):
        raise ValidationError(
            f"{label} contains a compressed or split disk, which is not supported; extract it, and set path to the "
            "disk."
        )
    return name


def _parse_descriptor(label: str, descriptor: bytes) -> Any:
    try:
        tree = parse_xml(descriptor)
    except (etree.XMLSyntaxError, ValueError) as error:
        raise ValidationError(
            f"{label} has an invalid descriptor (.ovf), which is not XML; download it again."
        ) from error
    if tree.getroottree().docinfo.internalDTD is not None:
        raise ValidationError(
            f"{label} has a descriptor (.ovf) with a document type declaration, which is not supported; use another "
            "OVA."
        )
    return tree


def _attribute(node: Any, attribute: str) -> str:
    """Return an attribute in any namespace, or ""; programs use different ones."""
    return next((value for name, value in node.items() if etree.QName(name).localname == attribute), "")


def _read_manifest(label: str, file: BinaryIO, members: Mapping[str, tarfile.TarInfo]) -> dict[str, tuple[str, str]]:
    """Return algorithm and digest by file name, or nothing if there is no manifest."""
    names = [name for name in members if name.lower().endswith(".mf")]
    text = _read_text(label, file, members[_single(label, names, "manifest (.mf)")]) if names else b""
    lines = [line.strip() for line in text.decode("utf-8", "replace").splitlines()]
    listed = [(line, _MANIFEST_LINE.fullmatch(line)) for line in lines if line]
    for line, match in listed:
        if match is None:
            raise ValidationError(
                f"{label} has a manifest (.mf) with an invalid line ({line[:80]!a}); download it again."
            )
    return {match["name"]: (match["algorithm"].lower(), match["digest"].lower()) for _line, match in listed if match}


def _check_digest(label: str, manifest: Mapping[str, tuple[str, str]], name: str, blocks: Iterable[bytes]) -> None:
    if not manifest:
        return
    algorithm, expected = manifest.get(name, ("sha256", ""))
    digest = hashlib.new(algorithm, usedforsecurity=False)
    for block in blocks:
        digest.update(block)
    if digest.hexdigest() != expected:
        raise ValidationError(f"{label} contains {name!a}, which does not match {_MANIFEST_DIGEST}; download it again.")


def _check_vmdk(label: str, blocks: Iterator[bytes], size: int) -> Iterator[bytes]:
    """Yield the blocks of a disk. Raise ValidationError if it is not a VMDK."""
    first_block = next(blocks, b"")
    if disk_format(f"The disk in {label}", first_block[:HEADER_BYTES], size) != "vmdk":
        raise ValidationError(f"The disk in {label} is not a VMDK; extract it, and set path to the disk.")
    yield first_block
    yield from blocks

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disk and the firmware of an appliance: an OVA (DMTF DSP0243), a Vagrant box, or an archive of one disk."""

from __future__ import annotations

import hashlib
import posixpath
import re
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import count, takewhile
from typing import Any, Protocol
from urllib.parse import unquote

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._xml.xml import parse_xml
from .archive import Archive, member_name
from .compression import until_deadline
from .digest_lines import DigestLine, content_lines, decode_text, parse_line
from .scratch_space import ScratchSpace

# The firmware of an appliance, as recorded in the source of a template. "" stands for BIOS or unknown.
EFI, SECURE_BOOT = "efi", "efi-secure-boot"

_DISK_SUFFIXES = (".img", ".raw", ".qcow2", ".vmdk", ".vhd", ".vhdx", ".vdi")
# UEFI in the Vagrantfile of a box for libvirt, and in the .vmx file of a box for VMware.
_EFI_SETTING = re.compile(r"""(\w+\.loader\s*=.*(OVMF|AAVMF|edk2|efi)|firmware\s*=\s*["']efi)""", re.IGNORECASE)
_VMWARE_SECURE_BOOT = ("bootOptions.efiSecureBootEnabled", "uefi.secureBoot.enabled")

Manifest = Mapping[str, DigestLine]


class Members(Protocol):
    """The files of an appliance, in an `Archive` or in a directory. Each value of `files` has a `size`."""

    label: str
    cure: str

    @property
    def files(self) -> Mapping[str, Any]: ...

    def read(self, name: str) -> bytes: ...


def extract_disk(label: str, path: str, target: str, scratch: ScratchSpace, timeout: float) -> str:
    """Copy the disk of the archive at `path` into the new file `target`, and return the firmware that it needs.

    The disk may be compressed. `timeout` in seconds. Raise ValidationError if the archive is damaged, does not contain
    exactly one disk, does not match its manifest, or if the disk exceeds the available space.
    """
    deadline = time.monotonic() + timeout
    with open(path, "rb") as file:
        archive = Archive(label, file)
        manifest = read_manifest(archive, archive.ending_with(".mf"))
        parts, firmware = _read_ovf(archive, manifest) if archive.ending_with(".ovf") else _read_box(archive)
        scratch.check_expansion(label, sum(archive.files[part].size for part in parts))
        blocks = (block for part in parts for block in _verified(archive, manifest, part, archive.blocks(part)))
        scratch.write(label, target, until_deadline(label, blocks, deadline))
    return firmware


def _single(archive: Members, names: Sequence[str], noun: str) -> str:
    if len(names) != 1:
        raise ValidationError(
            f"{archive.label} must contain exactly one {noun}, but contains {len(names) or 'none'}; {archive.cure}."
        )
    return names[0]


def _read_box(archive: Archive) -> tuple[list[str], str]:
    """Return the disk and the firmware of an archive without a descriptor."""
    if not archive.has_end:
        raise ValidationError(f"{archive.label} is truncated between two files; download it again.")
    disk = _single(archive, archive.ending_with(*_DISK_SUFFIXES), f"disk file ({', '.join(_DISK_SUFFIXES)})")
    files = [*archive.ending_with("vagrantfile")[:2], *archive.ending_with(".vmx")[:1]]
    lines = (line for name in files for line in content_lines(decode_text(archive.read(name))))
    return [disk], EFI if any(map(_EFI_SETTING.match, lines)) else ""


def _read_ovf(archive: Archive, manifest: Manifest) -> tuple[list[str], str]:
    """Return the files that make up the only disk in the descriptor, and the firmware."""
    name = _single(archive, archive.ending_with(".ovf"), "descriptor (.ovf)")
    tree = read_descriptor(archive, manifest, name)
    files = {attribute(node, "id"): node for node in tree.iter("{*}File")}
    disks = {attribute(node, "fileRef") for node in tree.iter("{*}Disk")} - {""}
    file = files.get(_single(archive, sorted(disks), "disk"))
    parts = [] if file is None else file_names(archive, name, file)
    if not parts:
        raise ValidationError(
            f"{archive.label} does not contain the disk that its descriptor names; download the complete OVA."
        )
    return parts, firmware_of(tree)


def file_names(archive: Members, descriptor: str, file: Any) -> list[str]:
    """Return the file that a `<File>` element names, or its numbered chunks. Return nothing if one is missing."""
    href, size = attribute(file, "href"), attribute(file, "size")
    if not attribute(file, "chunkSize"):
        return [name for name in [_resolve(archive, descriptor, href)] if name]
    chunks = list(takewhile(bool, (_resolve(archive, descriptor, f"{href}.{number:09}") for number in count())))
    return chunks if size in ("", str(sum(archive.files[chunk].size for chunk in chunks))) else []


def _resolve(archive: Members, base: str, reference: str) -> str:
    """Return the file that the file `base` refers to, or "". Only some exporters percent-encode references."""
    names = (member_name(posixpath.join(posixpath.dirname(base), text)) for text in (reference, unquote(reference)))
    return next((name for name in names if name in archive.files), "")


def firmware_of(tree: Any) -> str:
    """Return the firmware in the extensions of VMware or VirtualBox."""
    nodes = tree.iter("{*}Config", "{*}ExtraConfig")
    settings = {attribute(node, "key"): attribute(node, "value").lower() for node in nodes}
    types = [settings.get("firmware", ""), *(node.get("type", "").lower() for node in tree.iter("{*}Firmware"))]
    if not any(name.startswith("efi") for name in types):
        return ""
    return SECURE_BOOT if "true" in map(settings.get, _VMWARE_SECURE_BOOT) else EFI


def read_descriptor(archive: Members, manifest: Manifest, name: str) -> Any:
    """Return the root element of an OVF file. Raise ValidationError if it is invalid, or can have entities."""
    label, descriptor = archive.label, b"".join(_verified(archive, manifest, name, [archive.read(name)]))
    try:
        tree = parse_xml(descriptor)
    except (etree.XMLSyntaxError, ValueError) as error:
        raise ValidationError(
            f"{label} has a descriptor (.ovf) that is not XML, or has more than 256 levels "
            f"({' '.join(str(error).split())[:120]!a}); {archive.cure}."
        ) from error
    if tree.getroottree().docinfo.internalDTD is not None:
        raise ValidationError(
            f"{label} has a descriptor (.ovf) with a document type declaration, which is not supported; use another "
            "OVA."
        )
    return tree


def attribute(node: Any, key: str) -> str:
    """Return an attribute in any namespace, or ""; programs use different ones."""
    return next((node.get(name) for name in node.attrib if name.rpartition("}")[2] == key), "")


def read_manifest(archive: Members, names: Sequence[str]) -> Manifest:
    """Return the digests in the optional manifest, by the names that the files have in the archive."""
    if not names:
        return {}
    name = _single(archive, names, "manifest (.mf)")
    manifest = {}
    for text in content_lines(decode_text(archive.read(name))):
        line = parse_line(text)
        if line is None or not line.name:
            raise ValidationError(
                f"{archive.label} has a manifest (.mf) with an invalid line ({text[:80]!a}); download it again."
            )
        file = _resolve(archive, name, line.name) or _resolve(archive, name, posixpath.basename(line.name))
        manifest[file] = line
    return manifest


def _verified(archive: Members, manifest: Manifest, name: str, blocks: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the blocks of a file. Raise ValidationError at their end if the manifest lists another digest."""
    line = manifest.get(name)
    if line is None:
        yield from blocks
        return
    digest = hashlib.new(line.algorithm, usedforsecurity=False)
    for block in blocks:
        digest.update(block)
        yield block
    if digest.hexdigest() != line.digest:
        raise ValidationError(
            f"{archive.label} contains {name[:80]!a}, which does not match the digest of its manifest (.mf); download "
            "it again."
        )

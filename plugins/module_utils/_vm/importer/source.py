# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the description of a VM in `src`, and read it."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Callable
from contextlib import ExitStack
from typing import NamedTuple

from ..._core.errors import ValidationError
from ..._core.text import printable
from ..._storage.image.formats import COMPRESSED_FORMATS, OVA, image_format
from ..._storage.image.image import HEADER_BYTES
from .files import Files, Folder, Part, Tar, readable
from .model import ForeignDisk, ForeignVm
from .native import read_native
from .ovf import read_ovf
from .ovirt import IN_DOMAIN
from .proxmox import read_proxmox
from .spec import ImportSpec
from .vmx import read_vmx


class Reader(NamedTuple):
    """The end of the name of a descriptor, and the function that reads it."""

    suffix: str
    read: Callable[[Files, str, ImportSpec], ForeignVm]


# By the values of the option `format`.
READERS = {
    "ova": Reader(".ovf", lambda files, name, _spec: read_ovf(files, name)),
    "vmx": Reader(".vmx", lambda files, name, _spec: read_vmx(files, name)),
    "proxmox": Reader(".conf", lambda files, name, spec: read_proxmox(files, name, spec.storages)),
    "qcow2": Reader("export.json", lambda files, name, _spec: read_native(files, name)),
}


def location_of(spec: ImportSpec) -> str:
    """Return the source as the metadata of the VM names it."""
    return f"{spec.src} {spec.guest}".strip() if spec.scheme else os.path.abspath(os.path.expanduser(spec.src))


def read_source(spec: ImportSpec, stack: ExitStack) -> tuple[ForeignVm, str]:
    """Return the VM in a file or directory, and a digest that changes with its descriptor and its disks."""
    files, name = _open(location_of(spec), spec.format, stack)
    formats = [key for key, reader in READERS.items() if name.lower().endswith(reader.suffix)]
    if spec.format == "auto" and not formats:
        raise ValidationError(
            f"{spec.src} is not an OVA, and its name does not end with {' or '.join(suffixes_of('auto'))}; correct "
            "src, or set format. To use a single disk, create a template from it."
        )
    vm = READERS[formats[0] if spec.format == "auto" else spec.format].read(files, name, spec)
    _check_distinct(vm)
    images = [(part.size, part.modified) for disk in vm.disks for part in disk.files]
    return vm, hashlib.sha256(files.read(name) + repr(images).encode()).hexdigest()[:32]


def _check_distinct(vm: ForeignVm) -> None:
    """Raise ValidationError if two disks would get the same content. In Proxmox, each storage numbers its volumes."""
    owners: dict[tuple[int, int, int], ForeignDisk] = {}
    for disk in (disk for disk in (*vm.disks, *vm.state_images.values()) if disk.parts):
        part = disk.parts[0]
        status = os.fstat(part.descriptor)
        first = owners.setdefault((status.st_dev, status.st_ino, part.offset), disk)
        if first is disk:
            continue
        cure = "correct the file of the VM"
        if first.storage != disk.storage:
            cure = f"set a directory for '{first.storage}' and one for '{disk.storage}' in storages"
        names = printable(f"{first.name[:60]} and {disk.name[:60]}")
        raise ValidationError(f"{part.label} would be the image of both {names}; {cure}.")


def suffixes_of(source_format: str) -> list[str]:
    """Return how the names of descriptors in a format end."""
    return [reader.suffix for key, reader in READERS.items() if source_format in ("auto", key)]


def _open(location: str, source_format: str, stack: ExitStack) -> tuple[Files, str]:
    """Return the files of the VM, and the name of its descriptor. Only the path that the user has set can be a link."""
    path, suffixes = os.path.realpath(location), suffixes_of(source_format)
    with readable(location):
        os.stat(path)
    folder = Folder(path if os.path.isdir(path) else os.path.dirname(path), stack)
    name = _only(folder, [*suffixes, ".ova"]) if os.path.isdir(path) else os.path.basename(path)
    if in_domain := IN_DOMAIN.fullmatch(os.path.join(folder.path, name)):
        return Folder(os.path.normpath(in_domain[1]), stack), in_domain[2]
    whole = folder.part(name)
    if not _is_archive(whole):
        return folder, name
    archive = Tar(whole, stack)
    return archive, _only(archive, [".ovf"])


def _only(files: Files, suffixes: list[str]) -> str:
    names = files.ending_with(*suffixes)
    if len(names) != 1:
        cure = files.cure
        if isinstance(files, Folder):
            cure = "set src to the file of one VM, or use the playbook import for many"
        raise ValidationError(f"{files.label} has {len(names)} files that end with {' or '.join(suffixes)}; {cure}.")
    return names[0]


def _is_archive(whole: Part) -> bool:
    header = whole.read(0, HEADER_BYTES)
    if header.startswith(b"VMA\0"):
        raise ValidationError(f"{whole.label} is a backup of Proxmox; unpack it there with 'vma extract'.")
    try:
        found = image_format(whole.label, header, whole.size)
    except ValidationError:
        found = ""
    if found in COMPRESSED_FORMATS:
        raise ValidationError(f"{whole.label} is compressed; unpack it with {found} first.")
    # The oldest format of tar has no signature.
    return found == OVA or whole.path.lower().endswith(".ova")

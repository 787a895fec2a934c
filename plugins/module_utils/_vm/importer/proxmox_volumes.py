# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files for the volumes of a VM of Proxmox VE: next to its configuration, or in the directories of `storages`."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping

from ..._core.errors import ValidationError
from ..._core.units import format_size
from .files import Folder
from .model import ForeignDisk, invalid
from .settings import Setting

# The storage, the directories of a linked clone's base and of the VM, and the volume.
_VOLUME = re.compile(
    r"(?P<storage>[A-Za-z][\w.-]*):(?:[\w./-]+/)??(?:(?P<directory>[0-9]+)/)?"
    r"(?P<name>(?:(?:vm|base)-(?P<vmid>[0-9]+)-)?\w[\w.+-]{0,200})",
    re.ASCII,
)
_FORMATS = {"raw": "raw", "qcow2": "qcow2", "vmdk": "vmdk"}
# `vma extract` begins the names of its files with this.
_EXTRACTED = "disk-drive-"


def volume_of(drive: Setting) -> str:
    """Return the volume, the path, or the word in the line of a drive."""
    return drive.text("file") or drive.text("volume")


def missing_name(drive: Setting) -> str:
    """Return what to call the volume of a drive in a message."""
    volume = _VOLUME.fullmatch(volume_of(drive))
    return volume["name"][:80] if volume else "the volume"


def check_length(disk: ForeignDisk, size: str) -> None:
    """Raise ValidationError if a raw disk is smaller than its `size`. Nothing else shows an interrupted copy."""
    found, part = re.fullmatch(r"([0-9]{1,20})([KMGT]?)", size), disk.parts[0]
    if disk.format == "raw" and found and part.size < int(found[1]) * 1024 ** " KMGT".index(found[2] or " "):
        raise ValidationError(
            f"{part.label} is truncated: it has {format_size(part.size)}, but {disk.name} has size={size}; copy it "
            "again. If the volume was shrunk, run 'qm rescan', and copy the configuration again."
        )


class Volumes:
    """Opens the volumes of one VM."""

    def __init__(self, folder: Folder, storages: Mapping[str, str]) -> None:
        self._folder, self._storages = folder, storages

    @property
    def are_from_backup(self) -> bool:
        return any(name.startswith(_EXTRACTED) for name in self._folder.files)

    def has(self, drive: Setting) -> bool:
        volume = _VOLUME.fullmatch(volume_of(drive))
        return bool(volume and self._found(drive.name, volume)[1])

    def open(self, drive: Setting) -> ForeignDisk:
        """Return the image of a drive. Raise ValidationError unless there is exactly one file for it."""
        key, file = drive.name, volume_of(drive)
        volume = _VOLUME.fullmatch(file)
        if not volume or ".." in file:
            raise invalid(drive.label, key, file, "a volume such as local-lvm:vm-100-disk-0")
        folder, found = self._found(key, volume)
        if not found:
            raise ValidationError(
                f"{drive.label}: {volume['name']} of {key} is not in {folder.path}; copy it there, or set the "
                f"directory of '{volume['storage']}' in storages."
            )
        if len(found) > 1:
            raise ValidationError(f"{folder.path} has {' and '.join(found)} for {key}; move all but one away.")
        # The format is never detected: a guest can write any header to a raw disk.
        declared = drive.choice("format", _FORMATS, "raw")
        image_format = _FORMATS.get(found[0].rpartition(".")[2], declared)
        return ForeignDisk(key, [folder.part(found[0])], image_format, storage=volume["storage"])

    def _found(self, key: str, volume: re.Match[str]) -> tuple[Folder, list[str]]:
        """Return the files for a volume. Volumes of LVM, ZFS, and Ceph have no suffix, but their copies may."""
        directory, name = self._storages.get(volume["storage"]), volume["name"]
        folder = Folder(directory, self._folder.stack) if directory else self._folder
        vmid = volume["directory"] or volume["vmid"]
        suffixes = [""] if name.rpartition(".")[2] in _FORMATS else ["", ".raw", ".img", ".qcow2"]
        parents = ("", f"{vmid}/", f"images/{vmid}/") if vmid else ("",)
        names = [f"{parent}{name}{suffix}" for parent in parents for suffix in suffixes]
        # These names do not tell the VM, so they only count next to its configuration.
        names += [] if directory else [f"{_EXTRACTED}{key}.raw", f"{_EXTRACTED}{key}-backup.raw"]
        return folder, [name for name in names if os.path.lexists(os.path.join(folder.path, name))]

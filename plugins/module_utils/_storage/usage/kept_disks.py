# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disks of deleted VMs. An extended attribute of the file records the name of the former VM.

The record is only valid for the same file, path, and content. It does not apply to a copy, a renamed file, or a disk
that another VM has written to since.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._libvirt.pool_types import DIRECTORIES
from ..._xml.xml import parse_xml
from ..contents.pool_files import images_in
from ..contents.state import active_pools, default_if_stopped
from .identity import path_of
from .in_use import image_use
from .named_images import Location

_ATTRIBUTE = "user.kvmops.kept"


def record_kept_disks(host: Hypervisor, domains: Sequence[Any], images: Iterable[Location] = ()) -> None:
    """Record the name of an undefined VM on its disks.

    `domains` are its XML and that of its snapshots, and `images` are further images.
    """
    disks = [disk for domain in domains for disk in domain.iterfind("devices/disk") if _is_exclusive(disk)]
    paths = {path_of(host, image) for image in (*disks, *images)}
    record_kept_images(host, domains[0].findtext("name"), paths)


def record_kept_images(host: Hypervisor, vm: str, paths: Iterable[str]) -> None:
    """Record the name of a VM on images that it no longer uses.

    Devices, remote hosts, and file systems without extended attributes are not supported, and ignored.
    """
    existing = [path for path in paths if path and host.is_local]
    # The images of snapshots are based on each other.
    own = [_volume_ref(volume) for path in existing if (volume := host.volume_at(path))]
    for path in existing:
        if not image_use(host).use_of(path, vm, [vm, *own]).users:
            with suppress(OSError):
                os.setxattr(path, _ATTRIBUTE, _record(vm, path))


def _volume_ref(volume: Any) -> str:
    return f"{volume.storagePoolLookupByVolume().name()}/{volume.name()}"


def forget_kept_disk(path: str) -> None:
    """Delete the record of an image that is attached to a VM."""
    with suppress(OSError):
        os.removexattr(path, _ATTRIBUTE)


def kept_disks(host: Hypervisor, vm: str) -> Mapping[str, str]:
    """Return the disks of a deleted VM in active pools, as a map from volume ("pool/name") to path."""
    records: list[tuple[str, str, str]] = host.cached("kept disks", lambda: list(_read_records(host)))
    return {volume_ref: path for owner, volume_ref, path in records if owner == vm}


def former_vm(path: str) -> str:
    """Return the deleted VM that the image at a path belonged to, or "" if it has none or was changed since."""
    try:
        record = os.getxattr(path, _ATTRIBUTE, follow_symlinks=False)
        vm = os.fsdecode(record).partition("/")[0]
        return vm if record == _record(vm, path) else ""
    except OSError:
        return ""


def _is_exclusive(disk: Any) -> bool:
    """Return whether only this VM writes to a disk."""
    is_file = disk.get("type") in ("file", "volume") and disk.get("device") in (None, "disk")
    return is_file and disk.find("readonly") is None and disk.find("shareable") is None


def _record(vm: str, path: str) -> bytes:
    file = os.stat(path)
    return os.fsencode(f"{vm}/{file.st_ino}/{file.st_mtime_ns}{os.path.realpath(path)}")


def _read_records(host: Hypervisor) -> Iterator[tuple[str, str, str]]:
    """Yield the former VM, the volume, and the path of all recorded disks in active pools."""
    for pool in active_pools(host) if host.is_local else ():
        tree = parse_xml(default_if_stopped(pool.XMLDesc, "<pool/>"))
        folder = tree.findtext("target/path") if tree.get("type") in DIRECTORIES else ""
        for name, path in (images_in(folder) or {}).items() if folder else ():
            vm = former_vm(path)
            if vm:
                yield vm, f"{pool.name()}/{name}", path

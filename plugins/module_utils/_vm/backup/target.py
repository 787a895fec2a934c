# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the directory that a user has named as the target."""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Iterator
from contextlib import suppress
from hashlib import sha256

from ..._core.errors import KvmError, NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.text import printable
from ..._libvirt.backup_runs import PREFIX, was_backed_up
from ..._storage.blocks.bitmaps import QCOW2_DISKS, bitmaps_of, has_bitmaps
from ..._storage.blocks.layered_image import layer_of
from ..._storage.contents.trash import directory_of
from ..._storage.usage.image_names import read_mounts
from ..._system.files import read_text
from ..._xml.xml import parse_xml
from .store import histories_in
from .target_mount import check_recorded_mount, is_accepted, mount_point, new_mount, not_mounted, recorded_point

_UNITS, _WHERE = "/etc/systemd/system/*.mount", re.compile(r"^\s*Where\s*=\s*(/.*?)\s*$", re.MULTILINE)
# In the name of a bitmap, this tells that nobody had mounted its target by hand.
_FIXED = "fixed-"


def target_directory(host: Hypervisor | None, target: str) -> str:
    """Return the directory of a target, which is a path or a pool. Raise ValidationError if it is not there.

    It is never created, because the backups would fill this host while their storage is not mounted. If it has lost a
    mount that was made by hand, it must not be empty: a copy of the backups can be in its place.
    """
    directory = target
    if host is not None and target and "/" not in target:
        directory = directory_of(host, host.require_active_pool(target))
    if not os.path.isabs(directory) or not directory.isprintable():
        raise ValidationError(f"target '{printable(target)}' is invalid; set an absolute path, or a pool of files.")
    directory = os.path.realpath(directory)
    # With the dot, an automounter mounts the directory.
    exists, mounted = os.path.isdir(f"{directory}/."), {mount.point for mount in read_mounts()}
    for point in _configured_mounts(host):
        if f"{directory}/".startswith(f"{point}/") and point not in mounted:
            raise ValidationError(f"The target {directory} is not mounted; mount {point}, and run the task again.")
    if not exists:
        raise NotFoundError(f"The target {directory} is not a directory on this host; mount or create it.")
    with suppress(OSError):
        if not os.listdir(directory):
            check_recorded_mount(directory)
    return directory


def check_storage(host: Hypervisor, directory: str) -> None:
    """Raise ValidationError if new backups would go to a disk of the host in place of the storage of their target."""
    check_recorded_mount(directory)
    if recorded_point(directory) or is_accepted(directory) or mount_point(directory) == directory:
        return
    if not (_is_mounted_by_hand(host, directory) or histories_in(directory)):
        for name in _backed_up_to_a_mount(host, directory):
            raise not_mounted(directory, f"the storage with the backups of VM '{name}'")


def notice_mount(host: Hypervisor, target: str) -> None:
    """Record the mount of a target, also while this host has no VM for it. Only a backup fails without its target."""
    with suppress(KvmError):
        for change in new_mount(target_directory(host, target)):
            change.apply(host)


def bitmap_prefix(directory: str) -> str:
    """Return how the names of the bitmaps for a target begin."""
    return f"{PREFIX}-{sha256(os.fsencode(directory)).hexdigest()[:8]}-"


def new_bitmap_prefix(host: Hypervisor, directory: str) -> str:
    """Return how the name of a new bitmap begins. It tells other hosts whether the target can be a plain directory."""
    return bitmap_prefix(directory) + ("" if _is_mounted_by_hand(host, directory) else _FIXED)


def _is_mounted_by_hand(host: Hypervisor, directory: str) -> bool:
    return mount_point(directory) not in ("/", *_configured_mounts(host))


def _backed_up_to_a_mount(host: Hypervisor, directory: str) -> Iterator[str]:
    """Yield the VMs whose last backup to a target may have gone to a mount. One that cannot be read tells nothing."""
    prefix = bitmap_prefix(directory)
    for domain in host.connection.listAllDomains():
        names: list[str] = []
        with suppress(KvmError, OSError, libvirt.libvirtError):
            for disk in parse_xml(domain.XMLDesc(0)).xpath(QCOW2_DISKS):
                if was_backed_up(host, domain) or has_bitmaps(layer_of(host, disk).path):
                    names += bitmaps_of(host, domain, disk).read()
        if any(name.startswith(prefix) and not name.startswith(prefix + _FIXED) for name in names):
            yield domain.name()


def _configured_mounts(host: Hypervisor | None) -> Iterator[str]:
    """Yield the mount points in fstab(5), in the mount units of the administrator, and in pools."""
    yield from mount_points(read_text("/etc/fstab"))
    points = [point for unit in glob.glob(_UNITS) for point in _WHERE.findall(read_text(unit))]
    if host is not None:
        types = libvirt.VIR_CONNECT_LIST_STORAGE_POOLS_FS | libvirt.VIR_CONNECT_LIST_STORAGE_POOLS_NETFS
        points += [directory_of(host, pool) for pool in host.connection.listAllStoragePools(types)]
    yield from (point for point in map(os.path.realpath, filter(None, points)) if point != "/")


def mount_points(fstab: str) -> list[str]:
    """Return the mount points in the content of fstab(5), without the root."""
    lines = (line.split() for line in fstab.splitlines())
    points = (words[1] for words in lines if len(words) > 2 and not words[0].startswith("#"))
    real = (os.path.realpath(point.replace("\\040", " ")) for point in points if point.startswith("/"))
    return [point for point in real if point != "/"]

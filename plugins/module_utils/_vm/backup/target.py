# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the directory that a user has named as the target."""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Iterator

from ..._core.errors import NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.text import printable
from ..._storage.usage.image_names import read_mounts
from ..._storage.usage.trash import directory_of
from ..._system.files import read_text

_UNITS, _WHERE = "/etc/systemd/system/*.mount", re.compile(r"^\s*Where\s*=\s*(/.*?)\s*$", re.MULTILINE)


def target_directory(host: Hypervisor | None, target: str) -> str:
    """Return the directory of a target, which is a path or a pool. Raise ValidationError if it is not there.

    It is never created, because the backups would fill this host while their storage is not mounted.
    """
    directory = target
    if host is not None and target and "/" not in target:
        directory = directory_of(host, host.require_active_pool(target))
    if not os.path.isabs(directory) or not directory.isprintable():
        raise ValidationError(f"target '{printable(target)}' is invalid; set an absolute path, or a pool of files.")
    directory, mounted = os.path.realpath(directory), {mount.point for mount in read_mounts()}
    for point in _configured_mounts(host):
        if f"{directory}/".startswith(f"{point}/") and point not in mounted:
            raise ValidationError(f"The target {directory} is not mounted; mount {point}, and run the task again.")
    if not os.path.isdir(directory):
        raise NotFoundError(f"The target {directory} is not a directory on this host; mount or create it.")
    return directory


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

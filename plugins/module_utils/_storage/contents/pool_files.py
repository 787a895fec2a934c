# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images in all storage pools of a host, including inactive pools.

Directories are read directly, because libvirt only reports the files as of the last refresh, and none of inactive
pools. If a directory is not accessible from this machine, the images are read from libvirt.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import NO_STORAGE_POOL, Hypervisor, lookup_or_none
from ..._core.libs import libvirt
from ..._libvirt.pool_types import DIRECTORIES
from ..._xml.xml import parse_xml
from .image_links import Link
from .state import all_volumes, volumes_in


@dataclass(frozen=True)
class PoolFiles:
    """Images of a pool by volume name, and their backing images by path if only libvirt can read them."""

    name: str
    directory: str
    active: bool
    images: Mapping[str, str]
    links: Mapping[str, Link | None]
    # The pool may have volumes that cannot be listed now, and that may use images in other pools.
    hidden: bool = False


def read_pools(host: Hypervisor, refresh: bool = True) -> dict[str, PoolFiles]:
    """Return the pools of a host by name. Pools that are undefined meanwhile are skipped.

    libvirt stops a pool whose refresh fails. Without `refresh`, nothing changes, but volumes can be outdated.
    """
    pools = (_unless_undefined(host, pool, refresh) for pool in host.connection.listAllStoragePools())
    return {pool.name: pool for pool in pools if pool is not None}


def _unless_undefined(host: Hypervisor, pool: Any, refresh: bool) -> PoolFiles | None:
    return lookup_or_none(lambda _name: _read_pool(host, pool, refresh), pool.name(), NO_STORAGE_POOL)


def _read_pool(host: Hypervisor, pool: Any, refresh: bool) -> PoolFiles:
    tree, active = parse_xml(pool.XMLDesc(0)), bool(pool.isActive())
    name, directory = pool.name(), tree.findtext("target/path") or ""
    is_directory = tree.get("type") in DIRECTORIES
    hidden = host.is_local and is_directory and not _is_visible(tree.get("type"), directory, active)
    if host.is_local and is_directory and not hidden:
        images = images_in(directory)
        if images is not None:
            return PoolFiles(name, directory, active, images, {})
    if hidden or not active:
        return PoolFiles(name, directory, active, {}, {}, hidden=is_directory)
    # libvirt rejects a refresh while it builds a volume. The last known state is used then.
    with suppress(libvirt.libvirtError):
        if refresh:
            pool.refresh()
    volumes = list(volumes_in(pool, all_volumes(pool)))
    links = {
        volume.path: Link(volume.backing.path, volume.backing.format) if volume.backing else None for volume in volumes
    }
    return PoolFiles(name, directory, active, {volume.name: volume.path for volume in volumes}, links)


def _is_visible(pool_type: str, directory: str, active: bool) -> bool:
    """Return whether a directory shows the content of its pool. A directory without its mount looks empty."""
    return os.path.ismount(directory) or (pool_type == "dir" and (active or bool(images_in(directory))))


def images_in(directory: str) -> dict[str, str] | None:
    """Return the files and block devices in a directory by name, or None if it is unreadable."""
    try:
        with os.scandir(directory) as entries:
            return {entry.name: entry.path for entry in entries if _holds_data(entry)}
    except OSError:
        return None


def _holds_data(entry: os.DirEntry[str]) -> bool:
    """Return whether a directory entry is a file, a block device, or a link to one."""
    return os.path.exists(entry.path) and (entry.is_file() or stat.S_ISBLK(os.stat(entry.path).st_mode))

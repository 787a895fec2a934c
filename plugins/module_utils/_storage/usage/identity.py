# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The identity of an image. Code compares identities, never paths.

A disk can name its image as a file, a volume, a block device, or an image on a server, and through links and mounts.
All of these have the same identity: the real path by which the image was first seen, or its name on the server.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Callable
from functools import partial
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.text import escape_surrogates
from ..._libvirt.pool_types import DIRECTORIES
from ..._xml.xml import parse_xml
from .image_names import read_mounts, server_name, shared_name
from .named_images import Location, location_of


class Identities:
    """Identities of the images of a host. Create a new object after images were deleted, because inodes are reused.

    Files are compared by device and inode, and block devices by their number. If the hypervisor is on another machine,
    only the paths are compared.
    """

    def __init__(self, host: Hypervisor, volume_path: Callable[[Location], str] | None = None) -> None:
        """`volume_path` returns the path of a volume, for callers that have already read all pools."""
        self._volume_path = volume_path or partial(_volume_path, host)
        self._local = host.is_local
        self._mounts = read_mounts() if self._local else []
        self._by_path: dict[str, str] = {"": ""}
        self._by_key: dict[str, str] = {}

    def of(self, image: Any) -> str:
        """Return the identity of an image, or "" if there is none.

        `image` is a path, a `Location`, or an element with a `<source>`, such as a disk or one of its backing images.
        """
        path = self.path(image)
        if path not in self._by_path:
            self._by_path[path] = self._identify(path)
        return self._by_path[path]

    def path(self, image: Any) -> str:
        """Return the path by which an image is named, as `path_of` does."""
        return _path(image, self._volume_path)

    def _identify(self, path: str) -> str:
        name = server_name(path)
        if name.startswith("/"):
            name = os.path.realpath(name) if self._local else os.path.normpath(f"/{name.lstrip('/')}")
        keys = [key for key in (_local_key(path) if self._local else "", self.shared(path)) if key]
        known = next((self._by_key[key] for key in keys if key in self._by_key), name)
        self._by_key.update(dict.fromkeys(keys, known))
        return known

    def shared(self, path: str) -> str:
        """Return the name of an image that is the same on all hosts, or "" if it is not on shared storage."""
        # Other hosts send these names in their results, which are valid UTF-8.
        return escape_surrogates(shared_name(path, self._mounts)) if self._local else ""


def _local_key(path: str) -> str:
    if not path.startswith("/"):
        return ""
    try:
        status = os.stat(path)
    except OSError:
        return ""
    return f"device {status.st_rdev}" if stat.S_ISBLK(status.st_mode) else f"inode {status.st_dev} {status.st_ino}"


def path_of(host: Hypervisor, image: Any) -> str:
    """Return the path of an image or its name on a server, or "" if it is unknown. `image` is as in `Identities.of`.

    A file in a pool has a path even if it does not exist, or if the pool is not active.
    """
    return _path(image, partial(_volume_path, host))


def is_shared_file(host: Hypervisor, path: str) -> bool:
    """Return whether a file is on one of the file systems that clusters use for disks. All support direct I/O."""
    identities: Identities = host.cached("identities", lambda: Identities(host))
    return identities.shared(path).partition(":")[0] in ("nfs", "gluster", "ceph", "gfs2", "ocfs2")


def _path(image: Any, volume_path: Callable[[Location], str]) -> str:
    if isinstance(image, str):
        return image
    location = image if isinstance(image, Location) else location_of(image.find("source"))
    return volume_path(location) if location.pool else location.name


def _volume_path(host: Hypervisor, location: Location) -> str:
    directory = host.cached(f"directory of pool {location.pool}", lambda: _directory(host, location.pool))
    if directory:
        return os.path.join(directory, location.name)
    pool = host.pool(location.pool)
    volume = host.volume(pool, location.name) if pool is not None and pool.isActive() else None
    return "" if volume is None else str(volume.path())


def _directory(host: Hypervisor, name: str) -> str:
    pool = host.pool(name)
    tree = parse_xml("<pool/>" if pool is None else pool.XMLDesc(0))
    return (tree.findtext("target/path") or "") if tree.get("type") in DIRECTORIES else ""

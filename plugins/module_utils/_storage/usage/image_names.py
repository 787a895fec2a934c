# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of images that are the same on all hosts.

An image is identified by the shared storage and its path there, a network disk by its name on the server, and a block
device by the identifier from the storage system. Server addresses are not compared, because a storage system can have
several.
"""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from dataclasses import dataclass

# Name of a LUN in udev and libvirt.
_LUN = re.compile(r"\bip-.+?-iscsi-(?P<target>.+)-lun-(?P<lun>\d+)")
_SERVER = re.compile(r"^(//[^/]*|[^/]*:)")
# Source: proc(5), /proc/PID/mountinfo.
_MOUNT = re.compile(r"\S+ \S+ \S+ (?P<root>\S+) (?P<point>\S+) .*? - (?P<type>\S+) (?P<source>\S+)")
_ESCAPED = re.compile(r"\\([0-7]{3})")

# Local file systems. Other hosts can mount all other types.
_LOCAL = frozenset(
    {
        *("bcachefs", "btrfs", "devtmpfs", "exfat", "ext2", "ext3", "ext4", "f2fs", "hugetlbfs", "iso9660", "jfs"),
        *("ntfs", "ntfs3", "overlay", "ramfs", "reiserfs", "rootfs", "squashfs", "tmpfs", "udf", "vfat", "xfs", "zfs"),
    }
)
# File system types of the same storage, and those that are on a block device.
_STORAGE = {"nfs4": "nfs", "fuse.glusterfs": "gluster", "fuse.ceph": "ceph"}
_DEVICE_BASED = ("gfs2", "ocfs2")
_DEVICE_IDS = ("dm/uuid", "wwid", "device/wwid")


@dataclass(frozen=True)
class Mount:
    """Mounted file system, or a part of one."""

    point: str
    root: str
    type: str
    source: str


def read_mounts() -> list[Mount]:
    """Return the mounts of this host, with the longest mount points first."""
    with open("/proc/self/mountinfo", encoding="utf-8", errors="surrogateescape") as file:
        return parse_mounts(file.read())


def parse_mounts(text: str) -> list[Mount]:
    """Return the mounts in a mountinfo file, with the longest mount points first. Later mounts hide earlier ones."""
    found = [match for match in map(_MOUNT.match, text.splitlines()) if match]
    mounts = [Mount(*(_unescaped(match[part]) for part in ("point", "root", "type", "source"))) for match in found]
    return [
        mount for _position, mount in sorted(enumerate(mounts), key=lambda entry: (-len(entry[1].point), -entry[0]))
    ]


def _unescaped(text: str) -> str:
    return _ESCAPED.sub(lambda match: chr(int(match[1], 8)), text)


def mount_of(path: str, mounts: Sequence[Mount]) -> Mount | None:
    """Return the mount that contains a path without links."""
    return next((mount for mount in mounts if f"{path}/".startswith(f"{mount.point.rstrip('/')}/")), None)


def is_on_shared_mount(path: str, mounts: Sequence[Mount]) -> bool:
    """Return whether a path, as it is written, is on a file system that hosts share. This does not access it."""
    mount = mount_of(path, mounts)
    return mount is not None and mount.type not in _LOCAL and not path.startswith("/dev")


def shared_name(path: str, mounts: Sequence[Mount]) -> str:
    """Return the name of an image on shared storage, which is the same on all hosts, or "" for a local image."""
    if not path.startswith("/") or _LUN.search(path):
        return server_name(path)
    path = os.path.realpath(path)
    if path.startswith("/dev/"):
        return _device_name(path)
    mount = mount_of(path, mounts)
    if mount is None or mount.type in _LOCAL:
        return ""
    storage = _STORAGE.get(mount.type, mount.type)
    export = "" if mount.type in _DEVICE_BASED else _SERVER.sub("", mount.source)
    relative_path = os.path.relpath(path, mount.point)
    return f"{storage}:" + os.path.normpath(f"/{export}/{mount.root}/{relative_path}").lstrip("/")


def _device_name(path: str) -> str:
    """Return the identifier of a block device, which is the same on all hosts, or "" if it has none."""
    try:
        number = os.stat(path).st_rdev
    except OSError:
        return ""
    device, partition = f"/sys/dev/block/{os.major(number)}:{os.minor(number)}", ""
    if os.path.exists(f"{device}/partition"):
        # Only the whole disk has an identifier.
        device, partition = f"{device}/..", f"-part{_read(f'{device}/partition')}"
    id_file = next(filter(os.path.exists, (f"{device}/{name}" for name in _DEVICE_IDS)), None)
    identifier = _read(id_file) if id_file else ""
    # Logical volumes are considered local. It is unknown whether the cluster shares the volume group.
    return f"device:{identifier}{partition}" if identifier and not identifier.startswith("LVM-") else ""


def _read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read().strip()


def server_name(path: str) -> str:
    """Return the name of an image on a server as in the XML of a network disk. Other paths are returned unchanged."""
    lun = _LUN.search(path)
    if lun:
        return f"iscsi:{lun['target']}/{lun['lun']}"
    if path.startswith("gluster://"):
        return "gluster:" + path.split("/", 3)[-1]
    if path.startswith("rbd:"):
        return path[len("rbd:") :].partition(":")[0]
    return path

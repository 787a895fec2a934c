# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Types of storage pools: the options of each type, and the operations that libvirt supports for it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

# Devices with a file system, a partition table, or other content that libvirt detects are not formatted.
NO_OVERWRITE = 4  # VIR_STORAGE_POOL_BUILD_NO_OVERWRITE

# Formats that are detected automatically.
AUTO_FORMATS = ("auto", "unknown")

# Types of pools whose volumes are files in a directory.
DIRECTORIES = ("dir", "fs", "netfs")


@dataclass(frozen=True)
class PoolType:
    """Properties of a libvirt pool type. Source: https://libvirt.org/storage.html."""

    name: str
    # Volumes are always raw; their full capacity is allocated at creation.
    raw: bool = False
    preallocated: bool = False
    # Options of `source`: those that a new pool requires, and other supported ones.
    required: tuple[str, ...] = ()
    optional: tuple[str, ...] = ()
    # Options that can have more than one entry.
    multi_valued: tuple[str, ...] = ()
    formats: tuple[str, ...] = ()
    # The target is a directory of its own. Building the pool creates it.
    directory: bool = False
    # Directory of the devices, for types without a directory of their own. {name} is the name of the source.
    device_directory: str = ""
    # What building creates on empty devices, or "" if it does not format devices.
    build_result: str = ""
    # How to create a volume, if libvirt cannot create volumes in pools of this type.
    create_hint: str = ""
    # How to resize a volume, if libvirt cannot resize volumes in pools of this type.
    resize_hint: str = ""
    # Options of `source` that libvirt stores without applying the change. Nested options are dotted.
    immutable: tuple[str, ...] = ()
    # libvirt reports the real usage of the pool.
    reports_usage: bool = True

    @property
    def source_options(self) -> tuple[str, ...]:
        """Return all supported options of `source`."""
        return self.required + self.optional

    @property
    def fixed_target(self) -> bool:
        """Return whether libvirt derives the target from the name of the source, and ignores the XML."""
        return "{name}" in self.device_directory

    @property
    def target_options(self) -> tuple[str, ...]:
        """Return the supported options for the target."""
        if self.directory:
            return ("target", "mode", "owner", "group")
        return ("target",) if self.device_directory and not self.fixed_target else ()


_CREDENTIALS = ("username", "secret")
_LUNS = "create the LUN on the storage system, and refresh the pool"
_RESIZED = "resize the LUN on the storage system, and refresh the pool"
_FILE_SYSTEMS = (
    *("auto", "ext2", "ext3", "ext4", "xfs", "vfat", "gfs", "gfs2", "ocfs2", "vmfs"),
    *("ufs", "hfs+", "udf", "iso9660"),
)
_LABELS = ("unknown", "dos", "dvh", "gpt", "mac", "bsd", "pc98", "sun", "lvm2")

POOL_TYPES = {
    pool_type.name: pool_type
    for pool_type in (
        PoolType("dir", directory=True),
        PoolType(
            "fs",
            required=("devices",),
            optional=("format",),
            formats=_FILE_SYSTEMS,
            immutable=("format",),
            directory=True,
            build_result="file system {format} on {devices}",
        ),
        PoolType(
            "netfs",
            required=("hosts", "dir"),
            optional=("format", "protocol_version"),
            formats=("auto", "nfs", "glusterfs", "cifs"),
            directory=True,
        ),
        PoolType(
            "logical",
            optional=("name", "devices", "format"),
            multi_valued=("devices",),
            formats=("lvm2",),
            immutable=("devices",),
            raw=True,
            preallocated=True,
            device_directory="/dev/{name}",
            build_result="volume group on {devices}",
            resize_hint="extend it with lvextend, and refresh the pool",
        ),
        PoolType(
            "disk",
            required=("devices",),
            optional=("format",),
            formats=_LABELS,
            immutable=("format",),
            device_directory="/dev",
            build_result="partition table {format} on {devices}",
            create_hint="create the partition with the tools of the system, and refresh the pool",
            resize_hint="resize the partition with the tools of the system, and refresh the pool",
        ),
        PoolType(
            "iscsi",
            required=("hosts", "devices"),
            optional=("initiator", *_CREDENTIALS),
            device_directory="/dev/disk/by-path",
            create_hint=_LUNS,
            resize_hint=_RESIZED,
            reports_usage=False,
        ),
        PoolType(
            "iscsi-direct",
            required=("hosts", "devices", "initiator"),
            optional=_CREDENTIALS,
            create_hint=_LUNS,
            resize_hint=_RESIZED,
            reports_usage=False,
        ),
        PoolType(
            "scsi",
            required=("adapter",),
            immutable=("adapter.type",),
            device_directory="/dev/disk/by-path",
            create_hint=_LUNS,
            resize_hint=_RESIZED,
            reports_usage=False,
        ),
        PoolType("rbd", required=("hosts", "name"), optional=_CREDENTIALS, multi_valued=("hosts",), raw=True),
        PoolType(
            "gluster",
            required=("hosts", "name"),
            optional=("dir",),
            create_hint="use a pool of type netfs or dir on the mounted volume instead",
            resize_hint="use a pool of type netfs or dir on the mounted volume",
        ),
        PoolType(
            "zfs",
            optional=("name",),
            device_directory="/dev/zvol/{name}",
            raw=True,
            resize_hint="set its volsize with zfs, and refresh the pool",
        ),
    )
}

FORMATS = tuple(dict.fromkeys(name for pool_type in POOL_TYPES.values() for name in pool_type.formats))


def option_names(names: Sequence[str]) -> str:
    """Return option names for a message. `hosts` is called `host`, the common form."""
    return " and ".join("host" if name == "hosts" else name for name in names)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of the gate that cannot lose data: create volumes, fill those of this run, and enlarge volumes."""

from __future__ import annotations

import io
from collections.abc import Sequence
from typing import Any, BinaryIO

from ..._core.errors import ConflictError, KvmError
from ..._core.hypervisor import OPERATION_INVALID, Hypervisor
from ..._core.libs import libvirt
from ..._libvirt.streams import forward_stream, open_stream
from ..._xml.xml import parse_xml
from ..contents.state import find_volume
from .trash_changes import make_room

# Precedes a program that must not outlive a killed run: its open files and locks would block VMs and the next run.
ENDS_WITH_RUN = ("setpriv", "--pdeathsig", "KILL")
_SECTOR = 512


def create_volume(host: Hypervisor, pool: str, xml: str, flags: int = 0, source: Any = None) -> Any:
    """Create a volume, or a copy of `source` (virStorageVolCreateXML, virStorageVolCreateXMLFrom).

    libvirt never replaces an existing volume, so the volumes that a run has created contain no data of others. Raise
    ConflictError if a volume with this name was created after the plan was made.
    """
    active, tree = host.require_active_pool(pool), parse_xml(xml)
    make_room(host, pool, int(tree.findtext("allocation") or 0))
    try:
        volume = active.createXML(xml, flags) if source is None else active.createXMLFrom(xml, source, flags)
    except libvirt.libvirtError as error:
        name = tree.findtext("name")
        if _already_exists(host, pool, name, error.get_error_code()):
            raise ConflictError(
                f"volume {pool}/{name} was created by another process during this run, possibly for a VM with this "
                "name on another host; it was not changed. Use another name, or run the play again."
            ) from error
        raise
    host.created.add(volume.path())
    _undo_rounding(volume, max(int(tree.findtext("capacity") or 0), 0 if source is None else source.info()[1]))
    return volume


def _undo_rounding(volume: Any, capacity: int) -> None:
    """Remove the sector that libvirt adds to a new image with an odd number of them, because it counts in KiB.

    A guest expects the copy of its GPT in the last sector, and QEMU only mirrors a disk to one of the same size.
    libvirt refuses a capacity below the allocation, and logical volumes have whole extents.
    """
    sectors = -(-capacity // _SECTOR)
    if sectors % 2:
        kind, size, allocation = volume.info()
        if kind == libvirt.VIR_STORAGE_VOL_FILE and allocation <= sectors * _SECTOR == size - _SECTOR:
            volume.resize(sectors * _SECTOR, libvirt.VIR_STORAGE_VOL_RESIZE_SHRINK)


def _already_exists(host: Hypervisor, pool: str, name: str, error: int) -> bool:
    """Return whether a volume already exists. libvirt does not list volumes that it failed to build."""
    if error == OPERATION_INVALID:
        # libvirt may have found only the file.
        host.refreshed.discard(pool)
        return find_volume(host, pool, name) is not None
    return host.volume(host.require_active_pool(pool), name) is not None


def fill_volume(host: Hypervisor, volume: Any, content: bytes) -> None:
    """Write to the start of a volume that this run has created (virStorageVolUpload)."""
    _require_created(host, volume.path())
    upload(host, volume, io.BytesIO(content), len(content))


def fill_volume_from(host: Hypervisor, volume: Any, path: str, size: int) -> None:
    """Write a file of `size` bytes to a volume that this run has created."""
    _require_created(host, volume.path())
    try:
        with open(path, "rb") as source:
            upload(host, volume, source, size)
    except OSError as error:
        raise KvmError(f"The file {path} cannot be read ({error.strerror}); the upload is incomplete.") from error


def copy_to_host(host: Hypervisor, source: Any, other: Hypervisor, target: Any) -> None:
    """Copy the content of a volume into a volume that this run has created on another host, without its holes."""
    _require_created(other, target.path())
    with open_stream(host) as download, open_stream(other) as sink:
        source.download(download, 0, 0, libvirt.VIR_STORAGE_VOL_DOWNLOAD_SPARSE_STREAM)
        target.upload(sink, 0, 0, libvirt.VIR_STORAGE_VOL_UPLOAD_SPARSE_STREAM)
        forward_stream(download, sink)


def convert_into(
    host: Hypervisor,
    path: str,
    image_format: str,
    source: str,
    source_format: str,
    options: Sequence[str] = (),
    launcher: Sequence[str] = (),
    cache: str = "writeback",
) -> None:
    """Convert an image with qemu-img into a volume that this run has created. `launcher` precedes the command.

    By default, qemu-img does not flush, so a power failure could damage a copy that counts as complete.
    """
    host.run([*launcher, *conversion_into(host, path, image_format, source, source_format, ("-t", cache, *options))])


def conversion_into(
    host: Hypervisor, path: str, image_format: str, source: str, source_format: str, options: Sequence[str]
) -> list[str]:
    """Return the command of `convert_into`, for callers that show its progress."""
    _require_created(host, path)
    return ["qemu-img", "convert", "-f", source_format, "-O", image_format, *options, source, path]


def back_up_into(host: Hypervisor, domain: Any, paths: Sequence[str], xml: str) -> None:
    """Start the job that copies disks of a running VM into volumes that this run has created (virDomainBackupBegin)."""
    for path in paths:
        _require_created(host, path)
    domain.backupBegin(xml, None, libvirt.VIR_DOMAIN_BACKUP_BEGIN_REUSE_EXTERNAL)


def wipe_created(host: Hypervisor, volume: Any) -> None:
    """Fill a volume that this run has created with zeros (virStorageVolWipe)."""
    _require_created(host, volume.path())
    volume.wipe(0)


def grow_volume(volume: Any, capacity: int, running: Any = None, target: str = "") -> None:
    """Increase the capacity of a volume: virStorageVolResize, or virDomainBlockResize for the disk `target` of a VM."""
    if capacity <= volume.info()[1]:
        return
    if running is not None:
        running.blockResize(target, capacity, libvirt.VIR_DOMAIN_BLOCK_RESIZE_BYTES)
    else:
        volume.resize(capacity, 0)


def _require_created(host: Hypervisor, path: str) -> None:
    if path not in host.created:
        raise AssertionError(f"{path} was not created by this run")


def upload(host: Hypervisor, volume: Any, source: BinaryIO, size: int) -> None:
    """Write to the start of a volume. For volumes of earlier runs, only the gate calls this."""
    with open_stream(host) as stream:
        volume.upload(stream, 0, size, 0)
        stream.sendAll(lambda _stream, count, opened: opened.read(count), source)

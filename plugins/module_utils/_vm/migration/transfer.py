# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy disks to the destination over the libvirt connection."""

from __future__ import annotations

from collections.abc import Sequence
from threading import Lock
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._storage.contents.pool_volumes import initial_allocation
from ..._storage.contents.state import refresh
from ..._storage.gate.new_volumes import copy_to_host, create_volume
from ..._storage.volume.changes import CreateVolume, require_volume, volume_xml
from .copies import DiskCopy

_MEDIA_LOCK = Lock()


def copy_medium(host: Hypervisor, peer: Hypervisor, copy: DiskCopy) -> None:
    """Copy a read-only image, unless this run has copied it for another VM."""
    with _MEDIA_LOCK:
        copied: set[str] = peer.cached("copied media", set)
        if copy.volume not in copied:
            create_disks(host, peer, [copy])
            copied.add(copy.volume)


def create_disks(host: Hypervisor, peer: Hypervisor, copies: Sequence[DiskCopy]) -> None:
    """Create the volumes on the destination, and copy those that QEMU does not copy."""
    for copy in copies:
        if copy.by_qemu:
            CreateVolume(copy.pool, copy.name, copy.capacity, copy.format, copy.backing).apply(peer)
            continue
        source = require_volume(host, copy.pool, copy.name)
        file_size = copy.capacity if copy.format == "raw" else _file_size(source)
        xml = volume_xml(copy.name, file_size, "raw", allocation=initial_allocation(peer, copy.pool))
        copy_to_host(host, source, peer, create_volume(peer, copy.pool, xml))
    for pool in dict.fromkeys(copy.pool for copy in copies):
        # libvirt reads the formats of the copies.
        refresh(peer.require_active_pool(pool))


def _file_size(volume: Any) -> int:
    """Return the size of the image file of a volume in bytes."""
    return int(volume.infoFlags(libvirt.VIR_STORAGE_VOL_GET_PHYSICAL)[2])

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The new volumes of snapshots: their names, and the overlays that take the changes of disks."""

from __future__ import annotations

import re
from dataclasses import dataclass
from itertools import count
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._domain.devices.disk import format_of, target_of
from ..._storage.contents.state import Backing, VolumeState
from ..._storage.volume.changes import CreateVolume
from ..._xml.xml import to_xml
from ..context.plan_context import PlanContext
from ..current import journal
from .layers import encryption_of
from .state import VmWithSnapshots

# A new image needs a few clusters. A pool with less free space counts as full.
_MIN_FREE_BYTES = 1024 * 1024


@dataclass(frozen=True)
class Overlay:
    """A new image for the changes of a disk after a snapshot. `base` ("pool/name") is the image that it is based on.

    `capacity` is in bytes. `secret` is the UUID or usage of the libvirt secret of an encrypted disk.
    """

    target: str
    pool: str
    name: str
    path: str
    base: str
    backing: Backing
    capacity: int
    secret: str = ""

    @property
    def volume(self) -> str:
        """Return the volume as "pool/name"."""
        return f"{self.pool}/{self.name}"

    def create(self, host: Hypervisor) -> None:
        """Create the empty image."""
        CreateVolume(self.pool, self.name, self.capacity, "qcow2", self.backing, secret=self.secret).apply(host)


class NewVolumes:
    """Plans the volumes for one snapshot or revert of a VM."""

    def __init__(self, host: Hypervisor, vm: VmWithSnapshots) -> None:
        self._host, self._vm, self._context = host, vm, PlanContext(host)
        # The volumes in these texts may not exist now, but would be mistaken for the new ones.
        texts = (to_xml(snapshot.xml) for snapshot in vm.snapshots)
        self._mentioned = " ".join([*texts, *journal.volumes_of(vm.state.record, journal.SNAPSHOT)])

    def overlay(self, disk: Any, volume: VolumeState) -> Overlay:
        """Return a new overlay for the XML of a disk, on the volume that has its content."""
        target, encryption = target_of(disk), encryption_of(disk)
        name = self.name(volume.pool, f"-{target}", ".qcow2")
        secret = "" if encryption is None else encryption.xpath("string(secret/@uuid | secret/@usage)")
        # libvirt subtracts the header of LUKS also if it belongs to the guest.
        is_plain = (format_of(disk) or "raw") == "raw" and encryption is None
        capacity = (volume.physical or volume.capacity) if is_plain else volume.capacity
        base, backing = f"{volume.pool}/{volume.name}", Backing(volume.path, format_of(disk) or "raw")
        return Overlay(target, volume.pool, name, self.path(volume.pool, name), base, backing, capacity, str(secret))

    def name(self, pool: str, infix: str, suffix: str) -> str:
        """Return a free name for a volume, such as "web01-vda.snap2.qcow2". Raise ValidationError if the pool is full.

        Names of snapshots are not part of it, and the name of the VM only as far as every tool can handle it.
        """
        vm = self._vm.state.name
        if self._context.pool_free(pool) < _MIN_FREE_BYTES:
            raise ValidationError(f"VM '{vm}': pool '{pool}' is full; free up space for the images of the snapshot.")
        stem = re.sub(r"[^A-Za-z0-9_.-]", "_", vm)[:100].lstrip(".")
        # Other VMs of this run can have the same stem.
        planned: set[str] = self._host.cached("names of new images", set)
        for name in (f"{stem}{infix}.snap{number}{suffix}" for number in count(1)):
            if not (name in planned or name in self._mentioned or self._context.volume_exists(pool, name)):
                break
        planned.add(name)
        return name

    def path(self, pool: str, name: str) -> str:
        """Return the path of a new volume."""
        return f"{self._context.pool_path(pool)}/{name}"

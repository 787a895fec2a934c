# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Full copies of volumes."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Room
from ..contents.pool_volumes import initial_allocation
from ..gate.new_volumes import convert_into, create_volume, grow_volume
from ..gate.trash_changes import make_room
from ..usage.formats import detected_format, is_here, misread, record_format
from .changes import reported_size, require_volume, volume_xml


@dataclass(frozen=True)
class CloneVolume(Change):
    """Copy a volume with its backing chain into a new volume, and extend the copy to `capacity`.

    The source is opened as `source_format`, regardless of its content.
    """

    pool: str
    name: str
    source_pool: str
    source_name: str
    capacity: int
    format: str = "qcow2"
    mode: str | None = None
    # UUID or usage of the secret that encrypts the copy with LUKS.
    secret: str = ""
    source_format: str = "qcow2"
    # Bytes to copy.
    size: int = field(default=0, compare=False)

    @property
    def room(self) -> Room:
        return Room(self.pool, self.size, self.capacity)

    @property
    def summary(self) -> str:
        source = f"{self.source_pool}/{self.source_name}"
        description = f"{reported_size(self.capacity)} {self.format}{', encrypted' if self.secret else ''}"
        return f"copy volume {source} to {self.name} in pool {self.pool} ({description})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        source = f"{self.source_pool}/{self.source_name}"
        facts = {"capacity": reported_size(self.capacity), "format": self.format, "source": source}
        if self.secret:
            facts["encryption"] = "luks"
        return f"volume {self.pool}/{self.name}", None, facts

    def apply(self, host: Hypervisor) -> None:
        """Copy the volume, and extend the copy. Return when the copy is complete.

        libvirt opens the source in the detected format (virStorageVolCreateXMLFrom). If that is wrong, qemu-img creates
        the copy.
        """
        source = require_volume(host, self.source_pool, self.source_name)
        make_room(host, self.pool, self.size)
        copy = (self._copy_with_libvirt if self._is_detected(source) else self._copy_with_qemu_img)(host, source)
        record_format(host, copy.path(), self.format)
        grow_volume(copy, self.capacity)

    def _is_detected(self, source: Any) -> bool:
        return detected_format(source) == self.source_format

    def _copy_with_libvirt(self, host: Hypervisor, source: Any) -> Any:
        copy = create_volume(host, self.pool, self._xml(host), source=source)
        # Another run may have refreshed the pool, which updates the detected format.
        if not self._is_detected(source):
            raise misread(f"{self.source_pool}/{self.source_name}", self.source_format)
        return copy

    def _copy_with_qemu_img(self, host: Hypervisor, source: Any) -> Any:
        path = str(source.path())
        if self.secret or not is_here(host, path):
            raise misread(f"{self.source_pool}/{self.source_name}", self.source_format)
        copy = create_volume(host, self.pool, self._xml(host))
        convert_into(host, str(copy.path()), self.format, path, self.source_format, ["-n"])
        return copy

    def _xml(self, host: Hypervisor) -> str:
        # Without an allocation, libvirt fills the raw copy of a raw volume with zeros.
        properties = (
            self.name,
            self.capacity,
            self.format,
            initial_allocation(host, self.pool),
            None,
            self.mode,
            self.secret,
        )
        return volume_xml(*properties)

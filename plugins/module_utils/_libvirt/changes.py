# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes that are common to libvirt objects such as pools and networks: define, start, stop, undefine, and autostart.

Other changes are in the package of the type.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .._core.hypervisor import Hypervisor
from .._core.plan import Change
from .objects import ObjectType, inactive_xml


@dataclass(frozen=True)
class MakePersistent(Change):
    """Make a transient object persistent, so that it still exists after a stop."""

    object_type: ObjectType
    name: str

    @property
    def summary(self) -> str:
        return f"make transient {self.object_type.noun} {self.name} persistent"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "persistent", False, True

    def apply(self, host: Hypervisor) -> None:
        """Define the object with its current XML (virNetworkDefineXML, virStoragePoolDefineXML)."""
        self.object_type.define(host, inactive_xml(self.object_type.require(host, self.name)))


@dataclass(frozen=True)
class Start(Change):
    """Start an object."""

    object_type: ObjectType
    name: str

    @property
    def summary(self) -> str:
        return f"start {self.object_type.noun} {self.name}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"{self.object_type.noun} {self.name} state", "inactive", "active"

    def apply(self, host: Hypervisor) -> None:
        """Start the object unless it is active (virNetworkCreate, virStoragePoolCreate)."""
        obj = self.object_type.require(host, self.name)
        if not obj.isActive():
            obj.create()


@dataclass(frozen=True)
class Stop(Change):
    """Stop an object. If `before_undefine` is set, the object has no state afterwards."""

    object_type: ObjectType
    name: str
    before_undefine: bool = False

    @property
    def summary(self) -> str:
        return f"stop {self.object_type.noun} {self.name}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"{self.object_type.noun} {self.name} state", "active", None if self.before_undefine else "inactive"

    def apply(self, host: Hypervisor) -> None:
        """Stop the object if it is active (virNetworkDestroy, virStoragePoolDestroy). No data is deleted."""
        obj = self.object_type.find(host, self.name)
        if obj is not None and obj.isActive():
            obj.destroy()


@dataclass(frozen=True)
class Undefine(Change):
    """Undefine an object."""

    object_type: ObjectType
    name: str

    @property
    def summary(self) -> str:
        return f"undefine {self.object_type.noun} {self.name}{self.object_type.remainder}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"{self.object_type.noun} {self.name}", "present", None

    def apply(self, host: Hypervisor) -> None:
        """Undefine the object if it exists (virNetworkUndefine, virStoragePoolUndefine)."""
        obj = self.object_type.find(host, self.name)
        if obj is not None:
            obj.undefine()


@dataclass(frozen=True)
class SetAutostart(Change):
    """Set whether an object is started when the host boots."""

    object_type: ObjectType
    name: str
    enabled: bool

    @property
    def summary(self) -> str:
        return f"set autostart {not self.enabled} -> {self.enabled}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "autostart", not self.enabled, self.enabled

    def apply(self, host: Hypervisor) -> None:
        """Set the flag (virNetworkSetAutostart, virStoragePoolSetAutostart)."""
        self.object_type.require(host, self.name).setAutostart(int(self.enabled))

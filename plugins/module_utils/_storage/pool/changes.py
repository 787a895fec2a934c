# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes to storage pools. They never delete a volume or a file."""

from __future__ import annotations

import errno
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import SYSTEM_ERROR, Hypervisor
from ..._core.libs import etree, libvirt
from ..._core.plan import Change, PlanEntry
from ..._libvirt.objects import inactive_xml
from ..._xml.fields import PropertyChange
from ..._xml.xml import parse_xml, to_xml
from ..gate.gate import unused
from .definition import PoolSource, PoolTarget
from .state import POOLS

_ALREADY_BUILT = 76  # VIR_ERR_STORAGE_POOL_BUILT


@dataclass(frozen=True)
class DefinePool(Change):
    """Define a pool (virStoragePoolDefineXML)."""

    name: str
    pool_type: str
    target: Mapping[str, Any]
    source: Mapping[str, Any]

    @property
    def summary(self) -> str:
        location = f" at {self.target['target']}" if "target" in self.target else ""
        return f"define pool {self.name} ({self.pool_type}{location})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        source = {"source": PoolSource.display_value(self.source)} if self.source else {}
        return f"pool {self.name}", None, {"type": self.pool_type, **PoolTarget.display_value(self.target), **source}

    def xml(self) -> str:
        """Return the pool XML."""
        tree = etree.Element("pool", type=self.pool_type)
        etree.SubElement(tree, "name").text = self.name
        PoolSource.edit(tree, self.source)
        PoolTarget.edit(tree, self.target)
        return to_xml(tree)

    def apply(self, host: Hypervisor) -> None:
        host.connection.storagePoolDefineXML(self.xml(), 0)


@dataclass(frozen=True)
class EditPool(Change):
    """Change properties in the definition of a pool. Other properties are preserved."""

    name: str
    edits: tuple[PropertyChange, ...]
    source: Mapping[str, Any]
    target: Mapping[str, Any]

    @property
    def summary(self) -> str:
        return ", ".join(edit.summary for edit in self.edits)

    @property
    def difference(self) -> tuple[str, Any, Any]:
        before, after = ({edit.field: getattr(edit, side) for edit in self.edits} for side in ("before", "after"))
        return f"pool {self.name}", before, after

    def lines(self) -> list[PlanEntry]:
        """Return one entry for each property."""
        return [PlanEntry(edit.summary, edit.field, edit.before, edit.after, self.when) for edit in self.edits]

    def xml(self, definition: str) -> str:
        """Return the updated pool XML."""
        tree = parse_xml(definition)
        PoolSource.edit(tree, self.source)
        PoolTarget.edit(tree, self.target)
        return to_xml(tree)

    def apply(self, host: Hypervisor) -> None:
        """Redefine the pool with the updated XML (virStoragePoolDefineXML).

        All properties are changed in one call, because libvirt rejects incomplete pairs, such as a username without a
        secret.
        """
        definition = inactive_xml(POOLS.require(host, self.name))
        host.connection.storagePoolDefineXML(self.xml(definition), 0)


@dataclass(frozen=True)
class BuildPool(Change):
    """Build a pool: create its directory if it does not exist, and set its owner and mode.

    With the flag NO_OVERWRITE, also format its devices if libvirt finds no known content on them.
    """

    name: str
    flags: int = 0
    description: str = "create directory if missing"

    @property
    def summary(self) -> str:
        return f"build pool {self.name} ({self.description})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"pool {self.name} built", None, True

    def apply(self, host: Hypervisor) -> None:
        """Build the pool. Existing content is preserved; starting the pool fails if it does not match."""
        pool = POOLS.require(host, self.name)
        if not self.flags:
            _build(pool, self.flags)
            return
        # libvirt does not detect the data of a VM on a device without a partition table or file system.
        devices = parse_xml(inactive_xml(pool)).iterfind("source/device")
        with unused(host, [device.get("path") for device in devices], assume_unused=True):
            _build(pool, self.flags)


def _build(pool: Any, flags: int) -> None:
    """Build a pool (virStoragePoolBuild) unless it is already built."""
    try:
        pool.build(flags)
    except libvirt.libvirtError as error:
        if error.get_error_code() == _ALREADY_BUILT:
            return
        # On shared storage, another host may create the directory between the check and the creation by libvirt. The
        # second attempt finds it, and sets owner and mode.
        if not _is_already_created(error):
            raise
        pool.build(flags)


def _is_already_created(error: Any) -> bool:
    """Return whether a directory could not be created because it exists. libvirt reports errno in int1."""
    return bool(error.get_error_code() == SYSTEM_ERROR and error.get_int1() == errno.EEXIST)

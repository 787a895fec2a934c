# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore and remove entries of the trash. An entry is removed last, so the next run completes an interrupted one."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, PlanEntry
from ..._core.units import KIB, format_size
from ..._storage.contents.state import refresh
from ..._storage.contents.trash import Part
from ..._storage.gate.gate import attaching, restore_volumes
from ..._storage.gate.trash_changes import forget_part, remove_parts
from ..._xml.xml import to_xml
from ..current.definition import Definition
from ..current.migrated import forget_migrated
from ..current.snapshots import redefine
from ..current.state_files import write_state_files
from .state import Entry


@dataclass(frozen=True)
class RestoreVolumes(Change):
    """Move volumes from the trash back to their pools."""

    volumes: Sequence[tuple[Part, str]]

    summary = "restore volumes"

    def lines(self) -> list[PlanEntry]:
        return [
            PlanEntry(f"restore volume {name} of pool {part.pool}", f"volume {part.pool}/{name}", None, "present")
            for part, name in self.volumes
        ]

    def apply(self, host: Hypervisor) -> None:
        restore_volumes(host, self.volumes)
        for pool in dict.fromkeys(part.pool for part, _name in self.volumes):
            refresh(host.require_active_pool(pool))


@dataclass(frozen=True)
class RestoreVm(Change):
    """Define a deleted VM with its snapshots. If an interrupted run has already `defined` it, only add the rest."""

    definition: Definition = field(repr=False)
    defined: bool = False

    difference = ("VM", None, "defined")

    @property
    def summary(self) -> str:
        snapshots = ", ".join(snapshot.name for snapshot in self.definition.snapshots)
        return f"{'complete' if self.defined else 'define'} VM{f' with snapshots {snapshots}' if snapshots else ''}"

    def apply(self, host: Hypervisor) -> None:
        definition, name = self.definition, self.definition.config.findtext("name")
        if not self.defined:
            write_state_files(host, definition.config, definition.files)
            with attaching(host, name):
                host.connection.defineXML(to_xml(definition.config))
        forget_migrated(host, name)
        domain = host.connection.lookupByName(name)
        existing = domain.snapshotListNames()
        for snapshot in definition.snapshots:
            if snapshot.name not in existing:
                redefine(domain, snapshot.xml, snapshot.is_current)
        if definition.autostart:
            domain.setAutostart(1)


@dataclass(frozen=True)
class ForgetEntries(Change):
    """Remove the records of restored entries. Parts that still have files are kept."""

    entries: Sequence[Entry]

    summary = "remove the record from the trash"
    difference = ("trash", "listed", None)

    def apply(self, _host: Hypervisor) -> None:
        for part in (part for entry in self.entries for part in entry.parts):
            forget_part(part)


@dataclass(frozen=True)
class RemoveParts(Change):
    """Delete an entry, or its part in one pool, with its files."""

    entry: Entry
    parts: Sequence[Part]

    @property
    def summary(self) -> str:
        size = sum(size for part, _name, size in self.entry.volumes if part in self.parts)
        details = ", ".join([format_size(size // KIB * KIB), *self.entry.origin()])
        return f"delete {self.entry.kind} {self.entry.name} from the trash ({details})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "trash", "listed", None

    def apply(self, host: Hypervisor) -> None:
        remove_parts(host, self.parts)

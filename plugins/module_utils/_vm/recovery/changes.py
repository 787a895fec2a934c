# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Define a VM from its record, and remove definitions and records that are no longer valid."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import ConflictError, KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, PlanEntry
from ..._failover.records import content_of
from ..._libvirt.record_store import Store, domain_with
from ..._libvirt.vm_record import Record, has_local_files
from ..._storage.gate.gate import attaching, undefine_domain, unused
from ..current.migrated import forget_migrated

WRITER = "written_by"


@contextmanager
def _storage_errors() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise KvmError(f"its record is not accessible ({error}); check the shared storage, and run again.") from error


def read_for(record: Record, store: Store | None, former: str) -> dict[str, Any]:
    """Return a record. If another program has migrated its VM to `former`, it names that host, and its `WRITER`."""
    content = record.read()
    if store and content["host"] != former and store.moved_to(record.uuid) == former:
        return {**store.on_host(content, former), WRITER: content["host"]}
    return content


def _undefine(host: Hypervisor, domain: Any) -> None:
    """Remove a definition. Files that the current definition may use are kept."""
    if domain.isActive():
        raise ConflictError("it was just started on this host; run the play again.")
    keep = not has_local_files(domain)
    undefine_domain(host, domain, keep_tpm=keep, keep_nvram=keep)


@dataclass(frozen=True)
class TakeOver(Change):
    """Define a VM of the host `former` from its record, start it, and then let the record name this host.

    `planned` is the record as it was read, and `definition` the same for this host. A VM with high availability has
    no `store`. With `is_defined`, an interrupted run or another program has defined the VM here.
    """

    record: Record = field(compare=False)
    store: Store | None
    planned: dict[str, Any] = field(repr=False)
    definition: dict[str, Any] = field(repr=False)
    is_defined: bool
    starts: bool

    @property
    def summary(self) -> str:
        return "; ".join(entry.summary for entry in self.lines())

    def lines(self) -> list[PlanEntry]:
        former, count = self.planned["host"], len(self.planned["snapshots"])
        snapshots = f", with {count} snapshot{'s' * (count > 1)}" if count else ""
        action = f"complete the move from {former}" if self.is_defined else f"define from the record of {former}"
        start = [PlanEntry("start", "state", "stopped", "running")] if self.starts else []
        return [PlanEntry(action + snapshots, "host", former, self.record.node), *start]

    def apply(self, host: Hypervisor) -> None:
        record, former = self.record, self.planned["host"]
        # The writer of a record may be updating it, with the lock for all records.
        key = "" if WRITER in self.planned else record.uuid
        with _storage_errors(), self.store.locked(key) if self.store else record.locked():
            os.listdir(record.file.parent)  # drops an older record from the cache of the file system
            if {**read_for(record, self.store, former), WRITER: None} != {**self.planned, WRITER: None}:
                raise ConflictError("its record was changed by another run; run the play again.")
            # From here on, the former host does not start the VM.
            record.mark(former)
            domain = host.connection.lookupByUUIDString(record.uuid) if self.is_defined else self._define(host)
            if self.store is None:
                record.write({**self.planned, "host": record.node, "migrating": False}, former)
                return
            self.store.unmark(record.uuid)
            try:
                if not self.is_defined:
                    domain.setAutostart(int(self.definition["autostart"]))
                if self.starts:
                    domain.create()
            finally:
                self.store.save(record.uuid, content_of(domain, record.node, self.store.installation))

    def _define(self, host: Hypervisor) -> Any:
        name, obsolete = self.planned["name"], domain_with(host, self.record.uuid)
        if obsolete is not None:
            _undefine(host, obsolete)
        forget_migrated(host, name)
        files = list(filter(os.path.lexists, self.definition["files"]))
        with unused(host, files, name, assume_unused=True) if files else attaching(host, name):
            return self.record.define(host.connection, self.definition)


@dataclass(frozen=True)
class RemoveObsolete(Change):
    """Undefine a VM that another host has taken over. Its disks are not touched."""

    store: Store
    uuid: str

    summary = "remove the old definition, because the VM was recovered on another host"
    difference = ("VM", "defined", None)

    def apply(self, host: Hypervisor) -> None:
        with _storage_errors(), self.store.locked(self.uuid):
            domain = domain_with(host, self.uuid)
            if domain is not None and self.store.is_obsolete(self.uuid):
                _undefine(host, domain)
                self.store.unmark(self.uuid)


@dataclass(frozen=True)
class Discard(Change):
    """Delete the record of a VM of a lost host. Its disks are kept, but no longer protected."""

    store: Store
    uuid: str
    former: str

    summary = "delete the record, and keep the disks"
    difference = ("record", "present", None)

    def apply(self, host: Hypervisor) -> None:
        with _storage_errors(), self.store.locked(self.uuid):
            self.store.record(self.uuid).mark(self.former)
            self.store.forget(self.uuid)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes to the definition of a VM. Others are in live.py, power.py, and for volumes in _storage."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import NOW, Change, PlanEntry
from ..._domain.desired_domain import DesiredDomain
from ..._domain.live_methods import CONFIG, LIVE
from ..._domain.metadata import NAMESPACE, edit_metadata, metadata_xml, read_metadata
from ..._storage.contents.state import find_volume
from ..._storage.contents.trash import Deletion
from ..._storage.gate.gate import attaching, delete_volumes, undefine_domain
from ..._storage.usage.formats import record_formats
from ..._storage.usage.kept_disks import record_kept_disks
from ..._storage.usage.named_images import Location
from ..._storage.volume.changes import DeleteVolume, WriteVolume
from ..._xml.fields import PropertyChange, format_value
from ..._xml.xml import parse_xml, to_xml
from ..current import journal
from ..current.migrated import forget_migrated
from ..current.snapshots import read_snapshots
from ..current.state import config_of, require_domain
from ..seed.cloud_init import seed_image

_SECURE = 1  # VIR_DOMAIN_XML_SECURE
_METADATA_ELEMENT = 2  # VIR_DOMAIN_METADATA_ELEMENT


def write_metadata(domain: Any, fields: Mapping[str, Any], *impacts: int) -> None:
    """Update metadata fields in the live XML or in the configuration of a domain (virDomainSetMetadata).

    `impacts` are LIVE, CONFIG, or both.
    """
    flags: dict[str | None, int] = {}
    for impact in impacts:
        domain_xml = config_of(domain) if impact == CONFIG else parse_xml(domain.XMLDesc(_SECURE))
        edit_metadata(domain_xml, fields)
        text = metadata_xml(domain_xml)
        flags[text] = flags.get(text, 0) | impact
    for text, flag in flags.items():
        domain.setMetadata(_METADATA_ELEMENT, text, "kvmops", NAMESPACE, flag)


@dataclass(frozen=True)
class DefineVm(Change):
    """Define a domain: a new VM, a VM whose volumes are complete, or a transient VM before its deletion."""

    vm: str
    xml: str = field(repr=False)
    what: str
    description: str

    @property
    def summary(self) -> str:
        return f"{self.what} ({self.description})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return (self.what, None, self.description)

    def apply(self, host: Hypervisor) -> None:
        with attaching(host, self.vm):
            host.connection.defineXML(self.xml)


@dataclass(frozen=True)
class SetMetadata(Change):
    """Set a metadata field of a VM, in the configuration and in the running VM.

    `note` is the summary for internal fields, which later runs use to recover from an interruption.
    """

    vm: str
    name: str
    before: Any
    value: Any
    note: str = ""
    live: bool = True

    @property
    def summary(self) -> str:
        return self.note or f"set {self.name} {format_value(self.before)} -> {format_value(self.value)}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        # Internal fields are not properties of the VM: the diff shows only the summary.
        return (self.note, None, None) if self.note else (self.name, self.before, self.value)

    def apply(self, host: Hypervisor) -> None:
        # The configuration is written last. The next run compares it, and so completes an interrupted run.
        domain = require_domain(host, self.vm)
        live, config = [LIVE] if self.live and domain.isActive() else [], [CONFIG] if domain.isPersistent() else []
        write_metadata(domain, {self.name: self.value}, *live, *config)


def set_journal(host: Hypervisor, vm: str, entries: Sequence[journal.Entry] | None) -> None:
    """Replace the journal of a VM."""
    SetMetadata(vm, "journal", None, entries).apply(host)


@dataclass(frozen=True)
class Configure(Change):
    """Write the configuration of a VM with all changes in one definition.

    `entries` are shown in the plan. `expected` are the labels of the changes that were planned.
    """

    vm: str
    desired: DesiredDomain = field(repr=False)
    entries: tuple[PlanEntry, ...]
    expected: tuple[str, ...]

    @property
    def summary(self) -> str:
        return "; ".join(line.summary for line in self.entries) or "write the configuration"

    def lines(self) -> Sequence[PlanEntry]:
        return self.entries

    def apply(self, host: Hypervisor) -> None:
        """Update the current configuration and define it; raise KvmError if it changed since planning."""
        tree = config_of(require_domain(host, self.vm))
        record_formats(host, tree)
        if tuple(edit.what for edit in self.desired.edit(tree)) != self.expected:
            raise KvmError(
                f"VM '{self.vm}' was changed by another process during this run, and was not updated; run the play "
                "again."
            )
        with attaching(host, self.vm):
            host.connection.defineXML(to_xml(tree))


def plan_entry(edit: PropertyChange, when: str = NOW) -> PlanEntry:
    """Return the plan entry for a changed property."""
    return PlanEntry(edit.summary, edit.what, edit.before, edit.after, when)


@dataclass(frozen=True)
class SetAutostart(Change):
    """Enable or disable autostart."""

    vm: str
    value: bool

    @property
    def summary(self) -> str:
        return f"set autostart {'on' if self.value else 'off'}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return ("autostart", not self.value, self.value)

    def apply(self, host: Hypervisor) -> None:
        require_domain(host, self.vm).setAutostart(int(self.value))


@dataclass(frozen=True)
class Undefine(Change):
    """Undefine a VM, with its firmware variables, TPM state, saved memory, and snapshot metadata."""

    vm: str
    # Also keeps the TPM state, which may contain the key of an encrypted disk.
    keep_disks: bool = False
    # The entry in the trash that gets the definition, and the autostart flag before the deletion.
    deletion: Deletion | None = field(default=None, compare=False)
    autostart: bool = field(default=False, compare=False)

    summary = "undefine VM"
    difference = ("VM", "defined", None)

    def apply(self, host: Hypervisor) -> None:
        """Undefine the VM; raise KvmError if it still exists because another process started it."""
        domain = host.domain(self.vm)
        forget_migrated(host, self.vm)
        if domain is None:
            return
        if domain.isPersistent():
            # Without the VM, the formats of the kept disks would be unknown.
            snapshots = read_snapshots(domain) if domain.snapshotNum() else []
            trees = [config_of(domain), *(snapshot.domain for snapshot in snapshots)]
            for tree in trees:
                record_formats(host, tree)
            if self.deletion:
                from ..current.definition import trash_definition

                trash_definition(host, self.deletion, trees[0], snapshots, self.autostart)
            undefine_domain(host, domain, self.keep_disks)
            if self.keep_disks:
                listed = journal.volumes_of(read_metadata(trees[0]), journal.SNAPSHOT)
                overlays = [path for snapshot in snapshots for path in snapshot.overlays.values()]
                record_kept_disks(host, trees, [*map(Location.at, listed), *map(Location, overlays)])
        if host.domain(self.vm) is not None:
            raise KvmError(f"VM '{self.vm}' was started by another process during its deletion; run the play again.")


@dataclass(frozen=True)
class WriteSeed(Change):
    """Write the cloud-init seed of a VM. Its content may be secret, and is not shown in plans, diffs, or errors."""

    vm: str
    pool: str
    volume: str
    files: Mapping[str, str] = field(repr=False)

    @property
    def summary(self) -> str:
        return f"write cloud-init seed to volume {self.volume} in pool {self.pool}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return (f"volume {self.pool}/{self.volume}", None, "cloud-init seed")

    def apply(self, host: Hypervisor) -> None:
        image = seed_image(host, self.files)
        WriteVolume(self.pool, self.volume, image, "cloud-init seed", vm=self.vm).apply(host)


@dataclass(frozen=True)
class DeleteDetached(DeleteVolume):
    """Delete a volume that `Configure` has detached from a VM, and has listed in its journal."""

    def apply(self, host: Hypervisor) -> None:
        super().apply(host)
        record = read_metadata(config_of(require_domain(host, self.vm)))
        volumes = [ref for ref in journal.volumes_of(record, journal.UPDATE) if ref != f"{self.pool}/{self.name}"]
        set_journal(host, self.vm, journal.with_volumes(record, journal.UPDATE, volumes))


@dataclass(frozen=True)
class DeleteIncompleteVm(Change):
    """Delete a VM whose creation was interrupted: first its volumes, which no guest has used, then its definition.

    Raise KvmError, without deleting anything, if another run has continued the creation.
    """

    vm: str
    volumes: tuple[str, ...]

    @property
    def summary(self) -> str:
        return "clean up after an interrupted run: delete " + ", ".join(self.volumes or ("the definition",))

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return ("incomplete VM", list(self.volumes), None)

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        listed = journal.volumes_of(read_metadata(config_of(domain)), journal.CREATE)
        if not listed or not {*self.volumes} <= {*listed}:
            raise KvmError(f"VM '{self.vm}' was changed by another process during this run; run the play again.")
        # The creation of the VM was never completed, so the volumes are unused.
        delete_volumes(host, self.volumes, self.vm, assume_unused=True)
        undefine_domain(host, domain)


def unlist_foreign_volumes(host: Hypervisor, vm: str) -> None:
    """Remove volumes that another process created from the journal of a VM.

    The next run would delete all listed volumes. An incomplete new VM is deleted with the volumes that this run
    created.
    """
    domain = host.domain(vm)
    record = read_metadata(config_of(domain)) if domain else {}
    creating, updating = (journal.volumes_of(record, operation) for operation in (journal.CREATE, journal.UPDATE))
    if creating:
        DeleteIncompleteVm(vm, _created_volumes(host, creating)).apply(host)
    elif updating:
        volumes = _created_volumes(host, updating)
        set_journal(host, vm, journal.with_volumes(record, journal.UPDATE, volumes))


def _created_volumes(host: Hypervisor, volume_refs: Sequence[str]) -> tuple[str, ...]:
    """Return those of the volumes ("pool/name") that this run has created."""
    volumes = ((volume_ref, find_volume(host, *volume_ref.split("/", 1))) for volume_ref in volume_refs)
    return tuple(volume_ref for volume_ref, volume in volumes if volume is not None and volume.path() in host.created)

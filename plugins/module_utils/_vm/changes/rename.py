# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a rename. The VM can start after each of them.

libvirt only changes the name in the configuration. Snapshots keep the former name, and libvirt refuses to change it, so
they are defined again. Meanwhile, they are in the metadata of the VM.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change, PlanEntry
from ..._domain.live_methods import CONFIG, LIVE
from ..._domain.metadata import edit_metadata, read_metadata
from ..._failover.member import run_agent
from ..._failover.records import cluster_uuids
from ..._libvirt.backup_runs import interrupt_backup
from ..._storage.contents.state import find_volume
from ..._storage.gate.gate import attaching
from ..._storage.usage.kept_disks import former_vm, record_kept_images
from ..._xml.xml import parse_xml, to_xml
from ..current.journal import RENAME
from ..current.migrated import forget_migrated
from ..current.saved_memory import edit_saved_xml
from ..current.snapshots import read_snapshots, redefine
from ..current.state import config_of, require_domain
from ..current.state_files import copy_variables, delete_variables, set_variables_file, variables_file, variables_for
from .config import write_metadata


@dataclass(frozen=True)
class BeginRename(Change):
    """Write the journal of a rename. `names` are the former names afterwards."""

    vm: str
    entry: Mapping[str, Any]
    names: tuple[str, ...]

    summary = "record the rename"

    def lines(self) -> Sequence[PlanEntry]:
        return ()

    def apply(self, host: Hypervisor) -> None:
        write_metadata(require_domain(host, self.vm), {RENAME: self.entry, "former_names": list(self.names)}, CONFIG)


@dataclass(frozen=True)
class RenameVm(Change):
    """Rename a stopped VM (virDomainRename), and before that the file with its firmware variables."""

    vm: str
    new_name: str

    @property
    def summary(self) -> str:
        return f"rename {self.vm} -> {self.new_name}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "name", self.vm, self.new_name

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        interrupt_backup(host, domain)
        config = config_of(domain)
        file = read_metadata(config)[RENAME].get("variables")
        if file == variables_file(config) and not domain.isActive():
            set_variables_file(config, variables_for(self.new_name, file))
            definition = to_xml(config)
            config.find("name").text = self.new_name
            copy_variables(host, file, config)
            host.connection.defineXML(definition)
        # Other runs would miss a user of images if its name changed while they read the VMs.
        with attaching(host, self.vm):
            domain.rename(self.new_name, 0)


@dataclass(frozen=True)
class CompleteRename(Change):
    """Give the snapshots of a renamed VM its name, and delete its former file with firmware variables."""

    vm: str
    is_resumed: bool = False

    summary = "complete the rename"

    def lines(self) -> Sequence[PlanEntry]:
        return [PlanEntry("complete an interrupted rename", "rename", "interrupted", None)] if self.is_resumed else []

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        record = read_metadata(config_of(domain))
        entry = record[RENAME]
        # With the former name, its record would count as another user of its images.
        if domain.UUIDString() in cluster_uuids(host):
            run_agent(host, "save", domain.UUIDString())
        for path in filter(None, (snapshot.memory_file for snapshot in read_snapshots(domain))):
            edit_saved_xml(host, self.vm, path, partial(_rename_in, config_of(domain)))
        with attaching(host, self.vm):
            _rename_snapshots(domain)
        if entry.get("variables"):
            delete_variables(host, self.vm, entry["variables"])
        _keep_previous_disk(host, self.vm, record)
        forget_migrated(host, self.vm)
        _write(domain, {"snapshots": None, RENAME: {"power": entry["power"]} if entry.get("power") else None})


def _rename_snapshots(domain: Any) -> None:
    config, snapshots = config_of(domain), read_snapshots(domain)
    record = read_metadata(config)
    if snapshots and not record.get("snapshots"):
        current = next((snapshot.name for snapshot in snapshots if snapshot.is_current), None)
        definitions = [{"name": snapshot.name, "xml": _renamed(snapshot.xml, config)} for snapshot in snapshots]
        record.update(snapshots=definitions, rename={**record[RENAME], "snapshot": current})
        write_metadata(domain, {name: record[name] for name in ("snapshots", RENAME)}, CONFIG)
    for snapshot in reversed(snapshots):
        domain.snapshotLookupByName(snapshot.name).delete(libvirt.VIR_DOMAIN_SNAPSHOT_DELETE_METADATA_ONLY)
    for stored in record.get("snapshots") or ():
        redefine(domain, parse_xml(stored["xml"]), stored["name"] == record[RENAME].get("snapshot"))


def _renamed(snapshot: Any, config: Any) -> str:
    """Return the XML of a snapshot for the renamed VM with this configuration."""
    for tree in snapshot.xpath("domain | inactiveDomain"):
        _rename_in(config, tree)
    return to_xml(snapshot)


def _rename_in(config: Any, earlier: Any) -> None:
    """Give an earlier domain XML of a renamed VM the names in its configuration."""
    record, name = read_metadata(config), config.findtext("name")
    file = record[RENAME].get("variables")
    if file == variables_file(earlier):
        set_variables_file(earlier, variables_for(name, file))
    earlier.find("name").text = name
    edit_metadata(earlier, {"former_names": record["former_names"], RENAME: None})


def _keep_previous_disk(host: Hypervisor, vm: str, record: Mapping[str, Any]) -> None:
    """Let the root disk from before a rebuild name its VM, so that it is not deleted with a VM of the former name."""
    pool, _slash, name = record.get("previous", {}).get("volume", "").partition("/")
    found = host.pool(pool) if pool else None
    volume = find_volume(host, pool, name) if found is not None and found.isActive() else None
    if volume is not None and former_vm(volume.path()):
        host.invalidate("image use")
        record_kept_images(host, vm, [volume.path()])


@dataclass(frozen=True)
class EndRename(Change):
    """Remove the journal of a rename, after the VM has got its power state back."""

    vm: str
    is_resumed: bool = False

    summary = "clear the record of the rename"

    def lines(self) -> Sequence[PlanEntry]:
        return [PlanEntry(self.summary, self.summary, None, None)] if self.is_resumed else []

    def apply(self, host: Hypervisor) -> None:
        _write(require_domain(host, self.vm), {RENAME: None})


def _write(domain: Any, fields: Mapping[str, Any]) -> None:
    write_metadata(domain, fields, *([LIVE] if domain.isActive() else []), CONFIG)

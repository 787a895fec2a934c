# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record of a migration in progress, in the metadata of the VM. It moves with the VM.

libvirt does not migrate VMs with snapshots, although they are part of the images on shared storage. So the record
contains their definitions during the migration.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._domain.metadata import read_metadata
from ..._xml.xml import parse_xml
from ..changes.config import SetMetadata, set_journal
from ..current import journal
from ..current.journal import Entry
from ..current.migrated import forget_migrated
from ..current.snapshots import redefine
from ..current.state import config_of, require_domain

_SECURE = 1  # VIR_DOMAIN_SNAPSHOT_XML_SECURE
_TOPOLOGICAL = 1024  # VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL
_METADATA_ONLY = 2  # VIR_DOMAIN_SNAPSHOT_DELETE_METADATA_ONLY


def write_record(host: Hypervisor, vm: str, record: Mapping[str, Any], entries: Sequence[Entry]) -> None:
    """Write the record of a migration with its volumes, and take over the snapshots of the VM.

    The field `migration` is written first and removed last: as long as it exists, the next run completes or undoes what
    an interrupted run has begun. Meanwhile, the VM does not start with this host, because it may run on the other one.
    """
    domain = require_domain(host, vm)
    snapshots = domain.listAllSnapshots(_TOPOLOGICAL)
    current = {"snapshot": domain.snapshotCurrent().getName()} if snapshots and domain.hasCurrentSnapshot() else {}
    SetMetadata(vm, "migration", None, {**record, **current}).apply(host)
    if domain.autostart():
        domain.setAutostart(0)
    # Images of snapshots on shared storage. Volumes are only copied from other pools.
    local = tuple(f"{entry['volume'].partition('/')[0]}/" for entry in entries)
    images = journal.entries_of(read_metadata(config_of(domain)), journal.SNAPSHOT)
    set_journal(host, vm, [*(image for image in images if not image["volume"].startswith(local)), *entries] or None)
    definitions = [{"name": snapshot.getName(), "xml": snapshot.getXMLDesc(_SECURE)} for snapshot in snapshots]
    SetMetadata(vm, "snapshots", None, definitions or None).apply(host)
    for snapshot in snapshots:
        snapshot.delete(_METADATA_ONLY)


def release_volume(host: Hypervisor, vm: str, volume_ref: str) -> None:
    """Remove a volume from the journal, so that no run deletes its copy. Other VMs may use it from now on."""
    entries = read_metadata(config_of(require_domain(host, vm))).get("journal") or ()
    set_journal(host, vm, [entry for entry in entries if entry["volume"] != volume_ref] or None)


def clear_record(host: Hypervisor, vm: str) -> None:
    """Give a VM its snapshots and its autostart back, and clear the record, on the host where the VM is."""
    domain = require_domain(host, vm)
    record = read_metadata(config_of(domain))
    migration = record.get("migration") or {}
    for snapshot in record.get("snapshots") or ():
        # Also those that still exist, because libvirt changes them when it deletes others.
        redefine(domain, parse_xml(snapshot["xml"]), snapshot["name"] == migration.get("snapshot"))
    if migration.get("autostart"):
        domain.setAutostart(1)
    forget_migrated(host, vm)
    set_journal(host, vm, journal.entries_of(record, journal.SNAPSHOT) or None)
    for name in ("snapshots", "migration"):
        SetMetadata(vm, name, None, None).apply(host)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshots of a VM, and the images that they need."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime, timezone
from functools import cached_property
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.units import KIB, format_size
from ..._domain.devices.disk import source_of, target_of
from ..._domain.metadata import read_metadata
from ..._xml.xml import parse_xml, to_xml
from . import journal

_REDEFINE, _CURRENT = 1, 2  # virDomainSnapshotCreateFlags
_SECURE = 1  # VIR_DOMAIN_SNAPSHOT_XML_SECURE
_TOPOLOGICAL = 1024  # VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL
# Suffixes of the volume with the memory, and of the one with the firmware variables and the TPM state.
MEMORY_SUFFIX, STATE_SUFFIX = ".memory", ".state"


@dataclass(frozen=True)
class Snapshot:
    """A snapshot, as described by its XML. Source: https://libvirt.org/formatsnapshot.html."""

    name: str
    xml: Any
    is_current: bool = False

    @property
    def parent(self) -> str:
        """Return the name of the snapshot that this one is based on, or ""."""
        return self.xml.findtext("parent/name") or ""

    @property
    def created(self) -> datetime:
        """Return the time of creation in UTC."""
        return datetime.fromtimestamp(int(self.xml.findtext("creationTime") or 0), timezone.utc)

    @property
    def is_external(self) -> bool:
        """Return whether the changes since the snapshot are in separate images."""
        return bool(self.overlays) or self.memory_file != ""

    @property
    def has_memory(self) -> bool:
        """Return whether the snapshot includes the memory of the VM."""
        memory = self.xml.find("memory")
        return memory is not None and memory.get("snapshot") in ("internal", "external")

    @property
    def memory_file(self) -> str:
        """Return the path of the file with the memory, or "" if it has none."""
        memory = self.xml.find("memory")
        return "" if memory is None else memory.get("file") or ""

    @property
    def overlays(self) -> Mapping[str, str]:
        """Return the images that were created for the snapshot, by disk target."""
        disks = self.xml.iterfind("disks/disk[@snapshot='external']")
        return {disk.get("name"): source_of(disk) for disk in disks}

    @property
    def domain(self) -> Any:
        """Return the domain XML at the time of the snapshot, for the next boot of the VM."""
        inactive = self.xml.find("inactiveDomain")
        return self.xml.find("domain") if inactive is None else inactive

    @cached_property
    def disks(self) -> dict[str, Any]:
        """Return the XML of the disks that are part of the snapshot, by target."""
        excluded = {disk.get("name") for disk in self.xml.iterfind("disks/disk[@snapshot='no']")}
        nodes = (node for node in self.xml.iterfind("domain/devices/disk") if target_of(node) not in excluded)
        return {target_of(node): node for node in nodes if source_of(node) and node.find("readonly") is None}

    @property
    def volumes(self) -> list[str]:
        """Return the volumes ("pool/name") that were created for the snapshot. The copy of the journal lists them."""
        domain = self.xml.find("domain")
        return [] if domain is None else journal.volumes_of(read_metadata(domain), journal.SNAPSHOT)

    @property
    def overwritten(self) -> str:
        """Return the image that was found to be overwritten by another tool, or ""."""
        domain = self.xml.find("domain")
        return "" if domain is None else str(read_metadata(domain).get("overwritten", ""))

    @property
    def state_volume(self) -> str:
        """Return the volume ("pool/name") with the firmware variables and the TPM state, or ""."""
        return next((volume for volume in self.volumes if volume.endswith(STATE_SUFFIX)), "")


def read_snapshots(domain: Any) -> list[Snapshot]:
    """Return the snapshots of a VM. Each one follows its parent."""
    found = domain.listAllSnapshots(_TOPOLOGICAL)
    current = domain.snapshotCurrent().getName() if found and domain.hasCurrentSnapshot() else ""
    return [
        Snapshot(snapshot.getName(), parse_xml(snapshot.getXMLDesc(_SECURE)), snapshot.getName() == current)
        for snapshot in found
    ]


def redefine(domain: Any, xml: Any, is_current: bool) -> None:
    """Replace the definition of a snapshot (virDomainSnapshotCreateXML)."""
    flags = _REDEFINE | (_CURRENT if is_current else 0)
    flags |= libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY if xml.findtext("state") == "disk-snapshot" else 0
    domain.snapshotCreateXML(to_xml(xml), flags)


def snapshot_facts(host: Hypervisor, domain: Any) -> Iterator[dict[str, Any]]:
    """Yield the facts of the snapshots of a VM for the result of a module."""
    for snapshot in read_snapshots(domain):
        yield {
            "name": snapshot.name,
            "description": snapshot.xml.findtext("description") or "",
            "parent": snapshot.parent or None,
            "created": snapshot.created.strftime("%Y-%m-%dT%H:%M:%SZ"),
            "current": snapshot.is_current,
            "external": snapshot.is_external,
            "memory": snapshot.has_memory,
            "size": _size(host, snapshot),
        }


def _size(host: Hypervisor, snapshot: Snapshot) -> str | None:
    """Return the space that the changes since a snapshot and its memory use. It is unknown within images."""
    if not snapshot.is_external:
        return None
    volumes = map(host.volume_at, filter(None, (*snapshot.overlays.values(), snapshot.memory_file)))
    return format_size(sum(volume.info()[2] for volume in volumes if volume is not None) // KIB * KIB)

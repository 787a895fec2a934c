# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fill the volumes of a clone. Its incomplete VM lists them, so the next run deletes them after an interruption."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import etree, libvirt
from ..._core.plan import Change, Plan, PlanEntry, Room
from ..._core.units import format_size
from ..._core.wait import wait_for
from ..._domain.devices.disk import source_at, source_of
from ..._libvirt.backup_runs import interrupt_backup
from ..._libvirt.domain_status import status_of
from ..._storage.contents.state import Backing
from ..._storage.gate.new_volumes import ENDS_WITH_RUN, back_up_into, convert_into
from ..._storage.gate.trash_changes import make_room
from ..._storage.usage.backing_chains import complete_chains
from ..._storage.usage.image_names import mount_of, read_mounts
from ..._storage.volume.changes import CreateVolume, ResizeVolume, require_volume
from ..._xml.xml import parse_xml, to_xml
from ..changes.backup_job import AbortBackup, backup_targets, wait_until_closed
from ..changes.config import DefineVm, unlist_foreign_volumes
from ..current.snapshots import Snapshot
from ..current.state import config_of, read_domain, require_domain
from ..current.state_files import copy_variables
from ..snapshot.layers import add_overlay, copy_image, overlay_source
from .images import SourceImage, disks_with_data, read_closed, read_image
from .source import frozen_if_possible, on_source, snapshot_plan

_COPY_SECONDS = 7 * 24 * 3600
# These share blocks, or copy on the server. On others, such as ext4, the copy of the kernel is the slower one.
_OFFLOADING = ("xfs", "btrfs", "zfs", "ocfs2", "nfs4", "ceph", "cifs")
_DIRECT_BLOCK = 4096


@dataclass(frozen=True)
class DiskCopy(Change):
    """The volume for a disk of the source. `CopyDisks` and `LinkDisks` create it, with the size that the disk has then.

    `target` is that of the disk in the configuration, and `live_target` that in a snapshot. `size` is the requested
    capacity, or 0. `need` is the expected allocation.
    """

    target: str
    live_target: str
    pool: str
    name: str
    format: str
    secret: str
    linked: bool
    size: int
    capacity: int
    need: int

    @property
    def summary(self) -> str:
        size = format_size(max(self.size, self.capacity))
        description = f"{size} {self.format}{', encrypted' if self.secret else ''}"
        verb = "link" if self.linked else "copy"
        return f"{verb} disk {self.target} to volume {self.name} in pool {self.pool} ({description})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        facts = {"capacity": format_size(max(self.size, self.capacity)), "format": self.format}
        return f"volume {self.pool}/{self.name}", None, facts

    @property
    def room(self) -> Room:
        return Room(self.pool, self.need, max(self.size, self.capacity))

    def apply(self, host: Hypervisor) -> None:
        make_room(host, self.pool, self.need)

    def create(self, host: Hypervisor, capacity: int, backing: Backing | None = None) -> str:
        """Create the volume, and return its path."""
        CreateVolume(self.pool, self.name, capacity, self.format, backing, secret=self.secret).apply(host)
        return str(require_volume(host, self.pool, self.name).path())


@dataclass(frozen=True)
class _Step(Change):
    """A step for the disks of the clone `vm`. The plan shows the disks instead."""

    vm: str
    source: str
    disks: tuple[DiskCopy, ...]

    @property
    def summary(self) -> str:
        return f"clone the disks of {self.source}"

    def lines(self) -> Sequence[PlanEntry]:
        return ()

    def changed_meanwhile(self) -> KvmError:
        return KvmError(f"VM '{self.source}' was changed during this run; run the play again.")


class CopyDisks(_Step):
    """Copy disks. If that fails, the incomplete clone is deleted at once, because it may have filled the pool."""

    def check(self, host: Hypervisor) -> None:
        """Raise ValidationError if the source cannot be used on this host."""
        on_source(host, self.source, self._plan, dry_run=True)

    def _plan(self) -> Plan:
        return Plan(self.source, [_Copy(self.vm, self.source, self.disks)])

    def apply(self, host: Hypervisor) -> None:
        try:
            on_source(host, self.source, self._plan)
        except KvmError:
            unlist_foreign_volumes(host, self.vm)
            raise


class _Copy(_Step):
    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.source)
        state = read_domain(status_of(domain))
        nodes = disks_with_data(state.config)
        if not nodes.keys() >= {disk.target for disk in self.disks}:
            raise self.changed_meanwhile()
        images = {disk: read_image(host, state, nodes[disk.target]) for disk in self.disks}
        if any(disk.secret and not image.open_as for disk, image in images.items()):
            raise self.changed_meanwhile()
        paths = {disk: disk.create(host, image.capacity) for disk, image in images.items()}
        opened = [(disk, images[disk], paths[disk], nodes[disk.target]) for disk in self.disks if images[disk].open_as]
        if opened:
            interrupt_backup(host, domain)
            _back_up(host, domain, [_backup_disk(*arguments) for arguments in opened])
        for disk, image in images.items():
            if not image.open_as:
                _convert(host, disk, image, paths[disk])
            if disk.size > image.capacity:
                ResizeVolume(disk.pool, disk.name, image.capacity, disk.size, disk.format).apply(host)
        if domain.isActive() and not state.active:
            raise self.changed_meanwhile()


def cache_mode(path: str, capacity: int) -> str:
    """Bypass the page cache where the storage allows it: that is faster, and leaves the memory to the guests.

    With direct I/O, QEMU would extend a raw file to whole blocks of its file system.
    """
    if capacity % _DIRECT_BLOCK:
        return "writeback"
    try:
        os.close(os.open(path, os.O_RDONLY | os.O_DIRECT))
    except OSError:
        return "writeback"
    return "none"


def _convert(host: Hypervisor, disk: DiskCopy, image: SourceImage, path: str) -> None:
    options = ["-n"]
    # Devices contain old data.
    if not path.startswith("/dev/"):
        # With -C, the file system or its server copies the data. That keeps zeros, of which raw images can be full.
        mount = mount_of(os.path.realpath(path), read_mounts())
        offloads = image.format == "qcow2" and mount is not None and mount.type in _OFFLOADING
        options += ["--target-is-zero", *(["-C"] if offloads else [])]
    cache = cache_mode(path, image.capacity)
    try:
        convert_into(host, path, disk.format, image.path, image.format, options, ENDS_WITH_RUN, cache)
    except KvmError as error:
        raise KvmError(
            f"disk {disk.target} was not copied ({str(error).partition(': ')[2].rstrip('.')}); check the free space of "
            f"pool '{disk.pool}', and that no VM uses the disk, and run the task again."
        ) from error


def _backup_disk(disk: DiskCopy, image: SourceImage, path: str, original: Any) -> Any:
    """Return the element of a disk in the XML of a backup."""
    disk_type, target = source_at(path)
    target.tag = "target"
    target.extend(overlay_source(original, path).findall("encryption"))
    if disk_type == "block" and not disk.secret:
        # A device can be larger than requested, and QEMU requires the same size.
        etree.SubElement(
            etree.SubElement(target, "slices"), "slice", type="storage", offset="0", size=str(image.capacity)
        )
    node = etree.Element("disk", name=image.open_as, backup="yes", type=disk_type)
    node.extend([target, etree.Element("driver", type=disk.format)])
    return node


def _back_up(host: Hypervisor, domain: Any, disks: Sequence[Any]) -> None:
    """Let a running VM copy disks, all as of the start of the job. The guest is only frozen until then."""
    backup = etree.Element("domainbackup", mode="push")
    etree.SubElement(backup, "disks").extend(disks)
    paths = tuple(map(str, backup.xpath("disks/disk/target/@file | disks/disk/target/@dev")))
    try:
        with frozen_if_possible(host, domain):
            back_up_into(host, domain, paths, to_xml(backup))
        wait_for(lambda: not backup_targets(domain), _COPY_SECONDS, f"VM '{domain.name()}' did not copy its disks")
    except (KvmError, libvirt.libvirtError):
        AbortBackup(domain.name(), paths).apply(host)
        raise
    flags = libvirt.VIR_DOMAIN_JOB_STATS_COMPLETED | libvirt.VIR_DOMAIN_JOB_STATS_KEEP_COMPLETED
    job = domain.jobStats(flags) if domain.isActive() else {"errmsg": "it was stopped"}
    wait_until_closed(domain, paths)
    if not (job.get("success") and job.get("operation") == libvirt.VIR_DOMAIN_JOB_OPERATION_BACKUP):
        raise KvmError(
            f"VM '{domain.name()}' did not copy its disks ({job.get('errmsg') or 'the job was aborted'}); check the "
            "free space of the pool, and run the task again."
        )


@dataclass(frozen=True)
class LinkDisks(_Step):
    """Create overlays on a snapshot of the source, and before that the snapshot, unless it exists."""

    snapshot: str
    exists: bool

    def lines(self) -> Sequence[PlanEntry]:
        what = f"snapshot {self.snapshot} of {self.source}"
        return [PlanEntry(f"{'use' if self.exists else 'create'} {what}", what, None, "present")]

    def check(self, host: Hypervisor) -> None:
        """Raise ValidationError if the source cannot get the snapshot."""
        on_source(host, self.source, lambda: snapshot_plan(host, self.source, self.snapshot), dry_run=True)

    def apply(self, host: Hypervisor) -> None:
        from ..snapshot.merge import pool_lock

        def plan() -> Plan:
            with pool_lock(host):
                host.refreshed.clear()
                for key in ("image use", "identities", "volumes", "images", "names of new images"):
                    host.invalidate(key)
                return snapshot_plan(host, self.source, self.snapshot)

        on_source(host, self.source, plan)
        bases = self.bases(host)
        for disk in self.disks:
            if disk.live_target not in bases:
                raise self.changed_meanwhile()
            image = read_closed(host, self.source, bases[disk.live_target])
            disk.create(host, max(disk.size, image.capacity), Backing(image.path, image.format))

    def bases(self, host: Hypervisor) -> dict[str, Any]:
        """Return the XML of the disks in the snapshot, by target."""
        xml = require_domain(host, self.source).snapshotLookupByName(self.snapshot).getXMLDesc()
        return Snapshot(self.snapshot, parse_xml(xml)).disks


@dataclass(frozen=True)
class CopyVariables(Change):
    """Give an incomplete clone the firmware variables in a file."""

    vm: str
    file: str

    summary, difference = "copy the UEFI variables", ("UEFI variables", None, "copied")

    def apply(self, host: Hypervisor) -> None:
        copy_variables(host, self.file, config_of(require_domain(host, self.vm)))


@dataclass(frozen=True)
class CompleteClone(DefineVm):
    """Define a clone with its disks. Linked ones get the backing chains of the snapshot, with their secrets."""

    links: LinkDisks | None = field(default=None, repr=False)

    def apply(self, host: Hypervisor) -> None:
        domain = parse_xml(self.xml)
        if self.links:
            bases = self.links.bases(host)
            targets = {require_volume(host, disk.pool, disk.name).path(): disk.live_target for disk in self.links.disks}
            for node in (node for node in domain.iterfind("devices/disk") if source_of(node) in targets):
                path = source_of(node)
                copy_image(node, bases[targets[path]])
                add_overlay(node, path)
            complete_chains(host, domain)
        DefineVm(self.vm, to_xml(domain), self.what, self.description).apply(host)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a restore. The journal of the VM lists the new volumes, and then the replaced ones, see recovery.py."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import DamagedError, KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change, Room
from ..._core.progress import Report
from ..._core.text import printable
from ..._core.units import format_size
from ..._domain.metadata import read_metadata
from ..._storage.blocks.layered_image import Layer, image_name, key_arguments, path_to
from ..._storage.contents.trash import VOLUME, Deletion
from ..._storage.gate.gate import attaching, delete_volumes, trash_volumes
from ..._storage.gate.trash_changes import make_room
from ..._storage.usage.formats import record_formats
from ..._storage.volume.changes import CreateVolume, require_volume
from ..._xml.xml import parse_xml, to_xml
from ..changes.config import set_journal, unlist_foreign_volumes
from ..changes.power import power_off
from ..current import journal
from ..current.migrated import forget_migrated
from ..current.state import config_of, require_domain
from ..current.state_files import read_state_files, write_state_files
from ..guest.addresses import agent_responds
from ..guest.waiting import GuestWait
from ..snapshot.state_archive import write_state
from .background import in_background
from .changes import verify_file
from .manifest import SavedDisk
from .progress import Meter
from .store import History

REPLACED = "it was replaced by a restore"
_PROGRESS = re.compile(r"\((\d+)\.\d+/100%\)")


@contextmanager
def undone_on_failure(host: Hypervisor, vm: str) -> Iterator[None]:
    """Delete the volumes of this run at once if the block fails, because they may have filled their pool."""
    try:
        yield
    except (KvmError, libvirt.libvirtError):
        unlist_foreign_volumes(host, vm)
        domain = host.domain(vm)
        if domain is not None:
            record = read_metadata(config_of(domain))
            delete_volumes(host, journal.volumes_of(record, journal.UPDATE), vm, assume_unused=True)
            set_journal(host, vm, journal.with_volumes(record, journal.UPDATE, ()))
        raise


@dataclass(frozen=True)
class RestoreDisk(Change):
    """Copy a disk of a backup to a new volume, after the checksums of its chain were compared."""

    vm: str
    history: History
    backup: str
    disk: SavedDisk
    pool: str
    name: str
    format: str
    need: int
    bandwidth: int
    report: Report = field(repr=False, compare=False)

    @property
    def summary(self) -> str:
        description = f"{format_size(self.disk.capacity)} {self.format}{', encrypted' if self.disk.secret else ''}"
        return f"restore disk {self.disk.name} to volume {self.name} in pool {self.pool} ({description})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"volume {self.pool}/{self.name}", None, f"disk {self.disk.name} of backup {self.backup}"

    @property
    def capacity(self) -> int:
        return self.disk.capacity

    @property
    def room(self) -> Room:
        return Room(self.pool, self.need, self.disk.capacity)

    def apply(self, host: Hypervisor) -> None:
        disk = self.disk
        with undone_on_failure(host, self.vm), ExitStack() as files:
            try:
                chain = [self._open(files, backup) for backup in self.history.chain(self.backup, disk.target)]
            except DamagedError as error:
                raise KvmError(f"backup {self.backup} is damaged: {error}; restore an earlier one.") from error
            make_room(host, self.pool, self.need)
            CreateVolume(self.pool, self.name, disk.capacity, self.format, secret=disk.secret).apply(host)
            volume = Layer(str(require_volume(host, self.pool, self.name).path()), self.format, disk.secret)
            self._convert(host, files.enter_context(key_arguments(host, chain)), chain, volume)

    def _open(self, files: ExitStack, backup: str) -> Layer:
        file = files.enter_context(self.history.open(backup, self.disk.file))
        verify_file(self.history, backup, self.disk.file, file, self.report, self.bandwidth)
        return Layer(path_to(file.fileno()), "qcow2", self.disk.secret)

    def _convert(self, host: Hypervisor, keys: Sequence[str], chain: Sequence[Layer], volume: Layer) -> None:
        driver = "luks" if volume.secret and volume.format == "raw" else volume.format
        # Devices contain old data, and the holes of an encrypted raw file are not zero.
        options = [] if driver == "luks" or volume.path.startswith("/dev/") else ["--target-is-zero"]
        options += ["-r", str(self.bandwidth)] if self.bandwidth else []
        names = [image_name(chain, False), image_name([volume])]
        options += ["-n", "-p", "-t", "writeback"]
        command = ["qemu-img", "convert", *keys, *options, "-f", "qcow2", "-O", driver, *names]
        meter = Meter(self.report, f"{self.vm}: disk {self.disk.name}", self.disk.capacity)
        with in_background(host, command) as program:
            while not program.has_ended(1):
                for percent in _PROGRESS.findall(program.output())[-1:]:
                    meter.advance(self.disk.capacity * int(percent) // 100)
            code, messages = program.code(), _PROGRESS.sub("", program.output()).split()
        if code:
            raise KvmError(
                f"disk {self.disk.name} was not restored ({printable(' '.join(messages)[-300:])}); check the free "
                f"space of pool '{self.pool}'{', and the passphrase' if volume.secret else ''}, and run the task again."
            )


@dataclass(frozen=True)
class DefineRestored(Change):
    """Give a stopped VM its restored definition and its state `files`.

    `uuids` are those of the VM in the backup, and of the VM that is overwritten if that is another one. The present
    firmware variables and TPM state go to the trash in the volume `old_state`, unless that is "".
    """

    vm: str
    backup: str
    uuids: tuple[str, str]
    xml: str = field(repr=False)
    files: Mapping[str, bytes] = field(repr=False)
    what: str = "definition"
    old_state: str = ""

    @property
    def summary(self) -> str:
        source, other = self.uuids
        return f"use the {self.what} of backup {self.backup} of VM {source}{f' for VM {other}' if other else ''}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.what, None, f"backup {self.backup}"

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        if domain.isActive():
            raise KvmError(f"VM '{self.vm}' was started by another process during this run; run the play again.")
        present = config_of(domain)
        record_formats(host, present)
        if self.old_state and (contents := read_state_files(present)):
            write_state(host, self.old_state, contents)
            trash_volumes(host, [self.old_state], Deletion(VOLUME, os.path.basename(self.old_state), REPLACED, self.vm))
        if domain.hasManagedSaveImage():
            # This memory belongs to the present disks.
            domain.managedSaveRemove(0)
        write_state_files(host, parse_xml(self.xml), self.files)
        with attaching(host, self.vm):
            host.connection.defineXML(self.xml)
        forget_migrated(host, self.vm)


@dataclass(frozen=True)
class BootCopy(Change):
    """Start a restored copy, wait for its guest agent, and delete it.

    Its definition stays incomplete, and libvirt ends QEMU with this process. So the next run deletes what is left.
    """

    vm: str
    backup: str
    xml: str = field(repr=False)
    files: Mapping[str, bytes] = field(repr=False)
    timeout: int
    report: Report = field(repr=False, compare=False)

    @property
    def summary(self) -> str:
        return f"boot a copy of backup {self.backup} without a network, and delete it"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"backup {self.backup}", None, "booted"

    def apply(self, host: Hypervisor) -> None:
        config = parse_xml(self.xml)
        try:
            write_state_files(host, config, self.files)
            domain = host.connection.createXML(to_xml(config), libvirt.VIR_DOMAIN_START_AUTODESTROY)
            problem = f"with the disks of backup {self.backup} did not start its guest agent"
            GuestWait(domain, "boot", False, self.report).until(lambda: agent_responds(domain), problem, self.timeout)
        finally:
            power_off(require_domain(host, self.vm))
            unlist_foreign_volumes(host, self.vm)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps of a disk move: write a journal entry, copy the disk, switch the VM, delete the source volume, clear the entry.

The journal is in the metadata of the VM. After an interruption, the copy is the volume of the entry that the VM does
not use.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import ConflictError, KvmError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor, from_libvirt_error
from ..._core.libs import libvirt
from ..._core.plan import Change, Room
from ..._domain.devices.disk import Disk, set_disk_source
from ..._domain.metadata import read_metadata
from ..._storage.blocks.bitmaps import release_disks
from ..._storage.contents.state import Backing, find_volume
from ..._storage.gate.gate import ImageInUse, delete_volumes
from ..._storage.gate.new_volumes import convert_into
from ..._storage.gate.trash_changes import make_room
from ..._storage.usage.formats import record_formats
from ..._storage.volume.changes import CreateVolume, DeleteVolume, require_volume
from ..._storage.volume.cloning import CloneVolume
from ..._xml.xml import parse_xml, to_xml
from ..changes.config import require_domain, set_journal
from ..current import journal
from . import block_copy

_INACTIVE_SECURE = 3  # VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE


@dataclass(frozen=True)
class Move:
    """Move of a disk from one volume ("pool/name") to another. Sizes are in bytes."""

    vm: str
    disk: str
    target: str
    source: str
    pool: str
    name: str
    format: str
    # Disk type in the XML for volumes of the new pool: file or block.
    disk_type: str = "file"
    capacity: int = 0
    # Backing image of the copy. If it is set, only the top image is copied.
    backing: Backing | None = None
    keep_source: bool = False
    # Format of the source volume in the XML of the VM.
    source_format: str = "qcow2"
    # Bytes to copy.
    size: int = field(default=0, compare=False)

    @property
    def destination(self) -> str:
        """Return the new volume as "pool/name"."""
        return f"{self.pool}/{self.name}"

    @property
    def journal_entry(self) -> dict[str, Any]:
        """Return the journal entry of the move."""
        return {
            "operation": journal.MOVE,
            "volume": self.destination,
            "source": self.source,
            "keep": self.keep_source,
        }


def configuration(host: Hypervisor, vm: str) -> Any:
    """Return the persistent XML of a VM, with secrets, so that it can be redefined."""
    return parse_xml(require_domain(host, vm).XMLDesc(_INACTIVE_SECURE))


def _update_journal(host: Hypervisor, vm: str, destination: str, entry: journal.Entry | None = None) -> None:
    """Replace the entry of the move to a volume in the journal of a VM, or remove it."""
    entries = read_metadata(configuration(host, vm)).get("journal") or ()
    others = [other for other in entries if (other["operation"], other["volume"]) != (journal.MOVE, destination)]
    set_journal(host, vm, [*others, *([entry] if entry else [])] or None)


@dataclass(frozen=True)
class MoveDisk(Change):
    """Move a disk to a new volume. Another change deletes the source volume, unless it is to be kept."""

    move: Move

    @property
    def summary(self) -> str:
        move = self.move
        description = f"{move.format} backed by {move.backing.path}" if move.backing else move.format
        return f"move disk {move.disk} {move.source} -> {move.destination} ({description}, {self.mode})"

    @property
    def mode(self) -> str:
        """Return whether the VM runs during the move, for the summary."""
        raise NotImplementedError

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"disk {self.move.disk}", self.move.source, self.move.destination

    @property
    def room(self) -> Room:
        return Room(self.move.pool, self.move.size)

    @property
    def resumed(self) -> bool:
        """Return whether an interrupted run has already created the journal entry and the volume."""
        return False

    def apply(self, host: Hypervisor) -> None:
        """Write the journal entry, copy the disk, and switch the VM to the copy.

        If the copy fails, it is deleted. After a timeout, it continues, and the next run completes the move.
        """
        move = self.move
        if not self.resumed:
            release_disks(host, require_domain(host, move.vm), move.target)
            make_room(host, move.pool, move.size)
            self._write_journal(host)
        try:
            self.copy(host)
        except WaitTimeoutError:
            raise
        except (KvmError, libvirt.libvirtError) as error:
            raise self._clean_up(host, error) from error
        update_configuration(host, move)
        if move.keep_source:
            _update_journal(host, move.vm, move.destination)

    def _write_journal(self, host: Hypervisor) -> None:
        """Write the journal entry. Raise KvmError if the new volume was created after the plan was made."""
        move = self.move
        if find_volume(host, move.pool, move.name) is not None:
            raise KvmError(
                f"VM '{move.vm}': volume {move.destination} was created by another process during this run; run the "
                "play again."
            )
        # After the switch, no domain XML contains the format of the source volume.
        record_formats(host, configuration(host, move.vm))
        _update_journal(host, move.vm, move.destination, move.journal_entry)

    def copy(self, host: Hypervisor) -> None:
        """Copy the disk. A running VM switches to the copy."""
        raise NotImplementedError

    def stop(self, host: Hypervisor) -> None:
        """Stop writing to a failed copy."""

    def _clean_up(self, host: Hypervisor, error: KvmError | libvirt.libvirtError) -> KvmError:
        """Delete a failed copy unless it is in use, and return the error to report."""
        move = self.move
        reason = str(
            error if isinstance(error, KvmError) else from_libvirt_error(error, "libvirt did not copy it")
        ).rstrip(".")
        message = f"VM '{move.vm}': disk {move.disk} was not moved to {move.destination}: {reason}"
        if isinstance(error, ConflictError):
            _update_journal(host, move.vm, move.destination)
            return KvmError(f"{message}.")
        self.stop(host)
        free = block_copy.free_space_text(host.require_active_pool(move.pool))
        try:
            delete_volumes(host, [move.destination], move.vm, assume_unused=True)
        except ImageInUse as in_use:
            return KvmError(f"{message}; {in_use} Run the play again.")
        _update_journal(host, move.vm, move.destination)
        return KvmError(f"{message}; the disk remains on {move.source}, and the copy was deleted ({free}).")


@dataclass(frozen=True)
class MoveRunning(MoveDisk):
    """Move a disk of a running VM. `bandwidth` is in bytes per second, and `timeout` in seconds."""

    bandwidth: int
    timeout: int
    # QEMU is still copying the disk for an interrupted run.
    is_copying: bool = False

    @property
    def resumed(self) -> bool:
        return self.is_copying

    @property
    def mode(self) -> str:
        return "live, continues an interrupted run" if self.is_copying else "live"

    def copy(self, host: Hypervisor) -> None:
        move = self.move
        if not self.is_copying:
            CreateVolume(move.pool, move.name, move.capacity, move.format, move.backing).apply(host)
        domain, copy = require_domain(host, move.vm), self._block_copy(host)
        (block_copy.resume if self.is_copying else block_copy.start)(host, domain, copy)
        block_copy.wait_and_pivot(domain, copy)

    def _block_copy(self, host: Hypervisor) -> block_copy.BlockCopy:
        move = self.move
        path = str(require_volume(host, move.pool, move.name).path())
        image = (path, move.format, move.disk_type, move.backing is not None)
        return block_copy.BlockCopy(move.vm, move.disk, move.target, *image, self.bandwidth, self.timeout)

    def stop(self, host: Hypervisor) -> None:
        if find_volume(host, self.move.pool, self.move.name) is not None:
            block_copy.cancel(require_domain(host, self.move.vm), self._block_copy(host))


@dataclass(frozen=True)
class MoveStopped(MoveDisk):
    """Move a disk of a stopped VM."""

    @property
    def mode(self) -> str:
        return "offline"

    def copy(self, host: Hypervisor) -> None:
        """Copy the disk. Raise KvmError if it was written to during the copy."""
        move = self.move
        pool, _slash, name = move.source.partition("/")
        modified = _modification_time(host, pool, name)
        if move.backing:
            self._copy_top_image(host, str(require_volume(host, pool, name).path()), move.backing)
        else:
            names = (move.pool, move.name, pool, name)
            CloneVolume(*names, move.capacity, move.format, source_format=move.source_format).apply(host)
        if require_domain(host, move.vm).isActive() or _modification_time(host, pool, name) != modified:
            raise KvmError("the VM was started or the volume was changed during the copy")

    def _copy_top_image(self, host: Hypervisor, source: str, backing: Backing) -> None:
        """Copy only the top image (qemu-img convert), because libvirt includes the backing chain."""
        move = self.move
        CreateVolume(move.pool, move.name, move.capacity, move.format, backing).apply(host)
        path = str(require_volume(host, move.pool, move.name).path())
        convert_into(host, path, "qcow2", source, "qcow2", ["-n", "-B", backing.path, "-F", backing.format])


def _modification_time(host: Hypervisor, pool: str, name: str) -> str:
    """Return the modification time of a volume. virStorageVolGetInfo updates the XML."""
    volume = require_volume(host, pool, name)
    volume.info()
    return str(parse_xml(volume.XMLDesc()).findtext("target/timestamps/mtime"))


def update_configuration(host: Hypervisor, move: Move) -> None:
    """Set the new volume in the configuration of a VM. For a running VM, libvirt usually does this when it switches."""
    path = str(require_volume(host, move.pool, move.name).path())
    tree = configuration(host, move.vm)
    node = next((node for node in Disk.nodes(tree) if Disk.name_at(node) == move.disk), None)
    if node is None:
        raise KvmError(
            f"VM '{move.vm}': disk {move.disk} was removed from the configuration during the move; run the play again."
        )
    if set_disk_source(node, path, move.format, move.disk_type):
        host.connection.defineXML(to_xml(tree))


@dataclass(frozen=True)
class UpdateDiskSource(Change):
    """Set the volume that a running VM already uses in its configuration."""

    move: Move

    @property
    def summary(self) -> str:
        return f"set the source of disk {self.move.disk} to {self.move.destination} in the configuration"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"disk {self.move.disk}", self.move.source, self.move.destination

    def apply(self, host: Hypervisor) -> None:
        update_configuration(host, self.move)


@dataclass(frozen=True)
class DeleteSourceVolume(Change):
    """Delete the source volume of a move, and clear its journal entry."""

    vm: str
    source: str
    destination: str

    @property
    def summary(self) -> str:
        return DeleteVolume.at(self.source).summary

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return DeleteVolume.at(self.source).difference

    @property
    def trash(self) -> str:
        return DeleteVolume.at(self.source).trash

    def apply(self, host: Hypervisor) -> None:
        """Delete the volume. Raise KvmError if it is in use: the copy may have taken hours."""
        host.refreshed.clear()
        try:
            DeleteVolume.at(self.source, self.vm, reason=f"the disk was moved to {self.destination}").apply(host)
        except ImageInUse as error:
            raise KvmError(
                f"VM '{self.vm}' now uses {self.destination}, but the source volume {self.source} was not deleted: "
                f"{error} Run the play again to clear the journal entry."
            ) from error
        _update_journal(host, self.vm, self.destination)


@dataclass(frozen=True)
class ClearMoveJournal(Change):
    """Clear the journal entry of a completed or failed move."""

    vm: str
    destination: str

    @property
    def summary(self) -> str:
        return f"clear the journal entry for the move to {self.destination}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        """Return no difference, because the journal is not a property of the VM."""
        return (self.summary, None, None)

    def apply(self, host: Hypervisor) -> None:
        _update_journal(host, self.vm, self.destination)

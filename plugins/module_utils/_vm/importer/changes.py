# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fill the volumes of an import. Its incomplete VM lists them, so the next run deletes them after an interruption."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import Any

from ..._core.errors import KvmError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change, PlanEntry, Room
from ..._core.progress import Report
from ..._core.text import printable
from ..._core.units import MIB, format_size
from ..._storage.contents.state import pool_free, refresh
from ..._storage.gate.new_volumes import conversion_into
from ..._storage.gate.trash_changes import make_room
from ..._storage.image.scratch_space import ScratchSpace, scratch_directory
from ..._storage.volume.changes import CreateVolume, require_volume
from ..._xml.xml import parse_xml
from ..backup.background import Program, in_background
from ..backup.progress import Meter
from ..changes.config import DefineVm, unlist_foreign_volumes
from ..clone.changes import cache_mode
from ..current.state import config_of, require_domain
from ..current.state_files import write_state_files
from .images import Image, open_image, unpacked, verified_blocks
from .model import ForeignDisk

_PROGRESS = re.compile(r"\((\d+)\.\d+/100%\)")
# Bytes of a pool that stay free for the VMs that run in it.
_RESERVED = 64 * MIB


@dataclass(frozen=True)
class Run:
    """The temporary directory of the task, its time limit in seconds for each program, and its progress."""

    workdir: str
    timeout: int
    report: Report = field(repr=False, compare=False)


@contextmanager
def _undone_on_failure(host: Hypervisor, vm: str) -> Iterator[None]:
    """Delete the incomplete VM at once if the block fails, because it may have filled the pool."""
    try:
        yield
    except (KvmError, libvirt.libvirtError, OSError):
        unlist_foreign_volumes(host, vm)
        raise


@dataclass(frozen=True)
class ImportDisk(Change):
    """Create a volume, and copy a disk to it. `image` is None for a packed disk. `need` is the expected allocation."""

    vm: str
    disk: ForeignDisk = field(repr=False)
    image: Image | None
    volume: CreateVolume
    need: int
    run: Run

    @property
    def summary(self) -> str:
        volume = self.volume
        description = f"{format_size(volume.capacity)} {volume.format}"
        return f"copy disk {self._name} to volume {volume.name} in pool {volume.pool} ({description})"

    @property
    def _name(self) -> str:
        return printable(self.disk.name[:60])

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.volume.difference

    @property
    def room(self) -> Room:
        return Room(self.volume.pool, self.need, self.volume.capacity)

    def apply(self, host: Hypervisor) -> None:
        pool, disk = self.volume.pool, self.disk
        with _undone_on_failure(host, self.vm), ExitStack() as stack:
            make_room(host, pool, self.need)
            if disk.is_packed:
                directory = stack.enter_context(scratch_directory(self.run.workdir))
                disk = unpacked(host, disk, ScratchSpace(directory, pool_free(host, pool)), stack, self.run.timeout)
            image = self.image or open_image(host, disk, stack, self.run.timeout)
            replace(self.volume, capacity=image.capacity).apply(host)
            self._copy(host, disk, image, str(require_volume(host, pool, self.volume.name).path()))

    def _command(self, host: Hypervisor, image: Image, path: str) -> list[str]:
        # Devices contain old data.
        zeros = [] if path.startswith("/dev/") else ["--target-is-zero"]
        options = ["-n", "-p", "-t", cache_mode(path, image.capacity), *zeros]
        command = conversion_into(host, path, self.volume.format, image.name, image.format, options)
        # A qcow2 file is as long as its data, of which a compressed image can have much more than it seems.
        # In a pool that is nearly full, it may still have the planned size with its tables.
        limit = max(pool_free(host, self.volume.pool) - _RESERVED, self.need + self.need // 16 + MIB)
        return ["prlimit", f"--fsize={limit}", "--core=0", *command] if self.volume.format == "qcow2" else command

    def _copy(self, host: Hypervisor, disk: ForeignDisk, image: Image, path: str) -> None:
        deadline = time.monotonic() + self.run.timeout
        meter = Meter(self.run.report, f"{self.vm}: disk {self._name}", image.capacity)
        with in_background(host, self._command(host, image, path)) as program:
            for _tick in _verify_and_wait(disk, program):
                if time.monotonic() > deadline:
                    raise WaitTimeoutError(f"disk {self._name} was not copied in time; raise 'timeout'.")
                for percent in _PROGRESS.findall(program.output())[-1:]:
                    meter.advance(image.capacity * int(percent) // 100)
            code, messages = program.code(), _PROGRESS.sub("", program.output().replace(image.name, "the image"))
        if code:
            reason = printable(" ".join(messages.split())[-300:]) or f"qemu-img has ended with code {code}"
            raise KvmError(
                f"disk {self._name} was not copied ({reason}); check the free space of pool '{self.volume.pool}', and "
                "that the source is off and not damaged, and run the task again."
            )
        for part in (part for part in disk.files if not part.offset):
            if int(os.fstat(part.descriptor).st_mtime) != part.modified:
                raise KvmError(f"{part.label} has changed during the copy; shut the source down, and try again.")


def _verify_and_wait(disk: ForeignDisk, program: Program) -> Iterator[None]:
    """Compare the checksums of a disk while a program copies it, and wait for that. Yield about once a second."""
    for part in (part for part in disk.parts if part.digest):
        yield from (None for _block in islice(verified_blocks(part), 0, None, 256))
    while not program.has_ended(1):
        yield


@dataclass(frozen=True)
class CompleteImport(Change):
    """Give an incomplete VM its state files and its disks.

    Before that, `convert` adapts the guest. If it returns False, the VM gets the definition `without_virtio`.
    """

    complete: DefineVm
    pools: Sequence[str]
    files: Callable[[Any], Mapping[str, bytes]] = field(repr=False, compare=False)
    convert: Callable[[Hypervisor, Any], bool] | None = field(default=None, repr=False, compare=False)
    conversion: str = ""
    without_virtio: str = field(default="", repr=False)

    @property
    def summary(self) -> str:
        return self.complete.summary

    def lines(self) -> Sequence[PlanEntry]:
        conversion = [PlanEntry(self.conversion, "guest", None, "converted")] if self.convert else []
        return [*conversion, *self.complete.lines()]

    def apply(self, host: Hypervisor) -> None:
        vm, complete = self.complete.vm, self.complete
        with _undone_on_failure(host, vm):
            if self.convert and not self.convert(host, parse_xml(complete.xml)):
                host.warnings.append(f"{vm}: its guest has no drivers for virtio, so it gets SATA and e1000.")
                complete = replace(complete, xml=self.without_virtio)
            # libvirt still has the sizes of the empty volumes.
            for pool in self.pools:
                refresh(host.require_active_pool(pool))
            config = config_of(require_domain(host, vm))
            write_state_files(host, config, self.files(config))
            complete.apply(host)

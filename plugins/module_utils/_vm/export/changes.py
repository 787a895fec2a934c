# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write an export.

The disks are read as for a backup. A running VM exports them as they were at one moment, and those of a stopped VM are
read without a lock. So other tasks do not wait for an export. If they change what it reads, it fails.
"""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Mapping
from contextlib import nullcontext
from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.locks import lock_vms
from ..._core.plan import Change, PlanEntry
from ..._core.progress import Report
from ..._core.text import printable
from ..._core.units import format_size
from ..._libvirt.backup_runs import MARKERS, marker_of
from ..._libvirt.record_store import domain_with
from ..._storage.blocks.layered_image import image_name, key_arguments
from ..backup.background import in_background
from ..backup.definition import saved_state
from ..backup.guard import DONE, FREEZING, WORKING, guarded
from ..backup.job import BackupJob, remove_job, scratch_files
from ..backup.manifest import CRASH, FROZEN, STOPPED, TIME, VARIABLES
from ..backup.progress import Meter
from ..backup.sources import Choice, Source
from ..backup.store_changes import locked_file
from ..clone.source import frozen_if_possible
from ..snapshot.freeze import is_frozen
from .manifest import VARIABLES_FILE, ExportedDisk, Manifest
from .ova import image_names, pack
from .ovf import Image
from .source import Subject, definition_files, read_subject
from .spec import QCOW2, VM, VMWARE, ExportSpec
from .store import NewExport
from .variables import variables_file, variables_of

_CHANGED = "it was started, moved, or changed during its export; run the task again"
_VMDK = ("-O", "vmdk", "-o", "subformat=streamOptimized,adapter_type=lsilogic")
_INTERVAL = 0.2


@dataclass(frozen=True)
class WriteExport(Change):
    """Export a VM or a template to `directory`. `replaces` is the time of the export that is there, or ""."""

    subject: Subject
    spec: ExportSpec
    directory: str
    replaces: str
    report: Report = field(repr=False, compare=False)

    summary = "export"

    def lines(self) -> list[PlanEntry]:
        """Return an entry for the export, and one for each disk."""
        summary = f"replace the export of {self.replaces} in" if self.replaces else "export to"
        entries = [PlanEntry(f"{summary} {self.directory}", self.directory, self.replaces or None, self.spec.format)]
        for disk in self.subject.disks:
            facts = format_size(disk.capacity) + (", decrypted" if disk.secret else "")
            entries.append(PlanEntry(f"copy disk {disk.name} ({facts})", f"disk {disk.name}", None, facts))
        return entries

    def apply(self, host: Hypervisor) -> None:
        failed, new = f"'{self.subject.name}' was not exported", NewExport(self.directory, self.report)
        try:
            os.makedirs(MARKERS, 0o755, exist_ok=True)
            # A VM has one job for backups and exports.
            marker = locked_file(str(marker_of(self.subject.uuid))) if self.subject.kind == VM else nullcontext()
            with marker, new.locked():
                _Run(host, self, new).execute()
        except OSError as error:
            place = printable(str(error.filename or self.spec.dest))
            raise KvmError(
                f"{failed}: {place} cannot be written ({error.strerror}); check that {self.spec.dest} is mounted and "
                "has room, and run the task as root."
            ) from error
        except KvmError as error:
            raise type(error)(f"{failed}: {str(error).rstrip('.')}.") from error


class _Run:
    """One export, while its directory is locked."""

    def __init__(self, host: Hypervisor, change: WriteExport, new: NewExport) -> None:
        self._host, self._change, self._new = host, change, new
        self._spec, self._subject = change.spec, change.subject
        self._job: BackupJob | None = None

    def execute(self) -> None:
        with guarded(self._host, self._subject.uuid, self._clean_up) as tell:
            try:
                self._export(tell)
            finally:
                try:
                    with libvirt_errors("libvirt"):
                        self._remove_job(self._host)
                    tell(DONE)
                except KvmError as error:
                    self._host.warnings.append(f"{self._subject.name}: its export cleans up in the background: {error}")

    def _clean_up(self, host: Hypervisor) -> None:
        """Remove the job first, because the destination may hang."""
        self._remove_job(host)
        self._new.remove_partial()

    def _remove_job(self, host: Hypervisor) -> None:
        if self._subject.kind == VM and scratch_files(self._subject.uuid):
            with lock_vms(host, [self._subject.name], False):
                remove_job(host, self._subject.uuid, domain_with(host, self._subject.uuid))

    def _export(self, tell: Callable[[bytes], None]) -> None:
        host, spec, new, planned = self._host, self._spec, self._new, self._subject
        self._remove_job(host)
        with lock_vms(host, [planned.name], planned.kind != VM):
            subject = self._subject = read_subject(host, spec, planned.kind, planned.name)
            if subject.uuid != planned.uuid:
                self._subject = planned
                raise KvmError(_CHANGED)
            fingerprint, before = subject.fingerprint(spec), self._closed_state()
            consistency, state = self._begin(tell)
            created = datetime.now(timezone.utc).strftime(TIME)
        names = image_names(subject, spec.format)
        images = [self._copy(disk, name, before) for disk, name in zip(subject.disks, names)]
        self._check_closed(before)
        if self._job:
            self._job.check_running()
        self._remove_job(host)
        if spec.format == QCOW2:
            for name, content in {**definition_files(subject), **state}.items():
                new.write(name, [content])
            for name in names:
                new.keep(name)
        else:
            pack(new, subject, spec.format, images)
        if variables := variables_of(subject, spec.format, self._change.directory):
            new.write(VARIABLES_FILE, [variables_file(variables)])
        disks = [ExportedDisk(d.name, n, d.capacity, d.layers[0].format, d.pool) for d, n in zip(subject.disks, names)]
        origin = (spec.format, subject.kind, subject.name, subject.uuid, created, consistency, fingerprint)
        manifest = Manifest(*origin, subject.system, subject.options, disks, dict(new.files), subject.omitted)
        new.complete(host, manifest, bool(self._change.replaces))

    def _begin(self, tell: Callable[[bytes], None]) -> tuple[str, Mapping[str, bytes]]:
        """Fix the moment of the export. Return how consistent it is, and the firmware variables and the TPM state."""
        host, vm = self._host, self._subject.vm
        if vm is None:
            return STOPPED, {}
        if bool(vm.domain.isActive()) != vm.state.active:
            raise KvmError(_CHANGED)
        opened = [Choice(disk) for disk in self._subject.disks if disk.open_as]
        if not opened:
            return STOPPED if vm.state.power == "stopped" else CRASH, self._state_files(vm.state.config)
        self._job = BackupJob(host, vm.domain, opened, self._spec.scratch)
        # Another task can freeze several guests for a common moment, and thaws them itself.
        if vm.config.xpath("devices/channel/target[@name='org.qemu.guest_agent.0']") and is_frozen(host, vm.domain):
            self._job.begin()
            return FROZEN if is_frozen(host, vm.domain) else CRASH, self._state_files(vm.state.live)
        tell(FREEZING)
        with frozen_if_possible(host, vm.domain, "export") as frozen:
            state = self._state_files(vm.state.live)
            self._job.begin()
        tell(WORKING)
        return FROZEN if frozen.seconds else CRASH, state

    def _state_files(self, domain: Any) -> dict[str, bytes]:
        return {name: data for name, data in saved_state(domain).items() if name == VARIABLES or self._spec.tpm_state}

    def _closed_state(self) -> Any:
        """Return values that change if the VM or another program may have written to the disks outside of the job."""
        stamps = [disk.stamp() for disk in self._subject.disks if not disk.open_as]
        domain = domain_with(self._host, self._subject.uuid) if stamps and self._subject.kind == VM else None
        is_live = any(disk.open_as for disk in self._subject.disks)
        return stamps, domain and (domain.ID(), is_live or domain.state()[0])

    def _check_closed(self, before: Any) -> None:
        if self._closed_state() != before:
            raise KvmError(_CHANGED)

    def _copy(self, disk: Source, name: str, before: Any) -> Image:
        """Write a disk with its backing images to a file."""
        new, output = self._new, _VMDK if self._spec.format == VMWARE else ("-O", "qcow2")
        new.create(name).close()
        meter = Meter(self._change.report, f"{self._subject.name}: disk {disk.name}", disk.capacity)
        with key_arguments(self._host, () if disk.open_as else disk.layers) as keys:
            image = self._image_of(disk)
            driver = json.loads(image.removeprefix("json:"))["driver"]
            command = ["qemu-img", "convert", "-p", *keys, "-f", driver, *output, image, new.path(name)]
            with in_background(self._host, command) as program:
                while not program.has_ended(_INTERVAL):
                    new.check_room()
                    self._check_closed(before)
                    percent = program.output().rpartition("/100%")[0].rpartition("(")[2].partition(".")[0]
                    if percent.isdigit():
                        meter.advance(disk.capacity * int(percent) // 100, os.path.getsize(new.path(name)))
                if program.code():
                    if self._job:
                        self._job.check_running()
                    reason = printable(" ".join(program.output().rpartition("/100%)")[2].split())[:400])
                    raise KvmError(
                        f"disk {disk.name} was not copied ({reason}); check its images, and that {self._spec.dest} is "
                        "mounted and has room"
                    )
        return Image(name, os.path.getsize(new.path(name)), disk.capacity)

    def _image_of(self, disk: Source) -> str:
        if not disk.open_as:
            return image_name(disk.layers, False)
        server = {"type": "unix", "path": scratch_files(self._subject.uuid)[0]}
        return (
            f"json:{json.dumps({'driver': 'raw', 'file': {'driver': 'nbd', 'server': server, 'export': disk.open_as}})}"
        )

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create a backup.

The VM is only locked at the beginning and at the end, and the images of a stopped one are read without a lock. So other
tasks do not wait for a backup. If they change what it reads, it fails.

The new bitmaps are added before the moment of the backup, and the old ones are removed after its manifest is written.
So an interruption at any time leaves a bitmap that belongs to the last complete backup, or none.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.locks import lock_vms
from ..._core.plan import Change, PlanEntry
from ..._core.progress import Report
from ..._core.text import printable
from ..._libvirt.backup_runs import MARKERS, marker_of
from ..._libvirt.record_store import domain_with
from ..._storage.blocks.bitmaps import QCOW2_DISKS, bitmaps_of
from ..._storage.blocks.layered_image import image_name, key_arguments
from ..._storage.gate.gate import ImageInUse
from ..._xml.xml import parse_xml
from ..clone.source import frozen_if_possible
from ..current.state import require_domain
from ..snapshot.freeze import FrozenTime, is_frozen
from .definition import saved_definition, saved_payloads, saved_state
from .descent_changes import continue_line
from .disk_image import DiskImage
from .guard import DONE, FREEZING, WORKING, guarded
from .job import BackupJob, remove_job, scratch_files
from .libvirt_status import status_problem
from .manifest import CRASH, FROZEN, ID_TIME, STOPPED, TIME, Manifest, SavedDisk, Tracking
from .progress import Meter
from .sources import Choice, VmSources, choose
from .spec import BackupSpec
from .store import History
from .store_changes import NewBackup, locked_file, remove_partial, rename_history, try_lock, writing
from .target import bitmap_prefix, new_bitmap_prefix
from .target_mount import record_mount
from .transfer import Export, served
from .unrecorded import unrecorded_parts
from .users import unused_backups, why_used

_CHANGED = "it was started, moved, or changed during its backup; run the task again"


def next_id(history: History, now: datetime) -> str:
    """Return the ID of a new backup. It follows all others, even if the clock of another host is ahead."""
    for backup in history.manifests:
        with suppress(ValueError, OverflowError):
            now = max(now, datetime.strptime(backup, ID_TIME).replace(tzinfo=timezone.utc) + timedelta(seconds=1))
    while now.strftime(ID_TIME) in history.ids:
        now += timedelta(seconds=1)
    return now.strftime(ID_TIME)


def remove_bitmaps(host: Hypervisor, domain: Any, is_obsolete: Callable[[str, bool], bool]) -> None:
    """Remove bitmaps from the disks of a locked VM, by their name and by whether they are complete."""
    for disk in parse_xml(domain.XMLDesc(0)).xpath(QCOW2_DISKS):
        bitmaps = bitmaps_of(host, domain, disk)
        for name in (name for name, is_complete in bitmaps.read().items() if is_obsolete(name, is_complete)):
            bitmaps.remove(name)


def remove_abandoned(host: Hypervisor) -> None:
    """Clean up after backups that were killed with their host, also if their VMs are elsewhere now."""
    for uuid in os.listdir(MARKERS) if os.path.isdir(MARKERS) else ():
        domain = domain_with(host, uuid)
        if domain is None or (scratch_files(uuid) and not domain.isActive() and not status_problem(domain)):
            with suppress(OSError), marker_of(uuid).open("rb") as marker:
                if try_lock(marker.fileno()):
                    remove_job(host, uuid, None)
                    if domain is None:
                        marker_of(uuid).unlink()


def created_backups(host: Hypervisor) -> dict[str, tuple[str, float]]:
    """Return the ID of each backup of this run, and the seconds that its guest was frozen, by the UUID of the VM."""
    created: dict[str, tuple[str, float]] = host.cached("created backups", dict)
    return created


@dataclass(frozen=True)
class CreateBackup(Change):
    """Back up a VM. `choices` are the expected ones; they are made again when the VM is locked."""

    vm: str
    spec: BackupSpec
    choices: Sequence[Choice]
    report: Report = field(repr=False, compare=False)

    summary = "back up"

    def lines(self) -> list[PlanEntry]:
        """Return an entry for each disk."""
        modes = {item.source.name: "incremental" if item.parent else f"full: {item.reason}" for item in self.choices}
        disks = [PlanEntry(f"back up disk {name} ({mode})", f"disk {name}", None, mode) for name, mode in modes.items()]
        protection = [PlanEntry("protect the new backup", "protected", None, True)] if self.spec.protected else []
        return [PlanEntry("back up the definition", "backup", None, "present"), *disks, *protection]

    def apply(self, host: Hypervisor) -> None:
        uuid = require_domain(host, self.vm).UUIDString()
        try:
            os.makedirs(MARKERS, 0o755, exist_ok=True)
            record_mount(host, self.spec.target)
            with locked_file(str(marker_of(uuid))), writing(self.spec.target, self.vm, uuid) as history:
                _Run(host, self.spec, self.vm, self._renamed(host, history), self.report).execute()
        except OSError as error:
            raise KvmError(f"{MARKERS} cannot be written ({error.strerror}); run the task as root.") from error
        except KvmError as error:
            raise type(error)(f"VM '{self.vm}' was not backed up: {str(error).rstrip('.')}.") from error

    def _renamed(self, host: Hypervisor, history: History) -> History:
        """Return a history under the present name of its VM, unless an overlay has the path of one of its images."""
        if history.vm != self.vm and not any(why_used(host, history, backup) for backup in history.ids):
            with suppress(ImageInUse), unused_backups(host, history, history.ids):
                return rename_history(history, self.vm)
        return history


class _Run:
    """One backup, while its history is locked."""

    def __init__(self, host: Hypervisor, spec: BackupSpec, vm: str, history: History, report: Report) -> None:
        self._host, self._spec, self._vm, self._history, self._report = host, spec, vm, history, report
        self._id = next_id(history, datetime.now(timezone.utc))
        self._bitmaps = f"{new_bitmap_prefix(host, spec.target)}{self._id}-{os.urandom(6).hex()}-"
        self._choices: list[Choice] = []
        self._tracking: dict[str, Tracking] = {}
        self._job: BackupJob | None = None
        self._frozen, self._next_check = FrozenTime(), 0.0

    def execute(self) -> None:
        with guarded(self._host, self._history.uuid, self._clean_up) as tell:
            try:
                self._back_up(tell)
            finally:
                try:
                    with libvirt_errors("libvirt"):
                        self._clean_up(self._host)
                    tell(DONE)
                except KvmError as error:
                    self._host.warnings.append(f"{self._vm}: its backup cleans up in the background: {error}")

    def _clean_up(self, host: Hypervisor) -> None:
        """Remove the job first, because the target may hang."""
        history, parents = self._history, {choice.bitmap for choice in self._choices}
        with lock_vms(host, [self._vm], False):
            remove_job(host, history.uuid, domain_with(host, history.uuid))
        is_complete = os.path.isdir(os.path.join(history.directory, self._id))
        with suppress(OSError):
            remove_partial(history)

        def is_obsolete(name: str, is_valid: bool) -> bool:
            if name.startswith(self._bitmaps):
                return not is_complete
            return not is_valid or (is_complete and (name in parents or name.startswith(bitmap_prefix(history.target))))

        with lock_vms(host, [self._vm], False):
            if domain := domain_with(host, history.uuid):
                try:
                    remove_bitmaps(host, domain, is_obsolete)
                except KvmError as error:
                    host.warnings.append(f"{self._vm}: an old bitmap stays until its next backup: {error}")

    def _back_up(self, tell: Callable[[bytes], None]) -> None:
        host, history = self._host, self._history
        new = NewBackup(history, self._id)
        with lock_vms(host, [self._vm], False):
            remove_job(host, history.uuid, domain_with(host, history.uuid))
            continue_line(host, history, self._vm)
            vm = VmSources(host, self._spec, self._vm)
            self._choices = [choose(host, self._spec, history, disk) for disk in vm.disks]
            small = {**saved_definition(vm.config), **saved_payloads(host, vm.config)}
            self._add_bitmaps()
            consistency, state = self._begin(vm, tell)
            created, before = datetime.now(timezone.utc).strftime(TIME), self._closed_state()
            if bool(vm.domain.isActive()) != vm.state.active:
                raise KvmError(_CHANGED)
        for name, content in {**small, **state}.items():
            new.add(name, content)
        with ExitStack() as stack:
            files = [stack.enter_context(new.create(f"{choice.source.target}.qcow2")) for choice in self._choices]
            images = [DiskImage(host, self._spec.target, choice, file) for choice, file in zip(self._choices, files)]
            disks = [self._copy(choice, image, before) for choice, image in zip(self._choices, images)]
            self._check_closed(before)
            if self._job:
                self._job.check_running()
            for disk, image in zip(disks, images):
                new.files[disk.file] = image.finish(self._report, self._vm)
        origin = (self._vm, history.uuid, host.connection.getHostname(), vm.state.autostart, consistency)
        tags = [printable(tag) for tag in vm.state.record.get("tags", ()) if tag]
        labels = (tags, printable(vm.state.fleet or ""), printable(vm.state.record.get("project") or ""))
        if self._spec.protected:
            new.protect()
        new.complete(Manifest(self._id, created, *origin, disks, vm.excluded, new.files, *labels))
        created_backups(host)[history.uuid] = self._id, self._frozen.seconds

    def _add_bitmaps(self) -> None:
        for source in (choice.source for choice in self._choices):
            tracking = source.tracking(self._bitmaps + source.target)
            try:
                if source.bitmaps:
                    source.bitmaps.add(tracking.bitmap)
                    self._tracking[source.target] = tracking
            except KvmError as error:
                problem = f"the changes of disk {source.name} are not recorded, so its next backup is a full one"
                self._host.warnings.append(f"{self._vm}: {problem}: {error}")

    def _begin(self, vm: VmSources, tell: Callable[[bytes], None]) -> tuple[str, Mapping[str, bytes]]:
        """Fix the moment of the backup. Return how consistent it is, and the firmware variables and the TPM state."""
        host, opened = self._host, [choice for choice in self._choices if choice.source.open_as]
        if not opened:
            return STOPPED if vm.state.power == "stopped" else CRASH, saved_state(vm.state.config)
        self._job = BackupJob(host, vm.domain, opened, self._spec.scratch)
        has_agent = self._spec.quiesce and vm.config.xpath("devices/channel/target[@name='org.qemu.guest_agent.0']")
        # Another task can freeze several guests for a common moment, and thaws them itself.
        was_frozen = has_agent and is_frozen(host, vm.domain)
        freezes = has_agent and not was_frozen
        tell(FREEZING if freezes else WORKING)
        with frozen_if_possible(host, vm.domain, "backup") if freezes else nullcontext(self._frozen) as self._frozen:
            state = saved_state(vm.state.live)
            self._job.begin()
        tell(WORKING)
        return FROZEN if self._frozen.seconds or (was_frozen and is_frozen(host, vm.domain)) else CRASH, state

    def _closed_state(self) -> Any:
        """Return values that change if the VM or another program may have written to the disks outside of the job."""
        closed = [choice.source for choice in self._choices if not choice.source.open_as]
        domain = domain_with(self._host, self._history.uuid) if closed else None
        return domain and (domain.ID(), self._job or domain.state()[0], [source.stamp() for source in closed])

    def _check_closed(self, before: Any) -> None:
        self._next_check = time.monotonic() + 1
        if self._closed_state() != before:
            raise KvmError(_CHANGED)

    def _copy(self, choice: Choice, image: DiskImage, before: Any) -> SavedDisk:
        disk = choice.source
        with self._export(choice) as source:
            if choice.parent and source.size != disk.capacity:
                raise KvmError(f"disk {disk.name} was resized during this run; run the task again")
            source.unrecorded = unrecorded_parts(self._host, self._history, choice, source)
            meter = Meter(self._report, f"{self._vm}: disk {disk.name}", source.size, self._spec.bandwidth)

            def progress(position: int, transferred: int) -> None:
                meter.advance(position, transferred)
                if time.monotonic() >= self._next_check:
                    self._check_closed(before)

            image.write(source, progress)
            return choice.saved(source.size, source.bytes_read, self._tracking.get(disk.target))

    @contextmanager
    def _export(self, choice: Choice) -> Iterator[Export]:
        disk = choice.source
        if self._job and disk.open_as:
            yield self._job.export(choice)
            return
        with key_arguments(self._host, disk.layers) as keys:
            arguments = [*keys, "--read-only", image_name(disk.layers, False)]
            with served(
                self._host, f"disk {disk.name} cannot be read; check its images", arguments, choice.bitmap
            ) as export:
                yield export

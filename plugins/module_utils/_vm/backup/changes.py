# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verify, protect, and remove backups."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, BinaryIO

from ..._core.errors import DamagedError, KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.plan import Change, PlanEntry
from ..._core.progress import Report
from ..._libvirt.record_store import domain_with
from .create import created_backups, remove_bitmaps
from .progress import Meter
from .retention import expired, with_parents
from .store import PROTECTED, History, checksum
from .store_changes import discard_backup, remove_history, remove_partial, replace_file, set_marks, writing
from .target import bitmap_prefix
from .users import unused_backups

# The problem of each damaged file, by backup and name.
Findings = dict[str, dict[str, str]]


def verify_file(history: History, backup: str, name: str, file: BinaryIO, report: Report, bandwidth: int = 0) -> None:
    """Raise DamagedError unless an open file of a backup has its checksum."""
    expected = history.manifests[backup].files[name]
    history.check_file(backup, name, file)
    meter = Meter(report, f"{history.vm}: checksum of {backup}/{name}", expected.size, bandwidth)
    if checksum(file, meter.advance) != expected:
        raise DamagedError(f"{backup}/{name} has a wrong checksum")


def verify_files(history: History, files: Iterable[tuple[str, str]], report: Report, bandwidth: int = 0) -> Findings:
    """Return the marks that backups must have, after these files of them were read."""
    findings: Findings = {}
    for backup, name in dict.fromkeys(files):
        problems = findings.setdefault(backup, history.marks(backup))
        try:
            with history.open(backup, name) as file:
                verify_file(history, backup, name, file, report, bandwidth)
            problems.pop(name, None)
        except DamagedError as error:
            problems[name] = str(error)
    return findings


def verify_backups(
    history: History, backups: Sequence[str], report: Report, bandwidth: int
) -> tuple[dict[str, str], list[MarkBackup]]:
    """Read each file that backups need once. Return the problems of the backups, and the changes of their marks."""
    needed, problems = {}, {}

    def find_files(backup: str) -> None:
        try:
            needed[backup] = history.needed_files(backup)
        except DamagedError as error:
            problems[backup] = f"{backup}: {error}"

    for backup in backups:
        find_files(backup)
    findings = verify_files(history, (file for files in needed.values() for file in files), report, bandwidth)
    for backup, files in needed.items():
        for link, name in (file for file in files if file[1] in findings[file[0]]):
            problems.setdefault(backup, findings[link][name])
    return problems, [
        MarkBackup(history, item, found) for item, found in findings.items() if found != history.marks(item)
    ]


@dataclass(frozen=True)
class MarkBackup(Change):
    """Record what a verification has found in a backup. A target can be read-only."""

    history: History
    backup: str
    problems: Mapping[str, str]

    @property
    def summary(self) -> str:
        return f"mark backup {self.backup} as {self.difference[2]}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"backup {self.backup}", None, "damaged" if self.problems else "good"

    def apply(self, host: Hypervisor) -> None:
        try:
            set_marks(self.history, self.backup, self.problems)
        except OSError as error:
            host.warnings.append(f"{self.history.vm}: backup {self.backup} was not marked ({error.strerror}).")


@dataclass(frozen=True)
class ProtectBackup(Change):
    """Keep a backup from being removed, or allow that again."""

    history: History
    backup: str
    protected: bool

    @property
    def summary(self) -> str:
        return f"{'protect' if self.protected else 'end the protection of'} backup {self.backup}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"backup {self.backup} is protected", not self.protected, self.protected

    def apply(self, _host: Hypervisor) -> None:
        with writing(self.history.target, self.history.vm, self.history.uuid) as history:
            if self.backup not in history.ids:
                raise KvmError(f"backup {self.backup} was removed during this run; choose another one.")
            replace_file(history, f"{self.backup}/{PROTECTED}", b"" if self.protected else None)


@dataclass(frozen=True)
class RemoveBackups(Change):
    """Remove backups, the newest first, and what interrupted runs have left."""

    history: History
    backups: Sequence[str]

    summary = "remove backups"

    def lines(self) -> list[PlanEntry]:
        """Return an entry for each backup."""
        names = [f"backup {backup} of VM {self.history.uuid}" for backup in self.backups]
        entries = [PlanEntry(f"remove {name}", name, "present", None) for name in names]
        return entries or [PlanEntry("remove incomplete backups", "incomplete backups", "present", None)]

    def apply(self, host: Hypervisor) -> None:
        with writing(self.history.target, self.history.vm, self.history.uuid) as history:
            if backups := self.removable(host, history):
                with unused_backups(host, history, backups):
                    for backup in backups:
                        discard_backup(history, backup)
                remove_partial(history)
            if not history.reread().ids:
                self._forget(host, history)

    def removable(self, _host: Hypervisor, history: History) -> list[str]:
        """Return the planned backups that still exist. Raise KvmError if one is protected, or others need it."""
        for backup in filter(history.is_protected, self.backups):
            raise KvmError(f"backup {backup} is protected; keep it, or first set 'protected: false' with its ID.")
        kept = [backup for backup in history.ids if backup not in self.backups and backup in history.manifests]
        for backup in sorted(with_parents(kept, history.ids, history.manifests).intersection(self.backups))[-1:]:
            later = [item for item in kept if backup in with_parents([item], history.ids, history.manifests)]
            raise KvmError(f"backup {backup} is needed by {', '.join(later)}; remove the later backups first.")
        return [backup for backup in self.backups if backup in history.ids]

    def _forget(self, host: Hypervisor, history: History) -> None:
        domain = domain_with(host, history.uuid)
        if domain is not None and self.backups:
            with lock_vms(host, [domain.name()], False):
                remove_bitmaps(host, domain, lambda name, _is_valid: name.startswith(bitmap_prefix(history.target)))
        with suppress(OSError):
            remove_history(history)


@dataclass(frozen=True)
class PruneBackups(RemoveBackups):
    """Remove those of the planned backups that have expired, after the newest one was verified."""

    keep: Mapping[str, int]
    report: Report = field(repr=False, compare=False)

    def removable(self, host: Hypervisor, history: History) -> list[str]:
        backups, newest = [item for item in expired(history, self.keep) if item in self.backups], history.last_good()
        # The checksums of a new backup were just computed from its files.
        new = created_backups(host).get(history.uuid, ("",))[0]
        files = [file for file in history.needed_files(newest.id) if file[0] != new] if backups and newest else []
        damaged = {backup: found for backup, found in verify_files(history, files, self.report).items() if found}
        for backup, problems in damaged.items():
            set_marks(history, backup, problems)
        for problems in damaged.values():
            raise KvmError(
                f"no backup was removed, because the newest one is damaged: {'; '.join(problems.values())}; back up "
                "the VM again, and check the storage of the target."
            )
        return backups

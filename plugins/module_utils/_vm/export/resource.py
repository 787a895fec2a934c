# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Exports as a resource for `converge`. An export can take hours, so each one is planned when it is its turn."""

from __future__ import annotations

import os
from typing import Any

from ..._core.errors import DamagedError, KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.plan import Outcome, Plan, Resource, converge
from ..._core.progress import Report
from .changes import WriteExport
from .manifest import Manifest, check_files
from .ova import ova_name
from .source import Subject, read_subject
from .spec import QCOW2, VM, ExportSpec
from .store import existing_export, replaced_files
from .variables import variables_of


def converge_exports(host: Hypervisor, spec: ExportSpec, dry_run: bool, report: Report) -> list[Outcome]:
    """Return an outcome for each VM and template. One that fails does not stop the others."""
    return [_Export(host, spec, dry_run, report).converge(kind, name) for kind, name in spec.objects]


class _Export:
    _subject: Subject
    _directory: str

    def __init__(self, host: Hypervisor, spec: ExportSpec, dry_run: bool, report: Report) -> None:
        self._host, self._spec, self._dry_run, self._report = host, spec, dry_run, report

    def converge(self, kind: str, name: str) -> Outcome:
        resource: Resource[str] = Resource(
            str, lambda _host, _name: self._plan(kind, name), lambda _host, _name: self._facts()
        )
        try:
            outcome = converge(self._host, resource, [name], self._dry_run)[0]
        except (KvmError, OSError) as error:
            outcome = Outcome(name, Plan(name), error=KvmError(str(error)))
        if outcome.error and f"'{name}" not in str(outcome.error):
            outcome.error = KvmError(f"{name}: {outcome.error}")
        return outcome

    def _plan(self, kind: str, name: str) -> Plan:
        host, spec = self._host, self._spec
        # Another task may be in the middle of an operation.
        with lock_vms(host, [name], self._dry_run or kind != VM):
            subject = self._subject = read_subject(host, spec, kind, name)
        self._directory = os.path.join(spec.dest, f"{subject.stem}-{spec.format}")
        existing = existing_export(self._directory)
        if existing:
            difference = self._difference(existing)
            if difference and not spec.overwrite:
                raise ValidationError(f"{self._directory} {difference}; set 'overwrite: true', or another dest.")
            if not difference and (subject.is_traceable or not spec.overwrite):
                doubt = f"its export has the data of {existing.created}; for the present data, set 'overwrite: true'."
                return Plan(name, warnings=[] if subject.is_traceable else [doubt])
            replaced_files(host, self._directory)
        change = WriteExport(subject, spec, self._directory, existing.created if existing else "", self._report)
        warnings = [text.replace("backed up", "exported") for text in (subject.vm.warnings if subject.vm else ())]
        warnings += [f"its export does not have {'; '.join(subject.omitted)}."] if subject.omitted else []
        return Plan(name, [change], warnings=warnings)

    def _difference(self, existing: Manifest) -> str:
        """Return why an existing export is not the requested one, or ""."""
        if existing.uuid != self._subject.uuid:
            return f"has the export of another {'VM' if self._subject.kind == VM else 'template'} with this name"
        if existing.fingerprint != self._subject.fingerprint(self._spec):
            return f"has an export of {existing.created[:20]}, and disks or options have changed since"
        try:
            check_files(self._directory, existing)
        except DamagedError as error:
            return f"is damaged: {error}"
        return ""

    def _facts(self) -> dict[str, Any]:
        subject, export_format, directory = self._subject, self._spec.format, self._directory
        path = directory if export_format == QCOW2 else os.path.join(directory, ova_name(subject))
        facts = {"name": subject.name, "kind": subject.kind, "format": export_format, "directory": directory}
        found = existing_export(directory) if not self._dry_run and os.path.isdir(directory) else None
        written = found and {
            "created": found.created,
            "consistency": found.consistency,
            "files": {name: {"size": file.size, "sha256": file.sha256} for name, file in found.files.items()},
        }
        variables = variables_of(subject, export_format, directory)
        return {**facts, "path": path, "dropped": list(subject.omitted), "variables": variables, **(written or {})}

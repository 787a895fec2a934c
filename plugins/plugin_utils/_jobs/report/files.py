# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of the report on the control node. Only their owner can read new ones, because they show screens."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from ....module_utils._core.errors import KvmError
from ....module_utils._core.facts import Facts
from ..._actions.atomic_download import AtomicDownload
from .csv_tables import csv_tables
from .model import VERSION, Report
from .vms import LASTING

_JSON = "report.json"


def contents(report: Report, lines: Sequence[str], formats: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield the name and the text of each file."""
    if "text" in formats:
        yield "report.txt", "".join(f"{line}\n" for line in lines)
    if "json" in formats:
        yield _JSON, json.dumps(report, separators=(",", ":")) + "\n"
    if "csv" in formats:
        yield from ((f"report-{name}.csv", text) for name, text in csv_tables(report))
    if "html" in formats:
        # Only this format needs the page.
        from .page import render

        yield "report.html", render(report)


def write_files(
    report: Report, lines: Sequence[str], directory: str, formats: Sequence[str], dry_run: bool
) -> tuple[list[str], str]:
    """Replace each file at once. Return their paths, and why the others are missing."""
    paths: list[str] = []
    try:
        for name, text in contents(report, lines, formats):
            if not dry_run:
                os.makedirs(directory, 0o700, exist_ok=True)
                AtomicDownload(os.path.join(directory, name)).write(text.encode())
            paths.append(os.path.join(directory, name))
    except (OSError, KvmError) as error:
        cause = error.__cause__ or error
        reason = (
            f"{directory} cannot be written ({cause.strerror}); correct it, or its permissions"
            if isinstance(cause, OSError)
            else ""
        )
        return paths, f"kvm_report_dest {reason}." if reason else str(error)
    return paths, ""


def earlier_vms(directory: str) -> dict[str, list[Facts]]:
    """Return the VMs of each host in the last report. One that is damaged, or of another version, says nothing."""
    with suppress(OSError, ValueError, LookupError, TypeError):
        report = json.loads(Path(directory, _JSON).read_bytes())
        found: dict[str, list[Facts]] = {}
        for vm in report["vms"] if report["version"] == VERSION else ():
            values = {key: vm[key] for key, kind in LASTING.items() if isinstance(vm[key], kind)}
            tags = list(map(str, values.get("tags", ())))
            found.setdefault(vm["host"], []).append({**values, "name": values["name"], "tags": tags})
        return found
    return {}

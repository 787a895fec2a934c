# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables of the playbook report."""

from __future__ import annotations

import os
from typing import Any, NamedTuple

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import words_of

FORMATS = ("text", "json", "csv", "html")
_DIRECTORY = "~/.cache/kvmops/report"
_RANGES = {
    "timeout": (1, 3600),
    "pool_percent": (1, 100),
    "warning_days": (0, 3650),
    "snapshot_days": (0, 3650),
    "backup_days": (1, 3650),
}


class Options(NamedTuple):
    # The formats of the files. Without any, the report is only shown.
    formats: tuple[str, ...]
    directory: str
    screenshots: bool
    select: Any
    timeout: int
    pool_percent: int
    warning_days: int
    snapshot_days: int
    backup_days: int


def read_options(settings: Facts) -> Options:
    """Return the options. Raise ValidationError if a variable is invalid."""
    words = [word.lower() for word in words_of(settings["report_formats"])]
    for word in (word for word in words if word not in FORMATS):
        raise ValidationError(f"kvm_report_formats: '{word}' is no format; choose from {', '.join(FORMATS)}.")
    numbers = {name: settings[f"report_{name}"] for name in _RANGES}
    for name, (least, most) in _RANGES.items():
        if not least <= numbers[name] <= most:
            raise ValidationError(f"kvm_report_{name} {numbers[name]} is out of range; set {least} to {most}.")
    formats = tuple(name for name in FORMATS if name in words or (settings["report_dest"] and not words))
    screenshots = settings["report_screenshots"] and not {"json", "html"}.isdisjoint(formats)
    # Ansible would look next to the playbook, which is inside the collection.
    directory = os.path.abspath(os.path.expanduser(settings["report_dest"] or _DIRECTORY))
    return Options(formats, directory, screenshots, settings["select"] or "all", **numbers)

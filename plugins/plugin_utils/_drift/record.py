# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The findings of a run. Each task has its own process, so they are collected in a file, which Ansible deletes."""

from __future__ import annotations

import json
from collections.abc import Iterable
from pathlib import Path
from typing import get_args

from ansible import constants

from .findings import Finding

# This variable is defined while the tasks of the playbook site run for a comparison.
ENABLED = "__kvm_drift"
_TYPES = {kind.__name__: kind for kind in get_args(Finding)}


def _file() -> Path:
    return Path(constants.DEFAULT_LOCAL_TMP, "kvmops-drift")


def forget() -> None:
    """Forget the findings of an earlier playbook of the same run."""
    _file().unlink(missing_ok=True)


def record(findings: Iterable[Finding]) -> None:
    """Add findings. One write to the end of a file does not mix with those of other processes."""
    text = "".join(f"{json.dumps([type(finding).__name__, *finding])}\n" for finding in findings)
    with _file().open("ab", buffering=0) as file:
        file.write(text.encode())


def recorded() -> list[Finding]:
    """Return the findings since `forget`."""
    lines = _file().read_bytes().splitlines() if _file().exists() else []
    return [_TYPES[name](*values) for name, *values in map(json.loads, lines)]

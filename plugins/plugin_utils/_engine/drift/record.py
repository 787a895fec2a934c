# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The findings of a run."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, get_args

from ..store import Log
from .findings import Finding

# This variable is defined while the tasks of the playbook site run for a comparison.
ENABLED = "__kvm_drift"
_TYPES = {kind.__name__: kind for kind in get_args(Finding)}
_FINDINGS: Log[list[Any]] = Log("drift")


def forget() -> None:
    """Forget the findings of an earlier playbook of the same run."""
    _FINDINGS.clear()


def record(findings: Iterable[Finding]) -> None:
    """Add findings."""
    _FINDINGS.add([type(finding).__name__, *finding] for finding in findings)


def recorded() -> list[Finding]:
    """Return the findings since `forget`."""
    return [_TYPES[name](*values) for name, *values in _FINDINGS.read()]

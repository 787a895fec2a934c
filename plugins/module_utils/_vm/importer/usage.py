# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an import uses of quotas."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..lifecycle.usage import host_usage
from .changes import CompleteImport, ImportDisk
from .plan import Placeholder


def usage_of(host: Hypervisor, name: str, pending: Sequence[Change]) -> list[dict[str, Any]]:
    """Return what the VMs of a host use of quotas, before and after an import. Disks at a URL have no known size."""
    known = [_counted(change) for change in pending if not isinstance(change, Placeholder)]
    return host_usage(host, {name: known} if known else {})


def _counted(change: Change) -> Change:
    if isinstance(change, ImportDisk):
        return change.volume
    return change.complete if isinstance(change, CompleteImport) else change

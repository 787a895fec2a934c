# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What restores use of quotas."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome
from ..changes.config import DefineVm
from ..lifecycle.usage import host_usage
from .restore_changes import DefineRestored


def usage_of(host: Hypervisor, pending: Sequence[Outcome]) -> list[dict[str, Any]]:
    """Return what the VMs of a host use of quotas, before and after the restores that were not applied."""
    return host_usage(host, {item.name: list(map(_counted, item.plan.changes)) for item in pending if not item.error})


def _counted(change: Change) -> Change:
    return DefineVm(change.vm, change.xml, "", "") if isinstance(change, DefineRestored) else change

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Quotas of projects and owners. Use is counted, never reserved, so nothing has to be stored."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from ...module_utils._core.errors import ValidationError
from .filters import amount
from .inputs import named, number_of, size_of
from .model import Entry, Vm

_KEYS = ("project", "owner")
_SIZES = ("memory", "storage")
_RESOURCES = ("vms", "vcpus", *_SIZES, "bandwidth")


def _use(vms: Sequence[Vm]) -> dict[tuple[str, str], Counter[str]]:
    """Return the use by project and by owner. Stopped VMs count, because their owners can start them."""
    use: dict[tuple[str, str], Counter[str]] = {}
    for vm in vms:
        values = (1, vm.vcpus, vm.size, sum(vm.disks.values()), vm.entry.get("bandwidth") or 0)
        for key in filter(vm.entry.get, _KEYS):
            use.setdefault((key, vm.entry[key]), Counter()).update(dict(zip(_RESOURCES, values)))
    return use


def _limits(quotas: Sequence[Entry]) -> Iterator[tuple[str, str, str, int, int, int]]:
    """Yield the key, name, resource, limit, warning threshold, and grace margin of each limit."""
    for quota in quotas:
        keys = list(filter(quota.get, _KEYS))
        if len(keys) != 1:
            raise ValidationError("Each quota needs either project or owner; set one of them.")
        with named(f"Quota of {keys[0]} '{quota[keys[0]]}'"):
            margins = number_of(quota, "warn_at", 80, 0, 100), number_of(quota, "grace", 0, 0, 1000)
            for name in (name for name in _RESOURCES if quota.get(name) is not None):
                limit = size_of(quota[name], name) if name in _SIZES else number_of(quota, name, 0, 0)
                yield keys[0], quota[keys[0]], name, limit, *margins


def check_quotas(
    quotas: Sequence[Entry], before: Sequence[Vm], after: Sequence[Vm], silent: Sequence[str]
) -> tuple[list[dict[str, Any]], list[str], list[str]]:
    """Return the use of each limit, the warnings, and the errors. Only growth is an error."""
    uses = (_use(before), _use(after)) if quotas else ({}, {})
    rows, warnings, errors = [], [], []
    for key, name, resource, limit, warn_at, grace in sorted(_limits(quotas)):
        used, total = (use.get((key, name), Counter())[resource] for use in uses)
        rows.append({key: name, "resource": resource, "limit": limit, "used": used, "requested": total - used})
        shown = [amount(size) if resource in _SIZES else size for size in (limit, used, max(total - used, 0))]
        text = "Quota of {} '{}', {}: the limit is {}, {} is in use, and {} is requested".format(
            key, name, resource, *shown
        )
        if total > used and 100 * total > limit * (100 + grace):
            errors.append(f"{text}; request less, delete VMs, or raise the limit.")
        elif total > used and silent:
            errors.append(f"{text}, but {', '.join(silent)} did not answer, and may have more; bring it back first.")
        elif total and 100 * total >= limit * warn_at:
            warnings.append(f"{text}, which is {'above' if total > limit else 'near'} the limit.")
    return rows, warnings, errors

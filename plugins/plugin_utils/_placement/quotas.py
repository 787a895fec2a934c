# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Quotas of projects and owners. Use is counted, never reserved, so nothing has to be stored."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from ...module_utils._core.errors import ValidationError
from .filters import amount
from .inputs import named, number_of, size_of
from .model import Entry, Vm

_KEYS = ("project", "owner")
_SIZES = ("memory", "storage")
_RESOURCES = ("vms", "vcpus", *_SIZES, "bandwidth")


class Limit(NamedTuple):
    """One resource of a quota. `key` is project or owner. `grace` is a percentage."""

    key: str
    name: str
    resource: str
    limit: int
    usage_warning_percent: int
    grace: int

    @property
    def label(self) -> str:
        return f"Quota of {self.key} '{self.name}', {self.resource}"

    def shown(self, value: int) -> str:
        """Return an amount of the resource for people."""
        return amount(value) if self.resource in _SIZES else str(value)

    def described(self, used: int, total: int) -> str:
        """Return the beginning of a message, with the limit, the use, and the request."""
        shown = map(self.shown, (self.limit, used, max(total - used, 0)))
        return "{}: the limit is {}, {} is in use, and {} is requested".format(self.label, *shown)

    def is_exceeded(self, total: int) -> bool:
        """Return whether an amount is above the limit and its grace margin."""
        return 100 * total > self.limit * (100 + self.grace)

    def error(self, used: int, total: int, silent: Sequence[str]) -> str:
        """Return why the use cannot grow to `total`, or ""."""
        text = self.described(used, total)
        if total > used and self.is_exceeded(total):
            return f"{text}; request less, delete VMs, or raise the limit."
        if total > used and silent:
            return f"{text}, but {', '.join(silent)} did not answer, and may have more; bring it back first."
        return ""

    def warning(self, used: int, total: int) -> str:
        """Return the warning if `total` reaches the threshold, or ""."""
        if not total or 100 * total < self.limit * self.usage_warning_percent:
            return ""
        return f"{self.described(used, total)}, which is {'above' if total > self.limit else 'near'} the limit."


def _use(vms: Sequence[Vm]) -> dict[tuple[str, str], Counter[str]]:
    """Return the use by project and by owner. Stopped VMs count, because their owners can start them."""
    use: dict[tuple[str, str], Counter[str]] = {}
    for vm in vms:
        values = (1, vm.vcpus, vm.size, sum(vm.disks.values()), vm.entry.get("bandwidth") or 0)
        for key in filter(vm.entry.get, _KEYS):
            use.setdefault((key, vm.entry[key]), Counter()).update(dict(zip(_RESOURCES, values)))
    return use


def limits_of(quotas: Sequence[Entry]) -> Iterator[Limit]:
    """Yield the limits of quotas. Raise ValidationError if one is invalid."""
    for quota in quotas:
        keys = list(filter(quota.get, _KEYS))
        if len(keys) != 1:
            raise ValidationError("Each quota needs either project or owner; set one of them.")
        with named(f"Quota of {keys[0]} '{quota[keys[0]]}'"):
            margins = number_of(quota, "usage_warning_percent", 80, 0, 100), number_of(quota, "grace", 0, 0, 1000)
            for name in (name for name in _RESOURCES if quota.get(name) is not None):
                limit = size_of(quota[name], name) if name in _SIZES else number_of(quota, name, 0, 0)
                yield Limit(keys[0], quota[keys[0]], name, limit, *margins)


def check_quotas(
    quotas: Sequence[Entry], before: Sequence[Vm], after: Sequence[Vm], silent: Sequence[str]
) -> tuple[list[dict[str, Any]], list[str], list[str]]:
    """Return the use of each limit, the warnings, and the errors. Only growth is an error."""
    uses = (_use(before), _use(after)) if quotas else ({}, {})
    rows, warnings, errors = [], [], []
    for limit in sorted(limits_of(quotas)):
        key, name, resource = limit[:3]
        used, total = (use.get((key, name), Counter())[resource] for use in uses)
        rows.append({key: name, "resource": resource, "limit": limit.limit, "used": used, "requested": total - used})
        if error := limit.error(used, total, silent):
            errors.append(error)
        elif warning := limit.warning(used, total):
            warnings.append(warning)
    return rows, warnings, errors

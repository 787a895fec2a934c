# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The series of the report, from the merged history of the hosts, and the forecast for pools."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import combinations
from statistics import median
from typing import Any, Optional

from .host_histories import History as Merged
from .host_histories import Period
from .model import History, Series

HOUR, DAY = 3600, 86400
Metrics = Mapping[str, list[Optional[float]]]
# The span and the step of each period, and whether it has the VMs. These get a coarser day, as there are many of them.
_PERIODS = {
    "day": (DAY, 900, False),
    "month": (30 * DAY, 4 * HOUR, False),
    "quarter": (90 * DAY, DAY, True),
    "day of VMs": (DAY, HOUR, True),
}
_OF_HOSTS, _OF_VMS = ("day", "month", "quarter"), {"day": "day of VMs", "quarter": "quarter"}
_HOST_METRICS = ("cpu_percent", "memory_used", "disk_read", "disk_write", "network_receive", "network_transmit")
_TREND_SPAN, _LONGEST_DAYS = 14 * DAY, 3650


def periods(with_series: bool) -> list[dict[str, Any]]:
    """Return the option of _history. The forecast needs only the month."""
    wanted = _PERIODS if with_series else {"month": _PERIODS["month"]}
    return [{"name": name, "span": span, "step": step, "vms": vms} for name, (span, step, vms) in wanted.items()]


def _history(found: Mapping[str, tuple[Period, Metrics]]) -> History:
    series: History = {
        name: {
            "start": period["start"],
            "step": period["step"],
            "metrics": {metric: values for metric, values in metrics.items() if values.count(None) < len(values)},
        }
        for name, (period, metrics) in found.items()
    }
    return {name: each for name, each in series.items() if each["metrics"]}


def _of_hosts(merged: Merged) -> list[tuple[str, Period]]:
    return [(name, merged["periods"][name]) for name in _OF_HOSTS if name in merged["periods"]]


def of_hosts(merged: Merged, cpus: Mapping[str, int]) -> History:
    """Return the sums of the hosts that have a sample in each step. The CPU load is their mean, weighted by `cpus`."""

    def combined(period: Period, metric: str) -> list[float | None]:
        names = [name for name in cpus if name in period["hosts"]]
        points = zip(*(period["hosts"][name][metric] for name in names))
        known = ([(value, cpus[name]) for name, value in zip(names, point) if value is not None] for point in points)
        return [_combined(metric, values) if values else None for values in known]

    return _history(
        {name: (period, {key: combined(period, key) for key in _HOST_METRICS}) for name, period in _of_hosts(merged)}
    )


def _combined(metric: str, values: Sequence[tuple[float, int]]) -> float:
    if metric != "cpu_percent":
        return sum(value for value, _cpus in values)
    return round(sum(value * cpus for value, cpus in values) / sum(cpus for _value, cpus in values), 1)


def of_vm(merged: Merged, uuid: str | None) -> History:
    found = {}
    for name, period in ((name, merged["periods"].get(source)) for name, source in _OF_VMS.items()):
        if period and (metrics := period["vms"].get(uuid or "")):
            memory = [used or resident for used, resident in zip(metrics["memory_used"], metrics["memory_resident"])]
            found[name] = period, {"cpu_percent": metrics["cpu_percent"], "memory_used": memory}
    return _history(found)


def of_pool(merged: Merged, hosts: Sequence[str], pool: str) -> History:
    """Return the use of a pool. Any of its hosts can fill a gap of the others."""

    def used(period: Period) -> list[float | None]:
        parts = [period["pools"][host][pool]["allocation"] for host in hosts if pool in period["pools"].get(host, ())]
        return [next((value for value in point if value is not None), None) for point in zip(*parts)]

    return _history({name: (period, {"used": used(period)}) for name, period in _of_hosts(merged)})


def days_until_full(month: Series | None, free: int | None) -> float | None:
    """Return the days at the median growth of two weeks (Theil-Sen), which one large file does not mislead."""
    if month is None or free is None:
        return None
    recent = month["metrics"]["used"][-_TREND_SPAN // month["step"] :]
    points = [(at * month["step"], value) for at, value in enumerate(recent) if value is not None]
    if not points or points[-1][0] - points[0][0] < DAY:
        return None
    growth = DAY * median((new - old) / (end - begin) for (begin, old), (end, new) in combinations(points, 2))
    return round(free / growth, 1) if growth > 0 and free < growth * _LONGEST_DAYS else None

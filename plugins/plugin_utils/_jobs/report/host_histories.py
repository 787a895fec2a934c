# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Merge the answers of the module _history. The history of a VM follows its UUID from host to host."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from operator import itemgetter
from typing import Any, Optional, TypedDict

from ....module_utils._host.monitoring.database import METRICS
from ....module_utils._host.monitoring.history import rounded, unpack

# The values of each metric, one for each step. None is a gap.
Series = dict[str, list[Optional[float]]]


class Period(TypedDict):
    """The series of hosts by name, of VMs by UUID, and of pools by host and name. Times are seconds since 1970."""

    start: int
    step: int
    count: int
    hosts: dict[str, Series]
    vms: dict[str, Series]
    pools: dict[str, dict[str, Series]]


class History(TypedDict):
    """`vms` has the name and the host of the last sample of each VM. The newest of the `events` is the first."""

    periods: dict[str, Period]
    vms: dict[str, dict[str, Any]]
    hosts: dict[str, dict[str, Any]]
    events: list[dict[str, Any]]


def merge_history(answers: Mapping[str, Mapping[str, Any]]) -> History:
    """Return the history of all hosts, from the result `history` of each one."""
    contents = {host: unpack(answer["packed"]) for host, answer in answers.items() if answer["packed"]}
    names = dict.fromkeys(name for content in contents.values() for name in content["periods"])
    seen = [(uuid, {**vm, "host": host}) for host, content in contents.items() for uuid, vm in content["vms"].items()]
    events = [{**event, "host": host} for host, content in contents.items() for event in content["events"]]
    status = ("installed", "problem", "last_sample")
    return {
        "periods": {name: _period({host: each["periods"][name] for host, each in contents.items()}) for name in names},
        "vms": dict(sorted(seen, key=lambda entry: entry[1]["last_seen"])),
        "hosts": {host: {key: answer[key] for key in status} for host, answer in answers.items()},
        "events": sorted(events, key=itemgetter("time"), reverse=True),
    }


def _period(hosts: Mapping[str, Mapping[str, Any]]) -> Period:
    """Use the latest grid. Those of the hosts differ if each has taken the end from its own clock."""
    start, step, count = max((part["start"], part["step"], part["count"]) for part in hosts.values())
    period: Period = {"start": start, "step": step, "count": count, "hosts": {}, "vms": {}, "pools": {}}
    vms: dict[str, list[dict[str, list[Any]]]] = {}
    for host, part in hosts.items():
        shift = (part["start"] - start) // step
        aligned = {kind: {key: _aligned(each, shift, count) for key, each in part[kind].items()} for kind in METRICS}
        period["hosts"].update((host, _mean("host", [series])) for series in aligned["host"].values())
        period["pools"][host] = {name: _mean("pool", [series]) for name, series in aligned["pool"].items()}
        for uuid, series in aligned["vm"].items():
            vms.setdefault(uuid, []).append(series)
    period["vms"] = {uuid: _mean("vm", parts) for uuid, parts in vms.items()}
    return period


def _aligned(series: Mapping[str, Any], shift: int, count: int) -> dict[str, list[Any]]:
    first = series["first"] + shift
    before, after = [None] * max(first, 0), [None] * count
    lists = {name: values for name, values in series.items() if name != "first"}
    return {name: (before + values[max(-first, 0) :] + after)[:count] for name, values in lists.items()}


def _mean(kind: str, parts: Sequence[Mapping[str, list[Any]]]) -> Series:
    """Return the series of an object. In a step in which a VM has moved, each host counts with its samples."""
    merged = {metric: parts[0][metric] for metric in METRICS[kind]}
    if len(parts) == 1:
        return merged
    for point, weights in enumerate(zip(*(part["samples"] for part in parts))):
        present = [(part, weight) for part, weight in zip(parts, weights) if weight]
        for metric, values in merged.items():
            if len(present) == 1:
                values[point] = present[0][0][metric][point]
            elif present:
                values[point] = rounded(metric, _weighted([(part[metric][point], weight) for part, weight in present]))
    return merged


def _weighted(values: Sequence[tuple[float | None, int]]) -> float | None:
    known = [(value, weight) for value, weight in values if value is not None]
    return sum(value * weight for value, weight in known) / sum(weight for _value, weight in known) if known else None

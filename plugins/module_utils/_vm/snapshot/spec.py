# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of kvm_snapshot."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from ..._core.errors import ValidationError
from ..._core.names import check_name
from ..current.snapshots import Snapshot
from ..options.spec import check_vm_name

PRESENT, ABSENT, REVERTED, FROZEN = "present", "absent", "reverted", "frozen"
_UNITS = {"m": "minutes", "h": "hours", "d": "days", "w": "weeks"}
_TIME = "%Y%m%d-%H%M%S"
_HIGHEST = {"keep": 10_000, "thaw_after": 600, "parallel": 64}


@dataclass(frozen=True)
class Retention:
    """Which snapshots of a series are deleted: all but the newest `keep`, if they are older than `older_than`."""

    series: str
    keep: int = 0
    older_than: timedelta | None = None

    def expired(self, snapshots: Sequence[Snapshot], now: datetime, new: int = 0) -> list[str]:
        """Return the names of the snapshots to delete. `new` snapshots of the series are about to be created."""
        members = [snapshot for snapshot in snapshots if is_member(snapshot.name, self.series)]
        newest_first = sorted(members, key=lambda snapshot: (snapshot.created, snapshot.name), reverse=True)
        surplus = newest_first[max(self.keep - new, 0) :]
        limit = None if self.older_than is None else now - self.older_than
        return [snapshot.name for snapshot in surplus if limit is None or snapshot.created < limit]


@dataclass(frozen=True)
class SnapshotSpec:
    """Requested snapshots of a VM. `thaw_after` is in seconds."""

    vm: str
    state: str
    name: str = ""
    description: str = ""
    memory: bool = False
    external: bool = True
    quiesce: bool = False
    children: bool = False
    retention: Retention | None = None
    thaw_after: int = 10


def snapshot_options() -> dict[str, Any]:
    """Return the argument spec of kvm_snapshot."""
    return {
        "vm": {"type": "str"},
        "vms": {"type": "list", "elements": "str"},
        "state": {"type": "str", "choices": [PRESENT, ABSENT, REVERTED, FROZEN], "default": PRESENT},
        "name": {"type": "str"},
        "description": {"type": "str", "default": ""},
        "memory": {"type": "bool", "default": False},
        "external": {"type": "bool", "default": True},
        "quiesce": {"type": "bool", "default": False},
        "consistent": {"type": "bool", "default": False},
        "thaw_after": {"type": "int", "default": 10},
        "children": {"type": "bool", "default": False},
        "series": {"type": "str"},
        "keep": {"type": "int"},
        "older_than": {"type": "str"},
        "parallel": {"type": "int", "default": 4},
    }


def is_member(name: str, series: str) -> bool:
    """Return whether a snapshot belongs to a series."""
    return re.fullmatch(re.escape(series) + r"-\d{8}-\d{6}", name) is not None


def snapshot_specs(params: Mapping[str, Any], now: datetime) -> list[SnapshotSpec]:
    """Return a spec for each VM. Raise ValidationError if the options are invalid.

    New snapshots of a series are named after `now`.
    """
    _check_ranges(params)
    if (params["vm"] is None) == (params["vms"] is None):
        raise ValidationError("Set either vm or vms; they select the VMs.")
    _check_combination(params)
    name, series = params["name"] or "", params["series"]
    if name:
        check_name("Snapshot", name)
    if series is not None and params["state"] == PRESENT:
        name = f"{check_name('Series', series)}-{now.strftime(_TIME)}"
    names = params["vms"] if params["vm"] is None else [params["vm"]]
    fields = ("description", "memory", "external", "quiesce", "children", "thaw_after")
    common = {field: params[field] for field in fields}
    return [
        SnapshotSpec(vm, params["state"], name, retention=_retention(params), **common)
        for vm in dict.fromkeys(map(check_vm_name, names))
    ]


def _retention(params: Mapping[str, Any]) -> Retention | None:
    """Return which snapshots of the series are deleted. Without limits, a new one replaces no others."""
    series, keep, age = params["series"], params["keep"], params["older_than"]
    if series is None or (params["state"] == PRESENT and keep is None and age is None):
        return None
    return Retention(series, keep or 0, None if age is None else parse_age(age))


def _check_combination(params: Mapping[str, Any]) -> None:
    """Raise ValidationError for options that contradict each other."""
    state, series = params["state"], params["series"]
    named = [option for option in ("name", "series") if params[option] is not None]
    if state == FROZEN and named:
        raise ValidationError(f"'state: frozen' creates no snapshot; remove {named[0]}.")
    if state == REVERTED and named != ["name"]:
        raise ValidationError("'state: reverted' requires 'name', and does not support series.")
    if state in (PRESENT, ABSENT) and len(named) != 1:
        raise ValidationError("Set either name or series; series creates names with the date and time.")
    if series is None and (params["keep"] is not None or params["older_than"] is not None):
        raise ValidationError("keep and older_than only apply to snapshots with 'series'; set it, or remove them.")
    _check_freeze(params)


def _check_ranges(params: Mapping[str, Any]) -> None:
    """Raise ValidationError if a number is out of range."""
    for option, highest in _HIGHEST.items():
        if params[option] is not None and not 1 <= params[option] <= highest:
            raise ValidationError(f"{option} {params[option]} is out of range; set 1 to {highest}.")


def _check_freeze(params: Mapping[str, Any]) -> None:
    if params["quiesce"] and (params["memory"] or not params["external"]):
        option = "memory: true" if params["memory"] else "external: false"
        raise ValidationError(f"quiesce does not support '{option}'; remove one of them.")
    if params["consistent"] and not params["quiesce"]:
        raise ValidationError("consistent requires 'quiesce: true', because it freezes the file systems of all VMs.")


def parse_age(text: str, option: str = "older_than") -> timedelta:
    """Return a duration such as 90m, 12h, 30d, or 4w."""
    match = re.fullmatch(r"(\d{1,5})([mhdw])", text.strip())
    if match is None:
        raise ValidationError(f"{option} '{text}' is invalid; set a number with a unit, such as 90m, 12h, or 30d.")
    return timedelta(**{_UNITS[match[2]]: int(match[1])})

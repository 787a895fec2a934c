# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the history and the events of a host. plugin_utils/_jobs/report/host_histories.py merges those of all hosts."""

from __future__ import annotations

import base64
import json
import os
import sqlite3
import time
import zlib
from collections.abc import Mapping, Sequence
from itertools import groupby
from operator import itemgetter
from typing import Any

from ..._core.errors import KvmError, ValidationError
from .database import COLUMNS, DAMAGED, DATABASE, EVENT_FIELDS, METRICS, MINUTE, RETENTION, TIMER_FILE, read

MAX_POINTS, MAX_VMS = 2000, 2000
Period = Mapping[str, Any]

_OBJECTS = f"""
SELECT id, kind, key, name, last_seen FROM objects WHERE last_seen >= ?
ORDER BY kind = 'vm', last_seen DESC LIMIT {MAX_VMS}
"""
_MEANS = f"""
SELECT object, (time - :start) / :step AS point, sum(max({", ".join(f"count{n}" for n in COLUMNS)})),
    {", ".join(f"total(sum{n}) / sum(count{n})" for n in COLUMNS)}
FROM samples WHERE step = :stored AND time >= :start AND time < :stop
    AND (:vms OR object IN (SELECT id FROM objects WHERE kind != 'vm'))
GROUP BY object, point ORDER BY object, point
"""


def history_options() -> dict[str, Any]:
    """Return the argument spec of _history."""
    period = {
        "name": {"type": "str", "required": True},
        "span": {"type": "int", "required": True},
        "step": {"type": "int", "required": True},
        "vms": {"type": "bool", "default": True},
    }
    return {
        "periods": {"type": "list", "elements": "dict", "options": period, "required": True},
        "end": {"type": "int"},
        "events": {"type": "int", "default": 200},
    }


def pack(content: Mapping[str, Any]) -> str:
    """Return the history of a host as one string. Ansible would need minutes to copy millions of single numbers.

    `content` has these keys:

    - vms: {UUID: {name, last_seen}}
    - events: [{time, uuid, vm, kind, event, detail, severity}]
    - periods: {NAME: {start, step, count, host: {"": SERIES}, vm: {UUID: SERIES}, pool: {NAME: SERIES}}}

    SERIES is {first: number of the first point, samples: [weight of each point], METRIC: [mean or None]}.
    """
    return base64.b64encode(zlib.compress(json.dumps(content, separators=(",", ":")).encode(), 3)).decode()


def unpack(packed: str) -> dict[str, Any]:
    """Return the content that `pack` got."""
    return dict(json.loads(zlib.decompress(base64.b64decode(packed))))


def rounded(metric: str, value: float | None) -> float | None:
    """Return a mean with the digits that matter. Bytes are whole numbers."""
    return None if value is None else round(value, 1 if metric.endswith(("_percent", "_running")) else None)


def read_history(periods: Sequence[Period], end: int | None = None, events: int = 200) -> dict[str, Any]:
    """Return the result of _history. Only invalid arguments raise an error."""
    for period in periods:
        _check(period)
    if not os.path.exists(TIMER_FILE):
        return {"installed": False, "problem": "", "last_sample": None, "packed": ""}
    return read_database(DATABASE, periods, int(time.time()) if end is None else end, events)


def _check(period: Period) -> None:
    name, span, step = period["name"], period["span"], period["step"]
    if step <= 0 or step % MINUTE:
        raise ValidationError(f"Period {name}: step {step} is invalid; set a multiple of {MINUTE} seconds.")
    if not 0 < span <= MAX_POINTS * step:
        raise ValidationError(f"Period {name}: span {span} is out of range; set 1 to {MAX_POINTS} steps.")


def read_database(path: str, periods: Sequence[Period], end: int, events: int) -> dict[str, Any]:
    """Return the result of _history for a file."""
    answer = {"installed": True, "problem": "", "last_sample": None, "packed": ""}
    if os.path.exists(path + DAMAGED):
        answer["problem"] = f"The history was damaged, and has begun anew; delete {path}{DAMAGED} to confirm this."
    try:
        return {**answer, **(read(path, lambda database: _answer(database, periods, end, events)) or {})}
    except KvmError as error:
        return {**answer, "problem": str(error)}


def _answer(database: sqlite3.Connection, periods: Sequence[Period], end: int, events: int) -> dict[str, Any]:
    since = end - max((period["span"] for period in periods), default=end)
    objects = {row[0]: row[1:] for row in database.execute(_OBJECTS, (since,))}
    query = f"SELECT {', '.join(EVENT_FIELDS)} FROM events WHERE time >= ? ORDER BY id DESC LIMIT ?"
    content = {
        "vms": {key: {"name": name, "last_seen": seen} for kind, key, name, seen in objects.values() if kind == "vm"},
        "events": [dict(zip(EVENT_FIELDS, row)) for row in database.execute(query, (since, max(events, 0)))],
        "periods": {period["name"]: _period(database, objects, period, end) for period in periods},
    }
    last = database.execute("SELECT max(last_seen) FROM objects WHERE kind = 'host'").fetchone()[0]
    return {"last_sample": last, "packed": pack(content)}


def _period(database: sqlite3.Connection, objects: Mapping[int, Any], period: Period, end: int) -> dict[str, Any]:
    step = period["step"]
    count, stop = -(-period["span"] // step), end - end % step + step
    grid = {"start": stop - count * step, "step": step, "count": count}
    stored = max(each for each in RETENTION if step % each == 0)
    rows = database.execute(_MEANS, {**grid, "stop": stop, "stored": stored, "vms": period.get("vms", True)})
    found: dict[str, dict[str, Any]] = {kind: {} for kind in METRICS}
    for number, points in groupby(rows, itemgetter(0)):
        if number in objects:
            kind, key = objects[number][:2]
            found[kind][key] = _series(METRICS[kind], {row[1]: row[2:] for row in points})
    return {**grid, **found}


def _series(metrics: Sequence[str], points: Mapping[int, Sequence[Any]]) -> dict[str, Any]:
    gap = (0, *(None for _column in COLUMNS))
    weights, *columns = zip(*(points.get(point, gap) for point in range(min(points), max(points) + 1)))
    means = {name: [rounded(name, value) for value in values] for name, values in zip(metrics, columns)}
    return {"first": min(points), "samples": list(weights), **means}

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report as CSV files. Spreadsheets take no text in them for a formula."""

from __future__ import annotations

import csv
import io
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from itertools import repeat
from typing import Any

from .model import Difference, Report
from .tables import COLUMNS, rows_of
from .text import moment, plain

# With their full-width forms.
_FORMULA = tuple("=+-@\uff1d\uff0b\uff0d\uff20")
_METRICS = ("cpu_percent", "memory_used", "disk_read", "disk_write", "network_receive", "network_transmit", "used")
_TIMES = ("time", "last_backup")
_DRIFT = tuple(Difference.__annotations__)


def csv_tables(report: Report) -> Iterator[tuple[str, str]]:
    """Yield the name and the content of each table. All are always there, so that no file of an earlier run stays."""
    for name, rows in rows_of(report).items():
        columns = COLUMNS[name]
        yield (
            name,
            _text(
                columns,
                (
                    [_cell(moment(row[key]) if key in _TIMES and row[key] else row[key]) for key in columns]
                    for row in rows
                ),
            ),
        )
    yield "drift", _text(("status", *_DRIFT), ([_cell(value) for value in row] for row in _drift(report)))
    yield "history", _text(("object_type", "name", "cluster", "host", "period", "time", *_METRICS), _history(report))


def _text(header: Sequence[str], rows: Iterable[Sequence[Any]]) -> str:
    """Quote all text, so that it also stays in its cell for a program that splits at semicolons."""
    content = io.StringIO()
    writer = csv.writer(content, quoting=csv.QUOTE_NONNUMERIC)
    writer.writerow(header)
    writer.writerows(rows)
    return content.getvalue()


def _cell(value: Any) -> Any:
    if isinstance(value, bool):
        return str(value).lower()
    if not isinstance(value, (str, list)):
        return value
    text = plain(", ".join(value) if isinstance(value, list) else value)
    return f"'{text}" if text.lstrip().startswith(_FORMULA) else text


def _drift(report: Report) -> Iterator[list[Any]]:
    drift: Any = report["drift"] or {}
    unknown = [{**row, "summary": row["reason"]} for row in drift.get("unknown", ())]
    for status, rows in (
        ("drift", drift.get("differences")),
        ("accepted", drift.get("accepted")),
        ("unknown", unknown),
    ):
        yield from ([status, *map(row.get, _DRIFT)] for row in rows or ())


def _history(report: Report) -> Iterator[tuple[Any, ...]]:
    """Yield a row for each step that has a value."""
    objects = [("cluster", each["name"], each["name"], "", each["history"]) for each in report["clusters"]]
    objects += [("host", each["name"], each["cluster"], each["name"], each["history"]) for each in report["hosts"]]
    objects += [
        ("pool", each["name"], each["cluster"], "" if each["shared"] else each["hosts"][0], each["history"])
        for each in report["pools"]
    ]
    objects += [("vm", each["name"], each["cluster"], each["host"], each["history"]) for each in report["vms"]]
    time_of, gap = cache(moment), (None,) * len(_METRICS)
    for *names, history in objects:
        cells = list(map(_cell, names))
        for period, series in history.items():
            points = zip(*(series["metrics"].get(metric) or repeat(None) for metric in _METRICS))
            for number, point in enumerate(points):
                if point != gap:
                    yield (*cells, period, time_of(series["start"] + number * series["step"]), *point)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add samples to the database, and keep it within its retention and its size."""

from __future__ import annotations

import sqlite3
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from .database import COLUMNS, DAY, METRICS, RETENTION

# The rest of the size is for the next sample, and for events.
_FILL = 0.9
_ADD = (
    f"INSERT INTO samples VALUES (?, ?, ?{', ?, ?' * len(COLUMNS)}) ON CONFLICT (step, time, object) DO UPDATE SET "
    + ", ".join(f"{name}{n} = {name}{n} + excluded.{name}{n}" for n in COLUMNS for name in ("sum", "count"))
)
_SEEN = (
    "INSERT INTO objects (kind, key, name, last_seen) VALUES (?, ?, ?, ?) "
    "ON CONFLICT (kind, key) DO UPDATE SET name = excluded.name, last_seen = excluded.last_seen"
)


class Sample(NamedTuple):
    """The metrics of the host, a VM, or a pool. `key` is the UUID of a VM, or the name of a pool. None is a gap."""

    kind: str
    key: str
    name: str
    values: Mapping[str, float | None]


def add_samples(database: sqlite3.Connection, now: int, samples: Sequence[Sample], max_size: int) -> None:
    """Add the samples to their minute, their hour, and their day."""
    is_new_day = not database.execute(
        "SELECT 1 FROM slots WHERE step = ? AND time = ?", (DAY, now - now % DAY)
    ).fetchone()
    # Otherwise, damage in old pages would only show when the report reads them.
    if is_new_day and database.execute("PRAGMA quick_check(1)").fetchone()[0] != "ok":
        raise sqlite3.DatabaseError("the database is damaged")
    _expire(database, now)
    if is_new_day:
        _forget_objects(database)
    while _used_bytes(database) > _FILL * max_size and _drop_oldest(database):
        _forget_objects(database)
    database.executemany(_SEEN, [(sample.kind, sample.key, sample.name, now) for sample in samples])
    seen = database.execute("SELECT kind, key, id FROM objects WHERE last_seen = ?", (now,))
    ids = {(kind, key): number for kind, key, number in seen}
    rows = [(ids[sample.kind, sample.key], *_columns(sample)) for sample in samples]
    for step in RETENTION:
        slot = step, now - now % step
        database.execute("INSERT OR IGNORE INTO slots VALUES (?, ?)", slot)
        database.executemany(_ADD, [(*slot, *row) for row in rows])


def _columns(sample: Sample) -> list[float]:
    values = [sample.values.get(name) for name in METRICS[sample.kind]]
    values += [None] * (len(COLUMNS) - len(values))
    # Sizes of libvirt can exceed the integers of SQLite, which stores a whole float as an integer.
    return [number for value in values for number in ((0, 0) if value is None else (float(value), 1))]


def _expire(database: sqlite3.Connection, now: int) -> None:
    """Count the steps that have samples, so that a clock that jumps ahead does not delete the history."""
    for step, count in RETENTION.items():
        query = "SELECT time FROM slots WHERE step = ? AND time < ? ORDER BY time DESC LIMIT 1 OFFSET ?"
        for (last,) in database.execute(query, (step, now - now % step, count)).fetchall():
            _delete_until(database, step, last)


def _delete_until(database: sqlite3.Connection, step: int, last: int) -> None:
    for table in ("samples", "slots"):
        database.execute(f"DELETE FROM {table} WHERE step = ? AND time <= ?", (step, last))


def _forget_objects(database: sqlite3.Connection) -> None:
    database.execute("DELETE FROM objects WHERE id NOT IN (SELECT object FROM samples)")


def _used_bytes(database: sqlite3.Connection) -> int:
    names = ("page_count", "freelist_count", "page_size")
    pages, free, size = (int(database.execute(f"PRAGMA {name}").fetchone()[0]) for name in names)
    return (pages - free) * size


def _drop_oldest(database: sqlite3.Connection) -> bool:
    """Delete the oldest tenth of the resolution that has the most rows. Return False if there are no samples."""
    largest = database.execute("SELECT step, count(*) FROM samples GROUP BY step ORDER BY 2 DESC").fetchone()
    if largest:
        step, rows = largest
        query = "SELECT time FROM samples WHERE step = ? ORDER BY time LIMIT 1 OFFSET ?"
        _delete_until(database, step, database.execute(query, (step, rows // 10)).fetchone()[0])
    return bool(largest)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The SQLite database of a host: its format, and access that survives a damaged file and a full disk."""

from __future__ import annotations

import fcntl
import os
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from typing import Callable, TypeVar
from urllib.parse import quote

from ..._core.errors import KvmError

NAME = "kvmops-monitoring"
DATABASE, TIMER_FILE = f"/var/lib/{NAME}/history.db", "/etc/systemd/system/kvmops-sample.timer"
DAMAGED = ".damaged"
VERSION = 1
MINUTE, HOUR, DAY = 60, 3600, 86400
# The number of steps to keep: one day, 60 days, and five years.
RETENTION = {MINUTE: 1440, HOUR: 1440, DAY: 1827}
_TRAFFIC = ("disk_read", "disk_write", "network_receive", "network_transmit")
# The position of a metric is the number of its columns, so the order is part of the format.
METRICS = {
    "host": ("cpu_percent", "iowait_percent", "memory", "memory_used", *_TRAFFIC, "vms_running"),
    "vm": ("cpu_percent", "memory", "memory_used", "memory_resident", *_TRAFFIC),
    "pool": ("capacity", "allocation", "available"),
}
COLUMNS = range(9)
EVENT_FIELDS = ("time", "uuid", "vm", "kind", "event", "detail", "severity")
# A row of `samples` has the sum and the number of the values of each metric in one step. A gap adds to neither.
_SCHEMA = f"""
PRAGMA auto_vacuum = FULL;
BEGIN;
CREATE TABLE objects (id INTEGER PRIMARY KEY, kind TEXT, key TEXT, name TEXT, last_seen INTEGER, UNIQUE (kind, key));
CREATE TABLE slots (step INTEGER, time INTEGER, PRIMARY KEY (step, time)) WITHOUT ROWID;
CREATE TABLE samples (
    step INTEGER, time INTEGER, object INTEGER, {", ".join(f"sum{n} INTEGER, count{n} INTEGER" for n in COLUMNS)},
    PRIMARY KEY (step, time, object)
) WITHOUT ROWID;
CREATE TABLE events (id INTEGER PRIMARY KEY, {", ".join(EVENT_FIELDS)});
CREATE TABLE notes (name TEXT PRIMARY KEY, value TEXT);
PRAGMA user_version = {VERSION};
COMMIT;
"""
_BUSY_SECONDS = 20

Result = TypeVar("Result")


class NewerFormatError(KvmError):
    """A later version of the collection has written the database."""


def _has_tables(database: sqlite3.Connection, path: str) -> bool:
    version: int = database.execute("PRAGMA user_version").fetchone()[0]
    if version > VERSION:
        raise NewerFormatError(f"{path} is from a later version of the collection; upgrade the collection.")
    return version > 0


def read(path: str, query: Callable[[sqlite3.Connection], Result]) -> Result | None:
    """Return the result of a query, or None if there is no database yet. Raise KvmError if it cannot be read."""
    try:
        os.stat(path)
        with closing(sqlite3.connect(f"file:{quote(path)}?mode=ro", timeout=_BUSY_SECONDS, uri=True)) as database:
            database.execute("BEGIN")
            return query(database) if _has_tables(database, path) else None
    except FileNotFoundError:
        return None
    except PermissionError:
        raise KvmError(f"{path} can only be read by root; set ansible_become to true.") from None
    except (OSError, sqlite3.Error) as error:
        raise KvmError(f"{path} cannot be read ({error}); see 'journalctl -u kvmops-sample' on the host.") from error


def write(path: str, max_size: int, change: Callable[[sqlite3.Connection], Result]) -> Result:
    """Apply a change in one transaction. A damaged file is set aside. Raise KvmError if nothing was written."""
    try:
        with _locked(os.path.dirname(path)):
            try:
                return _transaction(path, max_size, change)
            except sqlite3.DatabaseError as error:
                # Errors that do not mean damage, such as a full disk, have subclasses.
                if isinstance(error, tuple(sqlite3.DatabaseError.__subclasses__())):
                    raise
            os.replace(path, path + DAMAGED)
            return _transaction(path, max_size, change)
    except (OSError, sqlite3.Error) as error:
        raise KvmError(f"{path} cannot be written ({error}); check the free space of its file system.") from error


@contextmanager
def _locked(directory: str) -> Iterator[None]:
    """Keep the other service from opening a file that this one sets aside."""
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


def _transaction(path: str, max_size: int, change: Callable[[sqlite3.Connection], Result]) -> Result:
    with closing(sqlite3.connect(path, timeout=_BUSY_SECONDS)) as database:
        if not _has_tables(database, path):
            database.executescript(_SCHEMA)
        page = database.execute("PRAGMA page_size").fetchone()[0]
        database.execute(f"PRAGMA max_page_count = {max_size // page}")
        with database:
            database.execute("BEGIN IMMEDIATE")
            return change(database)

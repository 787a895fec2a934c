# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write events to the journal of systemd and to the database."""

from __future__ import annotations

import json
import socket
import sqlite3
import sys
import time
from collections import deque
from contextlib import suppress
from typing import Any

from ..._core.errors import KvmError
from ..._core.text import printable
from .database import EVENT_FIELDS, read, write
from .events import Event, States

# Of each severity, so that routine events do not displace errors.
MAX_EVENTS = 5000
_PRIORITIES = {"info": 6, "warning": 4, "error": 3}
_MAX_TEXT, _REPEAT_SECONDS, _RECENT_SECONDS = 200, 60, 900
_JOURNAL = "/run/systemd/journal/socket"
_EXPIRE = """
DELETE FROM events WHERE severity = :severity
AND id <= (SELECT id FROM events WHERE severity = :severity ORDER BY id DESC LIMIT 1 OFFSET :count)
"""
_RECENT = """
SELECT uuid, max(vm), kind, event, count(*) FROM events
WHERE severity != 'info' AND uuid != '' AND time BETWEEN ? AND ? GROUP BY uuid, kind, event
"""


def recent_problems(database: sqlite3.Connection, now: int) -> list[Any]:
    """Return the UUID, VM, kind, event, and number of the recent warnings and errors."""
    return database.execute(_RECENT, (now - _RECENT_SECONDS, now + _REPEAT_SECONDS)).fetchall()


def to_journal(entry: dict[str, Any]) -> None:
    """Send an event with the native protocol of the journal (https://systemd.io/JOURNAL_NATIVE_PROTOCOL/)."""
    fields = {
        "MESSAGE": f"{entry['vm'] or 'libvirt'}: {entry['kind']} {entry['event']} ({entry['detail']})",
        "PRIORITY": _PRIORITIES[entry["severity"]],
        "SYSLOG_IDENTIFIER": "kvmops-events",
        "KVMOPS_UUID": entry["uuid"],
        "KVMOPS_EVENT": json.dumps(entry),
    }
    with suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
        journal.sendto("".join(f"{name}={value}\n" for name, value in fields.items()).encode(), _JOURNAL)


class EventLog:
    """Events wait in memory until the database accepts them. `states` are those after the events, if they are known."""

    def __init__(self, path: str, max_size: int) -> None:
        self._path, self._max_size = path, max_size
        self._waiting: deque[dict[str, Any]] = deque(maxlen=MAX_EVENTS)
        self._repeats: dict[Event, float] = {}
        self._retry = 0.0
        self._stored: States | None = None
        with suppress(KvmError, ValueError):
            row = read(
                path, lambda database: database.execute("SELECT value FROM notes WHERE name = 'states'").fetchone()
            )
            self._stored = json.loads(row[0]) if row else None
        self.states = self._stored

    def add(self, event: Event) -> None:
        """Write an event to the journal. A guest can cause thousands of errors per second, so repeats are omitted."""
        now = time.monotonic()
        self._repeats = {each: until for each, until in self._repeats.items() if until > now}
        if event in self._repeats:
            return
        if event.kind in ("io_error", "watchdog"):
            self._repeats[event] = now + _REPEAT_SECONDS
        texts = {name: printable(text)[:_MAX_TEXT] for name, text in event._asdict().items()}
        self._waiting.append({"time": round(time.time(), 3), **texts})
        to_journal(self._waiting[-1])

    def store(self) -> None:
        """Write the events and the states to the database. After a failure, do so again a minute later."""
        if (self._waiting or self.states != self._stored) and time.monotonic() >= self._retry:
            try:
                write(self._path, self._max_size, self._insert)
            except KvmError as error:
                self._retry = time.monotonic() + _REPEAT_SECONDS
                sys.stderr.write(f"{error}\n")
            else:
                self._waiting.clear()
                self._stored = self.states

    def _insert(self, database: sqlite3.Connection) -> None:
        values = ", ".join(f":{name}" for name in EVENT_FIELDS)
        database.executemany(f"INSERT INTO events VALUES (NULL, {values})", self._waiting)
        severities = {entry["severity"] for entry in self._waiting}
        database.executemany(_EXPIRE, [{"severity": each, "count": MAX_EVENTS} for each in severities])
        database.execute("INSERT OR REPLACE INTO notes VALUES ('states', ?)", (json.dumps(self.states),))

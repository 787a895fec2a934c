# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of the timer: take a sample, and write it to the history and for the node exporter."""

from __future__ import annotations

import json
import os
import sqlite3
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError
from . import database
from .event_log import recent_problems
from .metrics import samples_of
from .readings import Reading, take_reading
from .samples import add_samples
from .textfile import exposition, gauges

# In /run, both can be written while the disk is full, and neither outlasts the counters of a boot.
TEXTFILE, LAST_READING = f"/run/{database.NAME}/kvmops.prom", f"/run/{database.NAME}/reading.json"


def sample(max_size: int) -> int:
    """Return the exit code. A problem of libvirt or of the database does not affect the rest of the sample."""
    now, reading = int(time.time()), take_reading()
    samples = samples_of(_last_reading(), reading)
    problems = [f"libvirt: {reading['problem']}; see 'systemctl status libvirtd virtqemud'."] * bool(reading["problem"])

    def store(connection: sqlite3.Connection) -> list[Any]:
        add_samples(connection, now, samples, max_size)
        return recent_problems(connection, now)

    events = None
    try:
        events = database.write(database.DATABASE, max_size, store)
    except KvmError as error:
        problems.append(str(error))
    try:
        _replace(TEXTFILE, exposition(gauges(now, reading, samples, events)))
        _replace(LAST_READING, json.dumps({**reading, "format": database.VERSION}))
    except OSError as error:
        problems.append(f"{TEXTFILE} cannot be written ({error.strerror}); check the free space of /run.")
    sys.stderr.write("".join(f"{problem}\n" for problem in problems))
    return int(bool(problems))


def _last_reading() -> Reading:
    with suppress(OSError, ValueError):
        reading: Reading = json.loads(Path(LAST_READING).read_bytes())
        if reading.get("format") == database.VERSION:
            return reading
    return {}


def _replace(path: str, text: str) -> None:
    Path(f"{path}.new").write_text(text, encoding="utf-8")
    os.replace(f"{path}.new", path)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tasks of a run pass to each other outside of their results, which users and AWX can see.

Each task runs in its own process on each host, so the values are files. Ansible deletes them at the end of the run.
"""

from __future__ import annotations

import hashlib
import json
import tempfile
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Generic, TypeVar

from ansible import constants

# Data that JSON can store. Tuples return as lists.
Data = TypeVar("Data")


def _path(name: str) -> Path:
    return Path(constants.DEFAULT_LOCAL_TMP, f"kvmops-{name}")


def new_directory() -> str:
    """Return an empty directory for the files of a task."""
    return tempfile.mkdtemp(dir=constants.DEFAULT_LOCAL_TMP)


@dataclass(frozen=True)
class Log(Generic[Data]):
    """A list to which all hosts can add at the same time."""

    name: str

    def add(self, entries: Iterable[Data]) -> None:
        """Add entries. One write to the end of a file does not mix with those of other processes."""
        text = "".join(f"{json.dumps(entry, default=str)}\n" for entry in entries)
        if text:
            with _path(self.name).open("ab", buffering=0) as file:
                file.write(text.encode())

    def read(self) -> list[Data]:
        """Return the entries in their order."""
        if not _path(self.name).exists():
            return []
        # The last line is empty, or still being written.
        return [json.loads(line) for line in _path(self.name).read_bytes().split(b"\n")[:-1]]

    def clear(self) -> None:
        """Forget the entries of an earlier playbook of the same run."""
        _path(self.name).unlink(missing_ok=True)


@dataclass(frozen=True)
class Value(Generic[Data]):
    """A value of the run, or one for each host."""

    name: str

    def put(self, value: Data, host: str = "") -> None:
        """Replace the value. Other processes see either the old or the new one."""
        partial = self._file(host).with_suffix(".new")
        partial.write_text(json.dumps(value, default=str), encoding="utf-8")
        partial.replace(self._file(host))

    def get(self, host: str = "") -> Data | None:
        """Return the value, or None if there is none."""
        if not self._file(host).exists():
            return None
        value: Data = json.loads(self._file(host).read_bytes())
        return value

    def _file(self, host: str) -> Path:
        return _path(f"{self.name}-{hashlib.sha256(host.encode()).hexdigest()[:16]}")

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Progress of file transfers. Connection plugins do not report it, so it is measured while they run."""

from __future__ import annotations

import os
import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Callable

from ...module_utils._core.units import MIB

# In seconds.
_INTERVAL = 5.0

_PROC = Path("/proc")
_PARENT = re.compile(r"^PPid:\s*(\d+)$", re.MULTILINE)
_POSITION = re.compile(r"^pos:\s*(\d+)$", re.MULTILINE)


@contextmanager
def call_repeatedly(function: Callable[[], None], interval: float) -> Iterator[None]:
    """Call a function every `interval` seconds in another thread while the body runs."""
    done = threading.Event()

    def repeat() -> None:
        while not done.wait(interval):
            function()

    thread = threading.Thread(target=repeat, daemon=True)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


@contextmanager
def report_progress(
    transferred: Callable[[], int | None], size: int, report: Callable[[str], None], interval: float = _INTERVAL
) -> Iterator[None]:
    """Report the progress every `interval` seconds while the body runs.

    `transferred` returns the number of transferred bytes, or None if it is not known; `size` is the total in bytes.
    """

    def show() -> None:
        count = transferred()
        if count is not None:
            report(format_progress(count, size))

    with call_repeatedly(show, interval):
        yield


def format_progress(transferred: int, size: int) -> str:
    """Return the progress as text, such as "3 of 12 MiB (25%)"; both values in bytes."""
    return f"{transferred // MIB} of {-(-size // MIB)} MiB ({min(100, 100 * transferred // max(size, 1))}%)"


def file_size(path: str) -> int | None:
    """Return the size of a file in bytes, or None if it does not exist."""
    return os.path.getsize(path) if os.path.exists(path) else None


def read_position(path: str) -> int | None:
    """Return how many bytes of a file this process or its descendants have read, or None if the file is not open.

    Uses status and fdinfo of proc(5). The position is never known on control nodes without them.
    """
    try:
        positions = [
            position for process in _process_tree() for position in _positions(process, os.path.realpath(path))
        ]
    except OSError:
        return None
    return max(positions, default=None)


def _process_tree() -> Iterator[Path]:
    """Yield the /proc directories of this process and its descendants."""
    parents = {entry.name: _parent(entry) for entry in _PROC.iterdir() if entry.name.isdigit()}
    tree = {str(os.getpid())}
    while True:
        children = {pid for pid, parent in parents.items() if parent in tree} - tree
        if not children:
            break
        tree |= children
    yield from (_PROC / pid for pid in tree)


def _parent(process: Path) -> str:
    match = _PARENT.search(_read(process / "status"))
    return match.group(1) if match else ""


def _positions(process: Path, path: str) -> Iterator[int]:
    """Yield the position of each open file descriptor of a process for a path."""
    try:
        descriptors = [entry.name for entry in (process / "fd").iterdir() if os.path.realpath(entry) == path]
    except OSError:
        return
    for descriptor in descriptors:
        match = _POSITION.search(_read(process / "fdinfo" / descriptor))
        if match:
            yield int(match.group(1))


def _read(file: Path) -> str:
    """Return the content of a file in /proc, or "" if the process has ended or belongs to another user."""
    try:
        return file.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""

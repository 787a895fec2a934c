# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The progress of a long step, and the limit of its speed."""

from __future__ import annotations

import time

from ..._core.progress import Report
from ..._core.units import MIB

_FIRST_REPORT, _INTERVAL = 2, 10  # seconds


class Meter:
    """Reports the progress of `what`, and keeps it below `bandwidth` bytes per second unless that is 0."""

    def __init__(self, report: Report, what: str, size: int, bandwidth: int = 0) -> None:
        self._report, self._what, self._size, self._bandwidth = report, what, max(size, 1), bandwidth
        self._start, self._next = time.monotonic(), _FIRST_REPORT

    def advance(self, position: int, transferred: int | None = None) -> None:
        """Note the position in bytes, and how many of them were transferred if others were skipped."""
        total = position if transferred is None else transferred
        if self._bandwidth:
            time.sleep(max(self._start + total / self._bandwidth - time.monotonic(), 0))
        seconds = time.monotonic() - self._start
        if seconds >= self._next:
            self._next = int(seconds) + _INTERVAL
            self._report(f"{self._what}: {100 * position // self._size} %, {total / seconds / MIB:.0f} MiB/s")

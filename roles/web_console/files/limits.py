# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Limits of the web console for each client address, so that one client cannot lock out the others."""

from __future__ import annotations

import threading
import time
from collections import Counter, deque
from typing import Callable

MAX_REFUSALS, SECONDS = 10, 60
# websockify uses select(), which needs file descriptors below 1024. A console has two of them.
MAX_CONNECTIONS, MAX_CONNECTIONS_OF_ADDRESS = 400, 64


class Attempts:
    """The refused tokens of the last `SECONDS`."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock, self._lock = clock, threading.Lock()
        self._refusals: deque[tuple[float, str]] = deque()
        self._counts: Counter[str] = Counter()

    def is_allowed(self, address: str) -> bool:
        """Return whether an address may try a token."""
        with self._lock:
            while self._refusals and self._refusals[0][0] <= self._clock():
                _decrease(self._counts, self._refusals.popleft()[1])
            return self._counts[address] < MAX_REFUSALS

    def add_refusal(self, address: str) -> None:
        with self._lock:
            self._refusals.append((self._clock() + SECONDS, address))
            self._counts[address] += 1


class Connections:
    """The open connections."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._counts: Counter[str] = Counter()

    def add(self, address: str) -> bool:
        """Count a new connection, or return False if there are too many."""
        with self._lock:
            if self._counts[address] >= MAX_CONNECTIONS_OF_ADDRESS or sum(self._counts.values()) >= MAX_CONNECTIONS:
                return False
            self._counts[address] += 1
            return True

    def remove(self, address: str) -> None:
        with self._lock:
            _decrease(self._counts, address)


def _decrease(counts: Counter[str], address: str) -> None:
    counts[address] -= 1
    if not counts[address]:
        del counts[address]

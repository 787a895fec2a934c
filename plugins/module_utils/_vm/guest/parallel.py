# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parallel calls in threads with a common time limit."""

from __future__ import annotations

import queue
import threading
import time
from collections.abc import Hashable, Mapping
from typing import Callable, TypeVar

Key = TypeVar("Key", bound=Hashable)
Value = TypeVar("Value")


def run_parallel(seconds: float, calls: Mapping[Key, Callable[[], Value]], threads: int) -> dict[Key, Value]:
    """Return the results of all calls that end within `seconds`.

    The calls must not raise exceptions. A call that hangs blocks its thread, but not the result.
    """
    deadline = time.monotonic() + seconds
    pending: queue.SimpleQueue[tuple[Key, Callable[[], Value]]] = queue.SimpleQueue()
    completed: queue.SimpleQueue[tuple[Key, Value]] = queue.SimpleQueue()
    for entry in calls.items():
        pending.put(entry)

    def work() -> None:
        while time.monotonic() < deadline:
            try:
                key, call = pending.get_nowait()
            except queue.Empty:
                return
            completed.put((key, call()))

    for _number in range(min(threads, len(calls))):
        threading.Thread(target=work, daemon=True).start()
    return _collect(completed, len(calls), deadline)


def _collect(completed: queue.SimpleQueue[tuple[Key, Value]], count: int, deadline: float) -> dict[Key, Value]:
    results: dict[Key, Value] = {}
    while len(results) < count:
        try:
            key, value = completed.get(timeout=max(0.0, deadline - time.monotonic()))
        except queue.Empty:
            break
        results[key] = value
    return results

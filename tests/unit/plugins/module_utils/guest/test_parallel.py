# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parallel calls with a time limit."""

from __future__ import annotations

import threading
from functools import partial
from itertools import chain, repeat
from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest import parallel as module
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.parallel import run_parallel

from tests.unit.clock import Clock


def test_results_by_key() -> None:
    assert run_parallel(60, {1: lambda: "a", 2: lambda: "b", 3: lambda: "c"}, 2) == {1: "a", 2: "b", 3: "c"}


def test_no_calls() -> None:
    assert run_parallel(60, {}, 4) == {}


def test_hanging_call_does_not_block_others(monkeypatch: pytest.MonkeyPatch) -> None:
    release = threading.Event()
    # In the main thread, the time limit is exceeded after two results.
    times = chain(repeat(0.0, 3), repeat(60.0))
    main_thread = threading.current_thread()

    def monotonic() -> float:
        return next(times) if threading.current_thread() is main_thread else 0.0

    monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=monotonic))
    results = run_parallel(60, {"slow": lambda: release.wait(600), "a": lambda: True, "b": lambda: True}, 2)
    release.set()
    assert results == {"a": True, "b": True}


def test_no_call_is_started_after_the_time_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    clock, started = Clock(), []

    def call(number: int) -> None:
        started.append(number)
        clock.sleep(40)

    monkeypatch.setattr(module, "time", clock)
    results = run_parallel(60, {number: partial(call, number) for number in range(20)}, 1)
    assert started == [0, 1]
    assert set(results) <= {0, 1}

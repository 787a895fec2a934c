# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulated time for tests with hanging worker processes."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory import worker_processes

from tests.unit.clock import Clock


def advance_clock_per_result(monkeypatch: pytest.MonkeyPatch) -> None:
    """Advance the clock by one hour after each result, so that hanging jobs time out after all others have ended."""
    clock, read_result = Clock(), worker_processes._Worker.result

    def result(worker: Any) -> worker_processes.JobResult:
        job_result = read_result(worker)
        clock.sleep(3600)
        return job_result

    monkeypatch.setattr(worker_processes, "time", clock)
    monkeypatch.setattr(worker_processes._Worker, "result", result)

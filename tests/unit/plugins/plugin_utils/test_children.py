# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Jobs in worker processes with a time limit."""

from __future__ import annotations

import multiprocessing
import os
import subprocess
import sys
import time
from functools import partial
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.worker_processes import (
    Job,
    JobResult,
    run_all,
)

from tests.unit.plugins.plugin_utils.patience import advance_clock_per_result


def fail(error: Exception) -> None:
    raise error


def hang(pid_file: Path) -> None:
    """Start a process that sleeps for a long time, write its PID to a file, and wait for it."""
    program = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(600)"])
    pid_file.write_text(str(program.pid), encoding="utf-8")
    program.wait()


def is_running(pid: int) -> bool:
    """Return whether a process exists and is not a zombie."""
    try:
        state = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[0]
    except FileNotFoundError:
        return False
    return state != "Z"


def wait_for_content(file: Path) -> str:
    """Wait until a file exists and is not empty, and return its content."""
    while not file.exists() or not file.read_text(encoding="utf-8"):
        time.sleep(0.02)
    return file.read_text(encoding="utf-8")


def ends(pid: int, seconds: float = 60) -> bool:
    """Return whether a process ends within `seconds`. A killed process does not end immediately."""
    deadline = time.monotonic() + seconds
    while is_running(pid) and time.monotonic() < deadline:
        time.sleep(0.01)
    return not is_running(pid)


def test_results_are_in_the_order_of_the_jobs() -> None:
    jobs = {f"h{number}": partial(pow, number, 2) for number in range(9, 0, -1)}
    assert list(run_all(jobs, 60, 3).items()) == [(f"h{n}", JobResult(n * n)) for n in range(9, 0, -1)]


def test_no_jobs() -> None:
    assert run_all({}, 60, 3) == {}


def test_failed_job_does_not_affect_others() -> None:
    jobs: dict[str, Job] = {"a": partial(fail, KvmError("No such thing.")), "b": partial(pow, 2, 3)}
    assert run_all(jobs, 60, 2) == {"a": JobResult(error="No such thing."), "b": JobResult(8)}


def test_unexpected_exception() -> None:
    error = run_all({"a": partial(fail, ZeroDivisionError("oh"))}, 60, 1)["a"].error
    assert error == "internal error in kvmops.datacenter (ZeroDivisionError: oh); please report it"


def test_worker_ends_without_a_result() -> None:
    error = run_all({"a": partial(os._exit, 7)}, 60, 1)["a"].error
    assert error == "the worker process ended without a result (exit code 7)"


def test_large_result() -> None:
    assert run_all({"a": partial(str.__mul__, "x", 5_000_000)}, 60, 1)["a"].value == "x" * 5_000_000


def test_hanging_job_is_killed_with_its_child_processes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    advance_clock_per_result(monkeypatch)
    pid_file = tmp_path / "pid"
    results = run_all({"slow": partial(hang, pid_file), "quick": partial(wait_for_content, pid_file)}, 300, 2)
    pid = pid_file.read_text(encoding="utf-8")
    assert results == {"slow": JobResult(error="no response within 300 s"), "quick": JobResult(pid)}
    assert ends(int(pid))


def test_jobs_run_in_parallel() -> None:
    barrier = multiprocessing.get_context("fork").Barrier(6)
    results = run_all({str(number): partial(barrier.wait, 60) for number in range(6)}, 120, 6)
    assert sorted(result.value for result in results.values()) == [*range(6)]


def test_workers_are_killed_if_the_run_is_interrupted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    pid_file = tmp_path / "pid"

    def interrupt(*_arguments: object, **_options: object) -> None:
        wait_for_content(pid_file)
        raise KeyboardInterrupt

    target = "ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.worker_processes.wait"
    monkeypatch.setattr(target, interrupt)
    with pytest.raises(KeyboardInterrupt):
        run_all({"slow": partial(hang, pid_file)}, 60, 1)
    assert ends(int(pid_file.read_text(encoding="utf-8")))

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Jobs in worker processes with a time limit. A job that hangs is killed with all processes that it has started."""

from __future__ import annotations

import math
import multiprocessing
import os
import signal
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from multiprocessing.connection import Connection, wait
from typing import Any, Callable

from ...module_utils._core.errors import KvmError

Job = Callable[[], Any]

# Forked workers start within milliseconds and share the modules that the parent has loaded.
_FORK = multiprocessing.get_context("fork")
# A worker ends itself this many seconds after its time limit, in case the parent was killed.
_GRACE = 5


@dataclass(frozen=True)
class JobResult:
    """Return value of a job, or an error message."""

    value: Any = None
    error: str | None = None


@dataclass
class _Worker:
    name: str
    pipe: Connection
    process: Any
    seconds: float
    deadline: float = field(init=False)

    def __post_init__(self) -> None:
        self.deadline = time.monotonic() + self.seconds

    def result(self) -> JobResult:
        """Return the result that the worker has sent."""
        try:
            return self.pipe.recv()
        except (EOFError, OSError):
            self.process.join(1)
            return JobResult(error=f"the worker process ended without a result (exit code {self.process.exitcode})")

    def end(self, force: bool) -> None:
        """Wait until the worker has ended. With `force`, kill it and all processes that it has started, such as ssh."""
        if force:
            _kill(self.process.pid)
        self.process.join(_GRACE)
        if self.process.is_alive():
            _kill(self.process.pid)
            self.process.join()
        self.pipe.close()


def run_all(jobs: Mapping[str, Job], seconds: float, parallel: int) -> dict[str, JobResult]:
    """Run `parallel` jobs at a time and return their results in the order of the jobs.

    A job that takes longer than `seconds` is killed and returns an error. Return values must be picklable.
    """
    waiting = list(jobs.items())[::-1]
    running: dict[Connection, _Worker] = {}
    results: dict[str, JobResult] = {}
    try:
        while waiting or running:
            while waiting and len(running) < parallel:
                worker = _start(*waiting.pop(), seconds)
                running[worker.pipe] = worker
            results.update(_collect(running))
    finally:
        for worker in running.values():
            worker.end(force=True)
    return {name: results[name] for name in jobs}


def _collect(running: dict[Connection, _Worker]) -> dict[str, JobResult]:
    """Wait for the next result or deadline, and remove the finished workers from `running`."""
    first_deadline = min(worker.deadline for worker in running.values())
    readable = wait(list(running), timeout=max(0.0, first_deadline - time.monotonic()))
    now = time.monotonic()
    results = {}
    for pipe, worker in list(running.items()):
        timed_out = pipe not in readable and worker.deadline <= now
        if timed_out or pipe in readable:
            timeout = JobResult(error=f"no response within {worker.seconds:g} s")
            results[worker.name] = timeout if timed_out else worker.result()
            worker.end(force=timed_out)
            del running[pipe]
    return results


def _start(name: str, job: Job, seconds: float) -> _Worker:
    reader, writer = _FORK.Pipe(duplex=False)
    process = _FORK.Process(target=_work, args=(writer, job, seconds), name=name, daemon=True)
    process.start()
    writer.close()
    return _Worker(name, reader, process, seconds)


def _work(pipe: Connection, job: Job, seconds: float) -> None:
    # In a separate session, the processes that the job starts can be killed together, and cannot prompt for passwords.
    os.setsid()
    signal.signal(signal.SIGALRM, signal.SIG_DFL)
    signal.alarm(math.ceil(seconds) + _GRACE)
    pipe.send(_run(job))
    pipe.close()


def _run(job: Job) -> JobResult:
    try:
        return JobResult(job())
    except KvmError as error:
        return JobResult(error=str(error))
    except Exception as error:
        details = f"{type(error).__name__}: {error}"
        return JobResult(error=f"internal error in kvmops.datacenter ({details}); please report it")


def _kill(pid: int) -> None:
    # The worker may have ended, or may not have created its session yet.
    for kill in (os.killpg, os.kill):
        with suppress(ProcessLookupError):
            kill(pid, signal.SIGKILL)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stages and programs are run, and stopped with their child processes."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from itertools import count
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock

import pytest

from tools import run_tests
from tools.testing import runner as running
from tools.testing import stages as stages_module
from tools.testing.runner import Runner
from tools.testing.tally import Counts

Stages = Callable[..., list[str]]


@pytest.fixture
def runner(tmp_path: Path) -> Runner:
    """Return a runner for an empty checkout."""
    return Runner(tmp_path, tmp_path)


@pytest.fixture
def stages(monkeypatch: pytest.MonkeyPatch) -> Stages:
    """Return a function that replaces the stages, and returns a list to which they add their names when they run."""

    def replace(**functions: Callable[[], Counts]) -> list[str]:
        executed: list[str] = []

        def stage(name: str, function: Callable[[], Counts]) -> Callable[[Runner], Counts]:
            def run(_runner: Runner) -> Counts:
                executed.append(name)
                return function()

            return run

        named = {name.replace("_", "-"): function for name, function in functions.items()}
        monkeypatch.setattr(run_tests, "STAGES", {name: stage(name, function) for name, function in named.items()})
        return executed

    return replace


def interrupt() -> Counts:
    os.kill(os.getpid(), signal.SIGTERM)
    time.sleep(60)
    return Counts(1)


def python(code: str) -> list[str]:
    return [sys.executable, "-c", code]


def test_all_stages_run_after_a_failure(runner: Runner, stages: Stages) -> None:
    executed = stages(faults=lambda: Counts(1, ["x"]), molecule=lambda: Counts(2), lab_down=lambda: Counts(1))
    results = run_tests.run_all(["faults", "lab-down", "molecule"], runner)
    assert executed == ["faults", "molecule", "lab-down"]
    assert {name: counts for name, (_seconds, counts) in results.items()} == {
        "faults": Counts(1, ["x"]),
        "molecule": Counts(2),
        "lab-down": Counts(1),
    }


def test_stages_that_need_a_lab_fail_without_one(runner: Runner, stages: Stages) -> None:
    executed = stages(lab_up=lambda: Counts(0, ["no tun"]), integration=lambda: Counts(9), molecule=lambda: Counts(1))
    results = run_tests.run_all(["lab-up", "integration", "molecule"], runner)
    assert executed == ["lab-up", "molecule"]
    assert results["integration"][1] == Counts(0, ["integration was not run: the lab did not start"])


def test_lab_is_stopped_after_a_signal(runner: Runner, stages: Stages) -> None:
    executed = stages(
        property=lambda: Counts(1), integration=interrupt, molecule=lambda: Counts(1), lab_down=lambda: Counts(1)
    )
    results = run_tests.run_all(["property", "integration", "molecule", "lab-down"], runner)
    assert executed == ["property", "integration", "lab-down"]
    assert results["integration"][1] == Counts(0, ["integration was interrupted"])
    assert results["signal"][1] == Counts(0, ["stopped by SIGTERM"])


def test_output_log_and_exit_code_of_a_program(runner: Runner, capfdbinary: pytest.CaptureFixture) -> None:
    code = runner.run("x", python("import sys; print('out'); print('err', file=sys.stderr); sys.exit(3)"))
    assert code == 3
    assert sorted(runner.log("x").read_text().split()) == ["err", "out"]
    assert sorted(capfdbinary.readouterr().out.split()) == [b"err", b"out"]


def test_programs_do_not_share_ssh_connections(runner: Runner) -> None:
    directories = set()
    for _run in range(2):
        runner.run(
            "x", ["sh", "-c", 'touch "$ANSIBLE_SSH_CONTROL_PATH_DIR/h1" && echo "$ANSIBLE_SSH_CONTROL_PATH_DIR"']
        )
        directories.add(runner.log("x").read_text().strip())
    assert len(directories) == 2
    assert not any(Path(directory).exists() for directory in directories)


def test_exit_code_of_a_missing_program(runner: Runner) -> None:
    assert runner.run("x", ["no-such-program"]) == 127


def test_program_is_stopped_at_the_time_limit(runner: Runner) -> None:
    assert runner.run("x", python("import time; time.sleep(600)"), limit=0.5) == running.TIMED_OUT


@pytest.mark.parametrize(
    ("code", "programs"), [(0, ["tests/lab/lab up --vm", "pytest tests/vm_hosts"]), (1, ["tests/lab/lab up --vm"])]
)
def test_vm_host_is_started_before_its_tests(
    runner: Runner, monkeypatch: pytest.MonkeyPatch, code: int, programs: list[str]
) -> None:
    executed: list[str] = []

    def run(_name: str, command: list[str], **_options: Any) -> int:
        arguments = [word for word in command[:3] if word.startswith("--vm") or not word.startswith("--")]
        executed.append(" ".join(arguments))
        return code

    monkeypatch.setattr(runner, "run", run)
    counts = stages_module.vm_hosts(runner)
    assert executed == ["tests/lab/lab down", *programs] * 2
    assert counts.passed == 4 * (1 - code)


def is_running(pid: int) -> bool:
    """Return whether a process exists and is not a zombie."""
    try:
        return Path("/proc", str(pid), "stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except FileNotFoundError:
        return False


@pytest.mark.parametrize("number", running.SIGNALS)
def test_signal_while_a_program_is_started(
    runner: Runner, monkeypatch: pytest.MonkeyPatch, number: signal.Signals
) -> None:
    """The signal arrives after the program was started, but before Popen() returns."""
    pids: list[int] = []

    class InterruptedPopen(subprocess.Popen):
        def __init__(self, *arguments: Any, **options: Any) -> None:
            super().__init__(*arguments, **options)
            pids.append(self.pid)
            signal.raise_signal(number)

    monkeypatch.setattr(subprocess, "Popen", InterruptedPopen)
    with running.signals_as_exceptions(), pytest.raises(running.Interrupted, match=number.name):
        runner.run("x", ["sleep", "300"])
    assert [is_running(pid) for pid in pids] == [False]


def test_child_processes_are_stopped(runner: Runner, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    # The limit is reached as soon as the program has started its child process. The first call reads the start time.
    calls, has_child = count(), (tmp_path / "marker").exists
    clock = SimpleNamespace(monotonic=lambda: 3600.0 if next(calls) and has_child() else 0.0, sleep=time.sleep)
    monkeypatch.setattr(running, "time", clock)
    command = ["sh", "-c", "sleep 600 & echo $! > pid; touch marker; wait"]
    assert runner.run("x", command, limit=60) == running.TIMED_OUT
    pid = int((tmp_path / "pid").read_text())
    deadline = time.monotonic() + 60
    while is_running(pid) and time.monotonic() < deadline:
        time.sleep(0.05)
    assert not is_running(pid)


def test_daemon_with_open_output_does_not_block_the_run(runner: Runner, tmp_path: Path) -> None:
    assert runner.run("x", ["sh", "-c", "setsid sleep 600 & echo $! > pid"]) == 0
    # The daemon is still running.
    os.kill(int((tmp_path / "pid").read_text()), signal.SIGKILL)


def test_stages_of_other_labs_alone_start_no_background_process(
    runner: Runner, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The background process runs only these stages. A process that it started would write to the same log."""
    names = ["networks", "ha"]
    background = MagicMock()
    monkeypatch.setattr("tools.testing.lanes.background", background)
    monkeypatch.setattr(run_tests, "STAGES", dict.fromkeys(names, lambda _runner: Counts(1)))
    assert list(run_tests.run_all(names, runner)) == names
    assert [name for call in background.call_args_list for name in call.args[0]] == []

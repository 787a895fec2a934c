# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stages that do not need the lab run in the background. The tests run the real program with fake stages."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tools.link import ROOT
from tools.testing.lanes import NICENESS, results_of, split
from tools.testing.runner import Runner
from tools.testing.stages import EVERYTHING
from tools.testing.tally import Counts

# The test program with another root directory and fake stages.
PROGRAM = """
import os, sys, time
from pathlib import Path
from tools import run_tests
from tools.testing import lanes
from tools.testing.tally import Counts

def log(*values):
    print(*values, flush=True)

def sleep(runner):
    name = "lint" if runner.niceness else "faults"
    runner.run(name, ["sh", "-c", f"echo $$ >{name}.new; mv {name}.new {name}.pid; exec sleep 300"])
    return Counts(1)

def wait_for_lint(runner):
    log("started")
    while "linted" not in runner.log("background").read_text():
        time.sleep(0.01)
    log("ended")
    return Counts(3)

def wait_for_other(own, other):
    Path(__file__).with_name(own).touch()
    while not Path(__file__).with_name(other).exists():
        time.sleep(0.01)
    return Counts(1)

def fail(runner):
    raise ValueError("error")

run_tests.ROOT = Path(__file__).parent
run_tests.STAGES = {
    "lint": lambda runner: log("linted", runner.niceness) or Counts(2),
    "unit": lambda runner: Counts(7),
    "faults": lambda runner: Counts(3),
    "lab-down": lambda runner: log("down") or Counts(1),
    STAGES
}
lanes.command = lambda file, names: [sys.executable, __file__, "--background", str(file), *names]
run_tests.main()
"""
NAMES = ("lint", "unit", "faults", "lab-down")
Start = Callable[..., "subprocess.Popen[str]"]


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Start]:
    """Return a function that runs all fake stages. Its argument replaces some of them."""
    runs: list[subprocess.Popen[str]] = []

    def start_program(
        stages: str, output: int = subprocess.PIPE, names: tuple[str, ...] = NAMES
    ) -> subprocess.Popen[str]:
        program = tmp_path / "program.py"
        program.write_text(PROGRAM.replace("STAGES\n", f"{stages}\n"))
        command = [sys.executable, str(program), *names]
        env = {**os.environ, "PYTHONPATH": str(ROOT)}
        runs.append(subprocess.Popen(command, env=env, stdout=output, stderr=subprocess.STDOUT, text=True))
        return runs[-1]

    yield start_program
    for run in runs:
        run.kill()
        run.communicate()


@pytest.mark.parametrize(
    ("names", "foreground", "background"),
    [
        (("lint", "sanity", "unit"), ["lint", "sanity", "unit"], []),
        (("lab-up", "integration"), ["lab-up", "integration"], []),
        (("lint", "lab-up", "unit", "faults"), ["lab-up", "faults"], ["lint", "unit"]),
        (("lint", "lab-up", "benchmarks"), ["lint", "lab-up", "benchmarks"], []),
        (EVERYTHING, list(EVERYTHING[5:]), ["lint", "sanity", "unit", "docs", "page"]),
    ],
)
def test_stages_that_run_in_the_background(
    names: tuple[str, ...], foreground: list[str], background: list[str]
) -> None:
    assert split(names) == (foreground, background)


NO_RESULT = "has no result: the background process ended with exit code"
RESULTS = '{"lint": [2.0, 3, []], "unit": [1.0, 8, []]}'


@pytest.mark.parametrize(
    ("content", "code", "expected"),
    [
        (RESULTS, 0, {"lint": Counts(3), "unit": Counts(8)}),
        ('{"lint": [2.0, 3, []], "unit": [1.0, 8, ["x"]]}', 1, {"lint": Counts(3), "unit": Counts(8, ["x"])}),
        ('{"lint": [2.0, 3, []]}', 1, {"lint": Counts(3), "unit": Counts(0, [f"unit {NO_RESULT} 1"])}),
        (RESULTS[:-1], -9, {"lint": Counts(0, [f"lint {NO_RESULT} -9"]), "unit": Counts(0, [f"unit {NO_RESULT} -9"])}),
        (None, 0, {"lint": Counts(0, [f"lint {NO_RESULT} 0"]), "unit": Counts(0, [f"unit {NO_RESULT} 0"])}),
        *(
            (
                RESULTS,
                code,
                {
                    "lint": Counts(3),
                    "unit": Counts(8),
                    "background": Counts(0, [f"the background process ended with exit code {code}"]),
                },
            )
            for code in (1, None)
        ),
    ],
)
def test_results_of_the_background_process(
    tmp_path: Path, content: str | None, code: int | None, expected: dict[str, Counts]
) -> None:
    file = tmp_path / "results"
    if content is not None:
        file.write_text(content)
    results = results_of(["lint", "unit"], file, code)
    assert {name: counts for name, (_seconds, counts) in results.items()} == expected


def test_output_is_not_mixed_and_results_are_added(start: Start) -> None:
    output, _stderr = start('"faults": wait_for_lint').communicate(timeout=60)
    lines = output.splitlines()
    assert lines[-1] == "13 passed, 0 failed"
    assert [line.split()[0] for line in lines[-5:-1]] == ["faults", "lint", "unit", "lab-down"]
    assert f"linted {NICENESS}" in lines[lines.index("ended") :]
    assert lines[lines.index("started") + 1] == "ended"


def test_stages_with_their_own_lab_run_at_the_same_time(start: Start) -> None:
    stages = """"molecule": lambda _: wait_for_other("a", "b"), "networks": lambda _: wait_for_other("b", "a")"""
    output, _stderr = start(stages, names=("molecule", "networks", "lab-down")).communicate(timeout=60)
    assert output.splitlines()[-1] == "3 passed, 0 failed"


def test_background_stages_are_in_the_same_tier(start: Start) -> None:
    stages = """"molecule": lambda _: Counts(1), "ha": lambda runner: Counts(10 if runner.quick else 100)"""
    output, _stderr = start(stages, names=("--quick", "molecule", "ha")).communicate(timeout=60)
    assert output.splitlines()[-1] == "11 passed, 0 failed"


def test_coverage_waits_for_the_other_lab(start: Start) -> None:
    stages = """"molecule": lambda _: Counts(1), "ha": lambda _: Counts(1), "coverage": lambda _: Counts(1)"""
    output, _stderr = start(stages, names=("coverage", "molecule", "ha")).communicate(timeout=60)
    assert [line.split()[0] for line in output.splitlines()[-4:-1]] == ["molecule", "ha", "coverage"]


@pytest.mark.parametrize(
    ("stages", "last", "failed"),
    [
        ('"lint": lambda runner: Counts(1, ["ruff"])', "12 passed, 1 failed", ["lint: ruff"]),
        ('"faults": lambda runner: Counts(0, ["kill"])', "10 passed, 1 failed", ["faults: kill"]),
        ('"lint": fail', "4 passed, 2 failed", [f"lint: lint {NO_RESULT} 1", f"unit: unit {NO_RESULT} 1"]),
        (
            '"unit": lambda _: os._exit(0)',
            "4 passed, 2 failed",
            [f"lint: lint {NO_RESULT} 0", f"unit: unit {NO_RESULT} 0"],
        ),
        (
            '"unit": lambda _: os.kill(os.getpid(), 9)',
            "4 passed, 2 failed",
            [f"lint: lint {NO_RESULT} -9", f"unit: unit {NO_RESULT} -9"],
        ),
        (
            '"unit": lambda _: os.kill(os.getpid(), 15)',
            "6 passed, 1 failed",
            ["unit: unit was interrupted"],
        ),
    ],
)
def test_failures_are_counted_once(start: Start, stages: str, last: str, failed: list[str]) -> None:
    run = start(stages)
    lines = run.communicate(timeout=60)[0].splitlines()
    assert run.returncode == 1
    assert lines[-1] == last
    assert [line for line in lines if line.startswith("FAILED")] == [f"FAILED {test}" for test in failed]
    assert "down" in lines


def read_pid(file: Path) -> int:
    """Wait until the program of a stage has written its process ID, and return it."""
    deadline = time.monotonic() + 60
    while not file.exists() and time.monotonic() < deadline:
        time.sleep(0.02)
    return int(file.read_text())


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
@pytest.mark.parametrize(
    ("sleeping", "interrupted", "last"),
    [(["lint", "faults"], ["faults", "lint"], "1 passed, 4 failed"), (["lint"], ["lint"], "4 passed, 3 failed")],
)
def test_signal_stops_all_stages_and_the_lab(
    start: Start, tmp_path: Path, number: signal.Signals, sleeping: list[str], interrupted: list[str], last: str
) -> None:
    run = start(", ".join(f'"{name}": sleep' for name in sleeping))
    programs = [read_pid(tmp_path / f"{name}.pid") for name in sleeping]
    run.send_signal(number)
    lines = run.communicate(timeout=60)[0].splitlines()
    assert run.returncode == 1
    assert [line for line in lines if line.startswith("FAILED")] == [
        *(f"FAILED {name}: {name} was interrupted" for name in interrupted),
        f"FAILED unit: unit {NO_RESULT} 1",
        f"FAILED signal: stopped by {number.name}",
    ]
    assert lines[-1] == last
    assert "down" in lines
    assert not [pid for pid in programs if Path("/proc", str(pid)).exists()]


@pytest.mark.parametrize("terminal", [os.openpty, os.pipe])
def test_lab_is_stopped_after_the_terminal_was_closed(
    start: Start, tmp_path: Path, terminal: Callable[[], tuple[int, int]]
) -> None:
    reader, writer = terminal()
    run = start(
        '"lint": sleep, "faults": sleep, "lab-down": lambda _: (run_tests.ROOT / "stopped").touch() or Counts(1)',
        writer,
    )
    programs = [read_pid(tmp_path / name) for name in ("lint.pid", "faults.pid")]
    os.close(reader)
    run.send_signal(signal.SIGHUP)
    assert run.wait(60) == 1
    os.close(writer)
    assert (tmp_path / "stopped").exists()
    assert not [pid for pid in programs if Path("/proc", str(pid)).exists()]


def test_priority_of_background_programs(tmp_path: Path) -> None:
    with Runner(tmp_path, tmp_path, niceness=15).started("x", ["sleep", "300"]) as process:
        group = Path(f"/proc/{process.pid}/autogroup")
        assert os.getpriority(os.PRIO_PROCESS, process.pid) >= 15
        assert not group.exists() or " nice 15" in group.read_text()
        process.kill()

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run stages in the background, while other stages use the lab.

The background stages run in a separate `tools.run_tests` process, with a lower priority if they do not need a lab. It
writes its output to a log, and its results to a file.
"""

from __future__ import annotations

import contextlib
import json
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from tools.testing.runner import GRACE, Runner, signals_ignored, stop
from tools.testing.stages import EXCLUSIVE, WITHOUT_LAB
from tools.testing.tally import Counts, Results

NAME = "background"
NICENESS = 10
# Seconds for the background process to stop its own program, which takes up to GRACE seconds, and to write its results.
STOP_TIMEOUT = 2 * GRACE


def split(names: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return the stages for the foreground and for the background.

    Stages run in the background if they do not need the lab, and other stages need it.
    """
    background = [name for name in names if name in WITHOUT_LAB]
    foreground = [name for name in names if name not in WITHOUT_LAB]
    return (foreground, background) if foreground and not EXCLUSIVE.intersection(names) else (list(names), [])


def niceness(names: Sequence[str]) -> int:
    """Return the niceness of background stages."""
    return NICENESS if WITHOUT_LAB.issuperset(names) else 0


def write(file: Path, results: Results) -> None:
    """Write results to a file."""
    data = {name: (seconds, counts.passed, counts.failed) for name, (seconds, counts) in results.items()}
    file.write_text(json.dumps(data), encoding="utf-8")


def read(file: Path) -> Results:
    """Read results from a file. Returns no results if the file is missing or incomplete."""
    try:
        data = json.loads(file.read_text(encoding="utf-8"))
    except (OSError, ValueError):
        return {}
    return {name: (seconds, Counts(passed, failed)) for name, (seconds, passed, failed) in data.items()}


def results_of(names: Sequence[str], file: Path, code: int | None) -> Results:
    """Return the results of the background stages. Stages without a result count as failed."""
    saved = read(file)
    missing = f"has no result: the background process ended with exit code {code}"
    results = {name: saved.get(name, (0.0, Counts(0, [f"{name} {missing}"]))) for name in names}
    if code != 0 and not any(counts.failed for _seconds, counts in results.values()):
        results[NAME] = (0.0, Counts(0, [f"the background process ended with exit code {code}"]))
    return results


def command(file: Path, arguments: Sequence[str]) -> list[str]:
    """Return the command that runs stages in the background."""
    return [sys.executable, "-m", "tools.run_tests", "--background", str(file), *arguments]


def show_output(process: subprocess.Popen[bytes], names: Sequence[str], log: Path) -> bool:
    """Print the output of the background process if it has ended, and return whether it has."""
    if process.poll() is None:
        return False
    print(f"\n=== {NAME}: {', '.join(names)} {'=' * 50}", flush=True)
    with log.open("rb") as output:
        shutil.copyfileobj(output, sys.stdout.buffer)
    sys.stdout.flush()
    return True


@contextlib.contextmanager
def background(
    names: Sequence[str], runner: Runner, results: Results, log_name: str = NAME
) -> Iterator[Callable[[], None]]:
    """Run stages in the background while the block runs, then wait for them and add their results.

    An exception in the block stops them. Yields a function to call between the stages of the block. It prints the
    output of the background process when it has ended, so that the output of stages is not mixed.
    """
    if not names:
        yield lambda: None
        return
    file, log, shown = runner.fresh(f"{log_name}.json"), runner.log(log_name), False

    def show() -> None:
        nonlocal shown
        shown = shown or show_output(process, names, log)

    print(f"Running in the background: {', '.join(names)}; see {log}", flush=True)
    arguments = ["--quick", *names] if runner.quick else names
    with runner.started(log_name, command(file, arguments)) as process:
        try:
            yield show
            process.wait()
        finally:
            with signals_ignored():
                stop(process, STOP_TIMEOUT)
                show()
            results.update(results_of(names, file, process.returncode))

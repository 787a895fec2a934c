# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run all test stages, or the given ones. The last line shows how many tests passed and failed."""

from __future__ import annotations

import argparse
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from tools.link import ROOT, link_collection
from tools.testing import lanes
from tools.testing.runner import Interrupted, Runner, ensure_output, signals_as_exceptions, signals_ignored
from tools.testing.stages import EVERYTHING, LAST, NEEDS_LAB, OTHER_LAB, OWN_LAB, QUICK, STAGES
from tools.testing.tally import Counts, Results, slowest


def run_stage(name: str, runner: Runner, results: Results) -> None:
    """Run a stage, and add its duration and counts to the results. An interrupted stage counts as failed."""
    print(f"\n=== {name} {'=' * max(0, 90 - len(name))}", flush=True)
    start = time.monotonic()
    counts = Counts(0, [f"{name} was interrupted"])
    try:
        counts = STAGES[name](runner)
    finally:
        results[name] = (time.monotonic() - start, counts)


def run_stages(names: Sequence[str], runner: Runner, results: Results, after_each: Callable[[], None]) -> None:
    """Run stages in order, even if some fail. If the lab did not start, stages that need it fail without running."""
    for name in names:
        if name in NEEDS_LAB and results.get("lab-up", (0.0, Counts()))[1].failed:
            results[name] = (0.0, Counts(0, [f"{name} was not run: the lab did not start"]))
        else:
            run_stage(name, runner, results)
        after_each()


def run_all(names: Sequence[str], runner: Runner) -> Results:
    """Run stages, some of them in the background. The stage lab-down runs last, also after a signal."""
    results: Results = {}
    foreground, background = lanes.split(names)
    first = [name for name in foreground if name not in (*OWN_LAB, *LAST, "lab-down")]
    own_lab = [name for name in OWN_LAB if name in foreground]
    # The background process runs this function too. It must not start another one, which would have the same log.
    parallel = [name for name in own_lab if name in OTHER_LAB] if set(own_lab) - set(OTHER_LAB) else []
    try:
        with signals_as_exceptions(), lanes.background(background, runner, results) as show_output:
            run_stages(first, runner, results, show_output)
            with lanes.background(parallel, runner, results, "own-lab"):
                run_stages(own_lab[len(parallel) :], runner, results, show_output)
            run_stages([name for name in LAST if name in foreground], runner, results, show_output)
    except Interrupted as signal:
        print(f"\nStopping: {signal}", flush=True)
        results["signal"] = (0.0, Counts(0, [f"stopped by {signal}"]))
    finally:
        if "lab-down" in names:
            with signals_ignored():
                ensure_output()
                run_stage("lab-down", runner, results)
    return results


def report(results: Results) -> str:
    """Return a table of the stages, the names of failed tests, and the line `N passed, M failed`."""
    total = sum((counts for _seconds, counts in results.values()), Counts())
    rows = [
        f"{name:<17}{seconds:>9.1f} s{counts.passed:>8} passed{len(counts.failed):>6} failed"
        for name, (seconds, counts) in results.items()
    ]
    failures = [f"FAILED {name}: {test}" for name, (_seconds, counts) in results.items() for test in counts.failed]
    return "\n".join(["", *rows, *failures, f"{total.passed} passed, {len(total.failed)} failed"])


def arguments() -> argparse.Namespace:
    """Parse the command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "stages",
        nargs="*",
        metavar="STAGE",
        help=f"one of {', '.join(STAGES)} (default: all except benchmarks, faults, and soak)",
    )
    parser.add_argument("--quick", action="store_true", help="only run the stages and tests of `make test`")
    parser.add_argument(
        "--background", type=Path, metavar="FILE", help="run with low priority, and write the results to a file"
    )
    options = parser.parse_args()
    unknown = sorted(set(options.stages) - set(STAGES))
    if unknown:
        parser.error(f"unknown stage: {', '.join(unknown)}")
    return options


def main() -> None:
    """Run the command line interface."""
    options = arguments()
    runner = Runner(ROOT, link_collection(), lanes.niceness(options.stages) if options.background else 0, options.quick)
    if not options.stages:
        runner.usage.unlink(missing_ok=True)
    start = time.time()
    results = run_all(options.stages or (QUICK if options.quick else EVERYTHING), runner)
    if options.background:
        lanes.write(options.background, results)
    else:
        lines = slowest(file for file in runner.logs.glob("*.xml") if file.stat().st_mtime >= start)
        print(*(["", "Slowest tests:", *lines] if lines else []), report(results), sep="\n", flush=True)
    raise SystemExit(any(counts.failed for _seconds, counts in results.values()))


if __name__ == "__main__":
    main()

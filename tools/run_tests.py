# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run parts of the test suite. The last line shows how many tests passed and failed."""

from __future__ import annotations

import argparse
import os
import time
from collections.abc import Sequence

from tools.link import ROOT, link_collection
from tools.testing import results
from tools.testing.parts import PARTS, TIERS, Part, worker_lab
from tools.testing.results import Result
from tools.testing.runner import Interrupted, Runner, ensure_output, signals_as_exceptions, signals_ignored
from tools.testing.tally import Counts, of_junit
from tools.testing.usage import coverage

# Tests never use the default lab, which can be that of the demo.
LAB = "kvmtest"


def stop_labs(part: Part, runner: Runner) -> Counts:
    """Remove the labs of a part, also those that an earlier run has left."""
    failed = []
    for number in range(max(part.workers, 1) if part.uses_labs else 0):
        name = worker_lab(runner.env["KVMOPS_LAB_NAME"], number)
        if runner.run("lab-down", ["tests/lab/lab", "down"], {"KVMOPS_LAB_NAME": name}):
            failed.append(f"the lab {name} cannot be stopped")
    return Counts(0, failed)


def run_pytest(name: str, part: Part, runner: Runner) -> Counts:
    """Run the tests of a part. The arguments of the part override the defaults."""
    junit, usage = runner.fresh(f"{name}.xml"), runner.fresh(f"{name}.usage")
    workers = ["-n", str(part.workers), "--dist=loadgroup", "--max-worker-restart=0"]
    # Long tracebacks would show the arguments of functions, such as all environment variables.
    reports = [f"--junitxml={junit}", "--tb=short", "-ra", "--durations=10"]
    command = ["pytest", *workers, "-m", part.markers, *reports]
    code = runner.run(name, [*command, *part.arguments.split()], {**part.environment, "KVMOPS_USAGE": str(usage)})
    counts = of_junit([junit] if junit.exists() else []).with_exit(code, "pytest")
    return counts + coverage(runner.root, part.covers, usage)


def run_part(name: str, runner: Runner) -> None:
    """Run a part on new labs, and save its result. An interrupted part counts as failed."""
    print(f"\n=== {name} {'=' * (90 - len(name))}", flush=True)
    part, file = PARTS[name], runner.fresh(f"{name}.json")
    tree, commit, start = results.tree_of(runner.root), results.commit_of(runner.root), time.monotonic()
    counts = Counts(0, ["interrupted"])
    try:
        counts = stop_labs(part, runner) + run_pytest(name, part, runner)
    finally:
        with signals_ignored():
            ensure_output()
            counts += stop_labs(part, runner)
            if results.tree_of(runner.root) != tree:
                # The result applies neither to the old nor to the new files.
                tree = ""
            results.save(file, Result(tree, commit, time.monotonic() - start, counts.passed, counts.failed))


def last_result(name: str, runner: Runner) -> Result | None:
    return results.load(runner.logs / f"{name}.json")


def run_parts(names: Sequence[str], runner: Runner, resume: bool) -> Counts:
    """Run parts in order, even if some fail, and return their counts."""
    total = Counts()
    try:
        with signals_as_exceptions():
            for name in names:
                last = last_result(name, runner)
                if resume and last and not last.failed and last.tree == results.tree_of(runner.root):
                    print(f"{name} has passed with these files, and is skipped.", flush=True)
                else:
                    run_part(name, runner)
                    last = last_result(name, runner)
                assert last
                total += Counts(last.passed, [f"{name}: {test}" for test in last.failed])
    except Interrupted as signal:
        total += Counts(0, [f"stopped by {signal}"])
    return total


def report(names: Sequence[str], runner: Runner, total: Counts) -> str:
    """Return the last result of these parts, the failed tests of this run, and the line `N passed, M failed`."""
    tree = results.tree_of(runner.root)
    saved = {name: last_result(name, runner) for name in names}
    rows = [results.row(name, result, tree) for name, result in saved.items()]
    minutes = sum(result.seconds for result in saved.values() if result) / 60
    failures = [f"FAILED {test}" for test in total.failed]
    summary = f"{total.passed} passed, {len(total.failed)} failed"
    return "\n".join(["", *rows, f"{'together':<35}{minutes:>6.1f} min", *failures, summary])


def arguments() -> argparse.Namespace:
    """Parse the command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"one of {', '.join(PARTS)}; default: the tier")
    parser.add_argument("--tier", choices=TIERS, help="the parts of this make target, which the result also lists")
    parser.add_argument("--resume", action="store_true", help="skip the parts that have passed with the same files")
    options = parser.parse_args()
    unknown = sorted(set(options.parts) - set(PARTS))
    if unknown or not (options.parts or options.tier):
        parser.error(f"unknown part '{', '.join(unknown)}'; choose from {', '.join(PARTS)}")
    return options


def main() -> None:
    """Run the command line interface."""
    options = arguments()
    os.environ.setdefault("KVMOPS_LAB_NAME", LAB)
    runner = Runner(ROOT, link_collection())
    tier = list(TIERS.get(options.tier, ()))
    total = run_parts(options.parts or tier, runner, options.resume)
    print(report([*tier, *options.parts], runner, total), flush=True)
    raise SystemExit(bool(total.failed))


if __name__ == "__main__":
    main()

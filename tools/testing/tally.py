# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count passed and failed tests in JUnit files and in the report of Molecule."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

COLORS = re.compile(r"\x1b\[[0-9;]*m")
MOLECULE_LINE = re.compile(r"^(?P<scenario>[\w-]+) \S+ (?P<action>\w+): Executed: (?P<result>.+)$")


@dataclass
class Counts:
    """Number of passed tests, and names of failed tests."""

    passed: int = 0
    failed: list[str] = field(default_factory=list)

    def __add__(self, other: Counts) -> Counts:
        return Counts(self.passed + other.passed, [*self.failed, *other.failed])

    def with_exit(self, code: int, name: str) -> Counts:
        """Add a failure if the program `name` failed without a failed test, or ran no tests."""
        if code and not self.failed:
            return Counts(self.passed, [f"{name} failed with exit code {code}"])
        if not self.passed and not self.failed:
            return Counts(0, [f"{name} ran no tests"])
        return self


# Duration in seconds, and test results, by stage.
Results = dict[str, tuple[float, Counts]]


def name_of(case: ET.Element) -> str:
    """Return the full name of a JUnit test case."""
    return "::".join(filter(None, (case.get("classname"), case.get("name"))))


def of_case(case: ET.Element) -> Counts:
    """Count a JUnit test case. Skipped tests count as failed."""
    name = name_of(case)
    if case.find("skipped") is not None:
        return Counts(0, [f"{name} (skipped)"])
    failed = case.find("failure") is not None or case.find("error") is not None
    return Counts(0, [name]) if failed else Counts(1)


def of_file(file: Path) -> Counts:
    """Count the test cases of a JUnit file. An invalid file counts as one failed test."""
    try:
        cases = ET.parse(file).getroot().iter("testcase")
    except (OSError, ET.ParseError) as error:
        return Counts(0, [f"{file.name} is invalid: {error}"])
    return sum(map(of_case, cases), Counts())


def of_junit(files: Iterable[Path]) -> Counts:
    """Count the test cases of several JUnit files."""
    return sum(map(of_file, sorted(files)), Counts())


def slowest(files: Iterable[Path], count: int = 10) -> list[str]:
    """Return a line for each of the slowest tests in JUnit files. Invalid files are ignored; `of_file` reports them."""
    times: list[tuple[float, str]] = []
    for file in files:
        with suppress(OSError, ET.ParseError):
            times += [(float(case.get("time", 0)), name_of(case)) for case in ET.parse(file).iter("testcase")]
    return [f"{seconds:>7.1f} s  {name}" for seconds, name in sorted(times, reverse=True)[:count]]


def of_molecule(output: str, scenarios: Iterable[str]) -> Counts:
    """Count the steps in the output of `molecule test --report`. Scenarios without steps count as failed.

    Steps without a playbook ("missing") are ignored.
    """
    matches = filter(None, (MOLECULE_LINE.match(line.strip()) for line in COLORS.sub("", output).splitlines()))
    steps = {(match["scenario"], match["action"]): match["result"].lower() for match in matches}
    executed = {step: result for step, result in steps.items() if not result.startswith("missing")}
    failed = [f"{': '.join(step)} ({result})" for step, result in executed.items() if result != "successful"]
    absent = [f"{name}: not run" for name in scenarios if name not in {scenario for scenario, _action in executed}]
    return Counts(len(executed) - len(failed), failed + absent)

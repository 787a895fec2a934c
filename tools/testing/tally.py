# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count passed and failed tests in JUnit files."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path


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


def name_of(case: ET.Element) -> str:
    """Return the full name of a JUnit test case."""
    return "::".join(filter(None, (case.get("classname"), case.get("name"))))


def of_case(case: ET.Element) -> Counts:
    """Count a JUnit test case. Skipped tests count as failed."""
    name = name_of(case)
    if not name:
        return Counts(0, ["a worker has crashed, and the remaining tests have not run"])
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

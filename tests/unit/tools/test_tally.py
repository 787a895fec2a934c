# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test results are counted from JUnit files and from the report of Molecule."""

from __future__ import annotations

from pathlib import Path

import pytest

from tools.run_tests import report
from tools.testing.sanity import drop_unavailable
from tools.testing.tally import Counts, of_junit, of_molecule, slowest

JUNIT = """<testsuites><testsuite>
<testcase classname="a" name="good" time="9.5"/>
<testcase classname="a" name="bad" time="10"><failure message="no"/></testcase>
<testcase classname="a" name="broken"><error message="no"/></testcase>
<testcase name="left"><skipped message="no"/></testcase>
</testsuite></testsuites>"""

MOLECULE = """
INFO     [default > create] Executed: Successful
DETAILS
default \x1b[0m➜ create: \x1b[32mExecuted: Successful\x1b[0m
default ➜ prepare: Executed: Missing (Remove from test_sequence to suppress)
vm_fleet ➜ converge: Executed: Successful
vm_fleet ➜ idempotence: Executed: Failed
"""


def test_junit_failures_errors_and_skipped_tests(tmp_path: Path) -> None:
    (tmp_path / "a.xml").write_text(JUNIT)
    assert of_junit(tmp_path.glob("*.xml")) == Counts(1, ["a::bad", "a::broken", "left (skipped)"])


def test_invalid_junit_file(tmp_path: Path) -> None:
    (tmp_path / "a.xml").write_text("<testsuites>")
    counts = of_junit([tmp_path / "a.xml"])
    assert counts.passed == 0
    assert counts.failed[0].startswith("a.xml is invalid: ")


def test_slowest_tests_come_first(tmp_path: Path) -> None:
    (tmp_path / "a.xml").write_text(JUNIT)
    (tmp_path / "invalid.xml").write_text("<testsuites>")
    assert slowest(tmp_path.glob("*.xml"), 2) == ["   10.0 s  a::bad", "    9.5 s  a::good"]


def test_molecule_steps_and_missing_scenarios() -> None:
    counts = of_molecule(MOLECULE, ["default", "site", "vm_fleet"])
    assert counts == Counts(2, ["vm_fleet: idempotence (failed)", "site: not run"])


@pytest.mark.parametrize(
    ("counts", "code", "failed"),
    [
        (Counts(3), 0, []),
        (Counts(3), 2, ["pytest failed with exit code 2"]),
        (Counts(3, ["x"]), 1, ["x"]),
        (Counts(), 0, ["pytest ran no tests"]),
        (Counts(), 5, ["pytest failed with exit code 5"]),
    ],
)
def test_exit_code_of_a_program(counts: Counts, code: int, failed: list[str]) -> None:
    assert counts.with_exit(code, "pytest") == Counts(counts.passed, failed)


def test_last_line_of_the_report_is_the_total() -> None:
    lines = report({"lint": (1.25, Counts(2)), "unit": (60.0, Counts(3, ["a::bad"]))}).splitlines()
    assert lines[-2:] == ["FAILED unit: a::bad", "5 passed, 1 failed"]


def test_sanity_ignores_missing_python_versions_only() -> None:
    unavailable = ["sanity::import-python-3.14 (skipped)", "sanity::pslint-python-3.13 (skipped)"]
    failed = ["sanity::import-python-3.9", "sanity::validate-modules-python-3.13 (skipped)"]
    assert drop_unavailable(Counts(7, [*unavailable, *failed])) == Counts(7, failed)

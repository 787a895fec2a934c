# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test results are counted from JUnit files."""

from __future__ import annotations

from pathlib import Path

import pytest

from tools.testing.tally import Counts, of_junit

JUNIT = """<testsuites><testsuite>
<testcase classname="a" name="good" time="9.5"/>
<testcase classname="a" name="bad" time="10"><failure message="no"/></testcase>
<testcase classname="a" name="broken"><error message="no"/></testcase>
<testcase name="left"><skipped message="no"/></testcase>
</testsuite></testsuites>"""


def test_junit_failures_errors_and_skipped_tests(tmp_path: Path) -> None:
    (tmp_path / "a.xml").write_text(JUNIT)
    assert of_junit(tmp_path.glob("*.xml")) == Counts(1, ["a::bad", "a::broken", "left (skipped)"])


def test_the_nameless_case_of_a_crashed_worker_has_not_passed(tmp_path: Path) -> None:
    (tmp_path / "a.xml").write_text('<testsuite><testcase time="0.001"/></testsuite>')
    assert of_junit([tmp_path / "a.xml"]) == Counts(0, ["a worker has crashed, and the remaining tests have not run"])


def test_invalid_junit_file(tmp_path: Path) -> None:
    (tmp_path / "a.xml").write_text("<testsuites>")
    counts = of_junit([tmp_path / "a.xml"])
    assert counts.passed == 0
    assert counts.failed[0].startswith("a.xml is invalid: ")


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

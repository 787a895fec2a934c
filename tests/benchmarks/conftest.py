# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the benchmarks, and a table of the results."""

from __future__ import annotations

from typing import Any

import pytest

from tests.benchmarks.support import Table
from tests.integration.support.fixtures import lab, post_copy_allowed, prepared_host, run_module

__all__ = ["lab", "post_copy_allowed", "prepared_host", "run_module", "table"]

RESULTS = Table()


@pytest.fixture(scope="session")
def table() -> Table:
    """Table of the results."""
    return RESULTS


def pytest_collection_modifyitems(items):
    """Two files reset the lab, so the other benchmarks would lose their prepared host."""
    items.sort(key=lambda item: item.path.name in ("test_failover.py", "test_small_jobs.py"))


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Print the table after the last benchmark. pytest captures all earlier output."""
    terminalreporter.section("results")
    terminalreporter.write_line(str(RESULTS))

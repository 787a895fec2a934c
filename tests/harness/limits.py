# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The time limit of each test, and what a test that reaches it reports: all stacks, and the state of its lab.

pytest-timeout ends the test with a signal. That does not interrupt a call of libvirt, and it does not apply to the
clean-up after a failure. So the child processes, for which both would wait, are killed a little later.
"""

from __future__ import annotations

import faulthandler
import os
import subprocess
import tempfile
import threading
from collections.abc import Iterator

import pytest

from tests.harness.lab_state import lab_state, output

# Seconds for the tests of a directory, with their fixtures. pyproject.toml has the limit of all others.
LIMITS = {
    "unit": 600,
    "benchmarks": 4 * 3600,
    **dict.fromkeys(("ha", "onboarding", "platforms", "vm_hosts"), 3600),
}
# The state is read at this share of the limit, while the processes of the test still exist.
REPORT_AT, KILL_AT = 0.9, 1.1
PROCESSES = ("ps", "-eH", "--format=pid,stat,etimes,wchan:20,args", "--width=200")
_ENDED = pytest.StashKey[threading.Event]()


def pytest_itemcollected(item: pytest.Item) -> None:
    """Set the limit of a test, unless it has its own."""
    for directory in item.path.parents:
        if directory.parent.name == "tests" and directory.name in LIMITS and not item.get_closest_marker("timeout"):
            item.add_marker(pytest.mark.timeout(LIMITS[directory.name]))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> Iterator[None]:
    """Tell the watcher when the test has ended."""
    item.stash[_ENDED] = threading.Event()
    try:
        return (yield)
    finally:
        item.stash[_ENDED].set()


def pytest_timeout_set_timer(item: pytest.Item, settings) -> None:
    """Watch a test. pytest-timeout also sets its own timer."""
    threading.Thread(target=watch, args=(item, settings.timeout), daemon=True).start()


def watch(item: pytest.Item, limit: float) -> None:
    ended = item.stash[_ENDED]
    if ended.wait(limit * REPORT_AT):
        return
    item.add_report_section("call", "stacks near the time limit", stacks())
    item.add_report_section("call", "processes near the time limit", output(PROCESSES))
    item.add_report_section("call", "lab near the time limit", lab_state())
    while not ended.wait(limit * (KILL_AT - REPORT_AT)):
        subprocess.run(["pkill", "--signal=KILL", f"--parent={os.getpid()}"], check=False)


def stacks() -> str:
    with tempfile.TemporaryFile("w+") as file:
        faulthandler.dump_traceback(file)
        file.seek(0)
        return file.read()

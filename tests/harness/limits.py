# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The time limit of each test, and what a test that reaches it reports: all stacks, and the state of its lab.

pytest-timeout ends the test with a signal. That does not interrupt a call of libvirt, and it does not apply to the
clean-up after a failure. So the child processes, for which both would wait, are killed a little later. If the test
still does not end, as when Hypothesis repeats it, its worker exits.
"""

from __future__ import annotations

import faulthandler
import os
import signal
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import suppress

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
# Seconds from the first kill until the worker exits.
LAST_CHANCE = 900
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
    deadline = time.monotonic() + limit * (KILL_AT - REPORT_AT) + LAST_CHANCE
    while not ended.wait(limit * (KILL_AT - REPORT_AT)):
        kill_descendants()
        if time.monotonic() > deadline:
            file = item.config.rootpath / ".cache" / "logs" / "stalled.log"
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f"{item.nodeid}\n{stacks()}")
            os._exit(1)


def kill_descendants() -> None:
    """A grandchild can hold the pipe that the test reads."""
    rows = [tuple(map(int, row.split())) for row in output(("ps", "-eH", "--format=pid=,ppid=")).splitlines()]
    family = [os.getpid()]
    # ps lists each process after its parent.
    for pid, parent in rows:
        if parent in family:
            family.append(pid)
    for pid in family[1:]:
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def stacks() -> str:
    with tempfile.TemporaryFile("w+") as file:
        faulthandler.dump_traceback(file)
        file.seek(0)
        return file.read()

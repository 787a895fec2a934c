# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that stall end at their time limit, and report where. They run in a separate pytest, which has no lab."""

import os
import subprocess
import sys

from tools.link import ROOT

TESTS = """
import signal, subprocess, time, pytest

pytestmark = pytest.mark.timeout(2)

def test_sleeps():
    time.sleep(3600)

def test_waits_where_signals_do_not_arrive():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
    subprocess.run(["sleep", "3601"])
    signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGALRM])

@pytest.fixture
def endless_clean_up():
    yield
    subprocess.run(["sh", "-c", "sleep 3602; true"], capture_output=True, check=True)

def test_fails(endless_clean_up):
    assert False

@pytest.mark.timeout(0)
def test_next():
    pass
"""


ENDLESS = """
import time, pytest
from tests.harness import limits

limits.LAST_CHANCE = 0

@pytest.mark.timeout(1)
def test_repeats():
    while True:
        try:
            time.sleep(3600)
        except BaseException:
            pass
"""


def run_pytest(tests, tmp_path):
    (tmp_path / "test_stalls.py").write_text(tests)
    variables = {"PYTHONPATH": f"{ROOT}:{ROOT}/tests/lab", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "pytest_timeout", "-p", "tests.harness.limits"]
    environment = {**os.environ, **variables, "KVMOPS_LAB_NAME": "none"}
    return subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False).stdout


def test_a_test_that_ignores_its_limit_ends_the_worker(tmp_path):
    run_pytest(ENDLESS, tmp_path)
    assert " in test_repeats" in (tmp_path / ".cache/logs/stalled.log").read_text()


def test_stalled_tests_are_ended_and_the_next_one_runs(tmp_path):
    output = run_pytest(TESTS, tmp_path)
    assert "3 failed, 1 passed, 1 error" in output
    assert "line 11 in test_waits_where_signals_do_not_arrive" in output.partition("stacks near the time limit")[2]
    assert " sleep 3601" in output.partition("processes near the time limit")[2]

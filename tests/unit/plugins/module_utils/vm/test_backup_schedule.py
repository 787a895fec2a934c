# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The next time of a schedule, from the systemd-analyze of this machine."""

from __future__ import annotations

import subprocess
import time
from datetime import datetime, timezone
from zoneinfo import ZoneInfo

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.program import next_elapse

NOW = datetime(2026, 7, 1, tzinfo=timezone.utc)
ZONES = ["UTC", "Atlantic/Reykjavik", "Africa/Abidjan", "Africa/Casablanca", "Europe/London", "Asia/Kathmandu"]


def run(command):
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout, done.stderr


HOST = Hypervisor(None, "", run)


@pytest.fixture(params=ZONES)
def zone(request):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TZ", request.param)
        time.tzset()
        yield ZoneInfo(request.param)
    time.tzset()


@pytest.mark.parametrize("month", [1, 7])
def test_time_zones(zone, month):
    after = datetime(2026, month, 1, 12, tzinfo=zone)
    assert next_elapse(HOST, "02:30", after) == datetime(2026, month, 2, 2, 30, tzinfo=zone)


@pytest.mark.parametrize(("name", "value"), [("LC_ALL", "de_DE.UTF-8"), ("SYSTEMD_COLORS", "1"), ("COLUMNS", "20")])
def test_environment(monkeypatch, name, value):
    monkeypatch.setenv(name, value)
    assert next_elapse(HOST, "02:30 UTC", NOW) == NOW.replace(hour=2, minute=30)


def test_schedules_without_a_time():
    assert next_elapse(HOST, "2001-01-01", NOW) is None
    with pytest.raises(ValidationError, match="schedule 'each night' is invalid"):
        next_elapse(HOST, "each night", NOW)


@pytest.mark.parametrize(
    "answer",
    [
        (0, "", ""),
        (0, "Next elapse: tomorrow\n", ""),
        (0, "Next elapse: Thu 2026-13-02 02:30:00 UTC\n", ""),
        (0, "Next elapse: Thu 2026-07-02 02:30:00 CEST\n(in UTC): midnight\n", ""),
        (127, "", "the program is not installed"),
    ],
)
def test_answer_that_is_not_understood(answer):
    """The answers are invented, because systemd gives none of them."""
    with pytest.raises(KvmError, match="systemd-analyze has not told"):
        next_elapse(Hypervisor(None, "", lambda _command: answer), "daily", NOW)

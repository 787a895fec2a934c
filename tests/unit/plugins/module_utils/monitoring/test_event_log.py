# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The translation of events, the comparison of states, and the limits of the log. The lab tests have real events."""

from __future__ import annotations

import asyncio
import runpy

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring import event_log, events
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring.history import read_database, unpack

from tests.unit.options import ROOT


@pytest.mark.parametrize(
    ("codes", "expected"),
    [
        ([(4, 0), (2, 0), (3, 0), (4, 0), (6, 2), (5, 1)], "started suspended resumed stopped"),
        ([(2, 1), (4, 1), (5, 5)], "incoming arrived crashed"),
        ([(2, 1), (3, 0), (4, 0)], "incoming arrived resumed"),
        ([(2, 1), (4, 3), (4, 1)], "incoming arrived"),
        ([(2, 1), (5, 5)], "incoming failed"),
        ([(3, 1), (4, 1), (3, 1), (5, 3)], "suspended resumed suspended departed"),
        ([(8, 0), (5, 2)], "crashed stopped"),
        ([(99, 0), (5, 99)], "stopped"),
    ],
)
def test_life_cycle(codes, expected):
    lifecycle = events.Lifecycle({})
    found = [lifecycle.event("u", "web", *code) for code in codes]
    assert " ".join(event.event for event in found if event) == expected


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        (("running", "1"), ("running", "1"), ""),
        (("crashed", ""), ("stopped", ""), ""),
        (None, ("paused", "1"), "defined started suspended"),
        (("running", "1"), None, "stopped undefined"),
        (("running", "1"), ("running", "2"), "stopped started"),
        (("running", "1"), ("crashed", ""), "crashed"),
        (("running", "1"), ("io_error", "1"), "error"),
        (("watchdog", "1"), ("running", "1"), "resumed"),
        (("running", "1"), ("migrating", "1"), ""),
    ],
)
def test_missed_events(before, after, expected):
    states = ({"u": ("web", *state)} if state else {} for state in (before, after))
    assert " ".join(event.event for event in events.missed_events(*states)) == expected


def test_floods_do_not_displace_errors(tmp_path, monkeypatch):
    journal, path = [], str(tmp_path / "history.db")
    monkeypatch.setattr(event_log, "to_journal", journal.append)
    monkeypatch.setattr(event_log, "MAX_EVENTS", 3)
    log = event_log.EventLog(path, 2**20)
    for _repeat in range(100):
        log.add(events.io_error_event("u", "a\nb" + "c" * 999, "ua-root", 2, ""))
    log.states = {"u": ["web", "running", "1"]}
    for number in range(5):
        log.store()
        log.add(events.Event("u", "web", "lifecycle", "defined", str(number)))
    log.store()
    *routine, error = unpack(read_database(path, [], 0, 100)["packed"])["events"]
    assert ([event["detail"] for event in routine], len(journal)) == (["4", "3", "2"], 6)
    assert (error["vm"][:5], len(error["vm"])) == ("a\\nbc", 200)
    assert event_log.EventLog(path, 2**20).states == log.states


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        ({}, "hosts is invalid"),
        ({"hosts": "h1"}, "hosts is invalid"),
        ({"host": ["h1"]}, "host is unknown"),
        ({"hosts": ["h1"], "become": "no"}, "become is invalid"),
        ({"hosts": ["h1"], "ssh": "/missing"}, "SSH client is missing"),
    ],
)
def test_invalid_arguments_of_the_event_source(arguments, problem):
    main = runpy.run_path(str(ROOT / "extensions/eda/plugins/event_source/events.py"))["main"]
    with pytest.raises(ValueError, match=problem):
        asyncio.run(main(None, arguments))

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The time limit for many guests. The lab cannot boot 200 guests, so the agents and the connections are fakes."""

from __future__ import annotations

import threading
from collections import Counter
from contextlib import nullcontext
from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest import survey

XML = "<domain><devices><channel><target name='org.qemu.guest_agent.0' state='{}'/></channel></devices></domain>"


def lookup(name):
    state = "disconnected" if name.startswith("none") else "connected"
    return SimpleNamespace(name=lambda: name, XMLDesc=lambda _flags: XML.format(state))


@pytest.fixture
def ask(monkeypatch):
    """Ask guests. Those named hangs... only answer after the test."""
    host, end = SimpleNamespace(uri="fake", connection=SimpleNamespace(lookupByName=lookup)), threading.Event()
    monkeypatch.setattr(survey, "connect", lambda _uri: nullcontext(host))

    def question(agent):
        return end.wait() if agent.name.startswith("hangs") else "answer"

    yield lambda names, seconds: survey.ask_agents(host, names, question, seconds)
    end.set()


def numbered(prefix, count):
    return [f"{prefix}{number}" for number in range(count)]


def test_200_hanging_agents_share_the_time_limit_and_leave_threads_of_libvirtd_free(ask):
    kinds = Counter(type(answer) for answer in ask(numbered("hangs", 200), 1).values())
    assert kinds.total() == kinds[survey.NoAnswerError] + kinds[survey.NotAskedError] == 200
    assert kinds[survey.NoAnswerError] <= 16


def test_hanging_agents_do_not_delay_the_others(ask):
    answers = ask([*numbered("hangs", 15), *numbered("good", 185)], 3)
    assert [name for name in numbered("good", 185) if answers[name] != "answer"] == []


def test_guests_without_an_agent_are_not_waited_for(ask):
    assert {type(answer) for answer in ask(numbered("none", 200), 3600).values()} == {survey.NoAgentError}

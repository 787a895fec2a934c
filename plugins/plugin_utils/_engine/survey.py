# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts are off on purpose. In clusters with BMCs, the first reader of a run asks each host for its record.

A host is off if all records that count list it, and its BMC confirms this. Nobody then connects to it.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ansible.errors import AnsibleConnectionFailure

from ...module_utils._core.errors import WaitTimeoutError
from ...module_utils._core.facts import Facts
from ...module_utils._core.wait import wait_for
from .picture import Power
from .plan import Reader
from .store import Log

# The longest wait for the answers of other hosts, whose processes may be waiting for a free fork.
_SECONDS = 30
# An entry with `bmcs` begins a survey. The others are the answers of hosts.
_ENTRIES: Log[Facts] = Log("survey")


@dataclass
class Survey:
    """The `answers` of the hosts since the last change. `bmcs` says for each host whether power saving may use it."""

    number: int = -1
    bmcs: Mapping[str, bool] = field(default_factory=dict)
    answers: dict[str, Facts] = field(default_factory=dict)

    def merged(self, key: str, members: Collection[str]) -> dict[str, Any]:
        """Return what any of some hosts has answered about other hosts."""
        return {name: value for host in members for name, value in self.answers.get(host, {}).get(key, {}).items()}

    def having(self, key: str, members: Collection[str]) -> list[str]:
        """Return the hosts whose answer has a true value."""
        return [name for name in members if self.answers.get(name, {}).get(key)]

    def power(self, members: Sequence[str]) -> Power:
        """Return what is known about a cluster. A host that lists itself was off, so its record does not count."""
        lists = {name: self.answers[name]["listed"] for name in self.having("answers", members)}
        votes = [set(listed) for name, listed in lists.items() if listed is not None and name not in listed]
        names = set(members).intersection(*votes).difference(lists, self.having("lost", members)) if votes else set()
        entries, is_on = self.merged("entries", members), self.merged("is_on", members)
        return Power(
            bmcs={name: self.bmcs[name] for name in members if name in self.bmcs},
            record={name: entries[name] for name in members if name in names},
            off=[name for name in members if name in names and is_on.get(name) is False],
            outdated=[name for name, listed in lists.items() if set(listed or ()) != names],
            closed=self.having("closed", members),
            is_confirmed=bool(votes),
        )


def read(number: int = -1) -> Survey:
    """Return a survey, by default the current one. Outside of the playbooks of the collection, it is empty."""
    surveys: list[Survey] = []
    for line in _ENTRIES.read():
        if "bmcs" in line:
            surveys.append(Survey(len(surveys), line["bmcs"]))
        else:
            surveys[-1].answers[line["host"]] = line
    return surveys[number] if surveys else Survey()


def begin(bmcs: Mapping[str, bool]) -> None:
    """Start the survey of a playbook."""
    _ENTRIES.add([{"bmcs": bmcs}])


def repeat() -> None:
    """Start a new survey, unless the current one has no answers yet."""
    current = read()
    if current.answers:
        begin(current.bmcs)


def _wait(condition: Callable[[Survey], Any]) -> Survey:
    with suppress(WaitTimeoutError):
        wait_for(lambda: condition(read()), _SECONDS, "", interval=0.05)
    return read()


def take_part(host: Reader, members: Sequence[str], batch: Sequence[str], lost: Callable[[], bool]) -> Survey:
    """Add the answer of a host, and return the survey. `batch` has the members that run this task, in their order."""
    survey = read()
    if host.name in survey.answers or survey.bmcs.keys().isdisjoint(members):
        return survey
    earlier = set(batch[: batch.index(host.name)])
    survey = _wait(lambda found: found.having("answers", members) or earlier <= found.answers.keys())
    is_lost = lost()
    is_skipped = is_lost or host.name in survey.power(members).off
    answer = {} if is_skipped else _ask(host, members)
    _ENTRIES.add([{"host": host.name, "lost": is_lost, **answer}])
    if is_skipped or answer or host.name not in survey.bmcs:
        return read()
    return _wait(lambda found: found.power(members).is_confirmed or set(batch) <= found.answers.keys())


def _ask(host: Reader, members: Sequence[str]) -> dict[str, Any]:
    """Return the record of a host, and the power state of the hosts in it that no other host has found out."""
    try:
        own = host.preview("_host_power", phase="read").get("host")
        if not own:
            return {}
        survey, record = read(), own["record"] or {}
        known, is_on = survey.merged("entries", members), survey.merged("is_on", members)
        names = [name for name in record if name in survey.bmcs and name != host.name and name not in is_on]
        result = host.preview("_host_power", phase="read", _devices_of=names) if names else {}
    except AnsibleConnectionFailure:
        return {}
    states = zip(names, result.get("host", {}).get("power", ()))
    return {
        "answers": True,
        "closed": own["closed"],
        "listed": None if own["record"] is None else list(record),
        # A host that was off may have older entries.
        "entries": {name: entry for name, entry in record.items() if name not in known and host.name not in record},
        "is_on": {name: state["is_on"] for name, state in states if not state["error"]},
    }

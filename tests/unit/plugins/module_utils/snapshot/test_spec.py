# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of kvm_snapshot, and the retention of series."""

from __future__ import annotations

from datetime import datetime, timedelta, timezone
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.snapshots import Snapshot
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.snapshot.spec import (
    Retention,
    snapshot_options,
    snapshot_specs,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

NOW = datetime(2026, 12, 24, 3, tzinfo=timezone.utc)
OPTIONS = {name: option.get("default") for name, option in snapshot_options().items()}


def snapshots(*days: int) -> list[Snapshot]:
    """Return snapshots of the series daily by their age, and one that a user has created."""
    found = []
    for day in (*days, 400):
        created = NOW - timedelta(days=day)
        name = "daily-before-update" if day == 400 else f"daily-{created:%Y%m%d-%H%M%S}"
        xml = f"<domainsnapshot><creationTime>{created.timestamp():.0f}</creationTime></domainsnapshot>"
        found.append(Snapshot(name, parse_xml(xml)))
    return found


# Retention, number of new snapshots, and the age in days of the deleted ones.
EXPIRED: dict[str, tuple[Retention, int, list[int]]] = {
    "all": (Retention("daily"), 0, [1, 2, 8]),
    "the newest are kept": (Retention("daily", keep=2), 0, [8]),
    "a new one counts": (Retention("daily", keep=2), 1, [2, 8]),
    "by age": (Retention("daily", older_than=timedelta(days=7)), 0, [8]),
    "by both": (Retention("daily", keep=1, older_than=timedelta(days=1)), 0, [2, 8]),
    "a series with a longer name": (Retention("dail"), 0, []),
}


@pytest.mark.parametrize(("retention", "new", "expected"), EXPIRED.values(), ids=EXPIRED)
def test_retention(retention: Retention, new: int, expected: list[int]) -> None:
    names = [f"daily-{NOW - timedelta(days=day):%Y%m%d-%H%M%S}" for day in expected]
    assert retention.expired(snapshots(8, 1, 2), NOW, new) == names


def test_series_are_named_after_the_time() -> None:
    (spec,) = snapshot_specs({**OPTIONS, "vm": "a", "series": "daily"}, NOW)
    assert (spec.name, spec.retention) == ("daily-20261224-030000", None)


INVALID: dict[str, tuple[dict[str, Any], str]] = {
    "no VM": ({"vm": None, "name": "a"}, "Set either vm or vms"),
    "no name": ({}, "Set either name or series"),
    "revert to a series": ({"state": "reverted", "series": "a"}, "requires 'name'"),
    "freeze with a name": ({"state": "frozen", "name": "a"}, "remove name"),
    "limit without series": ({"name": "a", "keep": 2}, "keep and older_than only apply to snapshots with 'series'"),
    "age": ({"series": "a", "older_than": "1 month"}, "older_than '1 month' is invalid"),
    "keep": ({"series": "a", "keep": 0}, "keep 0 is out of range; set 1 to 10000."),
    "quiesce and memory": ({"name": "a", "quiesce": True, "memory": True}, "does not support 'memory: true'"),
    "consistent only": ({"name": "a", "consistent": True}, "consistent requires 'quiesce: true'"),
    "name": ({"name": "a/b"}, "Snapshot name 'a/b' cannot be used"),
}


@pytest.mark.parametrize(("options", "message"), INVALID.values(), ids=INVALID)
def test_invalid_options(options: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=message.replace(".", r"\.")):
        snapshot_specs({**OPTIONS, "vm": "a", **options}, NOW)

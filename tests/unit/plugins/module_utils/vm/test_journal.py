# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which operations the journal of a VM shows as interrupted, and what kvm_vm may do until they are complete."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current import journal

from tests.unit.plugins.module_utils.vm.fake_context import journal_xml, make_plan, metadata, state, summaries

FILE = "<disk type='file'><source file='/pool/top'/><target dev='vda'/><alias name='ua-a'/></disk>"
VOLUME = "<disk type='volume'><source pool='default' volume='top'/><target dev='vda'/></disk>"
BASE = FILE.replace("/top", "/base")
SNAPSHOT = journal_xml("snapshot", "default/top")
LEAVING, ARRIVED = (f"<k:migration source='{host}' destination='qemu+ssh://h2/system'/>" for host in ("h1", "h3"))


@pytest.mark.parametrize(
    ("config", "live", "record", "expected"),
    [
        (FILE, FILE, "", set()),
        (FILE, FILE, journal_xml("update", "default/new"), {"update"}),
        (FILE, FILE, LEAVING, {"migrate"}),
        (FILE, FILE, SNAPSHOT, {"snapshot"}),
        (VOLUME, VOLUME, SNAPSHOT, {"snapshot"}),
        (BASE, FILE, SNAPSHOT, {"snapshot"}),
        # Several images are based on it, so it stays in the journal.
        (FILE, FILE, journal_xml("snapshot", "default/base"), set()),
    ],
)
def test_interrupted_operations(config: str, live: str, record: str, expected: set[str]) -> None:
    assert journal.interrupted_operations(state(config, metadata(record), "running", live)) == expected


@pytest.mark.parametrize(
    ("record", "power", "params", "message"),
    [
        (LEAVING, "stopped", {"state": "running"}, "may be on another host.* with destination h2 "),
        (LEAVING, "stopped", {"autostart": True}, "may be on another host"),
        (LEAVING, "stopped", {"state": "absent"}, "may be on another host"),
        (LEAVING, "paused", {"state": "running"}, "may be on another host"),
        (LEAVING, "paused", {"state": "stopped"}, "may be on another host"),
        (LEAVING, "running", {"state": "absent"}, "run kvm_migrate for it on h1 first, with destination h2"),
        (ARRIVED, "stopped", {"state": "absent"}, "run kvm_migrate for it on h3 first"),
        (SNAPSHOT, "stopped", {"disks": []}, "run this task of kvm_snapshot again"),
    ],
)
def test_unsafe_changes_are_refused(record: str, power: str, params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        make_plan(state(FILE, metadata(record), power), **params)


@pytest.mark.parametrize(
    ("record", "power", "params", "expected"),
    [
        (LEAVING, "stopped", {"state": "stopped"}, []),
        (LEAVING, "paused", {"state": "stopped", "force": True}, ["power off"]),
        (LEAVING, "running", {"state": "restarted"}, ["shut down", "start"]),
        (ARRIVED, "stopped", {"state": "running"}, ["start"]),
        (SNAPSHOT, "stopped", {"state": "running"}, ["start"]),
    ],
)
def test_safe_changes_are_planned(record: str, power: str, params: dict[str, Any], expected: list[str]) -> None:
    assert summaries(make_plan(state(FILE, metadata(record), power), **params)) == expected

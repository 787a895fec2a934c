# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The diffs of a migration and of a revert say what happens to the data."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.snapshots import Snapshot
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration.complete import CompleteMigration
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.snapshot.plan_revert import discarded
from lxml import etree

DISK = '<disk type="file"><source file="/a"/><target dev="vda"/></disk>'


def test_the_volumes_of_a_migrated_vm_exist_before_and_after() -> None:
    spec: Any = SimpleNamespace(name="a", host="h2")
    diff = Plan("a", [CompleteMigration(spec, ("default/a-root.qcow2",))]).diff()
    assert diff["before"] == {"volume default/a-root.qcow2": "on this host"}
    assert diff["after"] == {"volume default/a-root.qcow2": "copied to h2"}


@pytest.mark.parametrize(
    ("disks", "runs", "expected"),
    [
        (
            DISK,
            True,
            "all changes of disk vda and the configuration since 1970-01-02 00:00 UTC, and the current memory",
        ),
        ("", False, "all changes of the configuration since 1970-01-02 00:00 UTC"),
    ],
)
def test_what_a_revert_discards(disks: str, runs: bool, expected: str) -> None:
    xml = f"<snapshot><creationTime>86400</creationTime><domain><devices>{disks}</devices></domain></snapshot>"
    assert discarded(Snapshot("before", etree.fromstring(xml)), runs) == expected

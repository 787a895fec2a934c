# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of a migration: if it is interrupted while it is written or cleared, the next run finds it."""

from __future__ import annotations

from itertools import count
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import read_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes import config as changes
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import config_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration import record

from tests.unit.default_host import URI, default_host

VM = "test"
ENTRIES = [{"operation": "migrate", "volume": "default/a.qcow2"}]
IMAGES = [{"operation": "snapshot", "volume": "shared/a.qcow2"}]


class Killed(BaseException):
    """Ends a run at once."""


def write_and_clear(host: Hypervisor, monkeypatch: pytest.MonkeyPatch, writes: int) -> None:
    """Write and clear the record. Raise Killed after this number of writes."""
    write, counter = changes.write_metadata, count()

    def interrupted(*arguments: Any) -> None:
        if next(counter) == writes:
            raise Killed
        write(*arguments)

    with monkeypatch.context() as patch:
        patch.setattr(changes, "write_metadata", interrupted)
        record.write_record(host, VM, {"source": "h1", "autostart": True}, ENTRIES)
        record.clear_record(host, VM)


@pytest.mark.parametrize("writes", range(6))
def test_interrupted(monkeypatch: pytest.MonkeyPatch, writes: int) -> None:
    # The driver has snapshots without images, and does not know the flag.
    monkeypatch.setattr(record, "_METADATA_ONLY", 0)
    with default_host() as connection:
        host, domain = Hypervisor(connection, URI), connection.lookupByName(VM)
        for name in ("first", "second"):
            domain.snapshotCreateXML(f"<domainsnapshot><name>{name}</name></domainsnapshot>")
        domain.setAutostart(1)
        with pytest.raises(Killed):
            write_and_clear(host, monkeypatch, writes)
        fields = read_metadata(config_of(domain))
        assert "migration" in fields or (not fields and domain.autostart())
        record.clear_record(host, VM)
        assert not read_metadata(config_of(domain))
        assert domain.autostart()
        assert sorted(domain.snapshotListNames()) == ["first", "second"]
        assert domain.snapshotCurrent().getName() == "second"


@pytest.mark.parametrize("entries", [[], [{"operation": "migrate", "volume": "local/a-seed.iso"}]])
def test_images_of_snapshots_stay_in_the_journal(entries: list[Any]) -> None:
    """They would never be deleted otherwise."""
    with default_host() as connection:
        host = Hypervisor(connection, URI)
        changes.set_journal(host, VM, IMAGES)
        record.write_record(host, VM, {"source": "h1"}, entries)
        record.clear_record(host, VM)
        assert read_metadata(config_of(connection.lookupByName(VM))) == {"journal": IMAGES}

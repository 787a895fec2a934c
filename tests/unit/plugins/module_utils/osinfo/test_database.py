# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The database is loaded once, on first use. Messages for missing packages."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.libs import MissingLibrary
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.requirements import os_requirements

from tests.unit.plugins.module_utils.osinfo.library import Host


def test_database_is_loaded_once_on_first_use(host: Host) -> None:
    assert host.loads == 0
    assert [os_requirements(os_id).name for os_id in ("win11", "debian12")] == [
        "Wonder OS (win11)",
        "Wonder OS (debian12)",
    ]
    assert host.loads == 1


@pytest.mark.parametrize(
    ("fake_host", "package"),
    [(Host("debian12", typelib=False), "gir1.2-libosinfo-1.0"), (Host(), "osinfo-db")],
)
def test_missing_library_or_database(
    monkeypatch: pytest.MonkeyPatch, database: Any, fake_host: Host, package: str
) -> None:
    monkeypatch.setattr(database, "import_or_stub", fake_host.library)
    with pytest.raises(KvmError, match=rf"on this host; install the package {package}\.$"):
        os_requirements("debian12")


def test_missing_gi(monkeypatch: pytest.MonkeyPatch, database: Any) -> None:
    monkeypatch.setattr(database, "import_or_stub", MissingLibrary)
    with pytest.raises(KvmError, match=r"library gi is missing .* python3-gi \(with gir1\.2-libosinfo-1\.0\)"):
        os_requirements("debian12")

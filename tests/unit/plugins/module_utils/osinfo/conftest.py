# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures with a fake of libosinfo."""

from __future__ import annotations

import importlib
from collections.abc import Iterator
from typing import Any

import pytest

from tests.unit.plugins.module_utils.osinfo.library import Host

_DATABASE = "ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.database"


@pytest.fixture(autouse=True)
def database() -> Iterator[Any]:
    """Return the database module with an empty cache.

    It is imported by name, because this file is loaded before the collection can be imported.
    """
    module = importlib.import_module(_DATABASE)
    _clear_cache(module)
    yield module
    _clear_cache(module)


def _clear_cache(database: Any) -> None:
    database.systems_by_id.cache_clear()
    database.database.cache_clear()


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch, database: Any) -> Host:
    """Return a host whose libosinfo knows three systems."""
    fake_host = Host("debian11", "debian12", "win11")
    monkeypatch.setattr(database, "import_or_stub", fake_host.library)
    return fake_host

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests for module_utils."""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from tests.unit.plugins.module_utils.fake_libvirt import FakeImageUse

_STORAGE = "ansible_collections.kvmops.datacenter.plugins.module_utils._storage"


@pytest.fixture
def image_use(monkeypatch: pytest.MonkeyPatch) -> FakeImageUse:
    """Replace the use of images on the host. No image is in use, unless the test adds users to the returned object.

    Its class is imported at run time, because the collection cannot be imported yet when pytest loads this file.
    """
    fake: FakeImageUse = importlib.import_module("tests.unit.plugins.module_utils.fake_libvirt").FakeImageUse()
    for module in ("gate.gate", "usage.in_use"):
        monkeypatch.setattr(f"{_STORAGE}.{module}.read_image_use", lambda _host: fake)
    return fake

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each file of these tests replaces the lab with its own hosts. The tests of a file build on each other."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.integration.support.fixtures import disposable_lab
from tests.integration.support.saved_modules import saved_archives

__all__ = ["disposable_lab"]


@pytest.fixture(scope="package", autouse=True)
def _archives(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    with saved_archives(tmp_path_factory):
        yield

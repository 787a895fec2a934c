# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests of what differs between the releases of Debian. They replace the lab, and stop it."""

import pytest

from tests.integration.support.fixtures import disposable_lab
from tests.integration.support.saved_modules import saved_archives

__all__ = ["disposable_lab"]


@pytest.fixture(scope="package", autouse=True)
def _archives(tmp_path_factory):
    with saved_archives(tmp_path_factory):
        yield

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""These tests always run with all options of tests/integration/support/control_node.py."""

import pytest

from tests.integration.support.control_node import OPTIONS, configured
from tests.integration.support.fixtures import lab
from tests.integration.support.saved_modules import saved_modules

__all__ = ["lab", "saved_modules"]


@pytest.fixture(scope="package", autouse=True)
def control_node(tmp_path_factory):
    with configured(OPTIONS, tmp_path_factory):
        yield

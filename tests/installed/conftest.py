# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests that need the options of tests/integration/support/control_node.py."""

from __future__ import annotations

from tests.integration.support.fixtures import lab
from tests.integration.support.saved_modules import saved_modules

__all__ = ["lab", "saved_modules"]

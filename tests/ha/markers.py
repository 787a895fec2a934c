# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Markers of the tests of high availability."""

from __future__ import annotations

from typing import Any

import pytest


def on_debian12(test: Any) -> Any:
    """Also run a test with Pacemaker 2.1. These tests are one group, so that they need one cluster."""
    return pytest.mark.debian12(pytest.mark.xdist_group("ha.debian12")(test))

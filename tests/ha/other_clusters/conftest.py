# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that replace the lab. They are collected first, so that the shared cluster is built after them."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.ha.labs import Labs
from tests.ha.support import Cluster


@pytest.fixture
def hosts(labs: Labs, tmp_path: Path) -> Cluster:
    """Three hosts without a cluster."""
    return Cluster(labs.new(), tmp_path)

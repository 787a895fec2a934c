# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests of high availability. They replace the lab, and stop it at the end."""

from __future__ import annotations

import pytest

from tests.ha.support import Cluster, new_lab
from tests.integration.support.fixtures import disposable_lab
from tests.integration.support.lab import Lab
from tests.integration.support.saved_modules import saved_modules

__all__ = ["disposable_lab", "saved_modules"]


@pytest.fixture(scope="package")
def lab() -> Lab:
    return new_lab()


@pytest.fixture(scope="package")
def cluster(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """A cluster of three hosts with fencing and a template. Tests leave it healthy, and delete their guests."""
    created = Cluster(lab, tmp_path_factory.mktemp("ha"))
    created.set_up()
    return created

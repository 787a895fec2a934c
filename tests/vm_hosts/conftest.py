# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests on VM hosts, which have their own kernel. Each file gets a new lab."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.integration.support.fixtures import disposable_lab
from tests.integration.support.lab import Lab, run_lab
from tests.integration.support.modules import Modules

__all__ = ["disposable_lab"]


@pytest.fixture(scope="module", autouse=True)
def lab(request: pytest.FixtureRequest) -> Lab:
    """A new lab with the VM hosts v1 and v2. The tests of high availability also get v3."""
    run_lab("down")
    run_lab("up", "--vm", "3" if request.path.name.startswith("test_ha_") else "2")
    return Lab()


@pytest.fixture(scope="module")
def run_module(lab: Lab) -> Modules:
    """Run a module on a VM host."""
    return Modules(str(Path(__file__).with_name("inventory.yml")))

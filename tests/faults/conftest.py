# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests that interrupt runs on the lab hosts."""

from __future__ import annotations

import random

import pytest

from tests.integration.support.fixtures import lab, name_prefix, post_copy_allowed, prepared_host, run_module
from tests.integration.support.saved_modules import saved_modules

__all__ = [
    "lab",
    "name_prefix",
    "post_copy_allowed",
    "prepared_host",
    "run_module",
    "saved_modules",
]


@pytest.fixture(autouse=True)
def _seed_random(pytestconfig: pytest.Config) -> None:
    random.seed(pytestconfig.getoption("fault_seed"))

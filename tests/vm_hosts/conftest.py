# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests on VM hosts, which have their own kernel. Each file gets a new lab."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.integration.support.fixtures import disposable_lab
from tests.integration.support.lab import run_lab
from tests.integration.support.modules import Modules
from tests.integration.support.saved_modules import saved_archives
from tests.vm_hosts.emulated import EmulatedLab

__all__ = ["disposable_lab"]


@pytest.fixture(scope="package", autouse=True)
def _saved_archives(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    with saved_archives(tmp_path_factory):
        yield


@pytest.fixture(scope="module", autouse=True)
def lab() -> EmulatedLab:
    """A new lab with the container h1 and the VM host v1. Tests that need more VM hosts call `start`."""
    run_lab("down")
    new = EmulatedLab()
    new.start("v1")
    return new


@pytest.fixture(scope="module")
def run_module(lab: EmulatedLab) -> Modules:
    """Run a module on a VM host."""
    return Modules(str(Path(__file__).with_name("inventory.yml")))

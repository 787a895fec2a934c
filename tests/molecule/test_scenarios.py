# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Molecule scenario of each role. Molecule starts the lab before it, and stops it afterward."""

import os
import subprocess

import pytest

from tests.integration.support.fixtures import disposable_lab
from tests.integration.support.lab import run_lab
from tests.integration.support.saved_modules import saved_archives
from tools.link import ROOT

__all__ = ["disposable_lab"]


@pytest.fixture(scope="module", autouse=True)
def _archives(tmp_path_factory):
    with saved_archives(tmp_path_factory):
        yield


@pytest.mark.parametrize("role", sorted(path.name for path in ROOT.glob("roles/*")))
def test_scenario(role, tmp_path):
    run_lab("down")
    environment = {**os.environ, "MOLECULE_EPHEMERAL_DIRECTORY": str(tmp_path)}
    command = ["molecule", "test", f"--scenario-name={role}"]
    assert subprocess.call(command, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL) == 0

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Molecule scenario of each role. The scenarios of a worker share its lab, as those of `molecule test --all` do."""

import os
import re
import subprocess

import pytest

from tests.integration.support.fixtures import disposable_lab
from tests.integration.support.lab import run_lab
from tests.integration.support.saved_modules import saved_archives
from tools.link import ROOT

__all__ = ["disposable_lab"]

STEPS = {"converge", "idempotence", "verify"}


@pytest.fixture(scope="module", autouse=True)
def _new_lab(disposable_lab, tmp_path_factory):
    """The first scenario starts the lab."""
    run_lab("down")
    with saved_archives(tmp_path_factory):
        yield


@pytest.fixture
def finished():
    """A list for the role. A scenario that has failed has not cleaned up, so the next one needs a new lab."""
    roles = []
    yield roles
    if not roles and not os.environ.get("KVMOPS_KEEP_LAB"):
        run_lab("down")


def steps_with_tasks(role, output):
    """Return the steps that have run a task on a host. Molecule also succeeds without a playbook, or without hosts."""
    steps = re.findall(rf"(?s)\[{role} > (\w+)\] Executing(.*?)\[{role} > \1\] Executed: (\w+)", output)
    return {step for step, text, result in steps if result == "Successful" and re.search(r"\bh\d +: ok=[1-9]", text)}


@pytest.mark.parametrize("role", sorted(path.name for path in ROOT.glob("roles/*")))
def test_scenario(role, tmp_path, finished):
    environment = {**os.environ, "MOLECULE_EPHEMERAL_DIRECTORY": str(tmp_path), "NO_COLOR": "1", "COLUMNS": "200"}
    command = ["molecule", "test", f"--scenario-name={role}", "--destroy=never"]
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    process = subprocess.run(command, cwd=ROOT, env=environment, text=True, check=False, **pipes)
    print(process.stdout)
    assert process.returncode == 0
    finished.append(role)
    assert steps_with_tasks(role, process.stdout) >= STEPS

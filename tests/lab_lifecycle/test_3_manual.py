# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of docs/lab.md."""

from __future__ import annotations

import subprocess

from tests.lab_lifecycle.second_lab import SecondLab, wait_until
from tools.link import ROOT
from tools.pages import commands

UP, STATUS, LIST, KILL, START, FENCE, DOWN = commands("lab.md")


def test_commands(second_lab: SecondLab) -> None:
    def run(command: str) -> str:
        """sudo would remove the name of the second lab from the environment."""
        script = command.replace("sudo ", "").replace("/var/lib/kvmops-lab", str(second_lab.state))
        options = {"cwd": ROOT, "env": second_lab.environment, "stdin": subprocess.DEVNULL}
        done = subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=False, **options)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    run(UP)
    assert "h3" in run(STATUS)
    assert "State" in run(LIST)
    run(KILL)
    assert not second_lab.succeeds("h3", "true")
    run(START)
    assert second_lab.succeeds("h3", "true")
    before = second_lab.boot_id("h2")
    assert "Rebooted" in run(FENCE)
    assert wait_until(lambda: second_lab.succeeds("h2", "true"))
    assert second_lab.boot_id("h2") != before
    run(DOWN)
    assert not second_lab.succeeds("h1", "true")

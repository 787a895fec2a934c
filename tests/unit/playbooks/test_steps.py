# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A step for some hosts, with the oldest and the newest ansible-core."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from tools.bootstrap import OLDEST_VENV, ROOT


@pytest.mark.parametrize("programs", [OLDEST_VENV / "bin", Path(sys.executable).parent], ids=["oldest", "newest"])
def test_step_of_some_hosts_can_import_tasks_and_have_steps(programs, tmp_path):
    step = {
        "file": str(ROOT / "playbooks/tasks/steps/some_hosts.yml"),
        "own_file": f"{tmp_path}/step.yml",
        "hosts": ["b"],
    }
    include = {"include_tasks": "{{ item.file }}", "loop": [step], "vars": {"__kvm_step": "{{ item }}"}}
    files = {
        "play": [{"hosts": "all", "gather_facts": False, "tasks": [include]}],
        "step": [{"import_tasks": "imported.yml"}, {**include, "loop": [{"file": f"{tmp_path}/inner.yml"}]}],
        "inner": [],
        "imported": [{"debug": {"msg": "ran on {{ inventory_hostname }}"}}],
    }
    for name, content in files.items():
        (tmp_path / f"{name}.yml").write_text(json.dumps(content))
    command = [programs / "ansible-playbook", "-i", "a,b", "play.yml"]
    run = subprocess.run(command, cwd=tmp_path, input="", capture_output=True, text=True, check=False)
    assert (run.returncode, "ran on a" in run.stdout, "ran on b" in run.stdout) == (0, False, True), run.stderr
    assert "Templating the path" not in run.stderr

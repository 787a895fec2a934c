# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The loop over steps, with the oldest and the newest ansible-core."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tools.bootstrap import OLDEST_VENV, ROOT


@pytest.mark.parametrize("programs", [OLDEST_VENV / "bin", Path(sys.executable).parent], ids=["oldest", "newest"])
def test_steps_can_be_nested_import_tasks_and_select_hosts(programs, tmp_path):
    def loop(*steps):
        return {"import_tasks": str(ROOT / "playbooks/tasks/steps.yml"), "vars": {"__kvm_steps": steps}}

    def step(name, file):
        return {"name": name, "file": f"{tmp_path}/{file}.yml"}

    show = {"debug": {"msg": "ran {{ __kvm_step.name }} on {{ inventory_hostname }}"}}
    for_b = {**step("outer", "outer"), "file": str(ROOT / "playbooks/tasks/steps/some_hosts.yml"), "hosts": ["b"]}
    first = loop({**for_b, "own_file": f"{tmp_path}/outer.yml"}, step("last", "show"))
    files = {
        "play": [{"hosts": "all", "gather_facts": False, "tasks": [first]}],
        "outer": [{"import_tasks": "show.yml"}, loop(step("middle", "middle")), show],
        "middle": [loop(step("inner", "show")), {**show, "loop": [1]}],
        "show": [show],
    }
    for name, content in files.items():
        (tmp_path / f"{name}.yml").write_text(json.dumps(content))
    command = [programs / "ansible-playbook", "--forks=1", "-i", "a,b", "play.yml"]
    run = subprocess.run(command, cwd=tmp_path, input="", capture_output=True, text=True, check=False)
    assert (run.returncode, run.stderr) == (0, "")
    nested = ["outer on b", "inner on b", "middle on b", "outer on b"]
    assert re.findall(r"ran (\w+ on \w)", run.stdout) == [*nested, "last on a", "last on b"]

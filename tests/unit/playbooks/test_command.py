# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command kvmops and the callback summary, with real runs of ansible-playbook on the control node."""

from __future__ import annotations

import json
import os
import runpy
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tools.bootstrap import OLDEST_VENV
from tools.link import ROOT, link_collection
from tools.pages import commands

_, _, LINK, _, _, _, COMPLETION = commands("command.md")
CLI = runpy.run_path(str(ROOT / "extensions/cli/kvmops.py"))
TEXT = '{{ 7 * 7 }} "it\'s" \\ café\n😀'
PLAY = """
- hosts: localhost
  gather_facts: false
  tasks:
    - debug: {msg: [first, "{{ kvm_snapshot_name }}"]}
    - set_stats: {data: {name: "{{ kvm_snapshot_name }}"}}
    - fail: {msg: hidden}
      ignore_errors: "{{ true }}"
    - fail: {msg: "item {{ item }}"}
      loop: [1]
"""


def words(*arguments):
    return CLI["playbook_command"](vars(CLI["new_parser"]().parse_args(arguments)))


def test_options_become_variables():
    command = words("snapshot", "a", "b", "--state", "absent", "--keep", "0", "--no-memory", "-i", "hosts", "-C")
    assert shlex.join(command) == (
        "ansible-playbook kvmops.datacenter.snapshot -i hosts --check -e kvm_snapshot_vms=a,b "
        "-e kvm_snapshot_state=absent -e '{kvm_snapshot_keep: 0}' -e '{kvm_snapshot_memory: false}'"
    )
    assert words("templates", "--only-templates", "24.10")[-1] == '{kvm_only_templates: ["24.10"]}'
    assert words("list") == ["ansible-playbook", "kvmops.datacenter.list"]


def test_link_and_completion(tmp_path):
    (tmp_path / ".local/bin").mkdir(parents=True)
    (tmp_path / ".ansible").mkdir()
    (tmp_path / ".ansible/collections").symlink_to(link_collection())
    complete = 'COMP_WORDS=(kvmops power a --state res); COMP_CWORD=4; _kvmops; echo "${COMPREPLY[@]}"'
    script = f"{LINK}; {COMPLETION}; {complete}; kvmops list --show -- -v"
    environment = {"HOME": str(tmp_path), "PATH": f"{tmp_path}/.local/bin:{os.environ['PATH']}"}
    output = subprocess.run(["bash", "-ec", script], env=environment, capture_output=True, text=True, check=True).stdout
    assert output.splitlines() == ["restarted reset", "ansible-playbook kvmops.datacenter.list -v"]


@pytest.mark.parametrize(
    ("programs", "as_json"), [(OLDEST_VENV / "bin", True), (Path(sys.executable).parent, False)], ids=["old", "new"]
)
def test_values_stay_data_and_the_output_is_quiet(tmp_path, programs, as_json):
    (tmp_path / "play.yml").write_text(PLAY)
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(link_collection()),
        "ANSIBLE_STDOUT_CALLBACK": CLI["CALLBACK"],
        "KVMOPS_JSON": str(as_json),
    }
    command = [programs / "ansible-playbook", "play.yml", "-i", "localhost,", *words("snapshot", "--name", TEXT)[2:]]
    run = subprocess.run(
        command, cwd=tmp_path, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert run.returncode == 2
    if as_json:
        document = json.loads(run.stdout)
        assert (document["data"], document["errors"]) == ({"name": TEXT}, [{"host": "localhost", "message": "item 1"}])
    else:
        assert (run.stdout, run.stderr) == (f"first\n{TEXT}\n", "Error on localhost: item 1\n")

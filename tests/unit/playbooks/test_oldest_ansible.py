# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks and roles work with the oldest supported ansible-core, and refuse older versions.

ansible-core 2.18 renders each template as text, and reads it back if it looks like a list, a dictionary, or a boolean.
"""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.action import _begin

from tools.bootstrap import OLDEST_REQUIREMENTS, OLDEST_VENV, ROOT

MAJOR, MINOR = map(int, re.findall(r'requires_ansible: ">=(\d+)\.(\d+)', (ROOT / "meta/runtime.yml").read_text())[0])
PLAYBOOKS = sorted(ROOT.glob("playbooks/*.yml"))
# Ends of expressions whose value does not survive the conversion to text.
LOST_VALUES = {
    "none becomes ''": r"(\{\{-?|else) none (if|-?\}\})|default\(none\) -?\}\}",
    "hostvars become text": r"map\('extract', hostvars\)( \| ((select|reject)attr\([^()]*\)|list))* -?\}\}",
}


def test_tests_install_the_oldest_supported_version() -> None:
    assert f"\nansible-core=={MAJOR}.{MINOR}." in (ROOT / OLDEST_REQUIREMENTS).read_text()


@pytest.mark.parametrize("problem", LOST_VALUES)
def test_templates_only_return_values_that_survive_as_text(problem: str) -> None:
    files = [*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/*/*.yml")]
    assert [file for file in files if re.search(LOST_VALUES[problem], " ".join(file.read_text().split()))] == []


def test_roles_accept_the_defaults_of_the_playbooks(tmp_path: Path) -> None:
    """ansible-core 2.18 has a placeholder for omit. No task with the tag always uses the host."""
    inventory = tmp_path / "hosts.json"
    inventory.write_text(json.dumps({"kvm_hosts": {"hosts": {"h1": {"ansible_connection": "local", "kvm_ha": True}}}}))
    command = [OLDEST_VENV / "bin" / "ansible-playbook", f"--inventory={inventory}", "--check", "--tags=always"]
    process = subprocess.run(
        [*command, "kvmops.datacenter.site"], input="", capture_output=True, text=True, check=False
    )
    assert process.returncode == 0, process.stdout + process.stderr
    assert re.findall(r"item=(\w+)", process.stdout) == ["onboarding", "ha", "vms"]


def test_modules_that_share_an_action_plugin_keep_their_name(tmp_path: Path) -> None:
    variables = {
        "ansible_connection": "local",
        "ansible_python_interpreter": sys.executable,
        "kvm_uri": "test:///default",
        "kvm_networks": [{"name": "lan", "mode": "isolated"}],
    }
    inventory = tmp_path / "hosts.json"
    inventory.write_text(json.dumps({"kvm_hosts": {"hosts": {"h1": variables}}}))
    command = [OLDEST_VENV / "bin" / "ansible-playbook", "-i", inventory, "--check", "kvmops.datacenter.network"]
    process = subprocess.run(command, input="", capture_output=True, text=True, check=False)
    assert "network lan on h1: " in process.stdout, process.stdout + process.stderr


@pytest.mark.parametrize("playbook", PLAYBOOKS, ids=lambda path: path.stem)
def test_playbook_checks_the_version_first(playbook: Path) -> None:
    """With break_when, ansible-core 2.17 would reject the playbook before its first task."""
    assert "kvmops.datacenter._begin" in yaml.safe_load(playbook.read_text())[0]["tasks"][0]
    assert "break_when" not in playbook.read_text()


@pytest.mark.parametrize("minor", [9, MINOR - 1])
def test_older_versions_are_refused(minor: int) -> None:
    action = _begin.ActionModule(Mock(async_val=0, check_mode=False, args={}), Mock(), Mock(), None, None)
    result = action.run(task_vars={"ansible_version": {"major": MAJOR, "minor": minor, "full": f"{MAJOR}.{minor}.0"}})
    assert result["failed"]
    assert f"needs {MAJOR}.{MINOR} or newer; upgrade" in result["msg"]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What action plugins show: the answer to a query, and the progress of waits."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.progress import progress_in
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._actions.module_progress import may_wait

ROOT = Path(__file__).parents[4]
MODULE, ARGUMENTS = "kvmops.datacenter.kvm_vm_info", "uri=test:///default query=[].name"


def output_of(program: str, *arguments: str) -> str:
    """Return the output of a program of Ansible, without the configuration of the repository."""
    local = ["-i", "localhost,", "-c", "local", "-e", f"ansible_python_interpreter={sys.executable}"]
    environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(ROOT / ".cache/collections")}
    environment.pop("ANSIBLE_CONFIG", None)
    command = [str(Path(sys.executable).with_name(program)), *local, *arguments]
    result = subprocess.run(command, cwd="/", env=environment, input="", capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def test_an_ad_hoc_query_prints_only_the_answer() -> None:
    output = output_of("ansible", "localhost", "-m", MODULE, "-a", ARGUMENTS)
    assert " ".join(output.split()) == 'localhost | SUCCESS => { "changed": false, "result": [ "test" ] }'


def test_a_registered_query_prints_only_the_answer_and_keeps_all_values(tmp_path: Path) -> None:
    check = {"that": ["info.result == ['test']", "info.vms[0].name == 'test'", "'test' in info.status"], "quiet": True}
    tasks = [{MODULE: ARGUMENTS, "register": "info"}, {"ansible.builtin.assert": check}]
    (tmp_path / "play.yml").write_text(yaml.safe_dump([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    output = output_of("ansible-playbook", "-v", str(tmp_path / "play.yml"))
    assert 'result: [localhost] => ["test"]\nok: [localhost]\n' in output
    assert "memory" not in output


def test_all_modules_with_a_query_have_the_action_plugin() -> None:
    routing = yaml.safe_load((ROOT / "meta/runtime.yml").read_text())["plugin_routing"]["modules"]
    routed = {name for name, entry in routing.items() if entry.get("action_plugin", "").endswith(".kvm_host_info")}
    modules = {file.stem for file in ROOT.glob("plugins/modules/*.py") if "apply_query(" in file.read_text()}
    assert modules == {"kvm_host_info", *routed}


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ({"name": "a", "wait_for": "ssh"}, True),
        ({"vms": [{"name": "a"}], "defaults": {"wait_for": "ip"}}, True),
        ({"vms": [{"name": "a"}, {"name": "b", "health_check": {"port": 80}}]}, True),
        ({"name": "a", "wait_for": "none"}, False),
        ({"vms": [{"name": "a", "wait_for": "ip"}], "turn": []}, False),
        ({"vms": "a", "defaults": 1}, False),
    ],
)
def test_only_tasks_that_may_wait_have_progress(arguments: dict[str, Any], expected: bool) -> None:
    assert may_wait(arguments) == expected


def test_the_progress_file_is_temporary_and_never_replaces_a_file(tmp_path: Path) -> None:
    file = tmp_path / "progress"
    with progress_in(str(file)) as report:
        report("first")
        with progress_in(str(file)) as other:
            other("second")
        assert file.read_text() == "first\n"
    assert not file.exists()

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Jobs of users stop before their first connection, unless AWX has checked their variables.

No AWX runs here. The tests imitate the extra variables and the command line of AWX 24.6.1. The hosts are local
connections, whose Python interpreter is a script that only notes that it was called.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.access.grants import LEVELS
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.self_service.setup import awx_access, awx_teams

from tests.integration.support.job_templates import JOB_TEMPLATES
from tools.bootstrap import OLDEST_VENV
from tools.link import ROOT

NEWEST = Path(sys.executable).parent
JOB = {"awx_job_id": 7, "tower_job_id": 7, "awx_user_name": "ann"}
STOP = "No host was contacted."


def delegated_playbooks() -> list[str]:
    """Return the playbooks of all job templates that awx_setup gives to a level below admin."""
    grants = [{"level": level, "users": [level], "groups": ["staff"]} for level in LEVELS if level != "admin"]
    teams = awx_teams([grants], "kvm", list(JOB_TEMPLATES))
    current = {"users": LEVELS, "teams": [], "templates": [], "members": {}}
    requests = awx_access(teams, "kvm", JOB_TEMPLATES["self_service"]["survey"], current)["templates"]
    tasks = yaml.safe_load((ROOT / "playbooks/tasks/awx/access.yml").read_text())
    (created,) = [task for task in tasks if task.get("loop") == "{{ __awx_access.templates }}"]
    playbooks = {f"kvm {name}": name for name in JOB_TEMPLATES}
    for template in requests:
        playbooks[template["name"]] = created["awx.awx.job_template"]["playbook"].rpartition(".")[2]
    granted = [name for team in teams for name in team["templates"]]
    granted += [template["name"] for template in requests if template["user"]]
    return sorted({playbooks[name] for name in granted})


def launch(
    directory: Path, playbook: str, variables: dict[str, Any], *options: str, programs: Path = NEWEST
) -> tuple[str, bool]:
    """Return the output of a job, and whether it has run a module. Each job fails, because no module can run."""
    interpreter, called = directory / "interpreter", directory / "called"
    interpreter.write_text(f"#!/bin/sh\ntouch {called}\nexit 1\n")
    interpreter.chmod(0o700)
    inventory = {
        "ansible_connection": "local",
        "ansible_python_interpreter": str(interpreter),
        "kvm_networks": [{"name": "lan"}],
        "kvm_pools": [{"name": "default"}],
        "kvm_templates": [{"name": "debian", "image": "debian13"}],
    }
    hosts = {"kvm_hosts": {"hosts": {"h1": None, "h2": None}, "vars": inventory}}
    (directory / "hosts.json").write_text(json.dumps(hosts))
    command = [programs / "ansible-playbook", f"--inventory={directory}/hosts.json", f"kvmops.datacenter.{playbook}"]
    process = subprocess.run(
        [*command, f"--extra-vars={json.dumps({**JOB, **variables})}", *options],
        env={**os.environ, "JOB_ID": "7"},
        input="",
        capture_output=True,
        text=True,
        check=False,
    )
    assert process.returncode != 0
    return " ".join((process.stdout + process.stderr).split()), called.exists()


@pytest.mark.parametrize("programs", [NEWEST, OLDEST_VENV / "bin"], ids=["newest", "oldest"])
@pytest.mark.parametrize("playbook", delegated_playbooks())
def test_bulk_launch_runs_no_module(playbook: str, programs: Path, tmp_path: Path) -> None:
    """The variables of a bulk launch can have any name, except those that AWX sets for the job."""
    variables = {
        "awx_job_launch_type": "workflow",
        "awx_workflow_job_launch_type": "manual",
        "ansible_python_interpreter": str(tmp_path / "interpreter"),
        "ansible_failed_result": {},
        "job_template": "",
        "__kvm_request": {"changes_rights": True},
    }
    output, has_run = launch(tmp_path, playbook, variables, programs=programs)
    assert not has_run
    assert "launch type is workflow" in output
    assert output.count("TASK [") == 1


@pytest.mark.parametrize("playbook", delegated_playbooks())
def test_launch_by_hand_reaches_the_hosts(playbook: str, tmp_path: Path) -> None:
    """AWX only passes a limit and other variables if the job template has them, or asks for them."""
    output, has_run = launch(tmp_path, playbook, {"awx_job_launch_type": "manual", "own": 1}, "--limit=h2")
    assert has_run
    assert STOP not in output


@pytest.mark.parametrize(
    ("launch_type", "variables", "options", "problem"),
    [
        pytest.param("scheduled", {}, [], "launch type is scheduled", id="schedule"),
        pytest.param("callback", {}, ["--limit=h2"], "launch type is callback", id="callback"),
        pytest.param("relaunch", {"ansible_limit": ""}, ["--limit=h2"], "on only some hosts", id="failed hosts"),
        pytest.param("relaunch", {"kvm_uri": "test:///default"}, [], "not in the survey (kvm_uri)", id="bulk job"),
    ],
)
def test_other_launches_run_no_module(
    launch_type: str, variables: dict[str, Any], options: list[str], problem: str, tmp_path: Path
) -> None:
    output, has_run = launch(tmp_path, "self_service", {"awx_job_launch_type": launch_type, **variables}, *options)
    assert not has_run
    assert problem in output
    assert STOP in output


def test_whole_relaunch_reaches_the_hosts(tmp_path: Path) -> None:
    _, has_run = launch(tmp_path, "self_service", {"awx_job_launch_type": "relaunch", "kvm_request_action": "list"})
    assert has_run


@pytest.mark.parametrize("playbook", delegated_playbooks())
def test_nothing_can_precede_skip_or_survive_the_check(playbook: str) -> None:
    """Extra variables would decide a condition, and the hosts of a second play would not have failed."""
    (play,) = yaml.safe_load((ROOT / "playbooks" / f"{playbook}.yml").read_text())
    assert play.keys() <= {"name", "hosts", "gather_facts", "order", "vars", "vars_files", "tasks"}
    assert "{{" not in json.dumps({**play, "tasks": None})
    first = {key: value for key, value in play["tasks"][0].items() if key != "name"}
    assert first == {"kvmops.datacenter._begin": {"job_template": playbook}, "run_once": True, "tags": ["always"]}


def test_no_delegated_job_template_asks_for_a_limit() -> None:
    assert (
        sorted(name for name, template in JOB_TEMPLATES.items() if template.get("delegated")) == delegated_playbooks()
    )

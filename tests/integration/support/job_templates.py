# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run job templates as AWX does: with ansible-runner, unpatched Ansible, and survey answers as extra variables."""

from __future__ import annotations

import json
import os
import subprocess
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from tools.link import ROOT

JOB_TEMPLATES = yaml.safe_load((ROOT / "playbooks" / "vars" / "declarations.yml").read_text())["__awx_job_templates"]
ANSWER_TYPES = {
    "text": str,
    "password": str,
    "integer": int,
    "multiplechoice": str,
    "multiselect": list,
}


@dataclass(frozen=True)
class Job:
    """A completed job: exit code, output, and the number of changed tasks for each host."""

    code: int
    output: str
    changed: dict[str, int]


def survey_variables(name: str, answers: Mapping[str, Any]) -> dict[str, Any]:
    """Return the answers and the defaults of a survey. Fail if AWX would reject the answers."""
    survey = JOB_TEMPLATES[name]["survey"]
    assert {key for key in survey if survey[key].get("required")} <= set(answers) <= set(survey)
    variables = {**{key: survey[key]["default"] for key in survey if "default" in survey[key]}, **answers}
    for key, value in variables.items():
        assert type(value) is ANSWER_TYPES[survey[key]["type"]], key
        # Choices from the inventory are Jinja templates.
        if isinstance(survey[key].get("choices"), list):
            assert value in survey[key]["choices"], key
    return variables


def run_job_template(
    name: str,
    answers: Mapping[str, Any],
    inventory: Path,
    extra_vars: Mapping[str, Any] | None = None,
    project: Path = ROOT,
) -> Job:
    """Run the job template of a playbook in the directory `project`. Boolean answers are "true" and "false"."""
    variables = {**(extra_vars or {}), **survey_variables(name, answers)}
    options = [f"--project-dir={project}", f"--inventory={inventory.resolve()}", "--cmdline=--diff"]
    environment = {**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_NOCOLOR": "1"}
    # The callback kvm_preload patches Ansible. kvm_usage only records, and is active without this variable.
    environment.pop("ANSIBLE_CALLBACKS_ENABLED", None)
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "env").mkdir()
        Path(directory, "env", "extravars").write_text(json.dumps(variables))
        process = subprocess.run(
            ["ansible-runner", "run", directory, f"--playbook=kvmops.datacenter.{name}", *options],
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        return Job(process.returncode, process.stdout + process.stderr, _changed(Path(directory)))


def _changed(directory: Path) -> dict[str, int]:
    events = (json.loads(file.read_text()) for file in directory.glob("artifacts/*/job_events/*.json"))
    recaps = [event["event_data"] for event in events if event["event"] == "playbook_on_stats"]
    return {host: recap["changed"].get(host, 0) for recap in recaps for host in recap["processed"]}

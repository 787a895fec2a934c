# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The teams of docs/awx.md. The playbook uses the real collection awx.awx, but a fake of the API, and no AWX."""

from __future__ import annotations

import json
import os
import sysconfig
from pathlib import Path

import jsonschema
import yaml

from tests.integration.support.job_templates import JOB_TEMPLATES
from tests.unit.awx.fake_awx import FakeAwx
from tests.unit.awx.test_awx import awx, home, set_up
from tools.bootstrap import OLDEST_VENV, ROOT

__all__ = ["awx", "home"]
NEEDED = ("network", "self_service", "provision", "wait", "configure")
SCHEMA = ROOT / "tests" / "unit" / "awx" / "survey_schema.yml"


def test_teams_follow_the_grants(awx: FakeAwx, home: Path) -> None:
    """To save time, the runs only have the job templates that these levels and the workflow need."""

    def runners(*grants: dict[str, object], programs: str = "", options: str = "") -> tuple[dict[str, list[str]], str]:
        variables = {"kvm_access": grants, "__awx_schedules": []}
        variables["__awx_job_templates"] = {name: JOB_TEMPLATES[name] for name in NEEDED}
        (home / "extra.json").write_text(json.dumps(variables))
        collections = os.pathsep.join([os.environ["ANSIBLE_COLLECTIONS_PATH"], sysconfig.get_path("purelib")])
        output = set_up(awx, home, programs, f"-e @extra.json {options}", ANSIBLE_COLLECTIONS_PATH=collections)
        return {
            template["name"]: [
                *(team["name"] for team in awx.holders(template, "execute", "teams")),
                *(user["username"] for user in awx.holders(template, "execute", "users")),
            ]
            for template in awx.find("job_templates")
            if template["name"].removeprefix("kvm ") not in NEEDED[2:]
        }, output

    awx.add_users("ann", "bob", "root")
    nina = {"level": "network_admin", "groups": ["net"]}
    found, output = runners(nina, {"level": "user", "users": ["ann", "bob", "new"]}, programs=f"{OLDEST_VENV}/bin/")
    common = {"kvm self_service": [], "kvm use a VM": ["kvm user"], "kvm my VMs: ann": ["ann"]}
    assert found == {**common, "kvm network": ["kvm network_admin: net"], "kvm my VMs: bob": ["bob"]}
    assert "new: no such user in AWX" in output
    (template,) = awx.find("job_templates", name="kvm my VMs: ann", ask_variables_on_launch="False")
    jsonschema.validate(template["survey_spec"], yaml.safe_load(SCHEMA.read_text()))
    (workflow,) = awx.find("workflow_job_templates")
    assert awx.holders(workflow, "execute", "teams") == []

    grants = [{"level": "user", "users": ["ann"]}, {"level": "admin", "users": ["root"]}]
    assert runners(*grants, options="--check")[0] == found
    admin = {"kvm network": ["kvm admin"], "kvm create or change a VM": ["kvm admin"], "kvm my VMs: root": ["root"]}
    assert runners(*grants)[0] == {**common, **admin, "kvm use a VM": ["kvm user", "kvm admin"]}
    assert [team["name"] for team in awx.holders(workflow, "execute", "teams")] == ["kvm admin"]
    members = {team["name"]: awx.holders(team, "member", "users") for team in awx.find("teams")}
    assert members == {"kvm user": awx.find("users", username="ann"), "kvm admin": awx.find("users", username="root")}

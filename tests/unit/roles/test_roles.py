# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The argument specs of the roles match their defaults and playbooks. Invalid variables are rejected."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.planner import load_planner
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.site import PARTS

from tests.unit.plugins.plugin_utils.cluster.pictures import settings_of

ROOT = Path(__file__).resolve().parents[3]
ROLES = sorted(path.name for path in (ROOT / "roles").iterdir() if path.is_dir())


def options_of(role: str) -> dict[str, Any]:
    """Return the options in the argument spec of a role."""
    specs = yaml.safe_load((ROOT / "roles" / role / "meta" / "argument_specs.yml").read_text())
    options: dict[str, Any] = specs["argument_specs"]["main"]["options"]
    return options


@pytest.mark.parametrize("role", ROLES)
def test_argument_spec_has_the_defaults_of_the_role(role: str) -> None:
    defaults = yaml.safe_load((ROOT / "roles" / role / "defaults" / "main.yml").read_text())
    declared = {name: option["default"] for name, option in options_of(role).items() if "default" in option}
    # The default of the hosts depends on the play.
    assert declared == {name: value for name, value in defaults.items() if name != f"{role}_hosts"}
    assert defaults[f"{role}_hosts"] == "{{ ansible_play_hosts_all }}"


@pytest.mark.parametrize("role", ROLES)
def test_every_option_has_a_description(role: str) -> None:
    def undocumented(options: dict[str, Any], path: str = "") -> list[str]:
        found = [path + name for name, option in options.items() if not option.get("description")]
        return found + [
            suboption
            for name, option in options.items()
            for suboption in undocumented(option.get("options") or {}, f"{path}{name}.")
        ]

    assert undocumented(options_of(role)) == []


def test_playbooks_set_only_existing_options() -> None:
    names = yaml.safe_load((ROOT / "playbooks" / "vars" / "derived.yml").read_text())
    options = {name for role in ROLES for name in options_of(role)}
    assert [name for name in names if name not in options and not name.startswith("__")] == []


def expressions(node: Any) -> Iterator[str]:
    """Yield all strings in tasks or variables, except task names and messages. Texts in quotes are removed."""
    if isinstance(node, dict):
        yield from (text for key, value in node.items() if key not in ("name", "msg") for text in expressions(value))
    elif isinstance(node, list):
        yield from (text for value in node for text in expressions(value))
    else:
        yield re.sub(r"'[^']*'", "''", str(node))


@pytest.mark.parametrize("role", ROLES)
def test_expressions_convert_text_to_the_type_of_the_option(role: str) -> None:
    """Surveys return text, and the text "false" is true in Jinja. Ansible converts module arguments itself."""
    files = [
        yaml.safe_load(file.read_text())
        for folder in ("tasks", "vars")
        for file in (ROOT / "roles" / role / folder).glob("*.yml")
    ]
    texts = list(expressions(files))
    types = {
        name: option["type"] for name, option in options_of(role).items() if option["type"] in ("bool", "int", "float")
    }
    unconverted = [
        (name, text)
        for name, type_name in types.items()
        for text in texts
        if re.search(rf"\b{name}\b(?!( \| default\(\w+\))? \| {type_name}\b| \| default\(omit\) }}}}$)", text)
    ]
    assert [text for name, text in unconverted if text != f"{{{{ {name} }}}}"] == []


def output_of(
    directory: Path, role: str, variables: dict[str, Any], code: int = 2, when: str = "true", **play: Any
) -> str:
    """Return the output of a role in check mode, on two hosts with the test driver of libvirt."""
    hosts = {
        name: {"ansible_connection": "local", "ansible_python_interpreter": sys.executable} for name in ("h1", "h2")
    }
    (directory / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts}}))
    task = {
        "ansible.builtin.import_role": {"name": f"kvmops.datacenter.{role}", "rolespec_validate": False},
        "when": when,
    }
    values = {f"{role}_uri": "test:///default", **variables}
    (directory / "play.json").write_text(
        json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [task], "vars": values, **play}])
    )
    command = [
        Path(sys.executable).with_name("ansible-playbook"),
        "-i",
        directory / "hosts.json",
        directory / "play.json",
        "--check",
    ]
    process = subprocess.run(command, input="", capture_output=True, text=True, check=False)
    assert process.returncode == code, process.stdout + process.stderr
    assert "variable storage" not in process.stderr
    return " ".join(process.stdout.split())


@pytest.mark.parametrize(
    ("variables", "play", "message"),
    [
        ({"ha_watchdog_hosts": []}, {}, "h1 is not in ha_watchdog_hosts"),
        ({"ha_watchdog_hosts": "h1,h2"}, {}, "set it to a list of names"),
        ({"ha_watchdog_hots": ["h1"]}, {}, "does not exist; did you mean"),
        ({"ha_watchdog_reserved_memory": "much"}, {}, "is not a whole number"),
        ({}, {"serial": 1}, "so they must run together"),
        ({}, {"strategy": "free"}, "so they must run together"),
    ],
)
def test_checks_that_all_roles_share(tmp_path: Path, variables: Any, play: Any, message: str) -> None:
    assert message in output_of(tmp_path, "ha_watchdog", variables, **play)


def test_condition_can_exclude_the_first_host(tmp_path: Path) -> None:
    """A task with run_once is skipped for all hosts if it is skipped for the first one."""
    variables = {"vm_fleet_hosts": ["h2"], "vm_fleet_vms": [{"name": "test", "title": "new"}]}
    output = output_of(tmp_path, "vm_fleet", variables, 0, "inventory_hostname == 'h2'")
    assert re.findall(r"changed: \[(\w+)\]", output) == ["h2"]


def test_role_without_work_includes_no_file(tmp_path: Path) -> None:
    assert "included:" not in output_of(tmp_path, "storage", {}, 0)


AWX = {"awx_job_id": 1}
ERRORS: list[tuple[str, dict[str, Any], str]] = [
    ("networks", {"batch_size": 0}, "cluster_networking_batch_size 0 is out of range."),
    ("evacuation", {"strategies": {"a": "leave"}}, ""),
    ("evacuation", {"strategies": {"a": "stop"}}, "host_maintenance_strategies must contain"),
    ("vms", {}, ""),
    ("vms", {"purge_limit": 101}, "vm_fleet_purge_limit 101 is out of range."),
    ("vms", {"purge_limit": -1}, "vm_fleet_purge_limit -1 is out of range."),
    ("vms", {"purge": True}, "vm_fleet_purge requires vm_fleet_name"),
    ("vms", {"purge": True, "name": "a"}, ""),
    ("vms", {"purge": True, "name": "kvm_hosts", "has_name": False, "has_list": True}, "vm_fleet_purge requires"),
    ("vms", {"purge": True, "name": "a", "has_name": True, "has_list": False}, "vm_fleet_purge requires"),
    ("onboarding", {"renew_days": 365}, "host_onboarding_renew_days 365 is out of range."),
    ("onboarding", AWX, "Certificate authority: its key would be stored in the container"),
    ("onboarding", {**AWX, "ca_host": "admin"}, ""),
    ("onboarding", {**AWX, "certificates": False}, ""),
    ("storage", {"check_timeout": -1}, "storage_check_timeout -1 is out of range."),
]


@pytest.mark.parametrize(("planner", "values", "message"), ERRORS)
def test_invalid_variables_are_rejected(planner: str, values: dict[str, Any], message: str) -> None:
    found = load_planner({**PARTS, "evacuation": "_jobs/maintenance/evacuation.py:CHECKS"}[planner])
    error = " ".join(found.check(settings_of(found.role, **values)))
    assert error.startswith(message)
    assert bool(error) == bool(message)

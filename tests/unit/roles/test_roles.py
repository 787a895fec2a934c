# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The argument specs of the roles match their defaults, READMEs, and playbooks. Invalid variables are rejected."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import takewhile
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template

ROOT = Path(__file__).resolve().parents[3]
ROLES = sorted(path.name for path in (ROOT / "roles").iterdir() if path.is_dir())
PLAYBOOKS = {
    "cluster_networking": "network.yml",
    "ha_watchdog": "ha.yml",
    "host_maintenance": "evacuate.yml",
    "host_onboarding": "onboard.yml",
    "storage": "storage.yml",
    "template_library": "templates.yml",
    "vm_fleet": "provision.yml",
}
REQUIRED = {"host_maintenance_host": "h1"}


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
def test_readme_documents_every_option(role: str) -> None:
    readme = (ROOT / "roles" / role / "README.md").read_text()
    assert [name for name in options_of(role) if f"| `{name}` |" not in readme] == []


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


@pytest.mark.parametrize("role", ROLES)
def test_playbook_sets_only_existing_options(role: str) -> None:
    (play,) = yaml.safe_load((ROOT / "playbooks" / PLAYBOOKS[role]).read_text())
    (task,) = [task for task in play["tasks"] if "ansible.builtin.import_role" in task]
    assert task["ansible.builtin.import_role"]["name"] == f"kvmops.datacenter.{role}"
    assert [name for name in task["vars"] if name.startswith(f"{role}_") and name not in options_of(role)] == []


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
        for file in (ROOT / "roles" / role / folder).iterdir()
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


def validation_error(role: str, **variables: Any) -> str:
    """Return the error of the first failing check at the start of a role, or ""."""
    loader = DataLoader()
    tasks, defaults, internal = (
        loader.load_from_file(str(ROOT / "roles" / role / folder / "main.yml"), trusted_as_template=True)
        for folder in ("tasks", "defaults", "vars")
    )
    play = {f"ansible_play_{suffix}": ["h1", "h2"] for suffix in ("hosts", "hosts_all", "batch")}
    hostvars: dict[str, Any] = {host: {"inventory_hostname": host, f"__{role}_host_check": {}} for host in ("h1", "h2")}
    host = {"inventory_hostname": "h1", "hostvars": hostvars}
    templar = Templar(loader, variables={**defaults, **REQUIRED, **play, **host, **variables, **internal})
    for task in takewhile(lambda task: "ansible.builtin.fail" in task, tasks):
        if templar.template(trust_as_template(f"{{{{ {task['when']} }}}}")):
            return str(templar.template(task["ansible.builtin.fail"]["msg"]))
    return ""


SHARED = [{"name": "a", "shared": "yes"}]
LOCK_POOLS: list[dict[str, Any]] = [
    {"name": "a", "shared": "yes", "target": "/srv/a", "read_only": "no"},
    {"name": "a", "shared": True, "target": "/srv/a", "type": "netfs", "state": "active"},
]
# Changes that make the first of these pools unsuitable.
NO_LOCK_POOL: list[dict[str, Any]] = [
    {"name": "b"},
    {"shared": "no"},
    {"read_only": "yes"},
    {"target": ""},
    {"type": "logical"},
    {"state": "absent"},
    {"state": "inactive"},
]
ERRORS: list[tuple[str, dict[str, Any], str]] = [
    *((role, {}, "") for role in ROLES),
    *((role, {f"{role}_hosts": []}, f"h1 is not in {role}_hosts") for role in ROLES),
    *((role, {f"{role}_hosts": "h1,h2"}, f"h1 is not in {role}_hosts") for role in ROLES),
    ("cluster_networking", {"cluster_networking_batch_size": "0"}, "cluster_networking_batch_size 0 is out of range."),
    ("host_maintenance", {"host_maintenance_host": "h9"}, "'h9' is not a host of this play."),
    ("host_maintenance", {"host_maintenance_strategies": {"a": "leave"}}, ""),
    ("host_maintenance", {"host_maintenance_strategies": {"a": "stop"}}, "host_maintenance_strategies must contain"),
    ("host_maintenance", {"host_maintenance_strategies": "leave"}, "host_maintenance_strategies must contain"),
    ("host_maintenance", {"ansible_play_batch": ["h1"]}, "The role host_maintenance compares all hosts of a cluster"),
    ("vm_fleet", {"vm_fleet_purge_limit": "101"}, "vm_fleet_purge_limit 101 is out of range."),
    ("vm_fleet", {"vm_fleet_purge_limit": -1}, "vm_fleet_purge_limit -1 is out of range."),
    ("vm_fleet", {"vm_fleet_purge": "yes"}, "vm_fleet_purge requires vm_fleet_name."),
    ("vm_fleet", {"vm_fleet_purge": "no"}, ""),
    ("vm_fleet", {"ansible_play_batch": ["h1"]}, "The role vm_fleet compares all hosts of a cluster"),
    ("vm_fleet", {"ansible_play_batch": ["h1"], "vm_fleet_hosts": ["h1"]}, ""),
    # strategy free: the second host, and the first host while the second has not reached the checks
    ("vm_fleet", {"inventory_hostname": "h2"}, "The role vm_fleet compares all hosts of a cluster"),
    (
        "vm_fleet",
        {"hostvars": {"h1": {"__vm_fleet_host_check": {}}, "h2": {"inventory_hostname": "h2"}}},
        "The role vm_fleet compares all hosts of a cluster",
    ),
    ("host_onboarding", {"host_onboarding_renew_days": "365"}, "host_onboarding_renew_days 365 is out of range."),
    ("host_onboarding", {"awx_job_id": 1}, "Certificate authority: its key would be stored in the container"),
    ("host_onboarding", {"awx_job_id": 1, "host_onboarding_ca_host": "admin"}, ""),
    ("host_onboarding", {"awx_job_id": 1, "host_onboarding_certificates": "false"}, ""),
    ("host_onboarding", {"ansible_play_batch": ["h1"]}, "The role host_onboarding exchanges keys"),
    ("host_onboarding", {"host_onboarding_retire_host": "h9"}, "'h9' is not a host of this play."),
    (
        "host_onboarding",
        {"host_onboarding_retire_host": "h2", "host_onboarding_hosts": ["h1", "h2", "h3"]},
        "All hosts of the cluster must revoke the access of h2.",
    ),
    ("storage", {"storage_check_timeout": "-1"}, "storage_check_timeout -1 is out of range."),
    *((role, {f"{role}_hots": ["h1"]}, f"Variable '{role}_hots' does not exist; did you mean") for role in ROLES),
    ("storage", {"ansible_play_batch": ["h1"], "storage_pools": SHARED}, "The role storage compares the shared pools"),
    ("storage", {"ansible_play_batch": ["h1"], "storage_pools": SHARED, "storage_check": "false"}, ""),
    ("storage", {"ansible_play_batch": ["h1"]}, ""),
    *(("storage", {"storage_lock_pool": "a", "storage_pools": [pool]}, "") for pool in LOCK_POOLS),
    *(
        ("storage", {"storage_lock_pool": "a", "storage_pools": pools}, "Pool 'a' cannot store disk locks. Set ")
        for pools in ([], *([{**LOCK_POOLS[0], **change}] for change in NO_LOCK_POOL))
    ),
]


@pytest.mark.parametrize(("role", "variables", "message"), ERRORS)
def test_invalid_variables_are_rejected(role: str, variables: dict[str, Any], message: str) -> None:
    error = validation_error(role, **variables)
    assert error.startswith(message)
    assert bool(error) == bool(message)

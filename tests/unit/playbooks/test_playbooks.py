# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks use existing variables, and docs/inventory.md documents all variables of the inventory."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.deprecated import VARIABLES
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.site import PARTS
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.declarations import inventory_options

ROOT = Path(__file__).resolve().parents[3]
PLAYBOOKS = sorted((ROOT / "playbooks").glob("*.yml"))
TASKS = sorted([*ROOT.glob("playbooks/tasks/**/*.yml"), *ROOT.glob("roles/*/tasks/*.yml")])


def test_order_and_tags_of_site() -> None:
    files = [ROOT / f"playbooks/tasks/site/{name}.yml" for name in PARTS]
    tags = [tag for file in files for task in yaml.safe_load(file.read_text()) for tag in task["tags"]]
    assert tags == [
        "hosts",
        "console",
        "monitoring",
        "networks",
        "pools",
        "ha",
        "templates",
        "backup",
        "access",
        "vms",
    ]


@pytest.mark.parametrize("file", [*PLAYBOOKS, *TASKS], ids=lambda file: "/".join(file.parts[-3:]))
def test_every_task_passes_the_uri(file: Path) -> None:
    text = file.read_text()
    # Tasks such as "kvm_pool: *pool" use the arguments of another task, and "kvm_pool: "{{ defaults }}"" is no task.
    calls = re.findall(
        r"^ +kvmops\.datacenter\.(?:kvm_\w+|_access|_backup_timers|_balloon|_monitoring|_recover|_web_console)"
        r':(?! [*"])',
        text,
        re.MULTILINE,
    )
    # The only phases of _host_power that use libvirt, and the defaults for all phases of two other modules.
    calls += re.findall(r"phase: (?:close|shut_down)\n", text)
    calls += re.findall(r"module_defaults:\n +kvmops\.datacenter\.(?:_host_update|_selftest):", text)
    prefix = file.parts[-3] if file.parts[-4] == "roles" else "kvm"
    # Disk locks are a setting of the machine, whichever URI its pools use.
    uri = "qemu:///system" if file.name == "locks.yml" else f'"{{{{ {prefix}_uri | default(omit) }}}}"'
    assert text.count(f" uri: {uri}\n") == len(calls)


@pytest.mark.parametrize("file", sorted(ROOT.glob("roles/*/tasks/main.yml")), ids=lambda file: file.parts[-3])
def test_steps_do_not_inherit_the_tags_of_the_plan(file: Path) -> None:
    """With the tags of an import, `--tags preflight` would run all steps."""
    imports = [task for task in yaml.safe_load(file.read_text()) if "ansible.builtin.import_tasks" in task]
    assert [task for task in imports if "tags" in task] == []


def test_no_decision_is_computed_in_jinja() -> None:
    files = [*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/*/*.yml")]
    assert [
        file for file in files if re.search(r"\{%-? *(for|set)\b", file.read_text()) and "awx" not in file.name
    ] == []


def test_derived_variables_have_no_conditions() -> None:
    """The exception only converts null for ansible-core 2.18."""
    derived = yaml.safe_load((ROOT / "playbooks/vars/derived.yml").read_text())
    assert [name for name, text in derived.items() if re.search(" (if|and) ", text)] == ["ha_watchdog_quorum_device"]


def test_every_inventory_variable_is_declared_and_documented() -> None:
    text = "".join(file.read_text() for file in ROOT.glob("playbooks/**/*.yml"))
    used = set(re.findall(r"\bkvm_\w+(?= \| default)", text)) - VARIABLES.keys()
    documented = set(re.findall(r"^\| `(kvm_\w+)` \|", (ROOT / "docs" / "inventory.md").read_text(), re.MULTILINE))
    assert used <= documented == set(inventory_options())


@pytest.mark.parametrize("playbook", PLAYBOOKS, ids=lambda path: path.stem)
def test_playbooks_do_not_gather_facts(playbook: Path) -> None:
    plays = [play for play in yaml.safe_load(playbook.read_text()) if "hosts" in play]
    assert plays
    assert all(play["gather_facts"] is False for play in plays)


@pytest.mark.parametrize("playbook", PLAYBOOKS, ids=lambda path: path.stem)
def test_no_directory_has_the_name_of_a_playbook(playbook: Path) -> None:
    """Ansible would use the directory instead of the playbook."""
    assert not playbook.with_suffix("").exists()

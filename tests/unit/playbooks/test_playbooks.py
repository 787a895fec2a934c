# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks use existing variables, and docs/inventory.md documents all variables of the inventory."""

from __future__ import annotations

import itertools
import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables import VARIABLES

ROOT = Path(__file__).resolve().parents[3]
PLAYBOOKS = sorted((ROOT / "playbooks").glob("*.yml"))
_ROLES = ("storage", "template_library")


def test_provision_uses_the_results_of_earlier_roles() -> None:
    """In check mode, they contain the pools and templates that the run would create."""
    used = set(
        re.findall(r"(?:storage|template_library)_result_\w+", (ROOT / "playbooks" / "provision.yml").read_text())
    )
    tasks = [yaml.safe_load((ROOT / "roles" / role / "tasks" / "main.yml").read_text()) for role in _ROLES]
    assert len(used) == 3
    assert used < {task["register"] for task in itertools.chain(*tasks) if "register" in task}


def test_site_imports_the_other_playbooks() -> None:
    plays = yaml.safe_load((ROOT / "playbooks" / "site.yml").read_text())
    imported = [play["ansible.builtin.import_playbook"] for play in plays if "hosts" not in play]
    assert imported == ["onboard.yml", "network.yml", "storage.yml", "ha.yml", "templates.yml", "provision.yml"]


def test_tags_of_site() -> None:
    checks, *imports = yaml.safe_load((ROOT / "playbooks" / "site.yml").read_text())
    assert checks["tasks"][-1]["tags"] == ["always"]
    files = [ROOT / "playbooks" / play["ansible.builtin.import_playbook"] for play in imports]
    assert [play["tags"] for file in files for play in yaml.safe_load(file.read_text())] == [
        ["hosts"],
        ["networks"],
        ["pools"],
        ["ha"],
        ["templates"],
        ["vms"],
    ]


@pytest.mark.parametrize("file", [*PLAYBOOKS, *(ROOT / "roles").glob("*/tasks/*.yml")], ids=lambda file: file.parts[-3])
def test_every_task_passes_the_uri(file: Path) -> None:
    text = file.read_text()
    # Tasks such as "kvm_pool: *pool" use the arguments of another task, and "kvm_pool: "{{ defaults }}"" is no task.
    module = r"kvmops\.datacenter\.kvm_\w+:(?! [*\"])"
    calls = re.findall(rf"^ +(?:{module}|ansible\.builtin\.import_role:)", text, re.MULTILINE)
    # The tasks of a block share its variables. The installation of packages does not use libvirt.
    calls += re.findall(r"ansible\.builtin\.include_role:\s+name: kvmops(?!\S+\s+tasks_from: install)", text)[:1]
    prefix = "kvm" if file in PLAYBOOKS else file.parts[-3]
    # Disk locks are a setting of the machine, whichever URI its pools use.
    uri = "qemu:///system" if file.name == "locks.yml" else f'"{{{{ {prefix}_uri | default(omit) }}}}"'
    assert text.count(f"uri: {uri}\n") == len(calls)


def test_every_inventory_variable_is_documented() -> None:
    text = "".join(file.read_text() for file in PLAYBOOKS)
    pattern = r"\bkvm_(?!site_|power_groups|provision_|report_|templates_)\w+(?= \| default| *\]|', 'defined')"
    variables = set(re.findall(pattern, text)) | {"kvm_vms"}
    page = (ROOT / "docs" / "inventory.md").read_text()
    documented = set(re.findall(r"^\| `kvm_(\w+)` \|", page, re.MULTILINE))
    assert {name.removeprefix("kvm_") for name in variables} == documented == set(VARIABLES["kvm_"])


@pytest.mark.parametrize("playbook", PLAYBOOKS, ids=lambda path: path.stem)
def test_playbooks_do_not_gather_facts(playbook: Path) -> None:
    plays = [play for play in yaml.safe_load(playbook.read_text()) if "hosts" in play]
    assert plays
    assert all(play["gather_facts"] is False for play in plays)


@pytest.mark.parametrize("playbook", PLAYBOOKS, ids=lambda path: path.stem)
def test_no_directory_has_the_name_of_a_playbook(playbook: Path) -> None:
    """Ansible would use the directory instead of the playbook."""
    assert not playbook.with_suffix("").exists()

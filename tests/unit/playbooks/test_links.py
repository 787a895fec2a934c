# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names that link tasks and Python: planners, their results, steps, and phases."""

import ast
import re

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.action import _registration
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.planner import Planner, load_planner
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.self_service import phases
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.site import PARTS

from tools.check_repo import tasks_in
from tools.link import ROOT

TASK_FILES = {*ROOT.glob("playbooks/tasks/**/*.yml"), *ROOT.glob("roles/*/tasks/*.yml")}
TEXTS = {file: file.read_text() for file in (*TASK_FILES, *ROOT.glob("playbooks/*.yml"))}
SOURCES = {
    file: file.read_text() for file in (*ROOT.glob("plugins/plugin_utils/**/*.py"), *ROOT.glob("plugins/action/*.py"))
}
PLANNER = re.compile(r"_\w+/[\w/]+\.py:[A-Z_]+")
NAMED = {name for text in (*TEXTS.values(), *SOURCES.values()) for name in PLANNER.findall(text)}


def tasks():
    for text in TEXTS.values():
        for entry in yaml.safe_load(text):
            yield from tasks_in(entry.get("tasks", [entry]))


TASKS = list(tasks())


def arguments_of(action):
    return [task[f"kvmops.datacenter.{action}"] for task in TASKS if f"kvmops.datacenter.{action}" in task]


def step_paths():
    """Yield the first argument of each step. The planner of placements has another class with this name."""
    for file, text in SOURCES.items():
        for node in ast.walk(ast.parse(text)) if "_placement" not in file.parts else ():
            if isinstance(node, ast.Call) and ast.unparse(node.func) == "Step":
                yield ast.literal_eval(node.args[0])


@pytest.mark.parametrize("name", sorted(NAMED))
def test_each_name_is_a_planner(name):
    assert isinstance(load_planner(name), Planner)


def test_each_task_names_a_planner():
    """The playbook drift has a table of them."""
    names = {arguments["planner"] for action in ("_read", "_plan") for arguments in arguments_of(action)}
    names |= {task["vars"]["__kvm_planner"] for task in TASKS if "__kvm_planner" in task.get("vars", {})}
    assert names - NAMED == {"{{ __kvm_planner }}", "{{ __kvm_drift_part.planner }}"}


def test_each_planner_is_named():
    defined = {
        f"{file.relative_to(ROOT / 'plugins/plugin_utils')}:{name}"
        for file, text in SOURCES.items()
        for name in re.findall(r"^([A-Z_]+) = (?:Planner|replace)\(", text, re.MULTILINE)
    }
    assert defined == NAMED


def test_planners_get_results_that_a_task_registers():
    wanted = set()
    for arguments in arguments_of("_plan"):
        wanted.add(arguments.get("read") or f"__{load_planner(arguments['planner']).role}_read")
        if isinstance(arguments.get("results"), dict):
            wanted.update(arguments["results"].values())
    # The role cluster_networking sets this variable in Python.
    assert wanted - {task.get("register") for task in TASKS} == {"cluster_networking_result"}


def test_each_step_is_a_file_and_each_file_is_used():
    steps = {ROOT / path for path in step_paths()}
    assert steps - TASK_FILES == set()
    used = {*steps, *(ROOT / f"playbooks/tasks/site/{part}.yml" for part in (*PARTS, "vms_with_rights"))}
    for file, text in TEXTS.items():
        used.update((file.parent / name).resolve() for name in re.findall(r"(?:_tasks|file): ([\w./]+)", text))
        used.update(file.parent / name for name in re.findall(r"'(tasks/[\w./]+)'", text))
        for role, name in re.findall(r"name: kvmops\.datacenter\.(\w+)\n(?: +tasks_from: (\w+))?", text):
            used.add(ROOT / f"roles/{role}/tasks/{name or 'main'}.yml")
    assert TASK_FILES - used == set()


@pytest.mark.parametrize(("action", "table"), [("_request", phases.PHASES), ("_registration", _registration.PHASES)])
def test_tasks_have_the_phases_of_their_action(action, table):
    assert {arguments["phase"] for arguments in arguments_of(action)} == set(table)


def test_only_roles_with_tags_have_their_own_loop_over_steps():
    loops = {str(file.relative_to(ROOT)) for file, text in TEXTS.items() if " __kvm_step: " in text}
    assert loops == {
        "playbooks/tasks/steps.yml",
        "roles/cluster_networking/tasks/main.yml",
        "roles/host_onboarding/tasks/main.yml",
    }


def test_entry_points_start_again_if_a_condition_excludes_the_first_host():
    """playbooks/tasks/steps.yml has the reason."""
    others = [ROOT / "roles/access_control/tasks/refresh.yml", ROOT / "roles/host_maintenance/tasks/migrate.yml"]
    files = [*ROOT.glob("roles/*/tasks/main.yml"), *others]
    assert [file for file in files if f"default([{{'name': 'plan', 'file': '{file.name}'}}])" not in TEXTS[file]] == []


def test_four_files_lead_from_provision_to_the_module():
    path = {
        "playbooks/provision.yml": "name: kvmops.datacenter.vm_fleet",
        "roles/vm_fleet/tasks/main.yml": "converge.yml",
        "roles/vm_fleet/tasks/converge.yml": "import_tasks: kvm_fleet.yml",
        "roles/vm_fleet/tasks/kvm_fleet.yml": "kvmops.datacenter.kvm_fleet:",
    }
    assert [file for file, following in path.items() if following not in TEXTS[ROOT / file]] == []

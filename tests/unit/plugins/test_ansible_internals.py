# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The private interfaces of ansible-core that the collection uses still work, in the oldest and the newest version."""

import ast
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tools.bootstrap import OLDEST_VENV
from tools.link import ROOT, link_collection

ACTION = """
import json
from ansible.plugins.action import ActionBase
from ansible.plugins.loader import connection_loader
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._ansible import internals

class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        other = internals.variables_of(self._task, "b", ["b"], ["a", "b"])
        if internals.HAS_POSITIONS:
            file, *place = internals.position_of(other["version"])
        else:
            file, place = internals.file_of(other["text"]), None
        found = {
            "place": place,
            "content": internals.content_of(self._loader, file).decode(),
            "is_loaded": file in internals.loaded_files(self._loader),
            "hosts": [other["inventory_hostname"], *other["ansible_play_batch"]],
            "parents": [group.name for group in internals.inventory_of(self._task).groups["ungrouped"].parent_groups],
            "has_id": bool(internals.id_of(self._task)),
            "plugin": internals.name_of(connection_loader.get("ssh", class_only=True)).rpartition(".")[2],
            "module": self._execute_module("hooks", {"number": "1"}, task_vars=task_vars)["seen"],
        }
        with open(task_vars["playbook_dir"] + "/found.json", "w") as output:
            json.dump(found, output)
        return {}
"""
MODULE = """
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.ansible_internals import ModuleWithHooks
seen = []

class Module(ModuleWithHooks):
    def prepare_arguments(self):
        seen.append(self.params["number"])
        self.params["number"] = "2"

    def arguments_to_log(self):
        return {"number": "hidden"}

    def log(self, msg, log_args=None):
        seen.append(msg)

module = Module({"number": {"type": "int"}})
module.exit_json(seen=[*seen, module.params["number"]])
"""
PLAY = "- hosts: a\n  gather_facts: false\n  vars: {version: 24.10, text: x}\n  tasks: [probe: ]\n"


@pytest.mark.parametrize(
    ("programs", "place"), [(OLDEST_VENV / "bin", None), (Path(sys.executable).parent, [3, 19])], ids=["old", "new"]
)
def test_private_interfaces(programs, place, tmp_path):
    for name, text in {"action_plugins/probe.py": ACTION, "library/hooks.py": MODULE, "play.yml": PLAY}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    command = [programs / "ansible-playbook", "-i", "a,b", "-c", "local", "play.yml"]
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(link_collection()),
        "ANSIBLE_PYTHON_INTERPRETER": sys.executable,
    }
    run = subprocess.run(command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=False)
    assert run.returncode == 0, run.stdout + run.stderr
    assert json.loads((tmp_path / "found.json").read_text()) == {
        "place": place,
        "content": PLAY,
        "is_loaded": True,
        "hosts": ["b", "b"],
        "parents": ["all"],
        "has_id": True,
        "plugin": "ssh",
        "module": ["1", "Invoked with number=hidden", 2],
    }


def test_no_other_file_uses_them():
    private = {
        "_inventory",
        "_uuid",
        "_load_name",
        "_FILE_CACHE",
        "_get_file_contents",
        "_load_params",
        "_log_invocation",
    }
    users = set()
    for file in ROOT.glob("plugins/**/*.py"):
        for node in ast.walk(ast.parse(file.read_text())):
            is_import = isinstance(node, ast.ImportFrom) and (node.module or "").startswith("ansible._")
            is_foreign = isinstance(node, ast.Attribute) and ast.unparse(node.value) != "self"
            if is_import or (is_foreign and node.attr in private):
                users.add(file.name)
    assert users == {"internals.py", "ansible_internals.py"}

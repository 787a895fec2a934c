# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory of tests/ha/test_site.py turns on each part of the playbook site."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path

import yaml

from tests.ha.all_features import HOSTS, VARIABLES
from tools.link import ROOT

ANSIBLE = Path(sys.executable).with_name("ansible-playbook")


def test_the_inventory_with_all_features_uses_each_part(tmp_path: Path) -> None:
    """No task with the tag always uses the hosts."""
    inventory = tmp_path / "hosts.json"
    variables = {**VARIABLES, "ansible_connection": "local"}
    inventory.write_text(json.dumps({"kvm_hosts": {"hosts": dict.fromkeys(HOSTS), "vars": variables}}))
    command = [ANSIBLE, f"--inventory={inventory}", "--check", "--tags=always", "kvmops.datacenter.site"]
    process = subprocess.run(command, input="", capture_output=True, text=True, check=False)
    assert process.returncode == 0, process.stdout + process.stderr
    # vms_with_rights imports vms.
    used = {"vms", *re.findall(r"item=(\w+)", process.stdout)}
    parts = {file.stem for file in ROOT.glob("playbooks/tasks/site/*.yml")}
    assert used == parts, "turn the new part on in tests/ha/all_features.py, and check it in tests/ha/test_site.py"


def test_site_has_no_tasks_outside_its_parts() -> None:
    (play,) = yaml.safe_load((ROOT / "playbooks/site.yml").read_text())
    assert not play.keys() & {"roles", "pre_tasks", "post_tasks"}
    assert [task["name"] for task in play["tasks"]][1:] == ["Include the parts that the inventory uses", "Summary"]

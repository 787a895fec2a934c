# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of the page about NetBox and Foreman. The plugin constructed applies them in place of their own plugins."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess

import pytest
import yaml

from tools.link import ROOT
from tools.pages import commands

(GRAPH,) = commands("netbox-foreman.md")
PAGE = (ROOT / "docs/netbox-foreman.md").read_text()
NETBOX, FOREMAN = map(yaml.safe_load, re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL))


def run(directory, source, variables, command):
    rules = {key: source[key] for key in ("strict", "compose", "groups", "keyed_groups")}
    (directory / "inventory").mkdir(exist_ok=True)
    (directory / "inventory/1.yml").write_text(json.dumps({"all": {"hosts": {"kvm1": variables}}}))
    (directory / "inventory/2.yml").write_text(json.dumps({"plugin": "ansible.builtin.constructed", **rules}))
    (directory / "ansible.cfg").write_text(re.search(r"```ini\n(.*?)```", PAGE, re.DOTALL)[1])
    environment = {**os.environ, "ANSIBLE_CONFIG": str(directory / "ansible.cfg")}
    options = {"cwd": directory, "env": environment, "stdin": subprocess.DEVNULL}
    return subprocess.run(shlex.split(command), capture_output=True, text=True, check=False, **options)


@pytest.mark.parametrize(
    ("source", "variables"),
    [
        (NETBOX, {"cluster": {"id": 1, "name": "Rack-1 A"}}),
        (FOREMAN, {"kvm_cluster": "rack_1_a", "foreman_ip": "192.0.2.1"}),
    ],
)
def test_host_is_in_the_group_of_its_cluster(tmp_path, source, variables):
    graph = run(tmp_path, source, variables, GRAPH).stdout
    assert sorted(re.findall(r"@(\w+):\n[ |]*--kvm1", graph)) == ["kvm_hosts", "rack_1_a"]
    host = run(tmp_path, source, variables, GRAPH.replace("--graph", "--host kvm1")).stdout
    assert json.loads(host)["kvm_cluster"] == "rack_1_a"


def test_host_without_a_cluster_is_an_error(tmp_path):
    assert run(tmp_path, NETBOX, {}, GRAPH).returncode == 1

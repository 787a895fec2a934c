# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host of the lab as the control node of users: accounts, sudo, the oldest ansible-core, and the collection."""

from __future__ import annotations

import json
import os
import shlex
import subprocess
from contextlib import contextmanager
from pathlib import Path

from tests.integration.support.saved_modules import CALLBACKS
from tools.bootstrap import OLDEST_VENV, ROOT
from tools.pages import commands

SETUP, *_ = commands("self-service.md")
NODE, HOME = "h1", "/opt/t-self"
INVENTORY = f"{HOME}/inventory.json"
# The users with their groups.
USERS = {"t-ann": "t-dev", "t-bob": "t-dev", "t-cid": "t-staff", "t-eve": "t-none"}
_LIBRARIES = ("ansible", "ansible_core-*", "jinja2*", "markupsafe", "packaging", "resolvelib", "yaml")
_ADD_USER = "groupadd -f $1; id $0 || useradd --create-home --groups $1 $0"
_REMOVE = f"rm -rf {HOME} /etc/sudoers.d/kvm-request /etc/kvm-request.json /usr/local/bin/kvm-request"


def _copy(lab, directory, names, dest):
    archive = subprocess.run(["tar", "-cC", directory, *names], check=True, capture_output=True).stdout
    script = f"mkdir -p {dest} && tar -xC {dest} --no-same-owner"
    subprocess.run(lab.ssh(NODE, "sh", "-c", script), input=archive, check=True)


@contextmanager
def request_node(lab):
    """Provide the accounts on all hosts, and Ansible with the collection on one."""
    for host in lab.hosts:
        lab.exec(host, "sh", "-ec", ";".join(_ADD_USER.replace("$0", u).replace("$1", g) for u, g in USERS.items()))
    lab.exec(NODE, "sh", "-ec", f"{_REMOVE}; python3 -m venv --without-pip --system-site-packages {HOME}")
    site = lab.exec(NODE, f"{HOME}/bin/python", "-c", "import site; print(site.getsitepackages()[0])").strip()
    (packages,) = OLDEST_VENV.glob("lib/*/site-packages")
    _copy(lab, packages, [path.name for name in _LIBRARIES for path in packages.glob(name)], site)
    _copy(lab, ROOT, ["meta", "playbooks", "plugins", "roles"], f"{HOME}/ansible_collections/kvmops/datacenter")
    _copy(lab, CALLBACKS, ["kvm_preload.py", "kvm_usage.py"], f"{HOME}/callback")
    yield
    lab.exec(NODE, "sh", "-c", _REMOVE)
    for host in lab.hosts:
        script = [*(f"userdel -rf {user}" for user in USERS), *(f"groupdel {group}" for group in set(USERS.values()))]
        lab.exec(host, "sh", "-c", ";".join(script), check=False)


def write_inventory(lab, variables, hosts=None):
    """Write the inventory of the command."""
    connection = {"ansible_python_interpreter": "/usr/bin/python3", "ansible_host_key_checking": False}
    inventory = {"kvm_hosts": {"hosts": hosts or dict.fromkeys(lab.hosts), "vars": {**connection, **variables}}}
    lab.exec(NODE, "sh", "-c", f"cat > {INVENTORY}", stdin=json.dumps(inventory))


def set_up(lab, *options, patch=True):
    """Run the command of the manual on the node, and return the process. `patch` lets Ansible save CPU time."""
    arguments = shlex.split(SETUP.replace("INVENTORY", INVENTORY))[1:]
    usage = {"ANSIBLE_CALLBACK_PLUGINS": f"{HOME}/callback", "KVMOPS_USAGE": f"{HOME}/usage"}
    usage |= {"ANSIBLE_CALLBACKS_ENABLED": "kvm_preload", "KVM_ARCHIVES": f"{HOME}/archives"}
    variables = {"LC_ALL": "C.UTF-8", "ANSIBLE_COLLECTIONS_PATH": HOME, "ANSIBLE_PIPELINING": "1", **usage}
    if not patch:
        del variables["ANSIBLE_CALLBACKS_ENABLED"]
    extra = json.dumps({"kvm_self_service_environment": usage})
    playbook = [f"{HOME}/bin/python", "-m", "ansible", "playbook", *arguments, "-e", extra, *options]
    return _run(lab.ssh(NODE, "env", *map("=".join, variables.items()), *playbook))


def record_usage(lab):
    """Add what has run on the node to the record of tools/testing/usage.py."""
    lines = lab.exec(NODE, "cat", f"{HOME}/usage")
    with Path(os.environ.get("KVMOPS_USAGE", os.devnull)).open("a", encoding="utf-8") as file:
        file.write(lines)


def shell(lab, user, script):
    """Run a shell command as a user who has logged in, and return the process."""
    return _run(lab.ssh(NODE, "runuser", "--login", user, "--command", script))


def _run(command):
    return subprocess.run(command, input="", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

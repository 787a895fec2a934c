# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""New labs, and a project directory in which the commands of the documentation run."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from tests.integration.playbooks.running import ANSIBLE, ROOT
from tests.integration.support.lab import SSH, Lab, run_lab
from tests.integration.support.saved_modules import add_user, save_bytecode
from tools import pages

LAB_VARIABLES = {
    **yaml.safe_load((ROOT / "inventories/lab/hosts.yml").read_text())["kvm_hosts"]["vars"],
    "ansible_ssh_common_args": f"-F {SSH}_config",
}
UNCHANGED = {"h1": 0, "h2": 0, "h3": 0}
VM = "web01"


def new_lab(count: int, *options: str) -> Lab:
    """Replace the lab. Without options, its hosts have all packages."""
    run_lab("down")
    run_lab("up", f"--hosts={count}", *options)
    lab = Lab()
    for host in lab.hosts[:count]:
        add_user(lab, host)
        save_bytecode(lab, host)
    return lab


def bare_lab(count: int = 3) -> Lab:
    """Replace the lab with one whose hosts have neither libvirt nor QEMU."""
    lab = new_lab(count, "--bare")
    for host in lab.hosts[:count]:
        assert not re.search("libvirt|qemu", lab.exec(host, "dpkg-query", "--show"))
    return lab


def _for_the_lab(text: str) -> str:
    return re.sub(r"kvm(\d)\.example\.org", r"h\1", text.replace("PATH_OF_THE_CHECKOUT", str(ROOT)))


def commands(page: str) -> list[str]:
    """Return the commands of a page, for the hosts of the lab."""
    return [_for_the_lab(command) for command in pages.commands(page)]


def examples(page: str) -> list[str]:
    """Return the YAML examples of a page, for the hosts of the lab."""
    return re.findall(r"^```yaml\n(.*?)^```", _for_the_lab((ROOT / "docs" / page).read_text()), re.M | re.S)


@dataclass(frozen=True)
class Cluster:
    """The project and home directory of a user, and the lab with the hosts of its inventory."""

    directory: Path
    lab: Lab

    @property
    def inventory(self) -> Path:
        return self.directory / "hosts.yml"

    @property
    def authorities(self) -> Path:
        return self.directory / ".local/share/kvmops/ca/kvm_hosts"

    def poll_slowly(self) -> None:
        """With its default interval of 1 ms, Ansible takes CPU time from the hosts for which it waits."""
        (self.directory / "ansible.cfg").write_text("[defaults]\ninternal_poll_interval = 0.01\n")

    def run(self, command: str, code: int = 0) -> str:
        """Run a command, and return its output as one line."""
        program, *arguments = shlex.split(command)
        process = subprocess.run(
            [ANSIBLE.with_name(program), *arguments],
            cwd=self.directory,
            env={**os.environ, "HOME": str(self.directory), "ANSIBLE_COLLECTIONS_PATH": str(self.directory)},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        assert process.returncode == code, process.stdout
        return " ".join(process.stdout.split())

    def set_variables(self, file: str = "group_vars/kvm_hosts.json", **variables: Any) -> None:
        """Add variables to the inventory."""
        path = self.directory / file
        path.parent.mkdir(exist_ok=True)
        path.write_text(json.dumps({**(json.loads(path.read_text()) if path.exists() else {}), **variables}))

    def vm_host(self) -> str:
        """Return the host on which the VM runs."""
        (host,) = [host for host in self.lab.hosts if VM in self.lab.exec(host, "virsh", "list", "--name").split()]
        return host


def shell(lab: Lab, host: str, script: str) -> str:
    """Run a script that must succeed, and return its output."""
    return lab.exec(host, "sh", "-ec", script).strip()


def is_open(lab: Lab, host: str, target: str, port: int) -> bool:
    """Return whether a host can connect to a TCP port."""
    return shell(lab, host, f"nc -z -w 5 {target} {port} && echo open || echo closed") == "open"

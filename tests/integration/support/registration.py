# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The project of a user whose inventory has h1, and whose control node does not know h2."""

from __future__ import annotations

import re
import shlex
from pathlib import Path
from typing import Any

import yaml

from tests.integration.playbooks.running import Run, run_playbook
from tests.integration.support.lab import NAME, SSH

HOME = "/var/lib/kvmops-register"
REMOVE_RECEIVER = f"rm -rf {HOME}; ! id kvmops-register || userdel --force kvmops-register"


class Project:
    """An inventory directory, with its own known_hosts. `key` replaces the key of the lab."""

    def __init__(self, directory: Path, key: Path | None = None, **variables: Any) -> None:
        self.inventory, self.known_hosts = directory / "inventory", directory / "known_hosts"
        self.inventory.mkdir()
        lines = Path(f"/run/{NAME}-lab/ssh_config").read_text()
        known = Path(re.findall(r"UserKnownHostsFile (.*)", lines)[0]).read_text()
        self.known_hosts.write_text(known.splitlines()[0])
        lines = re.sub(r"(UserKnownHostsFile) .*", rf"\1 {self.known_hosts}", lines)
        self.ssh_config = directory / Path(f"{SSH}_config").name
        self.ssh_config.write_text(re.sub(r"(IdentityFile) .*", rf"\1 {key}", lines) if key else lines)
        self.variables = {
            "ansible_user": "root",
            "ansible_python_interpreter": "/usr/bin/python3",
            "ansible_ssh_common_args": f"-F {self.ssh_config}",
            "ansible_control_path_dir": f"/run/{NAME}-lab/ansible",
            **variables,
        }
        self.set_hosts(kvm_hosts={"hosts": {"h1": None}})

    def set_hosts(self, **groups: Any) -> None:
        """Write the groups of the inventory."""
        text = yaml.safe_dump({"all": {"vars": self.variables}, **groups}, sort_keys=False)
        (self.inventory / "hosts.yml").write_text(text)

    def play(self, playbook: str, *options: str, code: int = 0, **variables: Any) -> Run:
        run = run_playbook(f"kvmops.datacenter.{playbook}", variables, *options, inventory=self.inventory)
        assert run.code == code, run.output
        return run

    def run(self, command: str, *more: str, code: int = 0) -> Run:
        """Run a command of the manual, `ansible-playbook -i inventory ...`."""
        _program, _option, _inventory, playbook, *options = shlex.split(command)
        return self.play(playbook.rpartition(".")[2], *options, *more, code=code)


def texts(output: str) -> dict[str, str]:
    """Return the files that a playbook has shown, by their names."""
    return dict(re.findall(r"^===== (\S+) =====\n(.*?)^===== end", output.replace("\r", ""), re.M | re.S))

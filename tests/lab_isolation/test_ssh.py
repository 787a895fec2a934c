# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Two running labs have hosts with the same names and addresses. Ansible must reach those of the right lab."""

import json
import os
import subprocess

import pytest

from kvmlab.keys import HOST_KEY
from kvmlab.settings import Lab
from tests.integration.playbooks.running import ANSIBLE, INVENTORY
from tests.integration.support.lab import run_lab

LABS = ("kvmopsfirst", "kvmopssecond")


@pytest.fixture(autouse=True)
def labs(monkeypatch):
    for name in LABS:
        monkeypatch.setenv("KVMOPS_LAB_NAME", name)
        run_lab("up", "--hosts=1")
    yield
    for name in LABS:
        monkeypatch.setenv("KVMOPS_LAB_NAME", name)
        run_lab("down")


def test_labs_do_not_share_ssh_connections(tmp_path):
    """The connection to the first lab is still open when the second one is used. The host key identifies the lab."""
    # Ansible must wait for its worker to exit. Otherwise it can kill the worker's ProxyCommand, and so the connection.
    patient = {"ANSIBLE_WORKER_SHUTDOWN_POLL_COUNT": "6000"}
    environment = {**os.environ, **patient, "ANSIBLE_SSH_CONTROL_PATH_DIR": str(tmp_path)}
    for name in (*LABS, LABS[0]):
        lab = Lab.from_environment({"KVMOPS_LAB_NAME": name})
        variables = json.dumps({"ansible_ssh_common_args": f"-F {lab.ssh_config}"})
        task = ["--module-name=raw", f"--args=cat /etc/ssh/{HOST_KEY}.pub"]
        command = [ANSIBLE.with_name("ansible"), "h1", f"--inventory={INVENTORY}", f"--extra-vars={variables}", *task]
        output = subprocess.check_output(command, env=environment, stdin=subprocess.DEVNULL, text=True)
        assert (lab.state / "keys" / "h1" / f"{HOST_KEY}.pub").read_text().strip() in output
        assert any(file.is_socket() for file in lab.ansible_sockets.iterdir())

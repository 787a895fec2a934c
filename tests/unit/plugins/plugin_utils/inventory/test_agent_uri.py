# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The URI and the variables for the connection through the guest agent."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.agent_connection import (
    agent_uri,
    with_agent_connection,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.hypervisors import Target, from_template


def test_uri_has_the_login_that_has_read_the_hypervisor(tmp_path):
    target = from_template("qemu+ssh://{user}@{host}/system", "h1", "h1", "ops")
    assert agent_uri(target, True, str(tmp_path)) == "qemu+ssh://root@h1/system?no_tty=1"
    of_user = Target("", agent_uri(target, False, str(tmp_path)))
    assert of_user.parts.username == "ops"
    assert "sudo -n" in Path(of_user.parameters["command"]).read_text()


def test_password_does_not_become_a_variable(tmp_path):
    with pytest.raises(ValidationError, match="would show the password") as caught:
        agent_uri(Target("h1", "qemu+tcp://ann:hunter2@h1/system"), False, str(tmp_path))
    assert "hunter2" not in str(caught.value)


def test_variables_of_ssh_are_replaced():
    variables = {"kvm_name": "web01", "ansible_host": "192.0.2.5", "ansible_ssh_common_args": "-J h1"}
    assert with_agent_connection(variables, "qemu:///system") == {
        "kvm_name": "web01",
        "ansible_host": "web01",
        "ansible_user": "root",
        "ansible_connection": "community.libvirt.libvirt_qemu",
        "ansible_libvirt_uri": "qemu:///system",
    }

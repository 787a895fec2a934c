# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables for the connection plugin of community.libvirt that runs tasks through the guest agent."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...module_utils._core.errors import ValidationError
from .become import with_sudo
from .hypervisors import Target

_OF_SSH = ("ansible_ssh_common_args", "ansible_control_path")


def agent_uri(target: Target, as_root: bool, directory: str) -> str:
    """Return the URI with the login that has read a hypervisor. A program for sudo is written to `directory`."""
    if target.redacted(target.uri) != target.uri:
        raise ValidationError(
            f"Hypervisor '{target.name}': agent_connection would show the password in its URI as a variable; move the "
            "password to the file auth.conf of libvirt."
        )
    if target.root_uri:
        target = Target(target.name, target.root_uri) if as_root else with_sudo(target, directory)
    return target.non_interactive_uri


def with_agent_connection(variables: Mapping[str, Any], uri: str) -> dict[str, Any]:
    """Return the variables of a guest with the connection through its agent instead of SSH."""
    return {
        **{name: value for name, value in variables.items() if name not in _OF_SSH},
        "ansible_connection": "community.libvirt.libvirt_qemu",
        "ansible_libvirt_uri": uri,
        # The agent runs as root, but without HOME. Without a user, Ansible would not find its temporary files below ~.
        "ansible_user": "root",
        # The inventory name can differ from the name of the VM.
        "ansible_host": variables["kvm_name"],
    }

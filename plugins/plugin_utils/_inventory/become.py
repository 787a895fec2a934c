# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read hypervisors on which Ansible logs in as an unprivileged user, and uses become."""

from __future__ import annotations

import os
import shlex
import tempfile
from typing import Any, Callable
from urllib.parse import quote, urlencode

from ...module_utils._core.errors import KvmError
from .hypervisors import Target

# libvirt has no parameter for the remote command. It calls ssh with the arguments OPTIONS -- HOST COMMAND.
_SSH_WITH_SUDO = """#!/bin/sh
previous=
for argument; do
    shift
    set -- "$@" "$argument"
    if [ "$previous" = -- ]; then set -- "$@" sudo -n; fi
    previous=$argument
done
exec {ssh} "$@"
"""


def with_sudo(target: Target, directory: str) -> Target:
    """Return a hypervisor whose ssh program runs remote commands with sudo. The program is written to `directory`."""
    handle, program = tempfile.mkstemp(dir=directory, prefix="ssh-sudo-")
    with open(handle, "w", encoding="utf-8") as file:
        file.write(_SSH_WITH_SUDO.format(ssh=shlex.quote(target.parameters.get("command", "ssh"))))
    os.chmod(program, 0o700)
    query = urlencode({**target.parameters, "command": program}, quote_via=quote, safe="/")
    return Target(target.name, target.parts._replace(query=query).geturl())


def read_with_become(read: Callable[[str], dict[str, Any]], sudo_uri: str, root_uri: str) -> dict[str, Any]:
    """Read a hypervisor with sudo, or else as root, which sets `as_root`. Raise KvmError if both fail."""
    try:
        return read(sudo_uri)
    except KvmError as error:
        try:
            return {**read(root_uri), "as_root": True}
        except KvmError:
            raise KvmError(
                f"{error} With become, the inventory plugin needs sudo without a password. Otherwise, add the user to "
                "the group libvirt, and name it in 'uri_template'."
            ) from error

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""SSH arguments to connect to guests through their hypervisor."""

from __future__ import annotations

import hashlib
import shlex
from collections.abc import Sequence
from urllib.parse import unquote

from .hypervisors import Target

# Without keepalives, Ansible would wait forever if the hypervisor fails. Options of the user come first, because ssh
# uses the first value of an option.
_KEEPALIVE = ("-o", "ServerAliveInterval=10", "-o", "ServerAliveCountMax=3")


def jump_arguments(target: Target, extra: Sequence[str] = ()) -> str | None:
    """Return the SSH arguments for guests of a hypervisor as one string, or None for a local hypervisor.

    Host, user, `command` and `keyfile` are taken from the URI of the hypervisor. `extra` arguments come first. Only use
    the result for guests with a known IP address, because ssh passes the hostname to a shell.
    """
    parts = target.parts
    if not parts.hostname:
        return None
    arguments = [*ssh_command(target, *extra, *_KEEPALIVE), "-W", "\0", "--", parts.hostname]
    # ssh expands %h and %p before it runs the shell. All other percent signs must be doubled.
    command = shlex.join(arguments).replace("%", "%%").replace(shlex.quote("\0"), shlex.quote("[%h]:%p"))
    return shlex.join(["-o", f"ProxyCommand={command}"])


def control_path(*identity: str) -> str:
    """Return the value of ansible_control_path for a guest, unique for its `identity`.

    The default of Ansible only depends on address, port and user. Guests of different hypervisors can have the same
    address, because the default NAT network is the same on every host. They would share a connection, and one guest
    would receive the commands for the other.
    """
    digest = hashlib.sha256(" ".join(identity).encode()).hexdigest()
    return f"%(directory)s/{digest[:10]}-%%r-%%p"


def ssh_command(target: Target, *options: str) -> list[str]:
    """Return the ssh program with these options, followed by the options from the URI of the hypervisor."""
    parts, parameters = target.parts, target.parameters
    key, unverified = parameters.get("keyfile"), parameters.get("no_verify", "0") != "0"
    user = ["-l", unquote(parts.username)] if parts.username else []
    port = ["-p", str(parts.port)] if parts.port and parts.scheme.endswith("ssh") else []
    trust = ["-o", "StrictHostKeyChecking=no"] if unverified else []
    return [parameters.get("command", "ssh"), *options, *trust, *user, *port, *(["-i", key] if key else [])]

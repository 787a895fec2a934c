# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a guest, as far as a task of kvm_guest needs it."""

from __future__ import annotations

import base64
import time
from dataclasses import dataclass

from ..._core.errors import KvmError
from ..._core.units import MIB
from ..guest import process
from ..guest.agent import Agent, AgentError, field
from .spec import GuestSpec, Password
from .ssh_keys import SshKey, parse_key

_CLOCK_TOLERANCE = 1  # seconds
_MISSING = 3  # The exit code for a missing path. Shells use 1 and 2 for their own errors.


@dataclass(frozen=True)
class GuestState:
    """What was read from a guest. `clock_offset` is in seconds, and 0 for a correct clock."""

    frozen: bool = False
    clock_offset: int = 0
    has_password: bool = False
    keys: tuple[SshKey, ...] = ()
    is_created: bool = False


def read_state(agent: Agent, spec: GuestSpec) -> GuestState:
    """Return the state of a guest. Raise KvmError if it cannot be read."""
    frozen = agent.is_frozen()
    if spec.fsfreeze:
        # The second call raises the error of an agent that does not tell.
        return GuestState(agent.call("guest-fsfreeze-status", str) == "frozen" if frozen is None else frozen)
    if frozen:
        raise KvmError(f"VM '{agent.name}' is frozen; wait for the end of its backup, or set 'fsfreeze: thawed' first.")
    creates = spec.command.creates if spec.command else None
    return GuestState(
        clock_offset=clock_offset(agent) if spec.set_time else 0,
        has_password=spec.password is not None and spec.password.is_hash and _has_hash(agent, spec.password),
        keys=_keys(agent, spec.keys.user) if spec.keys else (),
        is_created=creates is not None and _exists(agent, creates, spec.timeout),
    )


def clock_offset(agent: Agent) -> int:
    """Return the seconds by which the clock of a guest is ahead of this host, or 0 if it is correct."""
    earliest = time.time()
    nanoseconds = agent.call("guest-get-time", int)
    if abs(nanoseconds) >= 2**64:
        raise agent.invalid("guest-get-time")
    seconds = nanoseconds / 1e9
    offset = seconds - min(max(seconds, earliest), time.time())
    return round(offset) if abs(offset) > _CLOCK_TOLERANCE else 0


def _has_hash(agent: Agent, password: Password) -> bool:
    """Return whether /etc/shadow has the hash, or False if the agent cannot read the file."""
    try:
        handle = {"handle": agent.call("guest-file-open", int, {"path": "/etc/shadow"})}
        try:
            answer = agent.call("guest-file-read", dict, {**handle, "count": MIB})
        finally:
            agent.call("guest-file-close", dict, handle)
        lines = process.decoded(agent, "guest-file-read", answer.get("buf-b64")).split(b"\n")
    except AgentError:
        return False
    return any(line.startswith(f"{password.user}:{password.secret}:".encode()) for line in lines)


def _keys(agent: Agent, user: str) -> tuple[SshKey, ...]:
    command = "guest-ssh-get-authorized-keys"
    try:
        lines = field(agent.call(command, dict, {"username": user}), "keys", list)
    except AgentError as error:
        # The agent has one error class for everything. Other errors must not make a removal look successful.
        if "authorized_keys" in str(error) and "No such file" in str(error):
            return ()
        raise
    if lines is None:
        raise agent.invalid(command)
    return tuple(filter(None, (parse_key(line) for line in lines if isinstance(line, str))))


def _exists(agent: Agent, path: str, seconds: int) -> bool:
    if path.startswith("/"):
        command = ["/bin/sh", "-c", f'test -e "$1" || exit {_MISSING}', "sh", path]
    else:
        encoded = base64.b64encode(path.encode()).decode()
        text = f"[Text.Encoding]::UTF8.GetString([Convert]::FromBase64String('{encoded}'))"
        command = process.powershell(f"if (Test-Path -LiteralPath ({text})) {{ exit 0 }} else {{ exit {_MISSING} }}")
    code = process.wait(agent, process.start(agent, command, capture=False), seconds).code
    if code not in (0, _MISSING):
        raise KvmError(
            f"VM '{agent.name}': the test for 'creates' ended with code {code}; check the shell of the guest."
        )
    return code == 0

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that the guest agent runs in a guest (guest-exec)."""

from __future__ import annotations

import base64
import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import WaitTimeoutError
from ..._core.units import MIB
from .agent import Agent, count, field

MAX_OUTPUT = MIB
_STATUS = "guest-exec-status"


@dataclass(frozen=True)
class Exit:
    """The end of a program. `code` is negative for a signal, and for some exit codes of Windows."""

    code: int
    stdout: bytes
    stderr: bytes
    truncated: bool


def start(agent: Agent, command: Sequence[str], stdin: str | None = None, capture: bool = True) -> int:
    """Start a program with its arguments, and return its process ID."""
    arguments = {"path": command[0], "arg": list(command[1:]), "capture-output": capture}
    data = {"input-data": base64.b64encode(stdin.encode()).decode()} if stdin else {}
    pid = count(agent.call("guest-exec", dict, {**arguments, **data}), "pid")
    if pid is None:
        raise agent.invalid("guest-exec")
    return pid


def poll(agent: Agent, pid: int) -> Exit | None:
    """Return the end of a program, or None if it still runs. The agent reports the end only once."""
    status = agent.call(_STATUS, dict, {"pid": pid})
    if field(status, "exited", bool) is False:
        return None
    # On Windows, the agent reports exit codes from 0xC0000000 as a signal, in a signed 32-bit integer.
    # Source: qmp_guest_exec_status in qga/commands.c of QEMU.
    signal = field(status, "signal", int)
    code = -abs(signal) if signal else field(status, "exitcode", int)
    if code is None or abs(code) >= 2**32:
        raise agent.invalid(_STATUS)
    out, err = (decoded(agent, _STATUS, status.get(key, "")) for key in ("out-data", "err-data"))
    truncated = max(len(out), len(err)) > MAX_OUTPUT or True in (
        status.get("out-truncated"),
        status.get("err-truncated"),
    )
    return Exit(code, out[:MAX_OUTPUT], err[:MAX_OUTPUT], truncated)


def wait(agent: Agent, pid: int, seconds: float) -> Exit:
    """Wait for the end of a program. Raise WaitTimeoutError after `seconds`; the agent cannot end it."""
    begin = time.monotonic()
    while (ended := poll(agent, pid)) is None:
        elapsed = time.monotonic() - begin
        if elapsed >= seconds:
            raise WaitTimeoutError(
                f"VM '{agent.name}': process {pid} did not end within {seconds:g} s, and continues to run; wait for "
                "its end, and increase 'timeout'."
            )
        time.sleep(min(0.02 + elapsed / 10, 1))
    return ended


def decoded(agent: Agent, command: str, data: Any) -> bytes:
    """Return the bytes of a base64 value in the answer to a command."""
    try:
        return base64.b64decode(data, validate=True)
    except (TypeError, ValueError) as error:
        raise agent.invalid(command) from error


def powershell(script: str) -> list[str]:
    """Return the command for a script in a Windows guest. The encoding avoids the quoting rules of Windows."""
    encoded = base64.b64encode(script.encode("utf-16-le")).decode()
    return ["powershell.exe", "-NoProfile", "-NonInteractive", "-EncodedCommand", encoded]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls of the QEMU guest agent (https://www.qemu.org/docs/master/interop/qemu-ga-ref.html).

Functions such as virDomainGetGuestInfo wait forever for an agent that hangs, and block a thread of libvirtd meanwhile.
Only virDomainQemuAgentCommand has a time limit for each call. A guest controls all answers, so each value is checked.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, TypeVar

from ..._core.errors import KvmError, WaitTimeoutError
from ..._core.libs import libvirt, libvirt_qemu
from ..._core.text import printable

Value = TypeVar("Value")

# libvirt waits as long for the first answer of an agent, whatever the limit of the call is.
RESPONSE_SECONDS = 5
_CHANNEL = "org.qemu.guest_agent.0"
_MAX_TEXT, _MAX_ENTRIES = 256, 1000
# virErrorNumber. An error of the agent is an internal error before libvirt 11.2, and has its own number since.
_REFUSED = (1, 113)
_RPC = 39


class AgentError(KvmError):
    """The agent has refused a call, or its answer cannot be used."""


class NoAnswerError(WaitTimeoutError):
    """The agent has not answered a call. It may still execute it."""


def agent_connected(live: Any) -> bool:
    """Return True if the guest agent is connected to its channel. `live` is the live domain XML."""
    targets = live.iterfind("devices/channel/target")
    return any(target.get("name") == _CHANNEL and target.get("state") == "connected" for target in targets)


class Agent:
    """The agent of a running guest. `seconds` is the time limit of each call."""

    def __init__(self, domain: Any, seconds: float = RESPONSE_SECONDS) -> None:
        self.domain, self.name, self._seconds = domain, str(domain.name()), max(round(seconds), 1)

    def call(self, command: str, kind: type[Value], arguments: Mapping[str, Any] | None = None) -> Value:
        """Return the answer to a command, which must have the type `kind`. Raise AgentError or NoAnswerError."""
        request = json.dumps({"execute": command, **({"arguments": arguments} if arguments else {})})
        try:
            answer = json.loads(libvirt_qemu.qemuAgentCommand(self.domain, request, self._seconds, 0))
        except libvirt.libvirtError as error:
            raise self._failure(command, error) from error
        # libvirt-python raises SystemError for an error message that is not UTF-8.
        except (ValueError, RecursionError, SystemError) as error:
            raise self.invalid(command) from error
        value = field(answer, "return", kind)
        if value is None:
            raise self.invalid(command)
        return value

    def entries(self, command: str) -> list[Any]:
        """Return the first thousand entries of the list that a command returns."""
        return self.call(command, list)[:_MAX_ENTRIES]

    def is_frozen(self) -> bool | None:
        """Return whether the file systems are frozen, or None if the agent does not tell.

        This is the first call to each agent: a frozen guest refuses most others, and one that hangs is found early.
        """
        try:
            return Agent(self.domain).call("guest-fsfreeze-status", str) == "frozen"
        except AgentError:
            return None

    def invalid(self, command: str) -> AgentError:
        """Return the error for an answer that does not follow the protocol."""
        return AgentError(f"VM '{self.name}': the answer to {command} is invalid; update its guest agent.")

    def _failure(self, command: str, error: Any) -> KvmError:
        code, cause = error.get_error_code(), f"(libvirt: {clean(str(error))})"
        if code == _RPC:
            return AgentError(
                f"VM '{self.name}': the answer to {command} was lost, or is larger than the 4MiB that libvirt "
                f"transfers; write large output to a file in the guest {cause}."
            )
        if code in _REFUSED:
            return AgentError(
                f"VM '{self.name}': the guest agent has refused {command}; correct the task, or allow the call in the "
                f"configuration of the agent {cause}."
            )
        return NoAnswerError(
            f"VM '{self.name}': the guest agent has not answered {command}; check that the guest and its "
            f"qemu-guest-agent are running {cause}."
        )


def field(answer: Any, key: str, kind: type[Value]) -> Value | None:
    """Return a value of a dictionary from a guest, or None if it is missing or has another type."""
    value = answer.get(key) if isinstance(answer, dict) else None
    # For Python, a boolean is an integer.
    return value if isinstance(value, kind) and isinstance(value, bool) == (kind is bool) else None


def clean(value: str) -> str:
    """Return a text from a guest with a limited length, and with its control characters escaped."""
    return printable(value[:_MAX_TEXT])[:_MAX_TEXT]


def text(answer: Any, key: str) -> str | None:
    """Return a cleaned text of a dictionary from a guest, or None."""
    value = field(answer, key, str)
    return None if value is None else clean(value)


def count(answer: Any, key: str) -> int | None:
    """Return a number of a dictionary from a guest, or None if it is not an unsigned 64-bit integer."""
    value = field(answer, key, int)
    return value if value is not None and 0 <= value < 2**64 else None

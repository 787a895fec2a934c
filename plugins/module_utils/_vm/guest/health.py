# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Health checks of running guests: an open TCP port, and a command that succeeds in the guest."""

from __future__ import annotations

import json
import socket
from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.libs import libvirt, libvirt_qemu
from .addresses import guest_addresses

_AGENT_TIMEOUT = 5  # seconds


class HealthCheck:
    """The checks of one guest. `port` and `command` can each be None."""

    def __init__(self, domain: Any, port: int | None = None, command: Sequence[str] | None = None) -> None:
        self._domain, self._port, self._command = domain, port, command
        # Process ID of the command as long as it runs in the guest.
        self._process: int | None = None

    def passes(self) -> bool:
        """Return whether all checks pass. A command that still runs is not started again."""
        return (self._port is None or self._is_port_open()) and (not self._command or self._command_succeeds())

    def _is_port_open(self) -> bool:
        return any(_accepts(ip, self._port) for ips in guest_addresses(self._domain).values() for ip in ips)

    def _command_succeeds(self) -> bool:
        path, *arguments = self._command or ()
        try:
            if self._process is None:
                self._process = self._agent("guest-exec", {"path": path, "arg": arguments})["pid"]
            status = self._agent("guest-exec-status", {"pid": self._process})
        except libvirt.libvirtError:
            # The agent does not respond yet, the program does not exist, or the guest was restarted.
            self._process = None
            return False
        if status["exited"]:
            self._process = None
        return bool(status["exited"] and status.get("exitcode") == 0)

    def _agent(self, command: str, arguments: Mapping[str, Any]) -> Any:
        request = json.dumps({"execute": command, "arguments": arguments})
        return json.loads(libvirt_qemu.qemuAgentCommand(self._domain, request, _AGENT_TIMEOUT, 0))["return"]


def _accepts(ip: str, port: int | None) -> bool:
    """Return whether a server accepts connections at a TCP port."""
    try:
        with socket.create_connection((ip, port), timeout=2):
            return True
    except OSError:
        return False

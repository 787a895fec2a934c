# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Health checks of running guests: an open TCP port, and a command that succeeds in the guest."""

from __future__ import annotations

import socket
from collections.abc import Sequence
from typing import Any

from ..._core.errors import KvmError
from . import process
from .addresses import guest_addresses
from .agent import Agent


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
        agent = Agent(self._domain)
        try:
            if self._process is None:
                self._process = process.start(agent, self._command or (), capture=False)
            ended = process.poll(agent, self._process)
        except KvmError:
            # The agent does not respond yet, the program does not exist, or the guest is frozen or was restarted.
            self._process = None
            return False
        if ended:
            self._process = None
        return ended is not None and ended.code == 0


def _accepts(ip: str, port: int | None) -> bool:
    """Return whether a server accepts connections at a TCP port."""
    try:
        with socket.create_connection((ip, port), timeout=2):
            return True
    except OSError:
        return False

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Event source for Event-Driven Ansible. It follows the journal of each host over SSH, from where it has left off."""

from __future__ import annotations

import asyncio
import json
import shlex
import shutil
import time
from asyncio.subprocess import DEVNULL, PIPE, STDOUT
from collections.abc import AsyncIterator, Mapping
from contextlib import suppress
from typing import Any

DOCUMENTATION = r"""
short_description: Receive the events of the VMs of KVM hosts
description:
  - Needs the role C(kvmops.datacenter.monitoring) on the hosts, and an SSH login without a password.
  - Each event has the key C(kvm), with C(time), C(host), C(uuid), C(vm), C(kind), C(event), C(detail), and C(severity).
options:
  hosts:
    description: Names of the hosts, as SSH knows them.
    type: list
    elements: str
    required: true
  ssh:
    description: The SSH command with its options, such as C(ssh -l admin).
    type: str
    default: ssh
  become:
    description: Read the journal with sudo. Root and members of the group systemd-journal do not need this.
    type: bool
    default: false
"""

EXAMPLES = r"""
- kvmops.datacenter.events:
    hosts: [kvm1.example.org, kvm2.example.org]
"""

_UNIT = "kvmops-events.service"
_SSH_OPTIONS = ("-oBatchMode=yes", "-oConnectTimeout=10", "-oServerAliveInterval=5", "-oServerAliveCountMax=3")
_RECONNECT_SECONDS = 5


class _Host:
    """The journal of a host, and the last entry that was read from it."""

    def __init__(self, name: str, ssh: list[str], become: bool) -> None:
        self._name, self._ssh = name, [*ssh, *_SSH_OPTIONS, "--", name]
        self._journalctl = "sudo -n " * become + "journalctl --system --output=json --output-fields=KVMOPS_EVENT"
        self._cursor, self._state = "", ""

    async def follow(self, queue: asyncio.Queue[Any]) -> None:
        """Put the events into the queue, until the task is canceled."""
        while True:
            try:
                # An error is better than silence if the host does not record events.
                check = f"systemctl cat {_UNIT} >/dev/null && {self._journalctl} --lines=1"
                last = [entry["__CURSOR"] async for entry in self._entries(check)]
                self._cursor = self._cursor or "".join(last[-1:])
                await self._report(queue, "reachable", "events are received", "info")
                await self._receive(queue)
            except ConnectionError as error:
                await self._report(queue, "unreachable", str(error), "error")
            await asyncio.sleep(_RECONNECT_SECONDS)

    async def _receive(self, queue: asyncio.Queue[Any]) -> None:
        # The journal sets _SYSTEMD_UNIT itself, so other programs of the host cannot forge an event.
        options = f"--all --follow --lines=all --cursor={shlex.quote(self._cursor)} _SYSTEMD_UNIT={_UNIT}"
        async for entry in self._entries(f"{self._journalctl} {options}"):
            # If the entry at the cursor is not one of the unit, --after-cursor can skip the first that is.
            if entry["__CURSOR"] != self._cursor and "KVMOPS_EVENT" in entry:
                await queue.put({"kvm": {**json.loads(entry["KVMOPS_EVENT"]), "host": self._name}})
            self._cursor = entry["__CURSOR"]

    async def _report(self, queue: asyncio.Queue[Any], state: str, detail: str, severity: str) -> None:
        if state != self._state:
            self._state = state
            event = {"time": round(time.time(), 3), "host": self._name, "uuid": "", "vm": "", "kind": "host"}
            await queue.put({"kvm": {**event, "event": state, "detail": detail, "severity": severity}})

    async def _entries(self, command: str) -> AsyncIterator[dict[str, Any]]:
        """Yield the entries that a command prints. Raise ConnectionError with its last other line if it fails."""
        process = await asyncio.create_subprocess_exec(*self._ssh, command, stdin=DEVNULL, stdout=PIPE, stderr=STDOUT)
        message = "the connection has ended"
        try:
            while process.stdout and (line := await process.stdout.readline()):
                if line.startswith(b"{") and line.endswith(b"}\n"):
                    yield json.loads(line)
                elif line.strip():
                    message = line.decode(errors="replace").strip()
            if await process.wait():
                raise ConnectionError(message)
        finally:
            with suppress(ProcessLookupError):
                process.kill()


async def main(queue: asyncio.Queue[Any], args: Mapping[str, Any]) -> None:
    """Follow all hosts. One that does not answer does not delay the others."""
    unknown = sorted(set(args) - {"hosts", "ssh", "become"})
    hosts, ssh, become = args.get("hosts"), shlex.split(str(args.get("ssh", "ssh"))), args.get("become", False)
    if unknown:
        raise ValueError(f"kvmops.datacenter.events: {', '.join(unknown)} is unknown; use hosts, ssh, and become.")
    if not (hosts and isinstance(hosts, list) and all(isinstance(name, str) for name in hosts)):
        raise ValueError("kvmops.datacenter.events: hosts is invalid; set it to a list of host names.")
    if not isinstance(become, bool):
        raise ValueError("kvmops.datacenter.events: become is invalid; set it to true or false.")
    if not (ssh and shutil.which(ssh[0])):
        raise ValueError("kvmops.datacenter.events: the SSH client is missing; install it, or correct the option ssh.")
    await asyncio.gather(*(_Host(name, ssh, become).follow(queue) for name in dict.fromkeys(hosts)))

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The changes that kvm_guest makes in a guest."""

from __future__ import annotations

import base64
import time
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, PlanEntry
from ..._core.text import HIDDEN, printable
from ..guest import process
from ..guest.agent import Agent, AgentError, count, field, text
from ..snapshot.freeze import cancel_thaw, freeze
from .spec import BASE64, FROZEN, THAWED, Command, Password
from .ssh_keys import SshKey
from .state import clock_offset

_MAX_FILE_SYSTEMS, _CLOCK_ATTEMPTS = 1000, 3


def results(host: Hypervisor) -> dict[str, dict[str, Any]]:
    """Return what the changes of this run have returned, by VM. A VM is listed as soon as its command has started."""
    found: dict[str, dict[str, Any]] = host.cached("results of guests", dict)
    return found


@dataclass(frozen=True)
class GuestChange(Change):
    """A change through the agent of a VM, which may take `timeout` seconds."""

    vm: str
    timeout: int

    def agent(self, host: Hypervisor) -> Agent:
        """Return the agent of the VM."""
        return Agent(host.connection.lookupByName(self.vm), self.timeout)


@dataclass(frozen=True)
class SetTime(GuestChange):
    """Set the clock of the guest to that of the host."""

    offset: int

    summary = "set the clock"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "clock offset", f"{self.offset:+} s", "0 s"

    def apply(self, host: Hypervisor) -> None:
        agent = self.agent(host)
        problem = f"VM '{self.vm}': the clock is still wrong; run the task again when the guest is less busy."
        # The clock is late by the time that the guest takes to process the call.
        for _attempt in range(_CLOCK_ATTEMPTS):
            try:
                agent.call("guest-set-time", dict, {"time": time.time_ns()})
            except AgentError as error:
                # Without hwclock, older agents refuse the call. Newer ones set the system clock, and then fail.
                problem = f"{error} In a Linux guest, the agent needs the program hwclock."
            if not clock_offset(agent):
                return
        raise KvmError(problem)


@dataclass(frozen=True)
class SetPassword(GuestChange):
    """Set the password of a user."""

    password: Password

    @property
    def summary(self) -> str:
        return f"set the password of {self.password.user}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"password of {self.password.user}", None, HIDDEN

    def apply(self, host: Hypervisor) -> None:
        secret = base64.b64encode(self.password.secret.encode()).decode()
        arguments = {"username": self.password.user, "password": secret, "crypted": self.password.is_hash}
        try:
            self.agent(host).call("guest-set-user-password", dict, arguments)
        except KvmError as error:
            # Ansible removes the password from the message of the guest, but not its encoded form.
            raise KvmError(str(error).replace(secret, HIDDEN)) from None


@dataclass(frozen=True)
class ChangeKeys(GuestChange):
    """Add lines to the authorized keys of a user, and then remove others."""

    user: str
    added: tuple[SshKey, ...]
    removed: tuple[SshKey, ...]

    summary = "change the SSH keys"

    def lines(self) -> list[PlanEntry]:
        old, new = ({key.fingerprint for key in keys} for keys in (self.removed, self.added))
        kinds = (
            ("add", new - old, None, "present"),
            ("update", new & old, "other options or comment", "present"),
            ("remove", old - new, "present", None),
        )
        return [
            PlanEntry(f"{verb} SSH key {key} of {self.user}", f"SSH key {key} of {self.user}", before, after)
            for verb, keys, before, after in kinds
            for key in sorted(keys)
        ]

    def apply(self, host: Hypervisor) -> None:
        for verb, keys in (("add", self.added), ("remove", self.removed)):
            if keys:
                arguments = {"username": self.user, "keys": [key.line for key in keys]}
                self.agent(host).call(f"guest-ssh-{verb}-authorized-keys", dict, arguments)


@dataclass(frozen=True)
class RunCommand(GuestChange):
    """Run a program, and wait for its end. The plan does not show the arguments, which may be secret."""

    command: Command

    @property
    def summary(self) -> str:
        return f"run {printable(self.command.words[0])}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "command", None, printable(self.command.words[0])

    def apply(self, host: Hypervisor) -> None:
        agent = self.agent(host)
        pid = process.start(agent, self.command.words, self.command.stdin)
        result = results(host).setdefault(self.vm, {})
        ended = process.wait(agent, pid, self.timeout)
        result.update(rc=ended.code, truncated=ended.truncated)
        encoding = self.command.output_encoding
        for stream, data in (("stdout", ended.stdout), ("stderr", ended.stderr)):
            result[stream] = _output(data, encoding)
            if _is_garbled(data, encoding, ended.truncated):
                host.warnings.append(
                    f"{self.vm}: {stream} is not valid {encoding}, so characters were replaced; set output_encoding to "
                    "the encoding of the program, such as cp850, or to base64 for the bytes."
                )
        if ended.code:
            raise KvmError(f"VM '{self.vm}': the command ended with code {ended.code}; see stdout and stderr.")


def _is_garbled(data: bytes, encoding: str, truncated: bool) -> bool:
    """Return whether output is invalid in its encoding. The limit of its size can cut the last character."""
    if encoding == BASE64:
        return False
    try:
        data.decode(encoding)
    except UnicodeDecodeError as error:
        return not (truncated and error.end == len(data))
    return False


def _output(data: bytes, encoding: str) -> str:
    """Return output without its last line break, and with control characters escaped, except tabs and line feeds."""
    if encoding == BASE64:
        return base64.b64encode(data).decode()
    lines = data.decode(encoding, "replace").replace("\r\n", "\n").rstrip("\n").split("\n")
    return "\n".join("\t".join(map(printable, line.split("\t"))) for line in lines)[: process.MAX_OUTPUT]


@dataclass(frozen=True)
class Trim(GuestChange):
    """Discard the unused blocks of all mounted file systems."""

    summary = "trim the file systems"
    difference = ("unused blocks", None, "discarded")

    def apply(self, host: Hypervisor) -> None:
        paths = field(self.agent(host).call("guest-fstrim", dict), "paths", list) or []
        results(host).setdefault(self.vm, {})["trimmed"] = [
            {"mountpoint": text(path, "path"), "bytes": count(path, "trimmed"), "error": text(path, "error")}
            for path in paths[:_MAX_FILE_SYSTEMS]
        ]


@dataclass(frozen=True)
class Freeze(GuestChange):
    """Freeze the file systems. The host thaws them after `limit` seconds."""

    limit: int

    difference = ("file systems", THAWED, FROZEN)

    @property
    def summary(self) -> str:
        return f"freeze the file systems for {self.limit} s at most"

    def apply(self, host: Hypervisor) -> None:
        domain = host.connection.lookupByName(self.vm)
        # A timer is left if another tool has thawed the guest.
        cancel_thaw(host, domain)
        freeze(host, domain, self.limit, "check its fsfreeze hook, and the log of its agent")


@dataclass(frozen=True)
class Thaw(GuestChange):
    """Thaw the file systems, whoever has frozen them."""

    summary = "thaw the file systems"
    difference = ("file systems", FROZEN, THAWED)

    def apply(self, host: Hypervisor) -> None:
        agent = self.agent(host)
        agent.call("guest-fsfreeze-thaw", int)
        if host.is_local:
            cancel_thaw(host, agent.domain)

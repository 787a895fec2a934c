# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A change of the network configuration that the host rolls back, unless the control node confirms it in time.

systemd runs the change and the rollback as shell scripts, so that neither depends on SSH or on Ansible. The timer is
enabled, so it also runs after a reboot. `netplan try` needs a terminal, and does not restore bonds and bridges.

The name of one file is the status of the trial. It is renamed atomically, so that a confirmation and a rollback exclude
each other:

    applying -> applied -> confirmed
    applying or applied -> restoring -> restored
"""

from __future__ import annotations

import os
import shlex
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, PlanEntry
from ..._system.files import WriteFile, deleted_files, read_text
from .state import DIRECTORY

APPLYING, APPLIED, CONFIRMED, RESTORING, RESTORED = "applying", "applied", "confirmed", "restoring", "restored"
PENDING = (APPLYING, APPLIED, RESTORING)
# Prefix of the content of a file that is a symbolic link.
LINK_TO = "link to "

Command = list[str]

_STATUSES = (*PENDING, CONFIRMED, RESTORED)
_ERRORS = ("errors", "rollback_errors")
_APPLY, _ROLLBACK = "kvmops-network-apply", "kvmops-network-rollback"
_FUNCTIONS = f"""cd {DIRECTORY}
optional() {{ "$@" >/dev/null 2>&1 || true; }}
with_input() {{ text=$1; shift; printf %s "$text" | "$@"; }}
"""


def optional(command: Command) -> Command:
    """Return a command that may fail, because its object may not exist. The confirmation checks the result."""
    return ["optional", *command]


def with_input(text: str, command: Command) -> Command:
    """Return a command that gets a text as its standard input."""
    return ["with_input", text, *command]


def read_file(path: str) -> str:
    """Return the content of a file for `file_commands`."""
    return LINK_TO + os.readlink(path) if os.path.islink(path) else read_text(path)


def file_commands(files: Mapping[str, str]) -> Iterator[Command]:
    """Yield the commands that write files. Those without content are deleted."""
    for path, text in files.items():
        if text.startswith(LINK_TO):
            yield from (["mkdir", "-p", os.path.dirname(path)], ["ln", "-sfn", text.removeprefix(LINK_TO), path])
        elif text:
            mode = "600" if path.startswith("/etc/netplan/") else "644"
            yield with_input(text, ["install", "-D", f"--mode={mode}", "/dev/stdin", path])
        else:
            yield ["rm", "-f", path]
            yield from [optional(["rmdir", os.path.dirname(path)])] if ".d/" in path else []


@dataclass(frozen=True)
class StartTrial(Change):
    """Arm the rollback, and start the change in the background. `timeout` is in seconds."""

    entries: Sequence[PlanEntry]
    commands: Sequence[Command]
    rollback: Sequence[Command]
    timeout: int

    @property
    def summary(self) -> str:
        return "start the change of the interfaces"

    def lines(self) -> Sequence[PlanEntry]:
        return self.entries

    def apply(self, host: Hypervisor) -> None:
        for change in deleted_files(*map(_path, (*_STATUSES, *_ERRORS))):
            change.apply(host)
        for path, text in self._files().items():
            WriteFile(path, "", text).apply(host)
        host.run(["systemctl", "enable", f"{_ROLLBACK}.timer"])
        host.run(["sync", "--file-system", "/etc", DIRECTORY])
        # The first start covers a kill of the module. The second one gives the change the whole time.
        host.run(["systemctl", "restart", f"{_ROLLBACK}.timer"])
        WriteFile(_path(APPLYING), "", str(time.time())).apply(host)
        host.run(["systemctl", "restart", f"{_ROLLBACK}.timer"])
        host.run(["systemctl", "start", "--no-block", f"{_APPLY}.service"])

    def _files(self) -> dict[str, str]:
        units = "/etc/systemd/system"
        # A DHCP client that ifup starts must continue after the script.
        service = f"[Service]\nType=oneshot\nKillMode=process\nExecStart=/bin/sh {DIRECTORY}"
        # systemd would refuse the sixth start within 10 s, and each change starts the timer twice.
        unit = "[Unit]\nStartLimitIntervalSec=0\nDescription="
        description = f"{unit}Roll back a network change that was not confirmed\n"
        timer = f"OnActiveSec={self.timeout}\nAccuracySec=100ms"
        return {
            _path("apply.sh"): self._apply_script(),
            _path("rollback.sh"): self._rollback_script(),
            f"{units}/{_APPLY}.service": f"{unit}Change the network\n{service}/apply.sh\n",
            f"{units}/{_ROLLBACK}.service": f"{description}{service}/rollback.sh\n",
            f"{units}/{_ROLLBACK}.timer": f"{description}[Timer]\n{timer}\n[Install]\nWantedBy=timers.target\n",
        }

    def _apply_script(self) -> str:
        return f"""set -e
{_FUNCTIONS}
exec 2>output
trap 'mv output errors; systemctl start --no-block {_ROLLBACK}.service' EXIT
# The result of the module must leave the host first.
while test -e /proc/{os.getpid()}/exe; do sleep 0.1; done
sleep 0.5
test -e {APPLYING}
sync .
{_lines(self.commands)}
sync --file-system /etc .
trap - EXIT
mv {APPLYING} {APPLIED}
"""

    def _rollback_script(self) -> str:
        return f"""{_FUNCTIONS}
optional mv {APPLYING} {RESTORING}
optional mv {APPLIED} {RESTORING}
test -e {RESTORING} || exit 0
optional systemctl kill --signal=KILL {_APPLY}.service
systemctl stop {_APPLY}.service
optional systemctl reset-failed {_APPLY}.service
retried() {{ "$@" || {{ sleep 2; "$@" 2>output; }} || echo "$1: $(cat output)" >>rollback_errors; }}
{_lines([["retried", *command] for command in self.rollback])}
sync --file-system /etc .
touch {RESTORING}
mv {RESTORING} {RESTORED}
systemctl disable --now --no-reload --quiet {_ROLLBACK}.timer
"""


def _lines(commands: Sequence[Command]) -> str:
    return "\n".join(map(shlex.join, commands))


def _path(name: str) -> str:
    return f"{DIRECTORY}/{name}"


def read_trial(host: Hypervisor) -> dict[str, Any]:
    """Return ID, status, and errors of the last trial, or nothing. `seconds` includes the rollback."""
    for status in _STATUSES:
        with suppress(FileNotFoundError), open(_path(status), encoding="ascii") as file:
            start = file.read()
            seconds = round(os.fstat(file.fileno()).st_mtime - float(start), 1)
            # The rollback must not stop the timer of the next trial.
            is_running = status == RESTORED and _is_rollback_running(host)
            errors = {name: " ".join(read_text(_path(name)).split())[-500:] for name in _ERRORS}
            return {"id": start, "status": RESTORING if is_running else status, "seconds": seconds, **errors}
    return {}


def _is_rollback_running(host: Hypervisor) -> bool:
    return "activating" in host.run_unchecked(["systemctl", "is-active", f"{_ROLLBACK}.service"])[1]


def confirm(host: Hypervisor) -> None:
    """Keep the change, unless the rollback has started."""
    with suppress(FileNotFoundError):
        os.rename(_path(APPLIED), _path(CONFIRMED))
        host.run(["sync", DIRECTORY])
        host.run(["systemctl", "disable", "--now", "--no-reload", f"{_ROLLBACK}.timer"])

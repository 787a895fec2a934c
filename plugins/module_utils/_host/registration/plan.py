# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The account of a receiver, its invitations, and their requests."""

from __future__ import annotations

import os
import pwd
import re
import time
from collections.abc import Iterator, Mapping
from contextlib import nullcontext, suppress
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome, Plan
from ..._system.commands import RunCommands
from ..._system.files import WriteFile, deleted_files, read_text
from ..._system.machine import apply_plan, locked_system
from ..._system.names import hostname
from ..._system.programs import PYTHON, program_file
from ..trust.ssh import host_keys
from . import receiver
from .request import KEY, MAX_BYTES
from .store import ACCOUNT, AUTHORIZED_KEYS, HOME, ID, MARKER, PROGRAM, REQUESTS, read_invitations, request_file

# sshd does not log why it refuses an expired key, so the program does that for the first hour.
_GRACE = 3600
# JSON needs up to six characters for a byte.
_MAX_FILE = 8 * MAX_BYTES


class _WriteInvitations(WriteFile):
    @property
    def summary(self) -> str:
        _name, before, after = self.difference
        added = [f"create invitation {name}" for name in after if name not in before]
        return "; ".join([*added, *(f"delete invitation {name}" for name in before if name not in after)])

    @property
    def difference(self) -> tuple[str, Any, Any]:
        before, after = (re.findall(f"{MARKER} ({ID})", text) for text in (self.before, self.after))
        return "invitations", before, after


def manage_invitations(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> Outcome:
    """Add and remove invitations. The facts describe the machine and its invitations before that."""
    if os.geteuid() != 0:
        raise ValidationError("Invitations can only be managed as root; set ansible_become to true.")
    if params["phase"] == "read":
        return Outcome(ACCOUNT, Plan(ACCOUNT), _facts(host))
    with nullcontext() if dry_run else locked_system():
        changes = [*(_plan_account() if params["add"] else ()), *_plan_invitations(params["add"], params["remove"])]
        warnings = list(_obstacles(host)) if params["add"] else []
        return apply_plan(host, Plan(ACCOUNT, changes, warnings=warnings), dry_run)


def _facts(host: Hypervisor) -> dict[str, Any]:
    invitations = {
        name: {"seconds": invitation.expires - int(time.time()), "request": _read_request(name)}
        for name, invitation in read_invitations().items()
    }
    addresses = re.findall(r" inet6? ([0-9a-f.:]+)", host.run(["ip", "-oneline", "address"]))
    # A single machine that runs Ansible itself may have no SSH server.
    keys = host_keys() if os.path.exists("/etc/ssh/sshd_config") else []
    return {"invitations": invitations, "names": [hostname(), *addresses], "keys": keys}


def _read_request(invitation: str) -> str | None:
    """Return the content of the file of a request. The account owns the directory, so root follows no link in it."""
    path = request_file(invitation)
    with suppress(OSError), os.fdopen(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
        return (file.read(_MAX_FILE) or b"").decode(errors="replace")
    return "" if os.path.lexists(path) else None


def _plan_account() -> Iterator[Change]:
    owner = None
    try:
        owner = pwd.getpwnam(ACCOUNT).pw_uid
    except KeyError:
        # sshd needs a shell for the command. Without PAM, it refuses the default password "!" as locked.
        options = ["--system", "--no-create-home", f"--home-dir={HOME}", "--shell=/bin/sh", "--password=*"]
        yield RunCommands(f"create account {ACCOUNT}", [["useradd", *options, ACCOUNT]])
    yield from program_file(PROGRAM, receiver)
    if not os.path.isdir(REQUESTS) or os.stat(REQUESTS).st_uid != owner:
        yield RunCommands(f"create {REQUESTS}", [["install", "-d", "--mode=700", f"--owner={ACCOUNT}", REQUESTS]])
    if os.path.exists("/sys/fs/selinux/enforce") and not os.path.exists(AUTHORIZED_KEYS):
        yield RunCommands(f"label {HOME}", [["mkdir", "-p", f"{HOME}/.ssh"], ["restorecon", "-R", HOME]])


def _plan_invitations(add: Mapping[str, Any] | None, remove: list[str]) -> Iterator[Change]:
    """The line goes before its request, or the invitation could be used again."""
    current = read_invitations()
    lines = {
        name: invitation.line
        for name, invitation in current.items()
        if name not in remove and (invitation.expires + _GRACE > time.time() or os.path.lexists(request_file(name)))
    }
    lines.update({add["id"]: _line(add["id"], add["key"], add["valid_for"])} if add else {})
    if lines.keys() != current.keys():
        text = "".join(f"{line}\n" for line in lines.values())
        yield _WriteInvitations(AUTHORIZED_KEYS, read_text(AUTHORIZED_KEYS), text)
    stored = re.findall(rf"({ID})\.json", " ".join(os.listdir(REQUESTS))) if os.path.isdir(REQUESTS) else []
    yield from deleted_files(*(request_file(name) for name in sorted(stored) if name not in lines))


def _line(name: str, key: str, valid_for: int) -> str:
    if not re.fullmatch(f"{ID} {KEY}", f"{name} {key}"):
        raise ValidationError("The ID or the key of the invitation is invalid; use the playbook invite.")
    expires = int(time.time()) + valid_for
    # OpenSSH before 9.1 only knows local time.
    end = time.strftime("%Y%m%d%H%M%S", time.localtime(expires + _GRACE))
    return f'restrict,expiry-time="{end}",command="{PYTHON} {PROGRAM} {name}" {key} {MARKER} {name} {expires}'


def _obstacles(host: Hypervisor) -> Iterator[str]:
    """Yield the settings of sshd that probably keep the account out."""
    output = host.run_unchecked(["sshd", "-T", "-C", f"user={ACCOUNT}"])[1]
    needed = {"AllowUsers": ACCOUNT, "AllowGroups": ACCOUNT, "AuthorizedKeysFile": ".ssh/authorized_keys"}
    for option, value in needed.items():
        values = re.findall(rf"^{option} (.*)", output, re.MULTILINE | re.IGNORECASE)
        if values and value not in " ".join(values):
            yield f"{option} of sshd does not list {value}, so new hosts may be refused; add it, and reload sshd."

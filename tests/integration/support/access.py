# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Users of all levels, their VMs, and the table of what each may do."""

from __future__ import annotations

import json
import shlex
from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.integration.support.lab import Lab

PREFIX = "t-access-"
RULES, ENFORCED = "/etc/polkit-1/rules.d/10-kvmops-access.rules", "/etc/kvmops-access.enforced"
# Local accounts and their groups. lena is local too, unless she comes from LDAP.
ACCOUNTS = {
    **dict.fromkeys(("vic", "paul", "nina", "stan", "adam", "otto"), ""),
    "alice": "t-staff",
    "lena": "t-staff",
    "lisa": "libvirt",
}
GRANTS: list[dict[str, Any]] = [
    {"level": "viewer", "users": ["vic"], "vms": ["project_shop"]},
    {"level": "user", "groups": ["t-staff", "domain users", 'AD\\"]); </x> {{ 1 }}']},
    {"level": "power_user", "users": ["paul"], "vms": ["tag_shared"]},
    {"level": "network_admin", "users": ["nina"]},
    {"level": "storage_admin", "users": ["stan"]},
    {"level": "admin", "users": ["adam"]},
]
# The VMs have no operating system.
SMALL = {"memory": "16MiB", "state": "running", "disks": [{"name": "root", "size": "1MiB", "cache": "none"}]}
ALICE, LENA, PAUL = (f"{PREFIX}{name}" for name in ("alice", "lena", "paul"))
VMS = [
    {"name": ALICE, "owner": "alice", "project": "shop"},
    {"name": LENA, "owner": "lena", "tags": ["shared"]},
    {"name": PAUL, "owner": "paul"},
]

SEE = {"list", "state", "read XML", "statistics"}
CONSOLE = SEE | {"read passwords", "screenshot", "display", "serial console", "send key", "reset"}
POWER = {"reboot", "shut down", "stop", "start"}
USE = CONSOLE | POWER
# What each user may do. Everything else must be refused. adam and lisa may do all but read files as root.
ALLOWED: dict[str, dict[str, set[str]]] = {
    "otto": {},
    "vic": {"host": {"read host"}, ALICE: SEE},
    "alice": {"host": {"read host"}, ALICE: USE},
    "lena": {"host": {"read host"}, LENA: USE},
    "paul": {"host": {"read host"}, PAUL: USE, LENA: USE},
    "nina": {"host": {"read host", "define network", "list ports", "define filter"}},
    "stan": {"host": {"read host", "define pool", "list volumes", "create volume", "download disk"}},
}
ADMINS = ("adam", "lisa")


@contextmanager
def accounts(lab: Lab, hosts: Sequence[str], names: Collection[str] = tuple(ACCOUNTS)) -> Iterator[None]:
    """Provide local accounts."""
    add = [f"id {name} || useradd --no-user-group --groups='{ACCOUNTS[name]}' {name}" for name in names]
    for host in hosts:
        lab.exec(host, "sh", "-ec", "\n".join(["groupadd -f t-staff", *add]))
    try:
        yield
    finally:
        for host in hosts:
            lab.exec(host, "sh", "-c", "\n".join([*(f"userdel -f {name}" for name in names), "groupdel t-staff"]))


def wrong_cells(
    lab: Lab, host: str, pool: str, network: str, vms: Sequence[str], ha: Collection[str] = ()
) -> list[str]:
    """Try all operations as all users on the host and on some of its VMs, and return the unexpected results."""
    # Pacemaker would react to these.
    skip = [[user, vm, operation] for user in ADMINS for vm in ha for operation in ("stop", "undefine")]
    order = {"users": [*ALLOWED, *ADMINS], "vms": vms, "pool": pool, "network": network, "skip": skip}
    probe = Path(__file__).with_name("access_probe.py").read_text(encoding="utf-8")
    table = json.loads(lab.exec(host, "/usr/bin/python3", "-", json.dumps(order), stdin=probe))
    assert {len(cells) for user, cells in table.items() if user not in ADMINS} == {14 + 27 * len(vms)}

    def expected(user: str, subject: str, operation: str) -> bool:
        if user in ADMINS:
            return operation != "read disk file"
        return operation in ALLOWED[user].get(subject, ()) and not (subject in ha and operation in POWER)

    return [
        f"{user}, {subject}, {operation}: {result}"
        for user, cells in table.items()
        for subject, operation, result in cells
        if result is not expected(user, subject, operation)
    ]


def virsh(lab: Lab, host: str, user: str, command: str) -> str:
    """Return the output of virsh as a user, with its errors."""
    script = f"runuser -u {user} -- virsh --quiet -c qemu:///system {shlex.quote(command)} 2>&1"
    return lab.exec(host, "sh", "-c", script, check=False, stdin="").strip()


def visible(lab: Lab, host: str, user: str) -> list[str]:
    """Return the VMs that a user sees."""
    return [name for name in virsh(lab, host, user, "list --all --name").split() if name.startswith(PREFIX)]

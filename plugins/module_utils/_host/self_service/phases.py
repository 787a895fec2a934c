# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of a host in a request: the log, the lock, and the groups of the user."""

from __future__ import annotations

import grp
import json
import os
import pwd
import syslog
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ..._core.hypervisor import connect
from . import lease

PHASES = ("begin", "renew", "end")


def run_phase(params: Mapping[str, Any], run: Any, dry_run: bool) -> dict[str, Any]:
    """Run a phase. Check mode neither logs nor locks."""
    phase, entry = params["phase"], params["entry"]
    if phase == "renew":
        return {"is_locked": lease.renew(entry["id"])}
    if not dry_run:
        syslog.openlog("kvm-request", 0, syslog.LOG_AUTHPRIV)
        syslog.syslog(syslog.LOG_NOTICE, json.dumps(entry))
    if phase == "end":
        if not dry_run:
            lease.release(entry["id"])
        return {"is_locked": False}
    facts = {"groups": groups_of(entry["user"]), "is_locked": params["lock"] and lease.acquire(entry["id"])}
    if not params["vm"]:
        return facts
    from .subject import subject_facts

    try:
        with connect(params["uri"], run) as host:
            return {**facts, **subject_facts(host, params["vm"], entry["user"])}
    except Exception:
        # The request continues without this host.
        lease.release(entry["id"])
        raise


def groups_of(user: str) -> list[str]:
    """Return the groups of an account. One that the directory spells differently is not the same user."""
    try:
        account = pwd.getpwnam(user)
    except KeyError:
        return []
    names = []
    for number in os.getgrouplist(user, account.pw_gid) if account.pw_name == user else ():
        with suppress(KeyError):
            names.append(grp.getgrgid(number).gr_name)
    return names

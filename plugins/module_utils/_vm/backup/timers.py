# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the policies on a host, with a timer for each one that has a schedule."""

from __future__ import annotations

import glob
import os
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, timezone
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome, Plan
from ..._core.text import to_json
from ..._system.commands import RELOAD, RELOAD_SYSTEMD, RunCommands, activated, read_units, require_unmasked
from ..._system.files import changed_file, deleted_files, managed_file
from ..._system.machine import apply_plan, locked_system, require_system
from ..._system.programs import PYTHON, program_file
from . import program
from .policy import Policy, read_policies, task_options
from .target_mount import new_mount

PROGRAM, _UNITS = "/usr/local/lib/kvmops-backup.pyz", "/etc/systemd/system"
_SERVICE = f"{_UNITS}/kvmops-backup@.service"
_SERVICE_LINES = (
    *("[Unit]", "Description=Back up the VMs of policy %i"),
    # At a shutdown, the order is reversed, so that a backup ends while its VM and its target are still there.
    "After=libvirtd.service virtqemud.service libvirt-guests.service remote-fs.target",
    *("[Service]", "Type=oneshot", f"ExecStart={PYTHON} {PROGRAM} %i", "SyslogIdentifier=kvmops-backup"),
    *("Nice=10", "IOSchedulingClass=best-effort", "IOSchedulingPriority=7"),
)


def _timer_lines(policy: Policy) -> list[str]:
    return [
        *("[Unit]", f"Description=Back up the VMs of policy {policy['name']} that are due"),
        *("[Timer]", f"OnCalendar={policy['schedule']}", "AccuracySec=1s"),
        "# For VMs that were on another host at that time, and for backups that have failed.",
        *("OnActiveSec=15min", "OnUnitInactiveSec=1h"),
        *("[Install]", "WantedBy=timers.target"),
    ]


def configure_timers(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> Outcome:
    """Install the timers of the policies, and remove all others. Raise ValidationError if a policy is invalid."""
    require_system(host)
    policies = read_policies(params["policies"], "")
    for policy in policies:
        _check(host, policy)
    settings = {"format": program.FORMAT, "host": params["name"], "uri": params["uri"], "policies": policies}
    with locked_system():
        return apply_plan(host, Plan(params["name"], list(_changes(host, policies, to_json(settings)))), dry_run)


def _check(host: Hypervisor, policy: Policy) -> None:
    task_options(policy)
    try:
        if policy["schedule"] and not program.next_elapse(host, policy["schedule"], datetime.now(timezone.utc)):
            raise ValidationError(f"schedule '{policy['schedule']}' never elapses; correct it.")
    except ValidationError as error:
        raise ValidationError(f"Backup policy '{policy['name']}': {error}") from error


def _changes(host: Hypervisor, policies: Sequence[Policy], settings: str) -> Iterator[Change]:
    timers = {f"kvmops-backup@{policy['name']}.timer": policy for policy in policies if policy["schedule"]}
    obsolete = sorted(set(map(os.path.basename, glob.glob(f"{_UNITS}/kvmops-backup@*.timer"))) - timers.keys())
    if obsolete:
        yield RunCommands(f"stop {', '.join(obsolete)}", [RELOAD, ["systemctl", "disable", "--now", *obsolete]])
    files = deleted_files(*(f"{_UNITS}/{name}" for name in obsolete))
    if not timers:
        files += deleted_files(_SERVICE, PROGRAM, program.SETTINGS)
        yield from activated("backup", files, RELOAD_SYSTEMD)
        return
    units = read_units(host, *timers)
    require_unmasked(units)
    # The program finds the directories of pools and links. Here, a target that hangs must not be accessed.
    for target in sorted({os.path.normpath(item["target"]) for item in timers.values() if "/" in item["target"]}):
        yield from new_mount(target)
    files += [*program_file(PROGRAM, program), *changed_file(program.SETTINGS, settings)]
    files += managed_file(_SERVICE, _SERVICE_LINES)
    files += [
        change for name, item in timers.items() for change in managed_file(f"{_UNITS}/{name}", _timer_lines(item))
    ]
    commands = [RELOAD, *(["systemctl", action, *timers] for action in ("enable", "restart"))]
    is_running = all(unit.is_enabled and unit.is_active for unit in units)
    yield from activated("backup", files, RunCommands(f"start {', '.join(timers)}", commands), always=not is_running)

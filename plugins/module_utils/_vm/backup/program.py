# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program that the timer of a policy runs. It backs up the VMs of this host whose backup is due.

A backup is due if the schedule has elapsed since the last good one in the target. No host keeps a state of its own, so
a VM that was elsewhere at that time, or whose backup has failed, gets it with the next run.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor, Run, connect, libvirt_errors
from ..._core.text import printable
from ..._domain.metadata import read_metadata
from ..._libvirt.domains import all_domain_xml
from ..current import journal
from .policy import Policy, policies_of, task_options
from .resource import converge_backups
from .spec import spec_on
from .store import history_of
from .target import notice_mount
from .users import list_used_backups

SETTINGS, FORMAT = "/etc/kvmops-backup.json", 1
# Priorities for the journal, see sd-daemon(3).
_ERROR, _WARNING, _INFO = 3, 4, 6
# The VMs of a boot test, and of the playbook selftest.
_TEMPORARY = re.compile(r"kvmops-verify-.*|kvmops-selftest-[0-9a-f]{16}")
_ANY_AGE = timedelta(days=100 * 365)


def next_elapse(host: Hypervisor, schedule: str, after: datetime) -> datetime | None:
    """Return the first time of a schedule after another time, or None. Raise ValidationError if it is invalid."""
    command = ["systemd-analyze", "calendar", f"--base-time=@{int(after.timestamp())}", "--", schedule]
    code, output, error = host.run_unchecked(["env", "LC_ALL=C", "SYSTEMD_COLORS=0", *command])
    if code == 1:
        raise ValidationError(
            f"schedule '{printable(schedule[:60])}' is invalid; set a calendar event of systemd, such as daily, "
            "'02:30', or 'Sun 04:00'."
        )
    fields = dict(re.findall(r"^ *(.+?): (.*?) *$", output, re.MULTILINE))
    # systemd leaves out the time in UTC if that is the local time, which has another name in some zones.
    answer = fields.get("(in UTC)") or fields.get("Next elapse", "")
    if answer == "never":
        return None
    if found := re.fullmatch(r"\w+ (\S+ \S+) (UTC|GMT|[+-]00)", answer):
        with suppress(ValueError):
            return datetime.fromisoformat(found[1]).replace(tzinfo=timezone.utc)
    raise KvmError(
        f"systemd-analyze has not told when schedule '{printable(schedule[:60])}' elapses "
        f"({printable(' '.join((error or output).split())[:200]) or 'it printed nothing'}); check it on this host."
    )


def main(arguments: Sequence[str], run: Run) -> int:
    """Apply the policy that is the only argument, and return the exit code."""
    try:
        settings = json.loads(Path(SETTINGS).read_bytes())
        if settings["format"] > FORMAT:
            raise KvmError(f"{SETTINGS} is from a later version; run the role backup again.")
        policy = next((item for item in settings["policies"] if [item["name"]] == list(arguments)), None)
        if policy is None:
            raise KvmError(f"{SETTINGS} has no such policy; run 'systemctl start kvmops-backup@POLICY'.")
        with connect(settings["uri"], run) as host, libvirt_errors("libvirt"):
            notice_mount(host, policy["target"])
            return _apply(host, settings, policy)
    except (KvmError, OSError, ValueError) as error:
        _log(_ERROR, str(error))
        return 1


def _apply(host: Hypervisor, settings: Any, policy: Policy) -> int:
    vms = [vm for vm in _vms(host) if policy in policies_of(settings["policies"], settings["host"], vm)]
    if not vms:
        # This host may not even have the target.
        with suppress(ValidationError):
            list_used_backups(host, spec_on(host, policy["target"], {}).target)
        return 0
    spec, failures = spec_on(host, policy["target"], task_options(policy)), 0
    for vm in vms:
        # The backups before it may have taken hours.
        if host.domain(vm["name"]) is None:
            continue
        own = replace(spec, names=[vm["name"]])
        if not _is_due(host, policy["schedule"], spec.target, vm):
            # The last backup can still be that of another copy of the VM.
            own = replace(own, older_than=_ANY_AGE, keep={})
        host.warnings.clear()
        (outcome,) = converge_backups(host, own, False, lambda text: _log(_INFO, text))
        for line in () if outcome.error else outcome.plan.lines():
            _log(_INFO, f"{outcome.name}: {line['summary']}")
        for warning in (*(f"{outcome.name}: {text}" for text in outcome.plan.warnings), *host.warnings):
            _log(_WARNING, warning)
        if outcome.error:
            failures += 1
            _log(_ERROR, str(outcome.error))
    return int(failures > 0)


def _vms(host: Hypervisor) -> Iterator[dict[str, Any]]:
    """Yield the complete VMs with what selects them."""
    for name, config in sorted({tree.findtext("name"): tree for tree in all_domain_xml(host)}.items()):
        record, uuid = read_metadata(config), config.findtext("uuid")
        fleet = record.get("fleet") if record.get("member", uuid) == uuid else None
        if not (journal.is_incomplete(record) or _TEMPORARY.fullmatch(name)):
            yield {**record, "name": name, "uuid": uuid, "fleet": fleet}


def _is_due(host: Hypervisor, schedule: str, target: str, vm: Any) -> bool:
    last, now = history_of(target, vm["name"], vm["uuid"]).last_good(), datetime.now(timezone.utc)
    # A backup from the future was made with a wrong clock.
    if last is None or last.time > now:
        return True
    due = next_elapse(host, schedule, last.time)
    return due is not None and due <= now


def _log(priority: int, text: str) -> None:
    sys.stdout.write(f"<{priority}>{printable(text)}\n")
    sys.stdout.flush()

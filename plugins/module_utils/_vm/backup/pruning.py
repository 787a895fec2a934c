# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan to remove backups: those that have expired, or those that a task names."""

from __future__ import annotations

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Plan
from ..._core.progress import Report
from .changes import PruneBackups, RemoveBackups
from .descent import Line
from .manifest import Manifest
from .retention import expired, with_parents
from .spec import ALL, PRUNED, BackupSpec
from .store import History
from .store_changes import partial_backups
from .users import why_used


def plan_pruning(
    host: Hypervisor, spec: BackupSpec, history: History, line: Line | None, new: Manifest | None, report: Report
) -> Plan:
    """Return the plan that applies the option `keep`. `new` is a backup that is about to be added."""
    backups = expired(history, spec.keep, new) if spec.keep else []
    unread = [backup for backup in history.ids if spec.keep and backup not in history.manifests]
    warnings = [f"backup {backup} is kept until you remove it: {history.problem(backup)}." for backup in unread]
    # The VM may be a spare copy, which must not displace the backups of the real one.
    kept = [backup for backup in backups if line and line.former and backup <= line.after]
    if kept:
        warnings.append("its backups from another host are kept until it has run here.")
    for backup in backups:
        if backup not in kept and (reason := why_used(host, history, backup)):
            kept.append(backup)
            warnings.append(f"backup {backup} has expired, but is kept: {reason}.")
    needed = with_parents(kept, history.ids, history.manifests)
    backups = [backup for backup in backups if backup not in needed]
    has_leftovers = spec.state == PRUNED and partial_backups(history)
    changes = [PruneBackups(history, backups, spec.keep, report)] if backups or has_leftovers else []
    return Plan(history.vm, [*changes], warnings=warnings)


def plan_removal(host: Hypervisor, spec: BackupSpec, history: History) -> Plan:
    """Return the plan that removes the option `backup`. Raise KvmError if something needs it."""
    change = RemoveBackups(history, [item for item in history.ids[::-1] if spec.backup in (ALL, item)])
    try:
        backups = change.removable(host, history)
        for backup in backups:
            if reason := why_used(host, history, backup):
                raise KvmError(f"backup {backup} cannot be removed: {reason}; keep it until nothing needs it.")
    except KvmError as error:
        raise KvmError(f"VM '{history.vm}': {error}") from error
    return Plan(history.vm, [change] if backups else [])

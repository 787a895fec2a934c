# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The states of kvm_backup as resources for `converge`.

A backup can take hours, and one VM must not keep the others from theirs. So each VM is planned when it is its turn, and
has its own error. That also applies to verifications, and to the restore of many VMs after a disaster.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import datetime, timezone
from typing import Any, TypeVar

from ..._core.errors import KvmError, NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.plan import Change, Outcome, Plan, Resource, converge
from ..._core.progress import Report
from ..._failover.coordination import with_cluster
from ..current import journal
from ..current.state import VmState
from .changes import ProtectBackup, verify_backups
from .create import CreateBackup, created_backups, next_id, remove_abandoned
from .descent import Line, OtherCopyError, continued, local_line, read_line
from .descent_changes import ContinueLine
from .facts import backup_facts, history_facts, named_histories
from .libvirt_repair import after_repairs
from .manifest import CRASH, TIME, Manifest
from .names import histories_named, one_history, present_name
from .pruning import plan_pruning, plan_removal
from .sources import VmSources, choose, require_vm
from .spec import ABSENT, LATEST, PRESENT, PRUNED, RESTORED, VERIFIED, BackupSpec
from .store import History, history_of, target_errors
from .transfer import require_libnbd
from .users import list_used_backups

Found = TypeVar("Found")


def converge_backups(host: Hypervisor, spec: BackupSpec, dry_run: bool, report: Report) -> list[Outcome]:
    """Return an outcome for each VM."""
    task = _Task(host, spec, dry_run, report)
    if spec.state == PRESENT and not spec.backup:
        if not dry_run:
            host.cached("abandoned backups", lambda: remove_abandoned(host))
            list_used_backups(host, spec.target)
        return after_repairs(host, spec, dry_run, task.back_up)
    if spec.state == RESTORED:
        return task.restore_all()
    run = {PRESENT: task.protect, VERIFIED: task.verify, PRUNED: task.prune, ABSENT: task.remove}[spec.state]
    histories = task.histories()
    return [*task.refused, *map(run, histories)]


class _Task:
    def __init__(self, host: Hypervisor, spec: BackupSpec, dry_run: bool, report: Report) -> None:
        self._host, self._spec, self._dry_run, self._report = host, spec, dry_run, report
        # The names that select no backups, or those of several VMs.
        self.refused: list[Outcome] = []

    def _for_each_name(self, find: Callable[[str], Found]) -> Iterator[Found]:
        def found(name: str) -> list[Found]:
            try:
                return [find(name)]
            except KvmError as error:
                self.refused.append(Outcome(name, Plan(name), error=error))
                return []

        return (item for name in self._spec.names or () for item in found(name))

    def _converge(self, name: str, plan: Callable[[], Plan], facts: Callable[[], dict[str, Any]]) -> Outcome:
        resource: Resource[str] = Resource(str, lambda _host, _name: plan(), lambda _host, _name: facts())
        try:
            with target_errors(self._spec.target):
                return converge(self._host, resource, [name], self._dry_run)[0]
        except KvmError as error:
            return Outcome(name, Plan(name), error=error)

    def _named(self, name: str) -> list[History]:
        if self._spec.state == VERIFIED:
            return histories_named(self._host, self._spec, name)
        return one_history(self._host, self._spec, name, True)

    def histories(self) -> list[History]:
        if self._spec.names is None:
            return named_histories(self._spec.target, None)
        return list({item.directory: item for found in self._for_each_name(self._named) for item in found}.values())

    def back_up(self, name: str) -> Outcome:
        def facts() -> dict[str, Any]:
            (uuid,) = uuids
            history = history_of(self._spec.target, name, uuid)
            backup, frozen = created_backups(self._host).get(uuid, ("", 0))
            new = {"backup": backup_facts(history, backup), "frozen_ms": round(frozen * 1000)} if backup else {}
            return {**history_facts(history, with_backups=False), "name": name, **new}

        uuids: list[str] = []
        return self._converge(name, lambda: self._plan_backup(name, uuids), facts)

    def _plan_backup(self, name: str, uuids: list[str]) -> Plan:
        host, spec, now = self._host, self._spec, datetime.now(timezone.utc)
        try:
            require_libnbd()
            if recent := self._plan_recent(name, uuids):
                return recent
            # Another task may be in the middle of an operation.
            with lock_vms(host, [name], self._dry_run):
                found = require_vm(host, name)
                uuids[:] = [found.domain.UUIDString()]
                history = history_of(spec.target, name, uuids[0])
                line, changes = self._descent(history, found.state)
                vm = VmSources(host, spec, name)
                choices = [choose(host, spec, history, disk) for disk in vm.disks]
        except (KvmError, OSError) as error:
            raise KvmError(str(error) if f"'{name}'" in str(error) else f"VM '{name}': {error}") from error
        disks = [choice.saved(0, 0, None) for choice in choices]
        expected = Manifest(next_id(history, now), now.strftime(TIME), name, "", "", False, CRASH, disks, (), {})
        is_protecting = any(isinstance(change, ProtectBackup) for change in changes)
        plan = Plan(name) if is_protecting else plan_pruning(host, spec, history, line, expected, self._report)
        changes += [CreateBackup(name, spec, choices, self._report), *plan.changes]
        return Plan(name, changes, warnings=[*vm.warnings, *plan.warnings])

    def _plan_recent(self, name: str, uuids: list[str]) -> Plan | None:
        """Return the plan for a VM whose last backup is recent enough, or None. It does not wait for other tasks."""
        host, spec, now = self._host, self._spec, datetime.now(timezone.utc)
        if spec.older_than is None:
            return None
        found = require_vm(host, name)
        uuids[:] = [found.domain.UUIDString()]
        history = history_of(spec.target, name, uuids[0])
        line, changes = self._descent(history, found.state)
        last = line.last_backup(history)
        if last is None or not now - spec.older_than < last.time <= now:
            return None
        if changes and (found.has_job or journal.interrupted_operations(found.state)):
            return Plan(name)
        plan = plan_pruning(host, spec, history, line, None, self._report)
        return Plan(name, [*changes, *plan.changes], warnings=plan.warnings)

    def _descent(self, history: History, state: VmState) -> tuple[Line, list[Change]]:
        """Return the line of a VM, and the changes if another copy has had it. Raise OtherCopyError."""
        before = read_line(history)
        changes: list[Change] = []
        try:
            line = continued(self._host, history, state)
        except OtherCopyError:
            if not self._spec.take_over:
                raise
            line, last = continued(self._host, history, state, True), history.last_good()
            # If this is a mistake, the data of the other copy must not expire.
            changes += [ProtectBackup(history, last.id, True)] if last and not history.is_protected(last.id) else []
        if before and (before.token, before.former) != (line.token, line.former):
            changes.append(ContinueLine(state.name, history, before.host, self._spec.take_over))
        return line, changes

    def _facts(self, history: History) -> dict[str, Any]:
        return history_facts(history.reread(), with_backups=False)

    def prune(self, history: History) -> Outcome:
        def plan() -> Plan:
            line = local_line(self._host, history) or read_line(history)
            return plan_pruning(self._host, self._spec, history, line, None, self._report)

        return self._converge(history.vm, plan, lambda: self._facts(history))

    def remove(self, history: History) -> Outcome:
        return self._converge(
            history.vm, lambda: plan_removal(self._host, self._spec, history), lambda: self._facts(history)
        )

    def protect(self, history: History) -> Outcome:
        def plan() -> Plan:
            backup, protected = _chosen_backup(history, self._spec.backup), bool(self._spec.protected)
            changes = [ProtectBackup(history, backup, protected)] if history.is_protected(backup) != protected else []
            return Plan(history.vm, [*changes])

        return self._converge(history.vm, plan, lambda: self._facts(history))

    def verify(self, history: History) -> Outcome:
        spec = self._spec
        backups = history.ids[-1:] if spec.backup == LATEST else [i for i in history.ids if spec.backup in ("", i)]
        problems: dict[str, str] = {}

        def plan() -> Plan:
            if not backups:
                raise _no_such_backup(history, spec.backup)
            found, marks = verify_backups(history, backups, self._report, spec.bandwidth)
            problems.update(found)
            return Plan(history.vm, [*marks])

        def facts() -> dict[str, Any]:
            # Another task may have pruned a backup while it was read.
            damaged = {backup: problems[backup] for backup in history.reread().ids if backup in problems}
            if damaged:
                reasons = "; ".join(dict.fromkeys(damaged.values()))
                raise KvmError(
                    f"VM '{history.vm}' has damaged backups ({', '.join(damaged)}): {reasons}; back it up again, and "
                    "check the storage of the target."
                )
            return {**self._facts(history), "verified": backups}

        outcome = self._converge(history.vm, plan, facts)
        return self._boot(history, backups[-1], outcome) if spec.boot and not outcome.error else outcome

    def _boot(self, history: History, backup: str, verified: Outcome) -> Outcome:
        from .restore import RestorePlanner

        name, history = f"kvmops-verify-{history.uuid[:13]}", history.reread()
        planner = RestorePlanner(
            self._host, replace(self._spec, new_name=name), history, history.manifests[backup], name, self._report
        )
        with lock_vms(self._host, [name], self._dry_run):
            booted = self._converge(name, planner.plan, dict)
        verified.plan.changes += booted.plan.changes[-1:]
        error = booted.error and KvmError(f"VM '{history.vm}' did not pass the boot test: {booted.error}")
        return replace(verified, facts={**verified.facts, "booted": backup}, error=error)

    def restore_all(self) -> list[Outcome]:
        chosen = {found[1].directory: found for found in self._for_each_name(self._to_restore)}.values()
        counts, outcomes = Counter(name for name, _history, _backup in chosen), self.refused
        for name, history, backup in chosen:
            if counts[name] == 1:
                outcomes.append(self._restore(name, history, backup))
                continue
            error = ValidationError(f"Several of the selected VMs are named '{name}'; restore only one of them.")
            outcomes.append(Outcome(history.uuid, Plan(name), error=error))
        return outcomes

    def _restore(self, name: str, history: History, backup: str) -> Outcome:
        from .restore import RestorePlanner

        host, facts = self._host, {"name": name, "backup": backup_facts(history, backup)}
        try:
            manifest = _good_manifest(history, backup)
            with lock_vms(host, [name], self._dry_run):
                planner = RestorePlanner(host, self._spec, history, manifest, name, self._report)
                resource: Resource[str] = Resource(str, lambda _host, _name: planner.plan(), lambda _host, _name: facts)
                resource = with_cluster(host, resource, lambda _name, _plan: planner.operation)
                return converge(host, resource, [name], self._dry_run)[0]
        except KvmError as error:
            return Outcome(name, Plan(name), error=error)

    def _to_restore(self, name: str) -> tuple[str, History, str]:
        """Return the name of the restored VM, and its backup."""
        found = one_history(self._host, self._spec, name, self._spec.overwrite)
        # A copy of the target can have the directories from before and after a rename.
        history = max(found, key=lambda item: (self._spec.backup in item.ids, item.ids[-1]))
        backup = _chosen_backup(history, self._spec.backup)
        return self._spec.new_name or present_name(self._host, history), history, backup


def _chosen_backup(history: History, backup: str) -> str:
    if backup in ("", LATEST):
        return history.ids[-1]
    if backup not in history.ids:
        raise _no_such_backup(history, backup)
    return backup


def _good_manifest(history: History, backup: str) -> Manifest:
    if problem := history.problem(backup):
        good = history.last_good()
        cure = f"the last good one is {good.id}" if good else "no good one is left"
        raise ValidationError(f"VM '{history.vm}': backup {backup} cannot be restored: {problem}; {cure}.")
    return history.manifests[backup]


def _no_such_backup(history: History, backup: str) -> KvmError:
    return NotFoundError(f"VM '{history.vm}' has no backup {backup}; its last ones are {', '.join(history.ids[-5:])}.")

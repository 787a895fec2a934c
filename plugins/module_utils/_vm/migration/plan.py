# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the migration of a VM: check both hosts, and complete or clean up an interrupted migration."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import NotFoundError, ValidationError
from ..._core.hypervisor import NO_DOMAIN, Hypervisor, lookup_or_none
from ..._core.plan import Change, Plan
from ..._core.progress import Report
from ..._domain.devices.disk import is_stateless
from ..context.plan_context import PlanContext
from ..current import journal
from ..current.state import require_domain
from .changes import MigrateRunning, MigrateStateless, MigrateStopped
from .checks import Candidate, certificates, is_same_host, problems_of, refusal, subnet_warnings
from .complete import CompleteMigration
from .copies import DiskPlan
from .disks import DiskPlanner
from .images import images_of
from .job import Controller
from .peer import peer
from .recovery import completion, plan_recovery, plan_stay
from .sources import with_deletions
from .spec import AUTO, NONE, TLS, TUNNEL, MigrationSpec
from .state import VmOnHost, find_vm


class MigrationPlanner:
    """Plans the migrations of a run."""

    def __init__(self, host: Hypervisor, dry_run: bool, report: Report) -> None:
        self._host, self._dry_run, self._report = host, dry_run, report

    def plan(self, spec: MigrationSpec) -> Plan:
        """Return the plan for a VM. Raise ValidationError with all reasons why it cannot be migrated.

        A migration that an interrupted run has started may end at any moment, so the VM can leave this host meanwhile.
        """
        plan = None
        while plan is None:
            plan = lookup_or_none(lambda _name: self._plan(spec), spec.name, NO_DOMAIN)
        return plan

    def _plan(self, spec: MigrationSpec) -> Plan:
        plan, there = Plan(spec.name), peer(self._host, spec.uri)
        here, arrived = find_vm(self._host, spec.name), find_vm(there, spec.name)
        if here is None:
            if arrived is None:
                raise NotFoundError(
                    f"VM '{spec.name}' does not exist on {self._host.uri}; correct the name or the host."
                )
            plan.changes += completion(self._host, spec, here, arrived, self._report_for(spec), plan)
        elif is_same_host(self._host, there):
            if here.state.record.get("migration"):
                plan_stay(self._host, spec, here, self._report_for(spec), plan)
        elif here.state.record.get("migration") and here.has_job:
            plan.changes.append(FollowMigration(spec, self, plan.warnings))
        elif here.state.record.get("migration") and plan_recovery(self._host, spec, here, self._report_for(spec), plan):
            return plan
        else:
            self._check_definition(spec, here, arrived)
            plan.changes += self._migration(spec, here, there, plan)
        return plan

    def follow(self, spec: MigrationSpec) -> list[str]:
        """Wait for a migration that an interrupted run has started, and take the remaining steps. Return warnings."""
        Controller(require_domain(self._host, spec.name), spec, self._report_for(spec)).follow()
        self._host.invalidate(f"disk planner {spec.uri}")
        plan = self.plan(spec)
        plan.apply(self._host)
        return plan.warnings

    def _report_for(self, spec: MigrationSpec) -> Report:
        return lambda text: self._report(f"{spec.name}: {text}")

    def _check_definition(self, spec: MigrationSpec, here: VmOnHost, arrived: VmOnHost | None) -> None:
        """Raise ValidationError if the VM is not a complete and persistent VM of this host only."""
        state = here.state
        if arrived is not None and not state.record.get("migration"):
            problem = (
                "is also defined there, and no migration is recorded; undefine it on the host where it does not belong"
                if arrived.uuid == here.uuid
                else "has the same name as another VM there; rename one of them"
            )
            raise ValidationError(f"VM '{spec.name}' cannot be migrated to {spec.host}: it {problem}.")
        if not state.persistent:
            raise ValidationError(f"VM '{spec.name}' is transient, and would be lost when it stops; define it first.")
        journal.check_idle(state, journal.MIGRATE)

    def _migration(self, spec: MigrationSpec, here: VmOnHost, there: Hypervisor, plan: Plan) -> list[Change]:
        """Return the steps of a migration. Raise ValidationError with all reasons why it is impossible."""
        state = here.state
        # libvirt cannot migrate transient disks, and there is nothing to lose.
        restarts = (
            is_stateless(state.live) if here.is_active else bool(state.record.get("migration", {}).get("running"))
        )
        is_live = here.is_active and not restarts
        xml = state.live if is_live else state.config
        # They are deleted first.
        leftovers = journal.volumes_of(state.record, journal.MIGRATE)
        disks = self._disks(spec, there).plan(spec, list(images_of(state, is_live)), leftovers)
        encryption, reason = self._encryption(spec, disks) if is_live else (NONE, "")
        candidate = Candidate(spec, encryption, here, xml, self._host, there, self._dry_run, restarts)
        problems = [(check, f"it {problem}") for check, problem in problems_of(candidate)]
        if reason:
            problems.append(("encryption", f"it {reason}"))
        problems += _disk_problems(candidate, disks)
        if problems:
            raise refusal(spec, problems)
        plan.warnings += subnet_warnings(candidate)
        disks = with_deletions(spec.name, disks, PlanContext(self._host), PlanContext(there), plan)
        migrate = MigrateRunning if is_live else MigrateStateless if restarts else MigrateStopped
        volumes = (*(copy.volume for copy in disks.copies if not copy.keep), *disks.merged)
        # An interrupted migration has disabled it.
        autostart = state.autostart or bool(state.record.get("migration", {}).get("autostart"))
        return [
            migrate(spec, disks, encryption, autostart, self._report_for(spec), plan.warnings),
            CompleteMigration(spec, volumes),
        ]

    def _disks(self, spec: MigrationSpec, there: Hypervisor) -> DiskPlanner:
        planner: DiskPlanner = self._host.cached(
            f"disk planner {spec.uri}", lambda: DiskPlanner(self._host, there, self._dry_run)
        )
        return planner

    def _encryption(self, spec: MigrationSpec, disks: DiskPlan) -> tuple[str, str]:
        """Return how the data of a running VM is encrypted, and the reason if that is impossible."""
        has_certificates = bool(certificates(self._host))
        used = (TLS if has_certificates else TUNNEL) if spec.encryption == AUTO else spec.encryption
        advice = "create certificates with the role host_onboarding, or set 'encryption: none' in a trusted network"
        if used == TLS and not has_certificates:
            return used, f"cannot be encrypted, because this host has no certificates in /etc/pki/qemu; {advice}"
        if used == TUNNEL:
            reasons = {
                "copies disks": any(copy.by_qemu for copy in disks.copies),
                "uses post-copy": spec.policy.uses_post_copy,
                "uses several connections": spec.connections > 1,
            }
            reason = next((reason for reason, applies in reasons.items() if applies), "")
            if reason:
                return (
                    used,
                    f"cannot be encrypted: the migration {reason}, which an SSH tunnel does not support; {advice}",
                )
        return used, ""


def _disk_problems(candidate: Candidate, disks: DiskPlan) -> Iterator[tuple[str, str]]:
    """Yield the reasons why the images of a VM cannot move, each after the name of its check."""
    for problem in disks.problems:
        yield "disks", problem
    for problem in () if "space" in candidate.spec.skip_checks else disks.lacks:
        yield "space", problem
    if candidate.vm.domain.snapshotNum() and (disks.paths or not all(copy.read_only for copy in disks.copies)):
        yield "snapshots", "its snapshots can only move with shared storage; delete them first"
    if candidate.is_live and disks.has_shared and candidate.vm.was_paused_on_arrival():
        problem = "it has been paused since it was migrated or restored, and QEMU would end and lose its memory"
        yield "paused", f"{problem}; resume it, or shut it down"


@dataclass(frozen=True)
class FollowMigration(Change):
    """Wait for a migration that an interrupted run has started, and complete it."""

    spec: MigrationSpec
    planner: MigrationPlanner = field(repr=False, compare=False)
    warnings: list[str] = field(repr=False, compare=False)

    @property
    def summary(self) -> str:
        return f"wait for the migration to {self.spec.host}, which an interrupted run has started"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "host", "this host", self.spec.host

    def apply(self, _host: Hypervisor) -> None:
        self.warnings.extend(self.planner.follow(self.spec))

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Complete an interrupted migration, or clean up after it.

The VM on this host has a record of the migration in its metadata. The state of both hosts shows how far it came.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor, host_of
from ..._core.plan import Change, Plan
from ..._core.progress import Report
from ..._core.wait import wait_for
from ..._storage.gate.gate import delete_volumes, undefine_domain
from ..changes.power import Start
from ..current import journal
from ..current.state import require_domain
from .checks import is_same_host
from .complete import CompleteMigration
from .peer import peer
from .post_copy import EndPostCopy, is_interrupted
from .record import clear_record
from .spec import MigrationSpec, destination_uri
from .state import VmOnHost, find_vm

# Time in seconds for libvirt on the destination to end a migration that the source no longer continues.
_SETTLE_SECONDS = 60


def completion(
    host: Hypervisor, spec: MigrationSpec, here: VmOnHost | None, arrived: VmOnHost, report: Report, plan: Plan
) -> list[Change]:
    """Return the remaining steps for a VM that is on the destination. After a complete migration, there are none."""
    record = (here or arrived).state.record
    if not journal.is_leaving(record, host.connection.getHostname()):
        return []
    entries = journal.entries_of(record, journal.MIGRATE)
    volumes = tuple(entry["volume"] for entry in entries if not entry.get("keep"))
    is_in_post_copy = is_interrupted(here, arrived)
    end = [EndPostCopy.planned(spec, here, arrived, report, plan.warnings)] if is_in_post_copy else []
    return [*end, CompleteMigration(spec, volumes)]


def plan_recovery(host: Hypervisor, spec: MigrationSpec, here: VmOnHost, report: Report, plan: Plan) -> bool:
    """Add the steps after an interrupted migration to `plan`. Return whether they complete the migration.

    Raise KvmError if the VM runs on both hosts, or if that cannot be excluded.
    """
    uri = here.state.record["migration"]["destination"]
    try:
        arrived = _find_settled(host, uri, here)
    except WaitTimeoutError:
        raise
    except KvmError as error:
        _check_running_here(spec.name, here, error)
        plan.warnings.append(f"an interrupted migration may have left volumes on {host_of(uri)}, which is unreachable.")
        plan.changes.append(ForgetMigration(spec.name))
        return False
    there = peer(host, uri)
    if is_same_host(host, there):
        # The VM has arrived here. Only the source can remove what is left there.
        journal.check_idle(here.state)
    _check_phase(spec.name, uri, here, arrived)
    if arrived is not None and (arrived.is_active or not here.is_active or here.is_in_post_copy):
        if not is_same_host(there, peer(host, spec.uri)):
            raise KvmError(f"VM '{spec.name}' was migrated to {host_of(uri)}; run the task with this destination.")
        plan.changes += completion(host, spec, here, arrived, report, plan)
        return True
    if here.waits_for_migration:
        plan.changes.append(Resume(spec.name))
    volumes = journal.volumes_of(here.state.record, journal.MIGRATE)
    plan.changes.append(CleanUpDestination(spec.name, uri, tuple(volumes)))
    return False


def plan_stay(host: Hypervisor, spec: MigrationSpec, here: VmOnHost, report: Report, plan: Plan) -> None:
    """Add the steps that keep a VM with an interrupted migration on this host to `plan`.

    On the source, they cancel the migration. On the destination, they are only needed if the source is lost.
    """
    record = here.state.record
    if not journal.is_leaving(record, host.connection.getHostname()):
        source = record["migration"]["source"]
        try:
            peer(host, destination_uri(source))
        except KvmError:
            plan.warnings.append(f"it may still be defined or have volumes on {source}, which is unreachable.")
            plan.changes.append(ForgetMigration(spec.name))
    elif here.has_job:
        raise KvmError(
            f"VM '{spec.name}' is still being migrated to {journal.destination_of(record)}; abort this with 'virsh "
            "domjobabort', and run the task again."
        )
    else:
        plan_recovery(host, spec, here, report, plan)
    if plan.changes and record["migration"].get("running") and not here.is_active:
        # The migration has stopped a stateless VM.
        plan.changes.append(Start(spec.name))


def _find_settled(host: Hypervisor, uri: str, here: VmOnHost) -> VmOnHost | None:
    """Return the VM on the destination if it exists. Wait while libvirt is still receiving it."""
    vm = here.state.name

    def find() -> tuple[VmOnHost | None] | None:
        found = find_vm(peer(host, uri), vm)
        return None if found is not None and found.waits_for_migration else (found,)

    problem = f"VM '{vm}': {host_of(uri)} did not end the interrupted migration"
    (found,) = wait_for(find, _SETTLE_SECONDS, problem, interval=1)
    return found if found is not None and found.uuid == here.uuid else None


def _check_running_here(vm: str, here: VmOnHost, error: KvmError) -> None:
    """Raise KvmError if a VM may run on a destination that is unreachable."""
    if not here.is_active or here.waits_for_migration or here.is_in_post_copy:
        raise KvmError(
            f"VM '{vm}' may run on the other host, because its migration was interrupted. Do not start it here before "
            f"that host is back: {error}"
        ) from error


def _check_phase(vm: str, uri: str, here: VmOnHost, arrived: VmOnHost | None) -> None:
    """Raise KvmError if the VM runs on both hosts, or if it is not known where its current disks are."""
    if here.is_in_post_copy and arrived is None:
        raise KvmError(
            f"VM '{vm}' does not exist on {host_of(uri)}, although its migration was interrupted during post-copy, so "
            "the content of its memory is lost. If its disks were copied, save the copies there, which may be newer. "
            "Then power the VM off on this host, run the task again, and start the VM."
        )
    is_waiting = here.waits_for_migration or here.is_in_post_copy
    if arrived is not None and arrived.is_active and here.is_active and not is_waiting:
        raise KvmError(
            f"VM '{vm}' runs on this host and on {host_of(uri)}. Stop it on one of them immediately, because both may "
            "write to its disks."
        )


@dataclass(frozen=True)
class Resume(Change):
    """Resume a VM that an interrupted migration has paused. It does not run on the destination."""

    vm: str

    summary = "resume the VM, which an interrupted migration has paused"
    difference = ("state", "paused", "running")

    def apply(self, host: Hypervisor) -> None:
        require_domain(host, self.vm).resume()


@dataclass(frozen=True)
class ForgetMigration(Change):
    """Remove the record of an interrupted migration."""

    vm: str

    summary = "remove the record of an interrupted migration"
    difference: tuple[str, Any, Any] = (summary, None, None)

    def apply(self, host: Hypervisor) -> None:
        clear_record(host, self.vm)


@dataclass(frozen=True)
class CleanUpDestination(Change):
    """Remove what an interrupted migration has left on the destination: an inactive definition, and volumes."""

    vm: str
    uri: str
    volumes: tuple[str, ...]

    @property
    def summary(self) -> str:
        left = ", ".join(self.volumes)
        return f"clean up {host_of(self.uri)} after an interrupted migration{f': delete {left}' if left else ''}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"volumes on {host_of(self.uri)}", list(self.volumes), None

    def apply(self, host: Hypervisor) -> None:
        """Remove the definition and the volumes. Raise KvmError if the VM runs on the destination."""
        there = peer(host, self.uri)
        left, here = find_vm(there, self.vm), require_domain(host, self.vm)
        if left is not None and left.uuid == here.UUIDString():
            if left.is_active:
                raise KvmError(
                    f"VM '{self.vm}' was started on {host_of(self.uri)} during this run; run the task again."
                )
            undefine_domain(there, left.domain)
        there.refreshed.clear()
        delete_volumes(there, self.volumes, self.vm, assume_unused=True)
        clear_record(host, self.vm)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of VMs that the cluster manages.

A module holds the VM first: Pacemaker then ignores it, as in maintenance. The module makes its changes, updates the
record that other hosts start the VM from, tells Pacemaker the new power state and host, and releases the VM. After an
interruption, the VM stays held until the next run, because its record may be outdated.
"""

from __future__ import annotations

import uuid
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import Any, Callable, Generic

from .._core.errors import KvmError, ValidationError
from .._core.hypervisor import Hypervisor
from .._core.plan import Outcome, Plan, Resource, Spec, errors_of
from .._domain.metadata import read_metadata
from .._libvirt.record_store import domain_with
from .._storage.contents.state import refresh_active_pools
from .._xml.xml import parse_xml
from .checks import device_problems, live_problems, move_problems, option_problems, refuse, storage_problems
from .cib import edit_cib
from .definition import ClusterVm, rename_vm, write_vms
from .member import Member, run_agent
from .operation import Operation
from .plan import Cluster, UpdateResource, commit, memory_of
from .state import Status, current_status, probe, wait_until_idle

_INACTIVE = 2  # VIR_DOMAIN_XML_INACTIVE
_SECONDS = 900


@dataclass(frozen=True)
class Job:
    """The part of the cluster in the plan for a VM. `held` is the VM if it must be held."""

    spec: Any
    operation: Operation
    update: UpdateResource
    held: ClusterVm | None
    was_active: bool
    destination: str


class Coordinator(Generic[Spec]):
    """Adds the steps for the cluster to the plans of a resource."""

    def __init__(
        self,
        host: Hypervisor,
        member: Member,
        inner: Resource[Spec],
        describe: Callable[[Spec, Plan], Operation],
        elsewhere: Callable[[Spec], Plan | None],
    ) -> None:
        self._host, self._node, self._cluster = host, member.node, Cluster(host, member)
        self._inner, self._describe, self._elsewhere = inner, describe, elsewhere
        self._jobs: dict[str, Job] = {}
        # They are read before the release, after which the cluster may move the VM.
        self._facts: dict[str, dict[str, Any]] = {}
        self._skipped: set[str] = set()
        self._prepared: set[str] = set()
        # Names of the resources by UUID, and by the name of the VM if an interrupted run has only renamed that.
        self._names = {vm.uuid: name for name, vm in self._cluster.vms.items()}
        self._former: dict[str, str] = {}

    def resource(self) -> Resource[Spec]:
        """Return the resource for `converge`."""
        inner = self._inner
        return replace(
            inner,
            plan=self._plan,
            around=self._holding,
            needs_wait=lambda spec: inner.name(spec) not in self._skipped and inner.needs_wait(spec),
            facts=lambda host, spec: self._facts.get(inner.name(spec)) or inner.facts(host, spec),
        )

    def _is_active(self, name: str) -> bool:
        domain = self._host.domain(name)
        return domain is not None and bool(domain.isActive())

    def _host_of(self, vm: ClusterVm) -> str:
        """Return the node on which a VM can be changed."""
        domain = self._host.domain(vm.name)
        if domain is not None and domain.UUIDString() != vm.uuid:
            raise ValidationError(f"VM '{vm.name}' has the name of another VM of the cluster; rename one of them.")
        return vm.held_by or (self._node if self._is_active(vm.name) else self._cluster.member.host_of(vm.uuid))

    def _plan(self, host: Hypervisor, spec: Spec) -> Plan:
        name = self._inner.name(spec)
        domain = None if name in self._cluster.vms else host.domain(name)
        if domain is not None and domain.UUIDString() in self._names:
            self._former[name] = self._names[domain.UUIDString()]
            self._cluster.follow_rename(self._former[name], name)
        vm = self._cluster.vms.get(name)
        if vm and (node := self._host_of(vm)) != self._node:
            plan = self._elsewhere(spec)
            if plan is None or plan.changes:
                place = "is being changed" if vm.held_by else "is"
                other = self._cluster.member.name_of(node)
                lost = "" if vm.held_by else " If that host is lost, run the playbook recover first."
                raise ValidationError(
                    f"VM '{name}' of the cluster {place} on {other}; run the task on that host.{lost}"
                )
            self._skipped.add(name)
            return plan
        if vm:
            # Another host may have created its volumes.
            host.cached("pools for the cluster", lambda: refresh_active_pools(host))
        plan = self._inner.plan(host, spec)
        operation = self._describe(spec, plan)
        if plan.changes or operation.enabled:
            self._cluster.check_not_foreign(name)
        if vm or operation.enabled:
            self._jobs[name] = job = self._job(spec, vm, operation, bool(plan.changes))
            plan.changes += [job.update] if job.update.values != {} else []
        return plan

    def _job(self, spec: Spec, vm: ClusterVm | None, operation: Operation, has_changes: bool) -> Job:
        name = self._inner.name(spec)
        if has_changes and self._cluster.status.state_of(name) == "pending":
            raise KvmError(f"VM '{name}' is being started, stopped, or moved by the cluster; run the task again.")
        if vm and vm.held_by and not operation.destination and self._host_of(replace(vm, held_by="")) != self._node:
            refuse(name, ["has left this host during an interrupted task; run kvm_ha with 'maintenance: false' here"])
        starts = has_changes and operation.state == "running" and not self._is_active(name)
        desired = None if operation.enabled is False else self._desired(name, vm, operation)
        if desired and operation.new_name:
            renamed = replace(desired, name=operation.new_name)
            refuse(name, option_problems(renamed, self._cluster.vms))
            # A VM joins the cluster after all other changes.
            desired = desired if vm else renamed
        update = self._cluster.plan_update(desired.name if desired else name, desired, operation.options, starts)
        destination = self._destination(vm, operation, has_changes) if vm and operation.destination else ""
        held = vm if vm and (has_changes or vm.held_by) else None
        return Job(spec, operation, update, held, self._is_active(name), destination)

    def _desired(self, name: str, vm: ClusterVm | None, operation: Operation) -> ClusterVm:
        """Return a VM after the operation. Raise ValidationError if other hosts could not start it."""
        host, xml, domain = self._host, operation.xml, self._host.domain(name)
        if vm and domain is None and not operation.destination:
            advice = "run the interrupted migration or deletion again" if vm.held_by else "run the playbook provision"
            refuse(name, [f"is no longer defined on this host; {advice}"])
        if xml is None and vm is None and domain is not None:
            xml = parse_xml(domain.XMLDesc(_INACTIVE))
            refuse(name, live_problems(host, domain))
        devices = () if xml is None else device_problems(host, xml)
        refuse(name, [*operation.problems, *devices, *storage_problems(host, operation.images, operation.pools)])
        # The UUID is replaced when the VM exists.
        vm = vm or ClusterVm(name, str(uuid.uuid4()), "running" if self._is_active(name) else "stopped")
        memory = vm.memory if xml is None else memory_of(xml)
        return replace(vm, state=operation.state or vm.state, memory=memory, held_by="")

    def _destination(self, vm: ClusterVm, operation: Operation, has_changes: bool) -> str:
        """Return the node that a VM is migrated to. Raise ValidationError if the cluster would not leave it there."""
        uri, hostname = operation.destination or ("", "")
        peers = self._cluster.member.peers
        names = (hostname, hostname.partition(".")[0])
        node = next((node for node, peer in peers.items() if peer["uri"] == uri or node in names), "")
        refuse(
            vm.name, [] if node else [f"cannot move to {hostname}, which is not in its cluster; choose another host"]
        )
        if has_changes and self._is_active(vm.name) and not vm.held_by:
            refuse(vm.name, move_problems(vm, node, operation.companions, self._cluster.vms, self._cluster.status))
        return node

    @contextmanager
    def _holding(self, outcomes: Sequence[Outcome]) -> Iterator[None]:
        own = [outcome for outcome in outcomes if outcome.name in self._jobs]
        for outcome in (outcome for outcome in own if outcome.name in self._former):
            with errors_of([outcome]):
                self._rename(self._former[outcome.name], outcome.name)
        self._hold([outcome for outcome in own if (vm := self._jobs[outcome.name].held) and not vm.held_by])
        with self._inner.around(outcomes):
            yield
        updates = []
        for outcome in own:
            with errors_of([outcome]):
                updates += self._finish(self._jobs[outcome.name], outcome)
        if updates:
            with errors_of(own):
                status = self._release(updates)
                for outcome in own:
                    expected = self._jobs[outcome.name].destination or self._node
                    moved = set(status.hosts_of(outcome.name)) - {expected, self._node if outcome.error else ""}
                    outcome.plan.warnings += [f"the cluster has moved it to {status.name_of(node)}." for node in moved]

    def _rename(self, old: str, new: str) -> None:
        """Rename a resource. The agent does not stop the VM for the former one, which no longer exists."""
        edit_cib(self._host, lambda configuration: rename_vm(configuration, old, new))
        wait_until_idle(self._host, _SECONDS)

    def _hold(self, outcomes: Sequence[Outcome]) -> None:
        if not outcomes:
            return
        with errors_of(outcomes):
            holds = {outcome.name: {"held_by": self._node} for outcome in outcomes}
            edit_cib(self._host, lambda configuration: write_vms(configuration, holds))
            wait_until_idle(self._host, _SECONDS)
        for outcome in outcomes:
            with errors_of([outcome]):
                self._prepare(self._jobs[outcome.name])

    def _prepare(self, job: Job) -> None:
        """Check that the plan for a held VM is still valid, and that its record can be written."""
        vm = job.held
        if vm is None or self._is_active(vm.name) != job.was_active or self._host_of(vm) != self._node:
            raise KvmError(f"VM '{job.update.name}' was just started or moved by the cluster; run the task again.")
        run_agent(self._host, *(("expect", vm.uuid, job.destination) if job.destination else ("save", vm.uuid)))
        self._prepared.add(vm.name)

    def _finish(self, job: Job, outcome: Outcome) -> list[UpdateResource]:
        """Return the change that releases or adds a VM. Raise KvmError if it must stay held."""
        update, is_complete = job.update, outcome.plan.done == len(outcome.plan.changes)
        if not outcome.error:
            self._facts[outcome.name] = self._inner.facts(self._host, job.spec)
        if job.held is None:
            if is_complete and update.after and not update.before:
                identifier = self._host.connection.lookupByName(update.name).UUIDString()
                update = replace(update, after=replace(update.after, uuid=identifier))
                self._jobs[update.name] = job
            return [update] if is_complete else []
        after = update.after if is_complete else replace(job.held, held_by="")
        domain = domain_with(self._host, job.held.uuid) if job.operation.new_name else None
        name = outcome.name if domain is None else domain.name()
        if name != outcome.name:
            self._rename(outcome.name, name)
            self._jobs[name], after = job, after and replace(after, name=name)
        if after and (job.held.held_by or outcome.name in self._prepared):
            after = self._saved(job, after, is_complete)
        return [UpdateResource(name, replace(job.held, name=name, held_by=self._node), after)]

    def _saved(self, job: Job, vm: ClusterVm, is_complete: bool) -> ClusterVm:
        """Update the record of a changed VM. Return the VM with the power state that the cluster must maintain."""
        domain = self._host.domain(vm.name)
        if domain is None and job.destination and is_complete:
            run_agent(self._host, "save", vm.uuid, job.destination)
            return vm
        if domain is None or _is_moving(parse_xml(domain.XMLDesc(0))):
            raise KvmError(f"The cluster does not restart VM '{vm.name}' until its interrupted task has run again.")
        run_agent(self._host, "save", vm.uuid)
        stays_off = job.operation.may_stop or job.operation.state == "stopped"
        state = "running" if self._is_active(vm.name) else "stopped" if stays_off else vm.state
        return replace(vm, state=state, memory=memory_of(parse_xml(domain.XMLDesc(_INACTIVE))))

    def _release(self, updates: Sequence[UpdateResource]) -> Status:
        """Let Pacemaker detect where the VMs run, so that it sees no failure, and return them to it."""
        host, status = self._host, current_status(self._host)
        outdated = [
            update.name
            for update in updates
            if self._jobs[update.name].held
            and status.hosts_of(update.name) != ([self._node] if self._is_active(update.name) else [])
        ]
        probe(host, outdated, _SECONDS)
        commit(host, updates)
        return wait_until_idle(host, _SECONDS)


def _is_moving(xml: Any) -> bool:
    """Return whether a migration of a domain, or of one of its disks, is incomplete."""
    return xml.find("devices/disk/mirror") is not None or bool(read_metadata(xml).get("migration"))

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs in the cluster as a resource for `converge`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from .._core.errors import KvmError, NotFoundError, ValidationError
from .._core.hypervisor import Hypervisor, connect, libvirt_errors
from .._core.locks import lock_vms
from .._core.plan import Change, Outcome, Plan, Resource, converge, errors_of
from .._core.timeout import call_with_timeout
from .._domain.metadata import read_metadata
from .._xml.xml import parse_xml
from .checks import device_problems, live_problems, refuse
from .definition import ClusterVm, resource_id
from .member import Member, not_a_member, read_member
from .plan import Cluster, UpdateResource, assumed_update, commit, memory_of
from .records import with_records
from .spec import HaSpec
from .state import cluster_facts, probe, wait_until_idle

_INACTIVE = 2  # VIR_DOMAIN_XML_INACTIVE
_CONNECT_SECONDS = 30
_POWER_STATES = ("running", "stopped")


@dataclass(frozen=True)
class ForgetFailures(Change):
    """Let the cluster try again to start a VM."""

    name: str

    summary, difference = "forget failures", ("failures", "recorded", None)

    def apply(self, host: Hypervisor) -> None:
        host.run(["crm_resource", "--cleanup", "--resource", resource_id(self.name)])


def _new_vm(cluster: Cluster, name: str) -> ClusterVm | None:
    """Return a VM of this host with its current power state. In check mode, a missing VM is None."""
    host, domain = cluster.host, cluster.host.domain(name)
    cluster.check_not_foreign(name)
    if domain is None:
        here = cluster.member.name_of(cluster.member.node)
        host.assume(NotFoundError(f"VM '{name}' does not exist on {here}; add it on its host."))
        return None
    xml = parse_xml(domain.XMLDesc(_INACTIVE))
    record = read_metadata(xml)
    operations = {entry["operation"] for entry in record.get("journal") or ()} - {"snapshot"}
    reasons = {
        "is transient; define it first": not domain.isPersistent(),
        "has saved memory, which only this host has; start it first": domain.hasManagedSaveImage(),
        "is being changed, installed, or migrated; complete this first": operations
        or record.get("installation")
        or record.get("migration"),
    }
    refuse(name, [*filter(reasons.get, reasons), *device_problems(host, xml), *live_problems(host, domain)])
    return ClusterVm(name, domain.UUIDString(), "running" if domain.isActive() else "stopped", memory_of(xml))


def _still_runs(member: Member, vm: ClusterVm) -> bool:
    """Return whether the node that holds a VM answers, and runs it. A node is not fenced if it leaves the cluster."""

    @libvirt_errors(member.name_of(vm.held_by))
    def is_active() -> bool:
        with connect(member.peers[vm.held_by]["uri"]) as peer:
            domain = peer.domain(vm.name)
            return domain is not None and bool(domain.isActive())

    with suppress(KvmError):
        return vm.held_by in member.peers and call_with_timeout(_CONNECT_SECONDS, is_active, "")
    return False


def _unheld(cluster: Cluster, vm: ClusterVm, spec: HaSpec) -> ClusterVm:
    """Return a VM that no module changes. If its host has failed during a change, only the user can decide this."""
    if not vm.held_by:
        return vm
    holder = cluster.member.name_of(vm.held_by)
    is_lost = not cluster.status.nodes.get(vm.held_by, {}).get("online")
    # On this host, the lock of the VM excludes a running task.
    has_left = vm.held_by == cluster.member.node != cluster.member.host_of(vm.uuid)
    if spec.options.get("maintenance") is False and (is_lost or has_left):
        if is_lost and _still_runs(cluster.member, vm):
            refuse(vm.name, [f"still runs on {holder}; run 'pcs cluster start' there, and repeat the task there"])
        return replace(vm, held_by="")
    raise ValidationError(
        f"VM '{vm.name}' is being changed on {holder}; wait for that task, or run it again if it was interrupted. "
        "If the host is lost, set 'maintenance: false' to continue with the definition from before that task."
    )


def _removal(cluster: Cluster, vm: ClusterVm) -> UpdateResource:
    """Return the removal of a VM from the cluster. Raise ValidationError if its record may be its only definition."""
    node = cluster.member.host_of(vm.uuid)
    is_here = node == cluster.member.node and cluster.host.domain(vm.name) is not None
    if not (is_here or (cluster.status.hosts_of(vm.name) == [node] and cluster.status.takes_vms(node))):
        name = cluster.member.name_of(node)
        refuse(vm.name, [f"is stopped on {name}; remove it on that host, or if that is lost, run the playbook recover"])
    return cluster.plan_update(vm.name, None, {})


def _plan(cluster: Cluster, _host: Hypervisor, spec: HaSpec) -> Plan:
    plan, current = Plan(spec.name), cluster.vms.get(spec.name)
    vm = current and _unheld(cluster, current, spec)
    if spec.state == "absent":
        return Plan(spec.name, [_removal(cluster, vm)] if vm else [])
    vm = vm or _new_vm(cluster, spec.name)
    if vm is None:
        return Plan(spec.name, [assumed_update(spec)])
    if spec.state in _POWER_STATES:
        power = cluster.status.state_of(vm.name) if current else vm.state
        if power != spec.state and (spec.options.get("maintenance", vm.maintenance) or cluster.status.in_maintenance):
            refuse(vm.name, ["is not started or stopped during maintenance; end it first, or use kvm_vm"])
        if spec.state == "running" and power == "stopped" and cluster.status.reasons(vm.name):
            plan.changes.append(ForgetFailures(vm.name))
        vm = replace(vm, state=spec.state)
    update = cluster.plan_update(spec.name, vm, spec.options)
    plan.changes += [update] if update.values else []
    return plan


def _plan_without_cluster(host: Hypervisor, spec: HaSpec) -> Plan:
    if spec.state == "absent":
        return Plan(spec.name)
    host.assume(not_a_member(host))
    return Plan(spec.name, [assumed_update(spec)])


@contextmanager
def _committing(host: Hypervisor, timeout: int, outcomes: Sequence[Outcome]) -> Iterator[None]:
    yield
    prepared = [outcome for outcome in outcomes if not outcome.error]
    changes = [change for outcome in prepared for change in outcome.plan.changes]
    updates = [change for change in changes if isinstance(change, UpdateResource)]
    with errors_of(prepared):
        # An interrupted task may have migrated a held VM.
        probe(host, [update.name for update in updates if update.before and update.before.held_by], timeout)
        commit(host, updates)
        wait_until_idle(host, timeout)


def _facts(member: Member | None, timeout: int, host: Hypervisor, spec: HaSpec) -> dict[str, Any]:
    """Return a VM. With a timeout, raise KvmError unless it reaches the requested power state."""
    if member and timeout and spec.state in _POWER_STATES:
        status = host.cached("idle cluster", lambda: wait_until_idle(host, timeout))
        if status.state_of(spec.name) != spec.state:
            reason = status.reasons(spec.name) or "no host is available"
            raise KvmError(f"VM '{spec.name}' is not {spec.state} ({reason}); correct this, and run the task again.")
    vms = host.cached("cluster facts", lambda: cluster_facts(host, member))["vms"] if member else {}
    return dict(vms.get(spec.name) or {"name": spec.name, "state": "absent"})


def converge_resources(host: Hypervisor, specs: Sequence[HaSpec], dry_run: bool, timeout: int) -> list[Outcome]:
    """Bring VMs to their desired state in the cluster, and wait for the cluster."""
    member = read_member(host)
    with lock_vms(host, [spec.name for spec in specs], dry_run):
        resource: Resource[HaSpec] = Resource(
            name=lambda spec: spec.name,
            plan=partial(_plan, Cluster(host, member)) if member else _plan_without_cluster,
            facts=partial(_facts, member, 0 if dry_run else timeout),
            around=partial(_committing, host, timeout),
        )
        return converge(host, with_records(host, resource), specs, dry_run)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans of kvm_vm and kvm_fleet, as the cluster for high availability sees them."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from ..._core.errors import ElsewhereError, ValidationError
from ..._core.hypervisor import Hypervisor, assume_created
from ..._core.plan import Plan, Resource
from ..._failover.coordination import with_cluster
from ..._failover.member import not_a_member, read_member
from ..._failover.operation import Operation
from ..current.state import config_of
from ..options.spec import VmSpec

_STATES = {
    **dict.fromkeys(("running", "paused", "restarted", "reset"), "running"),
    "stopped": "stopped",
    "absent": "stopped",
}


def with_ha(host: Hypervisor, resource: Resource[VmSpec], skip_moved: bool) -> Resource[VmSpec]:
    """Return the resource for VMs, with the steps for the cluster.

    With `skip_moved`, a VM that is on another host does not stop the changes of other VMs.
    """

    def elsewhere(spec: VmSpec) -> Plan | None:
        warning = (
            "skipped, because the cluster has it on another host; run the play again if it has changes, or the "
            "playbook recover if that host is lost."
        )
        return _skipped(spec, warning) if skip_moved else None

    def plan_without_cluster(_host: Hypervisor, spec: VmSpec) -> Plan:
        plan = resource.plan(host, spec)
        if spec.ha and _enabled(spec):
            assume_created(host, not_a_member(host), "cluster")
            from ..._failover.plan import assumed_update

            plan.changes.append(assumed_update(spec.ha))
        return plan

    def plan_in_cluster(_host: Hypervisor, spec: VmSpec) -> Plan:
        if spec.state != "absent" and host.domain(spec.name) is None and is_in_cluster(host, spec.name):
            raise ValidationError(
                f"VM '{spec.name}' of the cluster is no longer defined on this host; run the playbook provision, which "
                "defines it from its record, or run the interrupted migration or deletion again."
            )
        return resource.plan(host, spec)

    plan = plan_in_cluster if read_member(host) else plan_without_cluster
    whole = with_cluster(host, replace(resource, plan=plan), partial(_operation, host), elsewhere)
    return _skipping(whole) if skip_moved else whole


def _skipped(spec: VmSpec, warning: str) -> Plan:
    return Plan(spec.name, warnings=[warning], facts={"name": spec.name, "state": "moved", "status": {}})


def _skipping(resource: Resource[VmSpec]) -> Resource[VmSpec]:
    """Return a resource that neither creates nor waits for VMs whose records name a silent host."""
    skipped: set[str] = set()

    def plan(host: Hypervisor, spec: VmSpec) -> Plan:
        try:
            return resource.plan(host, spec)
        except ElsewhereError as error:
            skipped.add(spec.name)
            return _skipped(spec, f"skipped. {error}")

    return replace(resource, plan=plan, needs_wait=lambda spec: spec.name not in skipped and resource.needs_wait(spec))


def is_in_cluster(host: Hypervisor, name: str) -> bool:
    """Return whether the cluster of this host manages a VM."""
    if read_member(host) is None:
        return False
    from ..._failover.definition import read_vms
    from ..._failover.state import last_known_cib

    return name in host.cached("VMs of the cluster", lambda: read_vms(last_known_cib(host).find("configuration")))


def _enabled(spec: VmSpec) -> bool | None:
    if spec.state == "absent":
        return False
    return None if spec.ha is None else spec.ha.state != "absent"


def _operation(host: Hypervisor, spec: VmSpec, plan: Plan) -> Operation:
    domain = host.domain(spec.name)
    is_saved = spec.state == "saved" or (domain and domain.hasManagedSaveImage() and spec.state != "running")
    reasons = {
        "is started by the cluster; remove autostart": spec.autostart,
        "cannot have saved memory, which only one host could read; run it, or shut it down": is_saved,
        "must be installed first; set 'install.wait: true'": spec.install and not spec.install.wait,
        "is transient; define it first": domain and not domain.isPersistent(),
    }
    return Operation(
        _enabled(spec),
        spec.ha.options if spec.ha else {},
        _STATES.get(spec.state, ""),
        xml=_planned_xml(domain, plan) if plan.changes else None,
        images=[backing.path for change in plan.changes if (backing := getattr(change, "backing", None))],
        problems=list(filter(reasons.get, reasons)),
        new_name=next((name for change in plan.changes if (name := getattr(change, "new_name", ""))), ""),
    )


def _planned_xml(domain: Any, plan: Plan) -> Any | None:
    """Return the domain XML after a plan, or None if it does not change."""
    from ..._xml.xml import parse_xml
    from ..changes.config import Configure, DefineVm

    for change in reversed(plan.changes):
        if isinstance(change, DefineVm):
            return parse_xml(change.xml)
        if isinstance(change, Configure):
            return change.desired.applied_to(config_of(domain))[0]
    return None

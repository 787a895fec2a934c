# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts that are off on purpose: how they are switched on and return to service, and the upkeep of their record.

The record is written before a host shuts down, and is removed before it takes VMs again.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from .._engine.picture import Cluster
from .._engine.plan import Plan, Report, Step, refuse
from .._engine.planner import Planner


def off_notes(cluster: Cluster) -> list[str]:
    """Return a note with the command that starts the hosts that are off."""
    return switch_on_notes(list(cluster.off))


def switch_on_notes(hosts: Sequence[str]) -> list[str]:
    """Return a note with the command that starts some hosts, if there are any."""
    names = ",".join(hosts)
    text = (
        f"Switched off: {', '.join(hosts)}. To switch on, run: ansible-playbook -i INVENTORY "
        f"kvmops.datacenter.power -e kvm_power_state=running -e kvm_select={names} -e kvm_power_include_hosts=true"
    )
    return [text] if names else []


@contextmanager
def naming_hosts_off(cluster: Cluster) -> Iterator[None]:
    """Add `off_notes` to the errors of a planner, because it may have lacked these hosts."""
    try:
        yield
    except ValidationError as error:
        if not cluster.off or isinstance(error, Report):
            raise
        raise ValidationError(" ".join([str(error), *off_notes(cluster)])) from error


def record_steps(cluster: Cluster) -> list[Step]:
    """Return the step that corrects the records, for example after a host was switched on by hand."""
    power = cluster.power
    hosts = [name for name in power.outdated if name in cluster.hosts]
    if hosts and cluster.outside and not power.is_confirmed:
        refuse([f"{', '.join(hosts)}: the other hosts have a record that it is off; run the play without --limit."])
    return [Step("playbooks/tasks/steps/record_power.yml", hosts, record=power.record)] if hosts else []


def record_step(cluster: Cluster, names: Sequence[str], automatic: bool) -> Step:
    """Return the step that adds hosts to the record. Only `automatic` ones are switched on without a request."""
    entries: Facts = {name: {"automatic": automatic, "offer": cluster.hosts[name].state["placement"]} for name in names}
    return Step("playbooks/tasks/steps/record_power.yml", record={**cluster.power.record, **entries})


def with_wake(cluster: Cluster, names: Sequence[str], plan: Plan, after_wake: Step | None = None) -> Plan:
    """Return a plan that first switches hosts on, and returns them and all other closed hosts to service."""
    if not names and not cluster.power.closed:
        return plan
    listed = ", ".join(names)
    notes = [f"{listed} may have missed changes of networks, pools, and templates. Run the playbook site."] * bool(
        names
    )
    changes = [(name, "switch on") for name in names]
    wake = {cluster.first.name: list(names)} if names else {}
    if not cluster.check_mode:
        return Plan(notes=notes, changes=changes, wake=wake, after_wake=after_wake)
    changes += [(name, "return to service") for name in names if cluster.power.record.get(name, {}).get("automatic")]
    notes.append(f"Check mode cannot show all that follows the return of {', '.join([*names, *cluster.power.closed])}.")
    return replace(plan, notes=[*plan.notes, *notes], changes=[*changes, *plan.changes], wake=wake)


def plan_return(cluster: Cluster) -> Plan:
    """Return the step that opens the closed hosts. Like each plan, it follows `record_steps`."""
    closed = [name for name in cluster.power.closed if name in cluster.hosts]
    return Plan(
        [Step("playbooks/tasks/steps/open.yml", closed)], changes=[(name, "return to service") for name in closed]
    )


# It reads nothing but the survey, which precedes each reader.
REOPENING = Planner(plan=plan_return)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Standby of this host: the cluster moves its running VMs to other hosts, and starts none on it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .._core.errors import KvmError, ValidationError
from .._core.hypervisor import Hypervisor
from .._core.plan import Change, Outcome, Plan, errors_of
from .._core.wait import wait_for
from .checks import simulate
from .cib import child, edit_cib, read_cib, set_values
from .definition import read_vms
from .member import host_name, read_member, run_agent
from .state import Status, current_status, wait_until_idle


@dataclass(frozen=True)
class SetStandby(Change):
    """Put a node into standby, or end it."""

    node: str
    standby: bool

    @property
    def summary(self) -> str:
        return "start standby" if self.standby else "end standby"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "standby", not self.standby, self.standby

    def edit(self, configuration: Any) -> None:
        """Change the configuration of Pacemaker."""
        for node in configuration.xpath("nodes/node[@uname=$name]", name=self.node):
            attributes = child(node, "instance_attributes", f"nodes-{node.get('id')}")
            set_values(attributes, {"standby": "on" if self.standby else None})

    def apply(self, host: Hypervisor) -> None:
        edit_cib(host, self.edit)


def _joined(host: Hypervisor, node: str, timeout: int) -> Status:
    """Return the status as soon as this host, which may just have booted, is in the cluster."""

    def poll() -> Status | None:
        try:
            status = current_status(host)
        except KvmError:
            return None
        return status if status.nodes.get(node, {}).get("online") else None

    return wait_for(poll, timeout, f"{host_name(host, node)} did not join the cluster (see 'pcs status')", interval=1)


def _check(host: Hypervisor, change: SetStandby) -> list[str]:
    """Return the VMs that must run afterwards. Raise ValidationError if one would stay on the node, or be stopped."""
    cib = read_cib(host)
    before = simulate(host, cib)
    change.edit(cib.find("configuration"))
    after, names = simulate(host, cib), list(filter(before.hosts_of, read_vms(cib.find("configuration"))))
    stranded = [f"'{name}'" for name in names if after.hosts_of(name) in ([], [change.node])]
    if stranded:
        raise ValidationError(
            f"Without {host_name(host, change.node)}, the cluster has no host for {', '.join(stranded)}; check "
            "the options avoid and maintenance, and the memory of the other hosts, or stop these VMs."
        )
    return names


def _complete(host: Hypervisor, node: str, vms: list[str], before: Status, timeout: int) -> list[str]:
    """Wait until the VMs have left. Return warnings, and raise KvmError if a VM does not run on another host."""
    status = wait_until_idle(host, timeout)
    run_agent(host, "cleanup")
    for name in vms:
        if status.hosts_of(name) in ([], [node]):
            reason = status.reasons(name) or "see 'pcs status'"
            raise KvmError(f"VM '{name}' does not run on another host ({reason}); correct this, or end the standby.")
    failed = [name for name in vms if status.reasons(name) not in ("", before.reasons(name))]
    return [f"VM '{name}' was restarted ({status.reasons(name)})." for name in failed]


def converge_standby(host: Hypervisor, standby: bool | None, dry_run: bool, timeout: int) -> Outcome:
    """Start or end the standby of this host. A host without a cluster is not changed."""
    member = read_member(host)
    if member is None:
        return Outcome(host.uri, Plan(host.uri))
    node, change = member.node, SetStandby(member.node, bool(standby))
    before = current_status(host) if standby or dry_run else _joined(host, node, timeout)
    name = member.name_of(node)
    outcome = Outcome(name, Plan(name, [] if standby in (None, before.nodes[node]["standby"]) else [change]))
    vms = _check(host, change) if standby else []
    if not dry_run:
        with errors_of([outcome]):
            outcome.plan.apply(host)
            outcome.plan.warnings += _complete(host, node, vms, before, timeout)
    outcome.facts = {"name": name, "vms": [vm for vm in vms if node in before.hosts_of(vm)]}
    return outcome

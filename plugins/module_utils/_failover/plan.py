# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans for VMs in the cluster. The changes of all VMs are sent to Pacemaker together."""

from __future__ import annotations

import copy
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any, Callable

from .._core.errors import ValidationError
from .._core.hypervisor import Hypervisor
from .._core.plan import Change, PlanEntry
from .._core.units import MIB, libvirt_bytes
from .checks import node_problems, option_problems, refuse, simulate
from .cib import edit_cib
from .definition import NODE_LISTS, ClusterVm, read_vms, rename_vm, write_vms
from .member import Member, run_agent
from .spec import HaSpec
from .state import Status, current_status, foreign_vms, last_known_cib


@dataclass(frozen=True)
class UpdateResource(Change):
    """Add a VM to the cluster, change its options, or remove it. `apply` prepares this, and `commit` completes it."""

    name: str
    before: ClusterVm | None
    after: ClusterVm | None
    name_of: Callable[[str], str] = field(default=str, repr=False, compare=False)

    @property
    def summary(self) -> str:
        return "; ".join(entry.summary for entry in self.lines())

    @property
    def values(self) -> dict[str, Any] | None:
        """Return the fields that change, or None if the VM is removed."""
        if self.after is None:
            return None
        old = vars(self.before or ClusterVm(self.name, ""))
        return {name: value for name, value in vars(self.after).items() if value != old[name]}

    def lines(self) -> Sequence[PlanEntry]:
        if self.values is None:
            return [PlanEntry("remove from the cluster", "ha", "enabled", None)]
        entries = [] if self.before else [PlanEntry("add to the cluster, without autostart", "ha", None, "enabled")]
        for name, value in self.values.items():
            old, new = self.before and self._shown(name, getattr(self.before, name)), self._shown(name, value)
            if name == "held_by":
                entries.append(PlanEntry("return to the cluster after an interrupted run", "ha.held_by", old, None))
            elif name not in ("uuid", "memory") or (self.before and len(self.values) == 1):
                entries.append(PlanEntry(f"set ha.{name} {f'{old} -> ' if old else ''}{new}", f"ha.{name}", old, new))
        return entries

    def _shown(self, name: str, value: Any) -> str:
        if isinstance(value, tuple):
            return f"[{', '.join(map(self.name_of, value) if name in NODE_LISTS else value)}]"
        return self.name_of(value) if name == "held_by" else str(value).lower()

    def apply(self, host: Hypervisor) -> None:
        if self.before is None:
            domain = host.connection.lookupByName(self.name)
            run_agent(host, "save", domain.UUIDString())
            # After a failure of this host, the VM runs on another one.
            domain.setAutostart(0)


def assumed_update(spec: HaSpec) -> UpdateResource:
    """Return the change for check mode if earlier tasks would create the cluster or the VM."""
    return UpdateResource(spec.name, None, ClusterVm(spec.name, "", **spec.options))


def commit(host: Hypervisor, updates: Sequence[UpdateResource]) -> None:
    """Send changes to Pacemaker, and delete the records of removed VMs."""
    edit_cib(host, lambda configuration: write_vms(configuration, {item.name: item.values for item in updates}))
    for update in updates:
        if update.before and not update.after:
            run_agent(host, "forget", update.before.uuid)


def memory_of(xml: Any) -> int:
    """Return the maximum memory in a domain XML, in MiB."""
    node = xml.find("memory")
    return libvirt_bytes(node.text, node.get("unit", "KiB")) // MIB


class Cluster:
    """The cluster at the start of a run, and as the plans of the run would leave it."""

    def __init__(self, host: Hypervisor, member: Member) -> None:
        self.host, self.member = host, member
        self._planned = last_known_cib(host)
        self._simulated: Status | None = None
        self._foreign = foreign_vms(self._planned)
        self.vms = read_vms(self._planned.find("configuration"))

    @cached_property
    def status(self) -> Status:
        """Return the status. Raise KvmError if Pacemaker does not run, or has no quorum."""
        return current_status(self.host)

    def follow_rename(self, old: str, new: str) -> None:
        """Let later plans find a VM by a new name."""
        rename_vm(self._planned.find("configuration"), old, new)
        self.vms[new] = replace(self.vms.pop(old), name=new)
        self._simulated = None

    def check_not_foreign(self, name: str) -> None:
        """Raise ValidationError if another program has added a VM to the cluster."""
        if name in self._foreign:
            raise ValidationError(
                f"VM '{name}' is the resource '{self._foreign[name]}' of Pacemaker, which this collection did not "
                "create; change it with pcs, or remove the resource, define the VM, and add it with kvm_ha."
            )

    def plan_update(
        self, name: str, desired: ClusterVm | None, options: Mapping[str, Any], starts: bool = False
    ) -> UpdateResource:
        """Return the change from the current state of a VM. Raise ValidationError if the cluster cannot follow it.

        `starts` is set if the module starts the VM, which the cluster may have stopped for lack of memory.
        """
        nodes = {
            key: tuple(dict.fromkeys(map(self.member.node_of, options[key]))) for key in options.keys() & NODE_LISTS
        }
        desired = desired and replace(desired, **{**options, **nodes})
        update = UpdateResource(name, self.vms.get(name), desired, self.member.name_of)
        if update.values == {} and not starts:
            return update
        refuse(name, node_problems(update.values or {}, self.status))
        cib = copy.deepcopy(self._planned)
        if update.after:
            refuse(name, option_problems(update.after, read_vms(cib.find("configuration")), self.member.name_of))
        write_vms(cib.find("configuration"), {name: update.values})
        self._check_capacity(update, cib, starts or not (update.before and update.before.state == "running"))
        self._planned = cib
        return update

    def _check_capacity(self, update: UpdateResource, cib: Any, starts: bool) -> None:
        """Raise ValidationError if the cluster would stop a VM, or not start this one."""
        before, after = self._simulated or simulate(self.host, self._planned), simulate(self.host, cib)
        # Failures exclude hosts, but are forgotten with the start.
        starts = starts and not self.status.reasons(update.name)
        homeless = [
            f"'{name}'"
            for name, vm in read_vms(cib.find("configuration")).items()
            if vm.state == "running" and not vm.maintenance and not after.hosts_of(name)
            if before.hosts_of(name) or (name == update.name and starts)
        ]
        if homeless and not self.status.in_maintenance:
            raise ValidationError(
                f"VM '{update.name}': after this change, the cluster would have no host for {', '.join(homeless)}; "
                "check avoid, hosts in standby, and the memory of the hosts ('pcs node utilization')."
            )
        self._simulated = after

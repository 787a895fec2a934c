# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Current state of the cluster: its nodes, the hosts of its VMs, and failures."""

from __future__ import annotations

import re
import time
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, Callable

from .._core.errors import KvmError, ValidationError
from .._core.hypervisor import Hypervisor
from .._core.wait import wait_for
from .._xml.xml import parse_xml
from .cib import read_cib, read_status, values_of
from .definition import NODE_LISTS, ClusterVm, is_true, read_vms, resource_id
from .member import Member, host_name
from .spec import OPTIONS

_SAVED_CIB = Path("/var/lib/pacemaker/cib/cib.xml")


class Status:
    """The output of crm_mon. `name_of` returns the name of a node in the inventory."""

    def __init__(self, xml: Any, name_of: Callable[[str], str] = str) -> None:
        self._xml, self.name_of = xml, name_of
        self.coordinator: str = xml.xpath("string(summary/current_dc/@name)")
        self.has_quorum = is_true(xml.xpath("string(summary/current_dc/@with_quorum)"))
        self.in_maintenance = is_true(xml.xpath("string(summary/cluster_options/@maintenance-mode)"))
        self.nodes = {
            node.get("name"): {name: is_true(node.get(name)) for name in ("online", "standby", "unclean")}
            for node in xml.iterfind("nodes/node")
        }

    def hosts_of(self, vm: str) -> list[str]:
        """Return the nodes on which the cluster considers a VM active."""
        return list(map(str, self._xml.xpath("resources/resource[@id=$id]/node/@name", id=resource_id(vm))))

    def state_of(self, vm: str) -> str:
        """Return running, stopped, failed, or pending."""
        if self._xml.xpath("resources/resource[@id=$id][@pending]", id=resource_id(vm)):
            return "pending"
        if self._xml.xpath("resources/resource[@id=$id][@failed='true']", id=resource_id(vm)):
            return "failed"
        return "running" if self.hosts_of(vm) else "stopped"

    def takes_vms(self, node: str) -> bool:
        """Return whether a node is online, and not in standby."""
        return node in self.nodes and self.nodes[node]["online"] and not self.nodes[node]["standby"]

    def failures(self) -> list[dict[str, str]]:
        """Return the failed actions that the cluster remembers."""
        return [
            {
                "resource": failure.get("op_key").rpartition(f"_{failure.get('task')}_")[0],
                "action": failure.get("task"),
                "host": self.name_of(failure.get("node")),
                "reason": failure.get("exitreason") or failure.get("exitstatus"),
                "time": failure.get("last-rc-change"),
            }
            for failure in self._xml.iterfind("failures/failure")
        ]

    def reasons(self, vm: str) -> str:
        """Return the failures of a VM as text."""
        own = (failure for failure in self.failures() if failure["resource"] == resource_id(vm))
        return "; ".join(f"{failure['action']} on {failure['host']}: {failure['reason']}" for failure in own)


def current_status(host: Hypervisor) -> Status:
    """Return the status. Raise ValidationError if this host must not change the cluster."""
    status = Status(read_status(host), partial(host_name, host))
    if not status.has_quorum:
        raise ValidationError(
            "This host has no quorum, so other hosts may run the VMs of the cluster; check 'pcs status', and bring "
            "the missing hosts back."
        )
    return status


def wait_until_idle(host: Hypervisor, timeout: int) -> Status:
    """Wait until the cluster has completed all actions, and return its status after that."""

    start = time.monotonic()

    def sleep(seconds: float) -> None:
        """Wait longer and longer, because Pacemaker logs each query."""
        time.sleep(min(seconds + (time.monotonic() - start) / 5, 10))

    def poll() -> Status | None:
        coordinator = Status(read_status(host)).coordinator
        _code, *output = host.run_unchecked(["crmadmin", "--status", coordinator]) if coordinator else (1, "")
        return current_status(host) if "S_IDLE" in "".join(output) else None

    return wait_for(poll, timeout, "The cluster did not complete its actions (see 'pcs status')", sleep=sleep)


def probe(host: Hypervisor, vms: Sequence[str], timeout: int) -> None:
    """Let Pacemaker detect again on which hosts VMs run."""
    for name in vms:
        host.run(["crm_resource", "--refresh", "--resource", resource_id(name)])
    if vms:
        wait_until_idle(host, timeout)


def last_known_cib(host: Hypervisor) -> Any:
    """Return the CIB, from its file if Pacemaker does not run. Other VMs can then still be changed."""
    try:
        return read_cib(host)
    except KvmError:
        with suppress(OSError):
            return parse_xml(_SAVED_CIB.read_bytes())
        raise


def foreign_vms(cib: Any) -> dict[str, str]:
    """Return the IDs of the resources that other programs have created for VMs, by the name of the VM."""
    found = {}
    for primitive in cib.iterfind("configuration/resources//primitive[@provider='heartbeat'][@type='VirtualDomain']"):
        with suppress(OSError):
            text = Path(values_of(primitive, "instance_attributes").get("config", "")).read_text("utf-8", "replace")
            found.update(dict.fromkeys(re.findall("<name>(.*)</name>", text)[:1], primitive.get("id")))
    return found


def vm_facts(vm: ClusterVm, status: Status, member: Member) -> dict[str, Any]:
    """Return the options of a VM, with its current state and host."""
    node = next(iter(status.hosts_of(vm.name)), None)
    with suppress(KvmError):
        node = node or member.host_of(vm.uuid)
    options = {name: getattr(vm, name) for name in OPTIONS}
    options.update({name: tuple(map(member.name_of, options[name])) for name in NODE_LISTS})
    current = {"state": status.state_of(vm.name), "desired_state": vm.state, "host": node and member.name_of(node)}
    return {"name": vm.name, **current, "held_by": member.name_of(vm.held_by) or None, **options}


def cluster_facts(host: Hypervisor, member: Member) -> dict[str, Any]:
    """Return the result of kvm_ha_info."""
    status, vms = Status(read_status(host), member.name_of), read_vms(read_cib(host).find("configuration"))
    return {
        "node": member.name_of(member.node),
        "quorum": status.has_quorum,
        "maintenance": status.in_maintenance,
        "nodes": {member.name_of(node): values for node, values in status.nodes.items()},
        "vms": {name: vm_facts(vm, status, member) for name, vm in sorted(vms.items())},
        "failures": status.failures(),
    }

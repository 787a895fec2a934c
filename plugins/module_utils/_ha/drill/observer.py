# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watch Pacemaker and the hypervisors from a host that does not fail. All times come from its clock."""

from __future__ import annotations

import threading
import time
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, connect
from ..._core.libs import libvirt
from ..._failover.cib import read_status
from ..._vm.guest.addresses import agent_responds
from .plan import Drill, cluster_problems

_INTERVAL = 0.1


def _history(status: Any, drill: Drill) -> set[tuple[str, str, str]]:
    """Return phase, object, and an identifier of past fencing of all hosts, and of failures of the VMs of a drill."""
    fencings = status.xpath("fence_history/fence_event[@status='success']")
    return {("fenced", event.get("target"), event.get("completed")) for event in fencings} | {
        ("detected", vm, failure.get("node") + failure.get("call"))
        for vm in drill.vms
        for failure in status.xpath("failures/failure[starts-with(@op_key, $key)]", key=f"vm-{vm}_monitor_")
    }


class Observer:
    """Records when each phase is first seen for a host or a VM. Each hypervisor has a thread, because it may hang."""

    def __init__(self, host: Hypervisor, drill: Drill, uris: Mapping[str, str]) -> None:
        self._host, self._drill, self._uris = host, drill, uris
        self._old_history = _history(read_status(host), drill)
        self._finished = threading.Event()
        self._connected: set[str] = set()
        # Time and host by phase and object.
        self.events: dict[tuple[str, str], tuple[float, str]] = {}
        # When the failing host last answered before the cluster lost it.
        self.last_answer = time.monotonic()

    def __enter__(self) -> Observer:
        for node in self._uris:
            threading.Thread(target=self._watch, args=(node,), daemon=True).start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._finished.set()

    def is_ready(self) -> bool:
        return len(self._connected) == len(self._uris)

    def record(self, phase: str, name: str, node: str = "") -> None:
        self.events.setdefault((phase, name), (time.monotonic(), node or self._drill.host))

    def has(self, phase: str, name: str = "") -> bool:
        """Return whether a phase was seen for an object. The default is the failing host."""
        return (phase, name or self._drill.host) in self.events

    def _watch(self, node: str) -> None:
        while not self._finished.wait(_INTERVAL):
            with suppress(KvmError, libvirt.libvirtError), connect(self._uris[node]) as peer:
                while not self._finished.wait(_INTERVAL):
                    self._read_hypervisor(node, peer)
            if node == self._drill.host and node in self._connected and self._drill.failure == "libvirtd":
                self.record("disconnected", node)

    def _read_hypervisor(self, node: str, peer: Hypervisor) -> None:
        drill = self._drill
        domains = peer.connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_RUNNING)
        self._connected.add(node)
        if node == drill.host and not self.has("detected"):
            self.last_answer = time.monotonic()
        if self.has("disconnected", node):
            self.record("reconnected", node)
        for domain in (domain for domain in domains if domain.name() in drill.vms):
            name = domain.name()
            if (node, domain.ID()) != (drill.host, drill.vms[name]) or self.has("returned"):
                self.record("started", name, node)
            is_back = self.has("started", name) or self.has("reconnected") or self.has("restored")
            if is_back and name in drill.agents and not self.has("answered", name) and agent_responds(domain):
                self.record("answered", name, node)

    def read_cluster(self) -> list[str]:
        """Record the events of Pacemaker, and return the problems of the cluster."""
        try:
            status = read_status(self._host)
        except KvmError:
            return ["Pacemaker does not answer"]
        failing = self._drill.host
        if not status.xpath("nodes/node[@name=$name and @online='true' and @unclean='false']", name=failing):
            self.record("detected", failing)
        elif self.has("fenced"):
            self.record("returned", failing)
        for phase, name, _identifier in _history(status, self._drill) - self._old_history:
            self.record("detected", name)
            self.record(phase, name)
        return cluster_problems(status, self._drill.name_of)

    def missing(self) -> list[str]:
        """Return what must still happen to the VMs and the host."""
        drill = self._drill
        is_lost = drill.failure == "power" or self.has("detected")
        expected = [("answered", vm, f"the guest agent of {vm} does not answer") for vm in drill.agents]
        if is_lost or drill.failure == "qemu":
            expected += [("started", vm, f"{vm} was not started again") for vm in drill.vms]
        if is_lost:
            expected.append(("fenced", drill.host, f"{drill.name} was not fenced"))
            expected.append(("returned", drill.host, f"{drill.name} has not returned"))
        elif drill.failure == "libvirtd":
            expected.append(("reconnected", drill.host, "libvirt was not started again"))
        elif drill.failure == "link":
            expected.append(("restored", drill.host, "the link is not restored"))
        return [problem for phase, name, problem in expected if not self.has(phase, name)]

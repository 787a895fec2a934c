# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs of a host: their definitions, what is wrong with them, and what their guests say."""

from __future__ import annotations

import base64
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from itertools import accumulate
from typing import Any

from ..._core.errors import KvmError
from ..._core.facts import Facts
from ..._core.hypervisor import NO_DOMAIN, Hypervisor, lookup_or_none
from ..._core.libs import libvirt
from ..._core.units import MIB
from ..._domain.memory_sizes import MemorySize
from ..._domain.properties.vcpus_memory import vcpus_of
from ..._libvirt.domain_status import DomainStatus, all_statuses
from ..._vm.console.state import has_screen, take_screenshot
from ..._vm.current.facts import brief_facts
from ..._vm.current.journal import interrupted_operations
from ..._vm.current.snapshots import read_snapshots
from ..._vm.current.state import VmState, read_domain
from ..._vm.guest.addresses import addresses_of_all
from ..._vm.guest.agent import Agent, NoAnswerError, text
from ..._vm.guest.parallel import run_parallel
from ..._vm.guest.status import Agents
from ..._vm.guest.survey import ask_agents
from .sources import Sources

_AGENT_SECONDS, _SCREEN_SECONDS, _PARALLEL = 10, 5, 4
_SCREEN_BYTES, _MOST_ADDRESSES = 64 * MIB, 16
# VIR_ERR_OPERATION_TIMEOUT, VIR_ERR_AGENT_UNRESPONSIVE, VIR_ERR_AGENT_COMMAND_TIMEOUT
_NO_ANSWER = (68, 86, 112)
_KEYS = ("name", "uuid", "state", "template", "fleet", "project", "owner", "tags")
# By virDomainState and its reason.
_FAULTS = {(3, 5): "io_error", (3, 6): "watchdog", (3, 10): "crashed", (5, 3): "crashed", (6, 1): "crashed"}
_CURRENT_MEMORY = MemorySize("currentMemory")


def each_vm(sources: Sources, part: str, read: Callable[[Hypervisor, Any, VmState], Any], host: Hypervisor) -> Facts:
    """Return the result of `read` for each VM by name. VMs that are deleted or migrated meanwhile are omitted."""

    def read_one(status: DomainStatus, _name: str) -> Any:
        return read(host, status.domain, read_domain(status))

    found = {}
    for name, status in sorted(all_statuses(host.connection).items()):
        with sources.optional(f"{part} of VM {name}"):
            found[name] = lookup_or_none(partial(read_one, status), name, NO_DOMAIN)
    return {name: value for name, value in found.items() if value is not None}


def read_vm(_host: Hypervisor, domain: Any, state: VmState) -> Facts:
    """Return a VM as it runs. This asks neither QEMU nor the storage, which can hang."""
    facts, tree = brief_facts(state, {}), state.config if state.live is None else state.live
    os_id = tree.xpath("string(metadata/*[local-name()='libosinfo']/*/@id)")
    return {
        **{key: facts[key] for key in _KEYS},
        # Other metadata of users can have secrets.
        "metadata": {key: value for key, value in facts["metadata"].items() if key == "surge_of"},
        "fault": _FAULTS.get(tuple(domain.state())),
        "emulated": tree.get("type") == "qemu",
        "vcpus": (vcpus_of(tree) or (1, 1))[0],
        "memory": _CURRENT_MEMORY.read(tree),
        "os": " ".join(os_id.split("/")[3:]) or None,
        "nics": list(map(_nic, tree.iterfind("devices/interface"))),
        "has_screen": state.active and has_screen(tree),
        "interrupted": sorted(interrupted_operations(state)),
        "snapshots": {snapshot.name: int(snapshot.created.timestamp()) for snapshot in read_snapshots(domain)},
    }


def _nic(node: Any) -> dict[str, str | None]:
    paths = {"mac": "mac/@address", "network": "source/@network", "interface": "source/@bridge | source/@dev"}
    return {key: str(node.xpath(f"string({path})")) or None for key, path in paths.items()}


def read_ips(host: Hypervisor) -> dict[str, list[str]]:
    """Return the addresses of the guests."""
    statuses = {name: status for name, status in all_statuses(host.connection).items() if status.active}
    agents = Agents(host, [name for name, status in statuses.items() if status.power == "running"], _AGENT_SECONDS)
    found = addresses_of_all({name: status.domain for name, status in statuses.items()}, agents.addresses)
    return {name: [ip for ips in by_mac.values() for ip in ips][:_MOST_ADDRESSES] for name, by_mac in found.items()}


def read_guests(host: Hypervisor) -> dict[str, Facts]:
    """Return the `os` and the `hostname` that each guest reports, or that its agent is `silent`."""
    running = [name for name, status in all_statuses(host.connection).items() if status.power == "running"]
    answers = ask_agents(host, running, _ask, _AGENT_SECONDS, connections=1)
    return {
        name: {"silent": isinstance(answer, NoAnswerError)} if isinstance(answer, KvmError) else answer
        for name, answer in answers.items()
    }


def _ask(agent: Agent) -> Facts:
    """Unlike a command for the agent, virDomainGetGuestInfo does not mark the VM as tainted."""
    try:
        info = agent.domain.guestInfo(libvirt.VIR_DOMAIN_GUEST_INFO_OS | libvirt.VIR_DOMAIN_GUEST_INFO_HOSTNAME)
    except libvirt.libvirtError as error:
        return {"silent": error.get_error_code() in _NO_ANSWER}
    return {"os": text(info, "os.pretty-name") or text(info, "os.name"), "hostname": text(info, "hostname")}


def read_screens(uuids: Sequence[str], seconds: float, host: Hypervisor) -> dict[str, str]:
    """Return PNG images in Base64 by UUID, as many as QEMU gives in time, and as fit into the limit."""

    def take(uuid: str) -> bytes:
        with suppress(KvmError):
            return take_screenshot(host.uri, uuid, _SCREEN_SECONDS)
        return b""

    images = run_parallel(seconds, {uuid: partial(take, uuid) for uuid in uuids}, _PARALLEL)
    taken = sorted(filter(images.get, uuids), key=lambda uuid: len(images[uuid]))
    sums = accumulate(len(images[uuid]) for uuid in taken)
    return {uuid: base64.b64encode(images[uuid]).decode() for uuid, size in zip(taken, sums) if size <= _SCREEN_BYTES}

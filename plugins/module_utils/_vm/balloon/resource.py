# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The balloons of the running VMs of a host as a resource for `converge`.

Definitions do not change, so Pacemaker and the records on shared storage take no part.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ..._core.errors import WaitTimeoutError
from ..._core.hypervisor import NO_DOMAIN, Hypervisor, libvirt_errors, lookup_or_none
from ..._core.locks import lock_vms
from ..._core.plan import Change, Outcome, Plan, Resource, converge
from ..._core.units import KIB, MIB, format_size, parse_size
from ..._core.wait import wait_for
from ..._domain.live_methods import LIVE
from ..._domain.memory_sizes import memory_of
from ..._domain.metadata import BALLOONED_FROM, ballooned_from
from ..._libvirt.capacity import hardware_facts
from ..._libvirt.domain_status import status_of
from ..changes.ballooned import ForgetBallooning
from ..changes.config import write_metadata
from ..current.journal import interrupted_operations
from ..current.state import VmState, read_domain, require_domain
from .sizes import Guest, free_limit, new_sizes

_SECONDS, _PARALLEL = 20, 16
# The host gets nothing back from memory that is locked or in huge pages. Memory modules have their own sizes.
_UNSUITED = "memoryBacking/hugepages | memoryBacking/locked | devices/hostdev[@type!='usb'] | devices/memory"
# The share of its memory that a guest keeps in addition to what it uses.
_HEADROOM = 0.25


@dataclass(frozen=True)
class SetBalloon(Change):
    """Set the memory of a running guest. The record is written first, so no interruption leaves a VM shrunk forever."""

    guest: Guest
    size: int
    reason: str
    warnings: list[str] = field(repr=False, compare=False)

    @property
    def summary(self) -> str:
        verb = "shrink" if self.size < self.guest.current else "return"
        return "{} {} {} -> {} ({})".format(verb, *self.difference, self.reason)

    @property
    def difference(self) -> tuple[str, str, str]:
        return "memory", _rounded(self.guest.current), _rounded(self.size)

    def apply(self, host: Hypervisor) -> None:
        domain, kib = require_domain(host, self.guest.name), self.size // KIB
        write_metadata(domain, {BALLOONED_FROM: format_size(self.guest.memory)}, LIVE)
        domain.setMemoryFlags(kib, LIVE)
        try:
            wait_for(lambda: domain.info()[2] == kib, _SECONDS, f"the guest did not adjust to {_rounded(self.size)}")
        except WaitTimeoutError as error:
            self.warnings.append(str(error))


def _rounded(size: int) -> str:
    return format_size(size // MIB * MIB)


def guest_of(state: VmState, stats: Mapping[str, int]) -> Guest | None:
    """Return a VM that is shrunk, or can be. `stats` are those of virDomainMemoryStats, in KiB."""
    if state.power != "running" or state.live is None or interrupted_operations(state):
        return None
    current, former = memory_of(state.live) or 0, ballooned_from(state.live)
    memory = former or current
    if "memory_min" not in state.record or state.live.xpath(_UNSUITED):
        return Guest(state.name, memory, current, memory, current) if former else None
    # Only a balloon driver reports statistics.
    if not (former or stats.get("last_update")):
        return None
    # With autodeflate, the balloon counts as used, and the guest takes back what it needs.
    is_known = "usable" in stats and not state.live.xpath("devices/memballoon[@autodeflate='on']")
    needed = (stats.get("available", 0) - stats["usable"]) * KIB + int(_HEADROOM * memory) if is_known else 0
    floor = min(max(parse_size(state.record["memory_min"], "memory_min"), needed), memory)
    return Guest(state.name, memory, current, floor, min(stats.get("rss", 0) * KIB or current, current))


def _read(host: Hypervisor, name: str) -> tuple[Guest, bool] | None:
    """Return a guest, and whether it has a record."""
    domain = host.connection.lookupByName(name)
    state = read_domain(status_of(domain))
    guest = guest_of(state, domain.memoryStats() if state.active else {})
    return (guest, bool(ballooned_from(state.live))) if guest else None


def converge_balloons(host: Hypervisor, names: Sequence[str], min_free: str, dry_run: bool) -> list[Outcome]:
    """Shrink VMs while the host has less than `min_free` available, or return their memory. VMs may be missing."""
    with lock_vms(host, names, dry_run):
        with libvirt_errors(f"{host.uri}: read the memory of the VMs"):
            found = (lookup_or_none(lambda name: _read(host, name), name, NO_DOMAIN) for name in names)
            recorded = dict(filter(None, found))
            hardware = hardware_facts(host.connection)
        available, limit = hardware["memory_available"], free_limit(min_free, hardware["memory"])
        sizes = {} if available is None else new_sizes(list(recorded), available, limit)

        def plan(_host: Hypervisor, guest: Guest) -> Plan:
            result, size = Plan(guest.name), sizes.get(guest.name, guest.current)
            if size != guest.current:
                reason = f"the host has {_rounded(available)} available, and its limit is {_rounded(limit)}"
                is_needed = guest.current < size and available < limit
                result.changes.append(
                    SetBalloon(guest, size, "the VM needs it" if is_needed else reason, result.warnings)
                )
            elif recorded[guest] and size >= guest.memory and (available or 0) >= limit:
                # A slow guest may still follow the earlier request.
                result.changes.append(SetBalloon(guest, guest.memory, "the guest was not shrunk", result.warnings))
            if result.changes and size >= guest.memory:
                result.changes.append(ForgetBallooning(guest.name))
            return result

        resource: Resource[Guest] = Resource(lambda guest: guest.name, plan, lambda _host, guest: {"name": guest.name})
        return converge(host, resource, list(recorded), dry_run, _PARALLEL)

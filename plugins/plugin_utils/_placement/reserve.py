# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the VMs with high availability still fit after the loss of any one host."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager

from .choice import Chooser
from .model import UNREACHABLE, Host, Vm, names_of
from .placing import place
from .policy import Policy

# Room that only a long search finds is no reserve, because Pacemaker places one VM after the other.
_PACKING_STEPS = 500


def _has_ha(vm: Vm) -> bool:
    ha = vm.entry.get("ha")
    return vm.running and ha is not None and ha.get("enabled") is not False


def losses(hosts: Sequence[Host], policy: Policy) -> list[tuple[Host, list[Vm]]]:
    """Return each host whose loss leaves VMs without room, with these VMs.

    The VMs of hosts that are lost already are restarted first, and take their room.
    """
    chooser = Chooser(hosts, policy)
    with ExitStack() as restarts:
        found = [(host, restarts.enter_context(_lost(host, chooser))) for host in hosts if host.state == UNREACHABLE]
        for host in (host for host in hosts if host.state != UNREACHABLE):
            with _lost(host, chooser) as homeless:
                found.append((host, homeless))
    return [(host, homeless) for host, homeless in found if homeless]


def cure(host: Host, vms: Sequence[Vm]) -> str:
    """Return what gives the VMs of a lost host another one."""
    local = {name for name, pool in (host.pools or {}).items() if not pool.shared}
    bound = [vm for vm in vms if not local.isdisjoint(vm.disks)]
    return f"move the disks of {names_of(bound)} to a shared pool" if bound else "add a host, or stop other VMs"


@contextmanager
def _lost(host: Host, chooser: Chooser) -> Iterator[list[Vm]]:
    """Restart the VMs of a host on the others for the block, and yield those that fit nowhere."""
    vms, state = list(host.vms.values()), host.state
    restarted = sorted(filter(_has_ha, vms), key=lambda vm: vm.name)
    if not restarted:
        yield []
        return
    saved = [(vm, vm.is_lost, vm.pins, vm.refusals) for vm in restarted]
    for vm in restarted:
        # What limits a migration does not limit a restart.
        vm.is_lost, vm.pins, vm.refusals = True, frozenset(vm.entry.get("pinned_to") or ()), {}
    host.state = UNREACHABLE
    chooser.put(vms, None)
    place(restarted, chooser, _PACKING_STEPS)
    yield [vm for vm in restarted if vm.host is None]
    host.state = state
    chooser.put(vms, host)
    for vm, is_lost, pins, refusals in saved:
        vm.is_lost, vm.pins, vm.refusals = is_lost, pins, refusals

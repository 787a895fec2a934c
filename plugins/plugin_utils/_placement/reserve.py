# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the VMs with high availability still fit after the loss of any one host."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from .choice import Chooser
from .model import UNREACHABLE, Host, Vm
from .placing import place
from .policy import Policy


def _has_ha(vm: Vm) -> bool:
    ha = vm.entry.get("ha")
    return vm.running and ha is not None and ha.get("enabled") is not False


def losses(hosts: Sequence[Host], policy: Policy) -> Iterator[tuple[Host, list[Vm]]]:
    """Yield each host whose loss leaves VMs without room, with these VMs. A high CPU load does not stop a restart."""
    chooser = Chooser(hosts, replace(policy, filters=[item for item in policy.filters if item[0] != "load"]))
    for host in hosts:
        lost, state = list(host.vms.values()), host.state
        restarted = list(filter(_has_ha, lost))
        if not restarted:
            continue
        host.state = UNREACHABLE
        chooser.put(lost, None)
        place(restarted, chooser)
        homeless = sorted((vm for vm in restarted if vm.host is None), key=lambda vm: vm.name)
        host.state = state
        chooser.put(lost, host)
        if homeless:
            yield host, homeless

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""MAC addresses of new NICs.

The hosts of a cluster create VMs at the same time. Each of N hosts therefore takes only every Nth address of a range.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import chain
from typing import Any

from ..._core.errors import ValidationError
from ..._domain.devices.device import DeviceSpec
from ..._domain.devices.interface import Interface, mac_for, mac_of
from ..context.plan_context import PlanContext
from ..options.mac_range import mac_number
from ..options.spec import VmSpec

_QEMU_RANGE = range(0x525400_000000, 0x525401_000000)


def with_macs(spec: VmSpec, nics: Sequence[DeviceSpec], config: Any, live: Any | None, context: PlanContext) -> VmSpec:
    """Return a spec with these NICs. Those that are missing in the configuration or the running VM get an address."""
    if not nics:
        return spec
    matches = [Interface.match(Interface.nodes(xml), nics) for xml in (config, live) if xml is not None]

    def completed(nic: DeviceSpec) -> DeviceSpec:
        macs = [mac_of(match[nic.name]) for match in matches if nic.name in match]
        if "mac" in nic.fields or len(macs) == len(matches):
            return nic
        mac = macs[0] if macs else free_mac(spec, mac_for(config.findtext("uuid") or "", nic.name), context)
        return replace(nic, fields={**nic.fields, "mac": mac}) if mac else nic

    return replace(spec, devices={**spec.devices, "nics": tuple(map(completed, nics))})


def free_mac(spec: VmSpec, seed: str, context: PlanContext) -> str:
    """Reserve and return an unused address. `seed` selects the first candidate."""
    position, hosts = context.mac_share()
    share = (spec.mac_range or _QEMU_RANGE)[position::hosts]
    start = mac_number(seed) % (len(share) or 1)
    for number in chain(share[start:], share[:start]):
        mac = number.to_bytes(6, "big").hex(":")
        if not context.mac_owner(mac):
            context.reserve_mac(mac, spec.name)
            return mac
    raise ValidationError(f"VM '{spec.name}': mac_range has no free address for this host; enlarge the range.")

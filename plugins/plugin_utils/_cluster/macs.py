# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The owners of the MAC addresses in a cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

Vms = Sequence[Mapping[str, Any]]


def _macs(vms: Vms) -> list[tuple[str, str]]:
    """Return the addresses with the names of their VMs."""
    nics = [(nic, str(vm.get("name"))) for vm in vms if vm.get("state") != "absent" for nic in vm.get("nics") or ()]
    return [
        (str(nic["mac"]).lower().replace("-", ":"), vm)
        for nic, vm in nics
        if isinstance(nic, Mapping) and nic.get("mac")
    ]


def mac_usage(existing: Mapping[str, Vms], planned: Vms = ()) -> dict[str, Any]:
    """Return the owners and the collisions."""
    users: dict[str, dict[str, str]] = {}
    for host, vms in existing.items():
        for mac, vm in _macs(vms):
            users.setdefault(mac, {}).setdefault(vm, f"{vm} on {host}")
    return {
        "owners": {**dict(_macs(planned)), **{mac: min(names) for mac, names in users.items()}},
        "collisions": [
            f"MAC address {mac} is used by {' and '.join(names.values())}; set another 'mac' for all but one VM."
            for mac, names in sorted(users.items())
            if len(names) > 1
        ],
    }

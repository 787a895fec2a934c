# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of a VM in the cluster, which kvm_ha and the option `ha` of kvm_vm share."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from .._core.errors import ValidationError
from .._core.names import check_name
from .._core.options import option

OPTIONS: dict[str, Any] = {
    "priority": option(
        "If the remaining hosts have too little memory, VMs with higher numbers run, and others are stopped. "
        "Initially V(0).",
        "int",
    ),
    "prefer": option(
        "Preferred hosts for starting the VM, in order of preference. A running VM is not moved to a preferred host.",
        "list",
        elements="str",
    ),
    "avoid": option("Hosts on which the VM must not run. The cluster moves it away.", "list", elements="str"),
    "migrate": option(
        "Move the VM by live migration. Otherwise, it is shut down, and started on the other host. Initially V(true).",
        "bool",
    ),
    "start_after": option(
        "VMs that the cluster starts first if it starts them together with this one. It does not wait for their "
        "guests.",
        "list",
        elements="str",
    ),
    "keep_with": option("VMs that run on the same host as this one, if possible.", "list", elements="str"),
    "keep_apart": option("VMs that run on other hosts than this one, if possible.", "list", elements="str"),
    "monitor_interval": option("Seconds between two checks of the VM. Initially V(10).", "int"),
    "max_restarts": option(
        "Number of restarts on the same host before the VM is started on another one. The count is reset 5 "
        "minutes after the last failure. Initially V(2).",
        "int",
    ),
    "stop_timeout": option(
        "Seconds that the cluster waits for the guest to shut down, before it powers off the VM. Initially V(120).",
        "int",
    ),
    "maintenance": option(
        "The cluster does not check, start, stop, or move the VM. A running VM keeps running.", "bool"
    ),
}
VM_OPTION = option(
    "High availability: the cluster restarts the VM if it or its host fails. This requires the role C(ha_watchdog), "
    "and disks on shared storage.\n"
    "Options that are not set keep their values. M(kvmops.datacenter.kvm_ha) has the same options.",
    "dict",
    options={
        "enabled": option("V(false) removes the VM from the cluster, without stopping it.", "bool", default=True),
        **OPTIONS,
    },
)
RESOURCE_OPTIONS = {
    "vm": option("Name of the VM.", required=True),
    "state": option(
        "V(present) - The VM is in the cluster. Its power state does not change.\n"
        "V(running), V(stopped) - Same as V(present), and the cluster starts or stops the VM.\n"
        "V(absent) - The VM is not in the cluster. It is neither stopped nor deleted.",
        choices=["present", "running", "stopped", "absent"],
        default="present",
    ),
    **OPTIONS,
}

_RANGES = {"priority": (0, 1000), "monitor_interval": (1, 3600), "max_restarts": (0, 100), "stop_timeout": (1, 3600)}


@dataclass(frozen=True)
class HaSpec:
    """Desired state of a VM in the cluster. `options` contains those that are set."""

    name: str
    state: str = "present"
    options: Mapping[str, Any] = field(default_factory=dict)

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> HaSpec:
        """Return the specification for the options of kvm_ha."""
        name = check_name("VM", params["vm"])
        return cls(name, params["state"], _options(params, f"VM '{name}': "))

    @classmethod
    def from_vm_option(cls, name: str, params: Mapping[str, Any]) -> HaSpec:
        """Return the specification for the option `ha` of kvm_vm."""
        return cls(name, "absent" if params.get("enabled") is False else "present", _options(params, "ha."))


def _options(params: Mapping[str, Any], prefix: str) -> dict[str, Any]:
    values = {name: params[name] for name in OPTIONS if params.get(name) is not None}
    for name, (lowest, highest) in _RANGES.items():
        if not lowest <= values.get(name, lowest) <= highest:
            raise ValidationError(f"{prefix}{name} {values[name]} is out of range; choose {lowest} to {highest}.")
    return {name: tuple(dict.fromkeys(value)) if isinstance(value, list) else value for name, value in values.items()}

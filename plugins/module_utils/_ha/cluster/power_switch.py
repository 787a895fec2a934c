# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The power of other hosts, through their BMCs. Nothing here cuts the power: a host shuts itself down."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._core.wait import wait_for
from .fencing import REPORTS_OFF, Device, call_agent

_SECONDS, _PARALLEL = 60, 16


def power_of(host: Hypervisor, device: Device) -> dict[str, Any]:
    """Return whether a device reports that its machine `is_on`. This is None if there is an `error`."""
    try:
        error = call_agent(host, device, device["host"], _SECONDS, "status")
    except (KvmError, OSError) as failure:
        error = str(failure)
    return {"is_on": not error, "error": ""} if error in ("", REPORTS_OFF) else {"is_on": None, "error": error}


def read_power(host: Hypervisor, devices: Sequence[Device]) -> list[dict[str, Any]]:
    """Return `power_of` in the order of the devices. Ansible would hide a name that contains a password."""
    with ThreadPoolExecutor(_PARALLEL) as pool:
        return list(pool.map(lambda device: power_of(host, device), devices))


@dataclass(frozen=True)
class SwitchOn(Change):
    """Switch a host on."""

    device: Device

    @property
    def summary(self) -> str:
        return f"switch on {self.device['host']}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"power of {self.device['host']}", "off", "on"

    def apply(self, host: Hypervisor) -> None:
        error = call_agent(host, self.device, self.device["host"], _SECONDS, "on")
        if error:
            raise KvmError(_broken(self.device, error))


def _broken(device: Device, error: str) -> str:
    return f"{device['host']}: its {device['agent']} does not work ({error}); repair it, or switch the host on by hand."


def plan_switch_on(host: Hypervisor, devices: Sequence[Device]) -> list[Change]:
    """Return the changes for the hosts that are off. Raise KvmError if a device does not answer."""
    found = list(zip(devices, read_power(host, devices)))
    errors = [_broken(device, power["error"]) for device, power in found if power["error"]]
    if errors:
        raise KvmError(" ".join(errors))
    return [SwitchOn(device) for device, power in found if not power["is_on"]]


def wait_until_off(host: Hypervisor, device: Device, timeout: int) -> None:
    """Wait until the device of a host that shuts down reports this. Only that shows that it belongs to the host."""
    try:
        wait_for(lambda: power_of(host, device)["is_on"] is False, timeout, "", interval=2)
    except WaitTimeoutError as error:
        raise KvmError(
            f"{device['host']} shuts down, but its {device['agent']} did not report off within {timeout} s, "
            "so it may belong to another machine; check the host and its kvm_ha_fence_devices. No power was cut."
        ) from error

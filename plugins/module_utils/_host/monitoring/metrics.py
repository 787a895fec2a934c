# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The samples that follow from two readings. What cannot be computed is a gap, never zero."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ..._vm.guest.rates import DISK_RATES, NIC_RATES, device_rates, total_rates
from ..._vm.guest.statistics import vm_statistics
from ..facts.statistics import cpu_percentages
from .domains import IN_TRANSIT
from .readings import Reading
from .samples import Sample

# A rate over a longer time would hide the gap before it.
_MAX_SECONDS = 110
_DEVICES = (("disks", DISK_RATES), ("nics", NIC_RATES))


def samples_of(before: Reading, after: Reading) -> list[Sample]:
    """Return the samples of the host, its active VMs, and its pools. `before` is empty after a boot."""
    pools = (Sample("pool", name, name, sizes) for name, sizes in after["pools"].items() if sizes)
    return [Sample("host", "", "", _host(before, after)), *_vms(before, after), *pools]


def _seconds(before: Reading, after: Reading, key: str) -> float | None:
    seconds = after[key] - before[key] if key in before and key in after else 0
    return seconds if 0 < seconds <= _MAX_SECONDS else None


def _traffic(disk: Mapping[str, int] | None, network: Mapping[str, int] | None) -> dict[str, int]:
    disks = {"disk_read": disk["read_bytes"], "disk_write": disk["write_bytes"]} if disk else {}
    nics = {"network_receive": network["rx_bytes"], "network_transmit": network["tx_bytes"]} if network else {}
    return {**disks, **nics}


def _host(before: Reading, after: Reading) -> dict[str, Any]:
    new, seconds = after["host"], _seconds(before, after, "host_time")
    values = {name: new[name] for name in ("memory", "memory_used")}
    if "vms" in after:
        values["vms_running"] = sum(vm["state"] == "running" for vm in after["vms"].values())
    if seconds is None:
        return values
    old = before["host"]
    rates = [(names, device_rates(names, old[key], new[key], seconds)) for key, names in _DEVICES]
    totals = (total_rates(names, devices.values()) if devices else None for names, devices in rates)
    return {**values, **cpu_percentages(old["cpu"], new["cpu"]), **_traffic(*totals)}


def _vms(before: Reading, after: Reading) -> Iterator[Sample]:
    seconds = _seconds(before, after, "vms_time")
    for uuid, vm in after.get("vms", {}).items():
        if vm["id"] is not None and vm["state"] not in IN_TRANSIT:
            old = before.get("vms", {}).get(uuid, {})
            # Each QEMU process has its own counters, and can have passed those of the one before.
            has_run = seconds and old.get("id") == vm["id"] and old["state"] not in IN_TRANSIT
            record = old["record"] if has_run else {}
            yield Sample("vm", uuid, vm["name"], _vm(record, vm["record"], seconds or 1))


def _vm(before: Mapping[str, Any], after: Mapping[str, Any], seconds: float) -> dict[str, Any]:
    found = vm_statistics(before, after, seconds)
    values = {name: found[name] for name in ("cpu_percent", "memory", "memory_resident")}
    # Unless the balloon has a period for statistics, libvirt repeats what the guest has reported at its boot.
    if before.get("balloon.last-update") not in (None, after.get("balloon.last-update")):
        values["memory_used"] = found["memory_used"]
    return {**values, **_traffic(found["disk"], found["network"])}

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the counters of the host, its VMs, and its pools. What does not answer in time is missing."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from contextlib import closing, suppress
from pathlib import Path
from threading import Thread
from typing import Any
from xml.etree import ElementTree

from ..._core.libs import libvirt
from ..._core.units import KIB
from ..facts.statistics import disk_counters, nic_counters
from .database import METRICS
from .domains import open_libvirt, read_domains

_LIBVIRT_SECONDS, _FILE_SYSTEM_SECONDS = 40, 5
_GROUPS = ("CPU_TOTAL", "BALLOON", "VCPU", "INTERFACE", "BLOCK")

# `host`, `vms`, and `pools`, with the monotonic `host_time` and `vms_time`. `problem` tells why some are missing.
Reading = dict[str, Any]


def take_reading() -> Reading:
    """Return the present counters and sizes."""
    reading: Reading = {"host": _host(), "host_time": time.monotonic()}
    found: Reading = {"problem": f"it has not answered within {_LIBVIRT_SECONDS} s"}
    # The process ends only after this thread. Otherwise, each minute would block another worker of a hanging libvirt.
    thread = Thread(target=_ask_libvirt, args=(found,))
    thread.start()
    thread.join(_LIBVIRT_SECONDS)
    reading.update(found)
    return {**reading, "pools": _measured(reading.get("pools", {}))}


def _host() -> dict[str, Any]:
    stat, meminfo, diskstats, dev = (
        Path("/proc", name).read_text("utf-8", "replace") for name in ("stat", "meminfo", "diskstats", "net/dev")
    )
    user, nice, system, idle, iowait, irq, softirq = map(int, stat.split()[1:8])
    memory = {row[0]: int(row[1]) * KIB for row in map(str.split, meminfo.splitlines())}
    return {
        "cpu": {"user": user + nice, "kernel": system + irq + softirq, "idle": idle, "iowait": iowait},
        "memory": memory["MemTotal:"],
        "memory_used": memory["MemTotal:"] - memory["MemAvailable:"],
        "disks": _physical(disk_counters(diskstats), "/sys/block"),
        "nics": _physical(nic_counters(dev), "/sys/class/net"),
    }


def _physical(counters: Mapping[str, Any], directory: str) -> dict[str, Any]:
    return {name: values for name, values in counters.items() if Path(directory, name, "device").exists()}


def _ask_libvirt(found: Reading) -> None:
    groups = sum(getattr(libvirt, f"VIR_DOMAIN_STATS_{name}") for name in _GROUPS)
    try:
        with closing(open_libvirt()) as connection:
            begin = time.monotonic()
            active = read_domains(connection, groups, libvirt.VIR_CONNECT_GET_ALL_DOMAINS_STATS_ACTIVE)
            found["vms_time"] = (begin + time.monotonic()) / 2
            # With more groups, libvirt would open the images of all stopped VMs.
            stopped = read_domains(connection, 0, libvirt.VIR_CONNECT_GET_ALL_DOMAINS_STATS_INACTIVE)
            found["vms"] = {**active, **stopped}
            found["pools"] = _pools(connection)
        found["problem"] = ""
    except libvirt.libvirtError as error:
        found["problem"] = str(error)


def _pools(connection: Any) -> dict[str, dict[str, Any]]:
    """Return the pools that are active or should be. They are not refreshed: libvirt stops a pool if that fails."""
    pools: dict[str, dict[str, Any]] = {}
    for pool in connection.listAllStoragePools():
        with suppress(libvirt.libvirtError):  # it was deleted meanwhile
            if pool.isActive():
                pools[pool.name()] = pool_sizes(pool.XMLDesc())
            elif pool.autostart():
                pools[pool.name()] = {}
    return pools


def pool_sizes(text: str) -> dict[str, Any]:
    """Return the sizes in the XML of a pool, or the `path` of its directory."""
    xml = ElementTree.fromstring(text)
    if xml.get("type") in ("dir", "fs", "netfs"):
        return {"path": xml.findtext("target/path")}
    # For libvirt, a pool of LUNs is always full.
    names = ["capacity"] if xml.get("type") in ("iscsi", "iscsi-direct", "mpath", "scsi") else METRICS["pool"]
    return {name: int(xml.findtext(name, "0")) for name in names}


def _measured(pools: Mapping[str, Mapping[str, Any]]) -> dict[str, Mapping[str, int]]:
    """Return the sizes of the pools. Those that libvirt has of a directory are as old as its last refresh."""
    sizes = {name: {} if "path" in pool else pool for name, pool in pools.items()}

    def measure(name: str) -> None:
        with suppress(OSError):
            status = os.statvfs(pools[name]["path"])
            # QEMU does not run as root, and cannot use the reserved blocks.
            blocks = (status.f_blocks, status.f_blocks - status.f_bfree, status.f_bavail)
            sizes[name] = {metric: count * status.f_frsize for metric, count in zip(METRICS["pool"], blocks)}

    threads = [Thread(target=measure, args=(name,), daemon=True) for name, pool in pools.items() if "path" in pool]
    deadline = time.monotonic() + _FILE_SYSTEM_SECONDS
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(deadline - time.monotonic(), 0))
    return dict(sizes)

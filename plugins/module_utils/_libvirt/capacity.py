# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The CPUs and the memory of a host."""

from __future__ import annotations

from typing import Any

from .._core.hypervisor import NO_SUPPORT
from .._core.libs import libvirt
from .._core.units import KIB, MIB

_ALL_CELLS = -1  # VIR_NODE_MEMORY_STATS_ALL_CELLS


def hardware_facts(connection: Any) -> dict[str, Any]:
    """Return facts about CPUs and memory (virNodeGetInfo, virNodeGetMemoryStats)."""
    _model, megabytes, cpus, mhz, cells, sockets, cores, threads = connection.getInfo()
    stats = {name: amount * KIB for name, amount in _memory_stats(connection).items()}
    reclaimable = [stats.get(name, 0) for name in ("buffers", "cached")]
    return {
        "cpus": cpus,
        "cpu_mhz": mhz,
        "cpu_topology": {"numa_cells": cells, "sockets": sockets, "cores": cores, "threads": threads},
        "memory": stats.get("total", megabytes * MIB),
        "memory_free": stats.get("free"),
        "memory_available": stats["free"] + sum(reclaimable) if "free" in stats else None,
    }


def _memory_stats(connection: Any) -> dict[str, int]:
    try:
        return dict(connection.getMemoryStats(_ALL_CELLS))
    except libvirt.libvirtError as error:
        if error.get_error_code() != NO_SUPPORT:
            raise
        return {}

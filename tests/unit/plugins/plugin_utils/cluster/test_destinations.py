# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Destinations of migrated VMs."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.filter.destinations import FilterModule
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB


def vm(name: str, memory: str = "1GiB", state: str = "running", vcpus: int = 1) -> dict[str, Any]:
    return {"name": name, "memory": memory, "state": state, "vcpus": vcpus}


def host(free: int | None, *vms: dict[str, Any], **errors: str) -> dict[str, Any]:
    """Return the facts of a host with 4 CPUs, 16 GiB of memory, and the given free memory in GiB."""
    available = None if free is None else free * GIB
    return {
        "host": {"memory": 16 * GIB, "memory_available": available, "cpus": 4},
        "vms": list(vms),
        "errors": errors,
    }


FULL = "h2 does not have enough memory for all VMs."
CASES: dict[str, tuple[list[dict[str, Any]], dict[str, Any], dict[str, str], dict[str, str]]] = {
    "the host with more free memory": ([vm("a")], {"h2": host(4), "h3": host(8)}, {"a": "h3"}, {}),
    "the host with fewer vCPUs": ([vm("a")], {"h2": host(8, vm("x")), "h3": host(8)}, {"a": "h3"}, {}),
    "VMs are distributed": (
        [vm("a"), vm("b"), vm("c"), vm("d")],
        {"h2": host(8), "h3": host(8)},
        {"a": "h2", "b": "h3", "c": "h2", "d": "h3"},
        {},
    ),
    "large VMs first": ([vm("a"), vm("b", "8GiB")], {"h2": host(8)}, {"b": "h2"}, {"a": FULL}),
    "stopped VMs need no memory": ([vm("a", state="stopped")], {"h2": host(0)}, {"a": "h2"}, {}),
    "excluded by a check": ([vm("a")], {"h2": host(8, a="no"), "h3": host(1)}, {"a": "h3"}, {}),
    "no host": ([vm("a")], {"h2": host(0), "h3": host(8, a="It fails.")}, {}, {"a": f"{FULL} It fails."}),
    "no other host": ([vm("a")], {}, {}, {"a": "No other host is available."}),
    "unknown free memory": ([vm("a", "16GiB")], {"h2": host(None)}, {"a": "h2"}, {}),
}


@pytest.mark.parametrize(("vms", "hosts", "destinations", "problems"), CASES.values(), ids=CASES)
def test_destinations(vms: Any, hosts: Any, destinations: Any, problems: Any) -> None:
    choose = FilterModule().filters()["destinations"]
    assert choose(vms, hosts) == {"destinations": destinations, "problems": problems}

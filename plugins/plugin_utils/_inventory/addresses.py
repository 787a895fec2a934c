# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""IP addresses of all running guests of a host, read with few libvirt calls."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

from ...module_utils._core.libs import libvirt
from ...module_utils._vm.guest.addresses import addresses_from
from ...module_utils._vm.guest.host_networks import HostNetworks
from ...module_utils._vm.guest.parallel import run_parallel

# For each guest, IP addresses by MAC address.
Addresses = dict[str, dict[str, list[str]]]
# Running guests by name, each with its virDomain and its live XML.
Guests = Mapping[str, tuple[Any, Any]]

_ACTIVE_NETWORKS = 2  # VIR_CONNECT_LIST_NETWORKS_ACTIVE
# libvirtd processes five calls of a client at the same time. One stays free if guest agents hang.
_PARALLEL_AGENTS = 4


def find_addresses(
    connection: Any, guests: Guests, sources: Sequence[str], networks: HostNetworks, deadline: float
) -> tuple[Addresses, list[str]]:
    """Return the addresses of running guests by name, and the names of guests whose agent did not respond in time.

    Each source is only used for guests without addresses from earlier sources. `deadline` is a time.monotonic() value.
    """
    found: Addresses = {}
    unresponsive: list[str] = []
    for source in sources:
        remaining = {name: guest for name, guest in guests.items() if name not in found}
        calls = {name: partial(addresses_from, *guest, source, networks) for name, guest in remaining.items()}
        results = _from_leases(connection, remaining, networks) if source == "lease" else None
        if source == "agent":
            results = run_parallel((deadline - time.monotonic()) / 2, calls, _PARALLEL_AGENTS)
            unresponsive = sorted(set(remaining) - set(results))
        if results is None:
            results = {name: call() for name, call in calls.items()}
        found.update({name: ips for name, ips in results.items() if ips})
    return found, [name for name in unresponsive if name not in found]


def _from_leases(connection: Any, guests: Guests, networks: HostNetworks) -> Addresses | None:
    """Return addresses from DHCP leases, or None if the driver cannot list them (virNetworkGetDHCPLeases)."""
    leases: dict[str, list[str]] = {}
    try:
        for network in connection.listAllNetworks(_ACTIVE_NETWORKS):
            for lease in network.DHCPLeases():
                leases.setdefault((lease["mac"] or "").lower(), []).append(lease["ipaddr"])
    except libvirt.libvirtError:
        return None
    return {name: networks.usable(live, leases) for name, (_domain, live) in guests.items()}

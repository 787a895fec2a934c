# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts of a hypervisor: hardware, software, VMs, storage pools, and networks."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import Any, Callable

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._libvirt.capacity import hardware_facts
from ..._libvirt.cpus import host_cpu
from ..._libvirt.domain_status import all_statuses
from ..._libvirt.maintenance import read_maintenance
from ..._network.virtual.state import network_facts, network_state
from ..._storage.pool.state import pool_facts, pool_state
from ..._system.certificate import certificate_days
from .capabilities import capabilities_facts, version_text

_STATES = ("running", "paused", "saved", "stopped")


def read_host(host: Hypervisor) -> tuple[dict[str, Any], list[str]]:
    """Return the facts of a hypervisor, and warnings about pools and networks that could not be read.

    Sizes are in bytes.
    """
    connection = host.connection
    with libvirt_errors(f"{host.uri}: read the status of the host"):
        facts = {
            **software_facts(connection),
            **capabilities_facts(connection.getCapabilities()),
            **hardware_facts(connection),
        }
        facts.update(_vms(connection), maintenance=read_maintenance(host), certificate_days=certificate_days(host))
        facts["cpu"] = host_cpu(connection)
        pools, networks = connection.listAllStoragePools(), connection.listAllNetworks()
    facts["pools"], pool_warnings = _read_all("pool", pools, _pool_facts)
    facts["networks"], network_warnings = _read_all("network", networks, _network_facts)
    return facts, pool_warnings + network_warnings


def software_facts(connection: Any) -> dict[str, Any]:
    return {
        "hostname": connection.getHostname(),
        "hypervisor": connection.getType(),
        "hypervisor_version": version_text(connection.getVersion()),
        "libvirt_version": version_text(connection.getLibVersion()),
    }


def _vms(connection: Any) -> dict[str, Any]:
    states = {name: status.power for name, status in all_statuses(connection).items()}
    counts = Counter(states.values())
    return {"vms": {state: counts[state] for state in _STATES}, "vm_names": sorted(states)}


def _pool_facts(pool: Any) -> dict[str, Any]:
    return pool_facts(pool_state(pool), pool.name())


def _network_facts(network: Any) -> dict[str, Any]:
    return network_facts(network_state(network), network.name())


def _read_all(
    object_type: str, objects: Sequence[Any], read: Callable[[Any], dict[str, Any]]
) -> tuple[list[dict[str, Any]], list[str]]:
    """Return the facts of all objects, sorted by name, and a warning for each object that could not be read."""
    facts: list[dict[str, Any]] = []
    warnings = [_append_facts(facts, f"{object_type} '{obj.name()}'", obj, read) for obj in objects]
    return sorted(facts, key=lambda entry: str(entry["name"])), list(filter(None, warnings))


def _append_facts(facts: list[dict[str, Any]], label: str, obj: Any, read: Callable[[Any], dict[str, Any]]) -> str:
    """Append the facts of an object. Return a warning if it cannot be read, otherwise ""."""
    try:
        with libvirt_errors(f"{label}: read the status"):
            facts.append(read(obj))
    except KvmError as error:
        return str(error)
    return ""

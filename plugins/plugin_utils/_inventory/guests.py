# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts of all guests of a hypervisor, read with few libvirt calls."""

from __future__ import annotations

import sys
import time
from collections.abc import Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ...module_utils._core.errors import KvmError
from ...module_utils._core.hypervisor import NO_DOMAIN, connect, libvirt_errors
from ...module_utils._core.libs import etree, is_missing, libvirt
from ...module_utils._libvirt.domain_status import DomainStatus, all_statuses
from ...module_utils._vm.current import journal
from ...module_utils._vm.current.facts import brief_facts
from ...module_utils._vm.current.state import VmState
from ...module_utils._vm.guest.host_networks import read_networks
from ...module_utils._xml.xml import parse_xml
from .addresses import find_addresses
from .hypervisors import Target
from .own import hypervisor_addresses

_INACTIVE = 2  # VIR_DOMAIN_XML_INACTIVE
# libvirtd processes five calls of a client at the same time. Most of the time is network latency.
_PARALLEL_CALLS = 5


def require_libraries() -> None:
    """Raise KvmError if a library is missing in the Python that runs Ansible."""
    missing = [name for name, module in (("libvirt-python", libvirt), ("lxml", etree)) if is_missing(module)]
    if missing:
        raise KvmError(
            f"The inventory plugin requires {' and '.join(missing)} in the Python that runs Ansible, {sys.executable}; "
            "use pip, or the packages python3-libvirt and python3-lxml for the system Python."
        )


def read_guests(uri: str, sources: Sequence[str], seconds: float) -> dict[str, Any]:
    """Return the guests of a hypervisor in the format of kvm_vm_info, its own addresses, and warnings.

    VMs that are still being created or deleted are skipped. Guest agents that do not respond in time are skipped too,
    so that the total time is at most `seconds`. Raises KvmError if the connection fails.
    """
    deadline = time.monotonic() + seconds
    with connect(uri) as host, libvirt_errors("reading the VMs"):
        statuses = all_statuses(host.connection)
        states, warnings = _read_states(statuses)
        own, usable_sources, problems = _host_addresses(uri, sources, seconds / 2)
        networks = read_networks(host.connection, own)
        running = {name: (statuses[name].domain, it.live) for name, it in states.items() if it.live is not None}
        addresses, unresponsive = find_addresses(host.connection, running, usable_sources, networks, deadline)
    warnings += [*problems, *(f"the guest agent of VM '{name}' did not respond in time" for name in unresponsive)]
    guests = [brief_facts(state, addresses.get(name, {})) for name, state in sorted(states.items())]
    return {"guests": guests, "own": sorted(own), "warnings": warnings}


def _host_addresses(
    uri: str, sources: Sequence[str], seconds: float
) -> tuple[Collection[str], Sequence[str], list[str]]:
    """Return the addresses of the hypervisor, the address sources that can be used, and warnings.

    A guest controls the results of its agent and of ARP, and could report an address of the hypervisor. If these
    addresses are not known, only DHCP leases are used.
    """
    if not set(sources) - {"lease"}:
        return (), sources, []
    try:
        return hypervisor_addresses(Target("", uri), seconds), sources, []
    except KvmError as error:
        warning = (
            "only DHCP leases are used to find addresses of guests, because the addresses of the hypervisor cannot be "
            f"read over SSH ({error}); allow its user to run 'cat', or set 'addresses' to lease"
        )
        return (), [source for source in sources if source == "lease"], [warning]


def _read_states(statuses: Mapping[str, DomainStatus]) -> tuple[dict[str, VmState], list[str]]:
    """Return the states of the guests by name, and warnings about VMs that cannot be read."""
    names = list(statuses)
    with ThreadPoolExecutor(_PARALLEL_CALLS) as pool:
        results = dict(zip(names, pool.map(lambda name: _read_state(name, statuses[name]), names)))
    states = {name: state for name, state in results.items() if isinstance(state, VmState)}
    guests = {name: state for name, state in states.items() if not journal.is_incomplete(state.record)}
    return guests, [warning for warning in results.values() if isinstance(warning, str)]


def _read_state(name: str, status: DomainStatus) -> VmState | str | None:
    """Return the state of a VM, a warning if it cannot be read, or None if it no longer exists.

    Unlike read_domain, this does not read secrets, and reads the live XML only for running VMs.
    """
    try:
        config = parse_xml(status.domain.XMLDesc(_INACTIVE))
        live = parse_xml(status.domain.XMLDesc(0)) if status.power == "running" else None
    except libvirt.libvirtError as error:
        is_deleted = error.get_error_code() == NO_DOMAIN
        return None if is_deleted else f"VM '{name}' cannot be read (libvirt: {error})"
    return VmState(name, config, live, status.power, autostart=status.autostart)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The domains of a host for the sampler and the event service. Both only have read access to libvirt."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ..._core.libs import libvirt

# In these states, another host has the same VM, or its guest has not begun to run.
IN_TRANSIT = ("migrating", "starting")
# By virDomainState, and by virDomainState with its reason.
_STATES = {1: "running", 2: "running", 3: "paused", 4: "running", 6: "crashed", 7: "paused"}
_REASONS = {
    (3, 2): "migrating",
    (3, 5): "io_error",
    (3, 6): "watchdog",
    (3, 10): "crashed",
    (3, 11): "starting",
    (3, 12): "migrating",
    (5, 3): "crashed",
}
_RETRIES = 2

# By UUID: the `name`, the `state`, the `id` of the QEMU process or None, and the `record` of libvirt.
Domains = dict[str, dict[str, Any]]


def open_libvirt() -> Any:
    """Return a read-only connection. Raise libvirtError."""
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    return libvirt.openReadOnly("qemu:///system")


def state_of(record: Mapping[str, Any]) -> str:
    """Return the state in a record of virConnectGetAllDomainStats."""
    state = record.get("state.state", 0)
    return _REASONS.get((state, record.get("state.reason", 0))) or _STATES.get(state, "stopped")


def read_domains(connection: Any, groups: int = 0, flags: int = 0) -> Domains:
    """Return the domains with their state, and with more groups of statistics. A busy one has only some values."""
    arguments = groups | libvirt.VIR_DOMAIN_STATS_STATE, flags | libvirt.VIR_CONNECT_GET_ALL_DOMAINS_STATS_NOWAIT
    return {
        domain.UUIDString(): {
            "name": domain.name(),
            "state": state_of(record),
            "id": domain.ID() if 0 <= domain.ID() < 2**31 else None,
            "record": record,
        }
        for domain, record in _records(connection, arguments)
    }


def _records(connection: Any, arguments: tuple[int, int]) -> Any:
    """The call fails for all domains if one of them ends at the wrong moment."""
    for _attempt in range(_RETRIES):
        with suppress(libvirt.libvirtError):
            return connection.getAllDomainStats(*arguments)
    return connection.getAllDomainStats(*arguments)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Power state and flags of domains. The status of all domains of a host takes four calls."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .._core.hypervisor import NO_DOMAIN, lookup_or_none

# Power state by virDomainState. A domain in state 4 (shutting down) is still running, and in state 7 (suspended by the
# guest) its memory is preserved, like in state 3 (paused).
_POWER = {1: "running", 2: "running", 3: "paused", 4: "running", 7: "paused"}
_SHUTOFF, _BY_GUEST = 5, 1  # VIR_DOMAIN_SHUTOFF, VIR_DOMAIN_SHUTOFF_SHUTDOWN
_STATE = 1  # VIR_DOMAIN_STATS_STATE
_PERSISTENT, _SAVED, _AUTOSTART = 4, 256, 1024  # virConnectListAllDomainsFlags


@dataclass(frozen=True)
class DomainStatus:
    """The status of a domain, without its XML. `power` is a value of the option `state`."""

    domain: Any
    power: str
    persistent: bool
    autostart: bool
    # True if the guest shut down by itself. libvirt loses this information when it is restarted.
    stopped_by_guest: bool = False

    @property
    def active(self) -> bool:
        """Return True if the domain has a QEMU process."""
        return self.power in ("running", "paused")


def all_statuses(connection: Any) -> dict[str, DomainStatus]:
    """Return the status of all domains by name (virConnectGetAllDomainStats, virConnectListAllDomains)."""
    persistent, saved, autostart = (_uuids(connection, flag) for flag in (_PERSISTENT, _SAVED, _AUTOSTART))
    statuses = {}
    for domain, stats in connection.getAllDomainStats(_STATE, 0):
        uuid = domain.UUIDString()
        state, reason = stats.get("state.state"), stats.get("state.reason")
        power = power_state(state or 0, uuid in saved)
        by_guest = _stopped_by_guest(state, reason)
        statuses[domain.name()] = DomainStatus(domain, power, uuid in persistent, uuid in autostart, by_guest)
    return statuses


def status_of(domain: Any) -> DomainStatus:
    """Return the status of one domain."""
    (state, reason), persistent = domain.state(), bool(domain.isPersistent())
    saved = state not in _POWER and bool(domain.hasManagedSaveImage())
    autostart = bool(persistent and domain.autostart())
    return DomainStatus(domain, power_state(state, saved), persistent, autostart, _stopped_by_guest(state, reason))


def _stopped_by_guest(state: int | None, reason: int | None) -> bool:
    return (state, reason) == (_SHUTOFF, _BY_GUEST)


def has_stopped(domain: Any) -> bool:
    """Return True if a domain is not running. Transient domains do not exist afterwards."""
    return not lookup_or_none(lambda _name: domain.isActive(), "", NO_DOMAIN)


# virDomainPausedReason: reasons that are reported, and those of short pauses (migration, save, dump, shutdown,
# snapshot, start, postcopy).
_PAUSED = {5: "because a disk had an I/O error", 6: "by its watchdog", 10: "because its guest crashed"}
_TEMPORARY = (2, 3, 4, 8, 9, 11, 12)


def reason_not_running(domain: Any) -> str:
    """Return the power state of a VM and its reason, or "" if the VM is running or only paused for a short time."""
    state, reason = domain.state()
    power = power_state(state, False)
    if power == "running" or (power == "paused" and reason in _TEMPORARY):
        return ""
    return f"{power} {_PAUSED[reason]}" if power == "paused" and reason in _PAUSED else power


def power_state(state: int, saved: bool) -> str:
    """Return the power state for a virDomainState. `saved` is True if the domain has a managed save image."""
    return _POWER.get(state, "saved" if saved else "stopped")


def _uuids(connection: Any, flag: int) -> set[str]:
    return {domain.UUIDString() for domain in connection.listAllDomains(flag)}

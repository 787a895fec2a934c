# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Purge of VMs that are no longer listed in their fleet, and detection of VMs that moved to another host."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import NO_DOMAIN, Hypervisor, lookup_or_none
from ..._core.purge import REQUESTED_BY, check_purge
from ..._libvirt.domain_status import DomainStatus, all_statuses
from ..current.migrated import ignore_records
from ..current.state import read_domain
from ..options.spec import VmSpec
from .ha import is_in_cluster


def specs_to_purge(host: Hypervisor, params: Mapping[str, Any]) -> list[VmSpec]:
    """Return specifications that delete the VMs of the fleet on this host that are no longer listed.

    Empty without `purge`. Raise ValidationError if there are more of them than one run may delete.
    """
    if not params["purge"]:
        return []
    listed = {*(item["name"] for item in params["vms"]), *params["listed_elsewhere"]}
    listed.update(item.get("renamed_from") for item in (*params["vms"], params["defaults"] or {}))
    statuses = host.cached("domain statuses", lambda: all_statuses(host.connection))
    unlisted = _members(statuses, statuses.keys() - listed, params["fleet"])
    if unlisted and not params["purge_all"]:
        kept = _members(statuses, statuses.keys() & listed, params["fleet"])
        check_purge(params["fleet"], unlisted, len(unlisted) + len(kept), params["purge_limit"], " on this host", "{}")
    remove_disks = bool((params["defaults"] or {}).get("remove_disks"))
    return [VmSpec(name, "absent", remove_disks=remove_disks) for name in unlisted]


def check_moved(host: Hypervisor, specs: Sequence[VmSpec], must_exist: Collection[str] | None) -> None:
    """Raise ValidationError if a VM in `must_exist` would be created, because it probably moved to another host.

    If `must_exist` is set, all hosts were read, and all other missing VMs exist nowhere.
    """
    if must_exist is None:
        return
    ignore_records(host, (spec.name for spec in specs))
    statuses = host.cached("domain statuses", lambda: all_statuses(host.connection))
    moved = [
        f"'{spec.name}'"
        for spec in specs
        if spec.state != "absent" and spec.name in must_exist and spec.name not in statuses
        if not is_in_cluster(host, spec.name)
    ]
    if moved:
        raise ValidationError(
            f"VM {', '.join(moved)} no longer exists on this host, and may have moved to another one; run the play "
            "again to find it."
        )


def _members(statuses: Mapping[str, DomainStatus], names: Iterable[str], fleet: str) -> list[str]:
    """Return those of the given VMs that belong to the fleet, sorted."""
    return sorted(name for name in names if _fleet_of(statuses[name]) == fleet)


def _fleet_of(status: DomainStatus) -> str | None:
    """Return the fleet of a VM, or None if it has none, no longer exists, or was requested by a user."""
    state = lookup_or_none(lambda _name: read_domain(status), status.domain.name(), NO_DOMAIN)
    return state.fleet if state and REQUESTED_BY not in state.record.get("metadata", {}) else None

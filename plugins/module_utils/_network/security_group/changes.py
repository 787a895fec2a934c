# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of security groups."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from ..._core.errors import ValidationError
from ..._core.hypervisor import NO_NWFILTER, Hypervisor, lookup_or_none
from ..._core.plan import Change, PlanEntry
from ..._libvirt.domains import iter_domain_xml
from ..._libvirt.filters import GROUP, DefineFilter, groups_in, read_filter
from ..._xml.xml import parse_xml


@dataclass(frozen=True)
class DefineGroup(DefineFilter):
    """Create a group, or replace all its rules at once. `entries` are empty if it only reverts manual changes."""

    entries: tuple[PlanEntry, ...]

    def lines(self) -> Sequence[PlanEntry]:
        return self.entries or DefineFilter.lines(self)


@dataclass(frozen=True)
class DeleteGroup(Change):
    """Undefine the filter of a group, after those of its combinations."""

    name: str

    summary = "delete security group"
    difference = ("state", "present", "absent")

    def apply(self, host: Hypervisor) -> None:
        for name in unused_filters(host, self.name):
            found = lookup_or_none(host.connection.nwfilterLookupByName, name, NO_NWFILTER)
            if found is not None:
                found.undefine()


def unused_filters(host: Hypervisor, group: str) -> list[str]:
    """Return the filters to delete with a group. Raise ValidationError if a VM or another filter uses one of them."""
    filters = {found.name(): found.XMLDesc(0) for found in host.connection.listAllNWFilters()}
    own = [*(name for name in filters if group in groups_in(name)), GROUP + group]
    documents = [(f"VM '{vm}'", xml) for vm, xml, _is_live in iter_domain_xml(host)]
    documents += [(f"network filter '{name}'", xml) for name, xml in filters.items() if name not in own]
    users = {
        user
        for user, xml in documents
        for name in parse_xml(xml).xpath("//filterref/@filter")
        if name in own or group in groups_in(name)
    }
    if users:
        raise ValidationError(
            f"Security group '{group}' is used by {', '.join(sorted(users))}; remove it there first, and delete "
            "snapshots and saved states that contain it."
        )
    return [name for name in own if read_filter(host, name) is not None]

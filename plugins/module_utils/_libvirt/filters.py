# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Network filters (nwfilter) of security groups. Source: https://libvirt.org/formatnwfilter.html.

Each group is a filter. A NIC can only have one filter, so each combination of groups has another one. It refers to the
groups and to the base filter, and its name lists the groups.
"""

from __future__ import annotations

import re
import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .._core.errors import ValidationError
from .._core.hypervisor import NO_NWFILTER, Hypervisor, lookup_or_none
from .._core.libs import etree
from .._core.plan import Change
from .._xml.xml import parse_xml, to_xml

BASE, GROUP, COMBINATION = "kvmops-base", "kvmops-group.", "kvmops-nic."
# Without these settings, bridged traffic bypasses the rules of groups, and libvirt reports no error. The last one is
# for bridges with VLAN filtering, where frames are tagged on the uplink.
SYSCTLS = tuple(f"net/bridge/bridge-nf-{name}" for name in ("call-iptables", "call-ip6tables", "filter-vlan-tagged"))


def check_group_name(name: Any) -> str:
    """Return the name of a group. Raise ValidationError if it cannot be part of the name of a filter."""
    if not re.fullmatch("[A-Za-z0-9_-]{1,40}", str(name or "")):
        raise ValidationError(
            f"Security group name {str(name)[:60]!r} cannot be used; use 1 to 40 letters, digits, hyphens, and "
            "underscores."
        )
    return str(name)


def groups_in(name: str) -> list[str]:
    """Return the groups in the name of a combination. Other filters have none."""
    return name[len(COMBINATION) :].split(".") if name.startswith(COMBINATION) else []


def groups_of(nic: Any) -> list[str]:
    """Return the groups in the XML of a NIC."""
    return groups_in(nic.xpath("string(filterref/@filter)"))


def filters_bridges() -> bool:
    """Return whether the kernel of this machine passes bridged traffic to its packet filter."""
    settings = [Path("/proc/sys", name) for name in SYSCTLS]
    return all(path.exists() and path.read_text(encoding="ascii").strip() == "1" for path in settings)


def new_filter(name: str) -> Any:
    """Return an empty filter. Its UUID is derived from the name, and marks it as a filter of the collection."""
    root = etree.Element("filter", name=name, chain="root")
    etree.SubElement(root, "uuid").text = str(uuid.uuid5(uuid.NAMESPACE_URL, f"urn:kvmops:datacenter:{name}"))
    return root


def read_filter(host: Hypervisor, name: str) -> Any | None:
    """Return the XML of a filter, or None. Raise ValidationError if another program has created it."""
    found = lookup_or_none(host.connection.nwfilterLookupByName, name, NO_NWFILTER)
    root = None if found is None else parse_xml(found.XMLDesc(0))
    if root is not None and root.findtext("uuid") != new_filter(name).findtext("uuid"):
        raise ValidationError(
            f"The network filter '{name}' on {host.uri} was not created by this collection; rename or undefine it."
        )
    return root


def content_of(root: Any) -> list[Any]:
    """Return the rules and references of a filter in a form that can be compared."""
    entries = root.iterchildren("rule", "filterref")
    return sorted([(node.tag, sorted(node.items())) for node in entry.iter("*")] for entry in entries)


@dataclass(frozen=True)
class DefineFilter(Change):
    """Create or replace a filter. libvirt applies it to running VMs."""

    name: str
    xml: str

    @property
    def summary(self) -> str:
        return f"define network filter {self.name}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"network filter {self.name}", None, "defined"

    def apply(self, host: Hypervisor) -> None:
        host.connection.nwfilterDefineXML(self.xml)


def plan_filter(host: Hypervisor, desired: Any) -> list[Change]:
    """Return the change that defines a filter, unless it already has this content."""
    current = read_filter(host, desired.get("name"))
    is_current = current is not None and content_of(current) == content_of(desired)
    return [] if is_current else [DefineFilter(desired.get("name"), to_xml(desired))]


def combination(groups: Sequence[str]) -> Any:
    """Return the filter for a NIC with these groups."""
    root = new_filter(COMBINATION + ".".join(groups))
    for name in (BASE, *(GROUP + group for group in groups)):
        etree.SubElement(root, "filterref", filter=name)
    return root

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts from the capabilities of a hypervisor."""

from __future__ import annotations

from typing import Any

from ..._xml.xml import parse_xml

_FULL_VIRTUALIZATION = "hvm"


def capabilities_facts(capabilities: str) -> dict[str, Any]:
    """Return the host facts in a capabilities XML. Source: https://libvirt.org/formatcaps.html."""
    root = parse_xml(capabilities)
    iommu = root.find("host/iommu")
    return {
        "uuid": root.findtext("host/uuid"),
        "arch": root.findtext("host/cpu/arch"),
        "cpu_model": root.findtext("host/cpu/model"),
        "cpu_vendor": root.findtext("host/cpu/vendor"),
        "iommu": iommu is not None and iommu.get("support") == "yes",
        "domain_types": _domain_types(root),
    }


def _domain_types(root: Any) -> dict[str, list[str]]:
    """Return the supported domain types by guest architecture, sorted."""
    guests = [guest for guest in root.iterfind("guest") if guest.findtext("os_type") == _FULL_VIRTUALIZATION]
    types: dict[str, set[str]] = {}
    for arch in (arch for guest in guests for arch in guest.iterfind("arch")):
        types.setdefault(arch.get("name"), set()).update(domain.get("type") for domain in arch.iterfind("domain"))
    return {name: sorted(domain_types) for name, domain_types in sorted(types.items())}


def version_text(number: int) -> str:
    """Return a libvirt version number as text, such as "9.2.1" for 9002001 (virConnectGetVersion)."""
    return f"{number // 1_000_000}.{number // 1000 % 1000}.{number % 1000}"

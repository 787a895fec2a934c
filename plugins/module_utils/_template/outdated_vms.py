# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs with an older version of a template, according to their metadata."""

from __future__ import annotations

from collections.abc import Mapping

from .._core.hypervisor import Hypervisor
from .._libvirt.domains import all_domain_xml
from .._storage.templates.library import Template, version_key


def templates_of_vms(host: Hypervisor) -> dict[str, tuple[str, str]]:
    """Return name and version of the template by VM, for VMs that have one."""
    from .._domain import metadata

    records = {domain_xml.findtext("name"): metadata.read_metadata(domain_xml) for domain_xml in all_domain_xml(host)}
    return {
        name: (record["template"], record["template_version"])
        for name, record in records.items()
        if record.get("template") and record.get("template_version")
    }


def outdated_vms(template: Template, vm_templates: Mapping[str, tuple[str, str]]) -> list[str]:
    """Return the VMs with an earlier version of the template, sorted. That version may be deleted."""
    current = version_key(template.version)
    return sorted(
        vm
        for vm, (name, version) in vm_templates.items()
        if name in (template.name, *template.former) and version_key(version) < current
    )

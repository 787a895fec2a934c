# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Listing of the template library."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from .._core.hypervisor import Hypervisor
from .._storage.templates.library import LATEST, Template, all_templates
from .._vm.context.template_health import find_problems
from .outdated_vms import outdated_vms, templates_of_vms
from .state import image_users, refresh_all, template_facts


def read_templates(
    host: Hypervisor, names: Sequence[str] | None, used_by: bool, with_outdated_vms: bool = False
) -> list[dict[str, Any]]:
    """Return the facts of all templates, or of those named ("name", "name:version"), as options of kvm_template.

    Pools are refreshed first, because other hosts may have changed them. A template that does not exist has the state
    "absent". `used_by` adds the VMs and volumes that use the image, `with_outdated_vms` the VMs with an earlier
    version.
    """
    refresh_all(host)
    templates = all_templates(host)
    latest = {template.name: template for template in templates}
    if names is not None:
        labels = {name: _resolve_latest(name, latest) for name in names}
        missing = [
            name for name, label in labels.items() if not any(_matches(template, label) for template in templates)
        ]
        templates = [template for template in templates if any(_matches(template, label) for label in labels.values())]
        return _facts(host, templates, latest, used_by, with_outdated_vms) + [_absent(name) for name in missing]
    return _facts(host, templates, latest, used_by, with_outdated_vms)


def _resolve_latest(name: str, latest: Mapping[str, Template]) -> str:
    """Replace "latest" by the newest version."""
    plain, _colon, version = name.partition(":")
    return latest[plain].label if version == LATEST and plain in latest else name


def _matches(template: Template, name: str) -> bool:
    return name in (template.name, template.label)


def _absent(name: str) -> dict[str, Any]:
    plain, _colon, version = name.partition(":")
    return {"name": plain, **({"version": version} if version else {}), "state": "absent"}


def _facts(
    host: Hypervisor,
    templates: Sequence[Template],
    latest: Mapping[str, Template],
    used_by: bool,
    with_outdated_vms: bool,
) -> list[dict[str, Any]]:
    vm_templates = templates_of_vms(host) if with_outdated_vms else {}
    return [
        {
            **template_facts(template),
            "latest": template is latest[template.name],
            "invalid": find_problems(host, template),
            **({"used_by": image_users(host, template.path)} if used_by else {}),
            **({"outdated_vms": outdated_vms(template, vm_templates)} if with_outdated_vms else {}),
        }
        for template in templates
    ]

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that a template can be cloned: its image is complete, and the objects in its defaults exist."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import NO_STORAGE_VOL, Hypervisor, lookup_or_none
from ..._core.libs import libvirt
from ..._storage.contents.state import is_assumed
from ..._storage.templates.library import Template, check_schema_version
from ..._storage.templates.medium import medium_problem


def find_problems(host: Hypervisor, template: Template, overridden: Collection[str] = ()) -> dict[str, str]:
    """Return error messages about a template, by `form`, `image`, `iso`, `defaults`, `network`, or `pool`.

    Defaults for `overridden` options, which a VM sets itself, are not checked.
    """
    version_error = _check_version(template)
    if version_error:
        return {"form": version_error}
    defaults = {key: value for key, value in template.defaults.items() if key not in overridden}
    problems = {
        "image": _image(host, template),
        "iso": "" if "cdroms" in overridden else medium_problem(host, template),
        "defaults": _defaults(template, defaults),
        "network": _first(_networks(host, template, defaults)),
        "pool": _first(_pools(host, template, defaults)),
    }
    return {key: message for key, message in problems.items() if message}


def check_template(host: Hypervisor, template: Template, overridden: Collection[str]) -> None:
    """Raise ValidationError, with the first problem, if a template cannot be cloned."""
    problem = _first(iter(find_problems(host, template, overridden).values()))
    if problem:
        raise ValidationError(problem)


def _first(messages: Iterator[str]) -> str:
    return next(messages, "")


def _check_version(template: Template) -> str:
    try:
        check_schema_version(template)
    except ValidationError as error:
        return str(error)
    return ""


def _image(host: Hypervisor, template: Template) -> str:
    """Return the problem with the image, or "". In check mode, a template that would be created has no checksum yet."""
    if not template.sha256:
        return ""
    advice = "import the image again with kvm_template, or delete the template"
    size = _size(host, template)
    if size is None:
        return f"Template '{template.label}': image {template.path} does not exist; {advice}."
    if size != template.size:
        return (
            f"Template '{template.label}': image {template.path} has {size} bytes instead of {template.size}. Linked "
            "clones may be damaged; delete the template and create a new version."
        )
    return ""


def _size(host: Hypervisor, template: Template) -> int | None:
    """Return the size of the image file in bytes, or None if it does not exist (virStorageVolGetInfoFlags)."""
    volume = host.volume(host.require_active_pool(template.pool), template.image)
    if volume is None:
        return None
    physical = libvirt.VIR_STORAGE_VOL_GET_PHYSICAL
    info = lookup_or_none(lambda _name: volume.infoFlags(physical), template.image, NO_STORAGE_VOL)
    return None if info is None else int(info[2])


def _defaults(template: Template, defaults: Mapping[str, Any]) -> str:
    if not defaults:
        return ""
    try:
        from ..options import template_defaults

        template_defaults.validate_defaults(defaults)
    except ValidationError as error:
        return f"No VM can be created from template {template.label}: {error}"
    return ""


def _entries(defaults: Mapping[str, Any], option: str, key: str) -> list[str]:
    """Return the values of one key in a list of dictionaries. Values of other types are skipped, not validated."""
    value = defaults.get(option)
    entries = [entry for entry in value if isinstance(entry, Mapping)] if isinstance(value, list) else []
    return [entry[key] for entry in entries if isinstance(entry.get(key), str)]


def _networks(host: Hypervisor, template: Template, defaults: Mapping[str, Any]) -> Iterator[str]:
    for name in _entries(defaults, "nics", "network"):
        if not host.assumed.expects("network", name) and host.network(name) is None:
            yield (
                f"Template '{template.label}': network '{name}' in its defaults does not exist on {host.uri}; create "
                "it, or change the defaults."
            )


def _pools(host: Hypervisor, template: Template, defaults: Mapping[str, Any]) -> Iterator[str]:
    vm_pool = defaults.get("pool")
    for name in [*([vm_pool] if isinstance(vm_pool, str) else []), *_entries(defaults, "disks", "pool")]:
        if is_assumed(host, name):
            continue
        pool = host.pool(name)
        if pool is None or not pool.isActive():
            yield (
                f"Template '{template.label}': pool '{name}' in its defaults "
                f"{'does not exist' if pool is None else 'is not active'} on {host.uri}; "
                f"{'create' if pool is None else 'start'} it, or change the defaults."
            )

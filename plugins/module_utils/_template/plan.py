# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan for a template: from the state of the pool to the desired state. Has no side effects."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from .._core.errors import NotFoundError, ValidationError
from .._core.plan import Plan
from .._core.urls import public_url
from .._storage.image.image_ref import ImageRef
from .._storage.templates.library import Template, check_schema_version
from .changes import DescribeTemplate, ImportTemplate, RemoveTemplate, no_space
from .disk_source import AnySource, DiskSource
from .firmware import with_firmware
from .rename import renamed
from .spec import TemplateSpec
from .state import TemplateState


def plan(
    spec: TemplateSpec, current: TemplateState, source: AnySource | None, other_templates: Sequence[Template] = ()
) -> Plan:
    """Return the plan for one template. Raise ValidationError if it is not possible.

    `source` has the facts of the requested image. `other_templates` are those with the same name, and version if set,
    in other pools.
    """
    if spec.state == "absent":
        return _plan_removal(spec, current, other_templates)
    if current.template is None:
        return _plan_import(spec, current, source, other_templates)
    if source is not None:
        _check_existing(current.template, source)
    return _plan_description(spec, current.template)


def _plan_removal(spec: TemplateSpec, current: TemplateState, other_templates: Sequence[Template]) -> Plan:
    if current.template is None and current.image is None and current.orphan is None:
        return Plan(spec.label, warnings=[_other_pool_warning(spec.pool, other) for other in other_templates])
    if current.users:
        raise ValidationError(
            f"Template '{spec.label}' is in use by {', '.join(current.users)}; delete them first, or make them "
            "independent of the template."
        )
    if current.doubts and not spec.assume_unused:
        raise ValidationError(
            f"Template '{spec.label}' is not deleted: {current.doubts[0].rstrip('.')}. If nothing needs the template, "
            "set assume_unused: true."
        )
    # Nothing can depend on the remains of an interrupted import or deletion.
    assume_unused = spec.assume_unused or not (current.template or current.orphan)
    known = current.template or current.orphan
    stem = known.stem if known and known.former else ""
    return Plan(spec.label, [RemoveTemplate(spec.pool, spec.name, str(spec.version), assume_unused, stem)])


def _other_pool_warning(pool: str, template: Template) -> str:
    return (
        f"does not exist in pool '{pool}'; {template.label} in pool '{template.pool}' is not deleted. Set pool to "
        "delete it."
    )


def _plan_import(
    spec: TemplateSpec, current: TemplateState, source: AnySource | None, other_templates: Sequence[Template]
) -> Plan:
    if source is None:
        raise NotFoundError(
            f"Template '{spec.label}' does not exist in pool '{spec.pool}'; set its source (src, path, url, volume, vm "
            "or iso), or peers that have it."
        )
    if other_templates:
        raise ValidationError(
            f"Template '{spec.label}' already exists in pool '{other_templates[0].pool}'; delete it there, or use "
            "another version."
        )
    if current.orphan is not None:
        _check_content(current.orphan, source)
        spec = with_descriptor_values(spec, current.orphan)
    reusable = current.image.allocation if current.image else 0
    if source.required_space > current.free + reusable:
        raise ValidationError(no_space(spec.pool, current.free, source.required_space))
    change = ImportTemplate(
        pool=spec.pool,
        name=spec.name,
        version=str(spec.version),
        source=source,
        leftover=current.image,
        os=spec.os or None,
        description=spec.description or None,
        defaults=spec.defaults or {},
        timeout=spec.timeout,
        workdir=spec.workdir,
        former=current.orphan.former if current.orphan else spec.former,
    )
    return Plan(spec.label, [change])


def _check_content(template: Template, source: AnySource) -> None:
    """Raise ValidationError if a missing image would be replaced by another one, because VMs may depend on it."""
    same = _same_content(template, source)
    if not same:
        difference = "cannot be compared with" if same is None else "differs from"
        raise ValidationError(
            f"Template '{template.label}': its image is missing, and {source.origin.display_name.rstrip(',')} "
            f"{difference} it; import the original image (sha256:{_source_digest(template)}), or delete the template."
        )


def with_descriptor_values(spec: TemplateSpec, template: Template) -> TemplateSpec:
    """Return a spec whose unset options have the values of an existing descriptor."""
    return replace(
        spec,
        os=template.os if spec.os is None else spec.os,
        description=template.description if spec.description is None else spec.description,
        defaults=template.defaults if spec.defaults is None else spec.defaults,
    )


def _check_existing(template: Template, source: AnySource) -> None:
    """Raise ValidationError if an existing version would get another image, because VMs may depend on it."""
    same = is_same_source(template, source)
    if same is None:
        raise ValidationError(
            f"Template '{template.label}' already exists, and {source.origin.display_name} cannot be compared with it; "
            f"set checksum to a SHA-256, or use another version (its source has sha256:{_source_digest(template)})."
        )
    if not same and isinstance(source, DiskSource):
        raise ValidationError(
            f"Template '{template.label}' already exists and was not created from "
            f"{source.origin.display_name.rstrip(',')}; set a new version. Existing VMs keep their version."
        )
    if not same:
        raise ValidationError(
            f"Template '{template.label}' already exists with other content (sha256:{_source_digest(template)}); set a "
            "new version. Existing VMs keep their version."
        )


def is_same_source(template: Template, source: AnySource) -> bool | None:
    """Return whether the template was created from this source, or None if this is unknown."""
    same = _same_content(template, source)
    if same is not None:
        return same
    if isinstance(source, DiskSource):
        return template.source.get(source.spec.source_type) == source.spec.location
    return True if _same_url(template, source.origin) else None


def _same_content(template: Template, source: AnySource) -> bool | None:
    """Return whether the source has the content of the template, or None if its digest is unknown."""
    checksum = source.origin.checksum
    if checksum and has_digest(template, checksum.algorithm, checksum.digest) is not None:
        return has_digest(template, checksum.algorithm, checksum.digest)
    if "sha256" in source.digests:
        return has_digest(template, "sha256", source.digests["sha256"])
    return None


def has_digest(template: Template, algorithm: str, digest: str) -> bool | None:
    """Return whether the template's source or image has this digest, or None if this algorithm was not recorded."""
    digests = [template.source[algorithm]] if algorithm in template.source else []
    digests += [template.sha256] if algorithm == "sha256" else []
    return digest in digests if digests else None


def _same_url(template: Template, origin: ImageRef) -> bool:
    return (
        origin.source_type == "url"
        and not origin.checksum
        and template.source.get("url") == public_url(origin.location)
    )


def _source_digest(template: Template) -> str:
    return template.source.get("sha256", template.sha256)


def _same_defaults(requested: Mapping[str, Any], existing: Mapping[str, Any]) -> bool:
    """Return whether two sets of defaults are equivalent."""
    from .._vm.options import template_defaults

    return dict(requested) == dict(existing) or template_defaults.same_defaults(requested, existing)


def _plan_description(spec: TemplateSpec, template: Template) -> Plan:
    changed_values: dict[str, Any] = {}
    if spec.os is not None:
        changed_values["os"] = spec.os or None
    if spec.description is not None:
        changed_values["description"] = spec.description or None
    defaults = None if spec.defaults is None else with_firmware(spec.defaults, template.source)
    if defaults is not None and not _same_defaults(defaults, template.defaults):
        changed_values["defaults"] = dict(defaults)
    after = replace(renamed(template, spec.name), **changed_values)
    if after == template:
        return Plan(spec.label)
    check_schema_version(template)
    return Plan(spec.label, [DescribeTemplate(template, after)])

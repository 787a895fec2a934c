# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rename templates. Only their descriptors change, so the volumes of a template can have another name than it has."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from .._core.errors import ValidationError
from .._core.hypervisor import Hypervisor
from .._core.plan import Change
from .._storage.contents.state import is_assumed
from .._storage.templates.library import Template, check_schema_version, templates_of
from .changes import DescribeTemplate
from .spec import TemplateSpec
from .state import TemplateState, read_current, template_pool


def renamed(template: Template, name: str) -> Template:
    """Return a template with this name."""
    return template if template.name == name else replace(template, name=name, former=(*template.former, template.name))


def with_renames(specs: Sequence[TemplateSpec]) -> list[TemplateSpec]:
    """Return the specs of a list. If one version of a template has `renamed_from`, all have it.

    Raise ValidationError if the list also has the old name, because it would be planned for the same volumes.
    """
    former = {spec.name: spec.renamed_from for spec in specs if spec.renamed_from and spec.state == "present"}
    names = [*(spec.name for spec in specs), *former.values()]
    for name, old in former.items():
        if names.count(old) > 1:
            raise ValidationError(
                f"Template '{name}' is renamed from '{old}', which the list names again; remove the other entry, or "
                "renamed_from if the template has its new name."
            )
    return [
        replace(spec, renamed_from=former[spec.name], listed=tuple(s.version for s in specs if s.name == spec.name))
        if spec.name in former
        else replace(spec, renamed_from=None)
        for spec in specs
    ]


def read_named(host: Hypervisor, pool: Any, spec: TemplateSpec) -> TemplateState:
    """Return the state of the template that has the name of the spec, or else the name in `renamed_from`.

    Raise ValidationError if it would be created, and the volumes of a renamed template are in the way.
    """
    version = str(spec.version)
    state = read_current(host, pool, spec.name, version)
    occupant = state.template or state.orphan
    if occupant and occupant.name == spec.name:
        return state
    stems = {found.name: found.stem for found in templates_of(host, pool) if found.version == version}
    stem = stems.get(spec.name) or stems.get(spec.renamed_from or "")
    if stem:
        return read_current(host, pool, stem, version)
    if occupant and spec.state == "present":
        raise ValidationError(
            f"Template '{spec.label}' was renamed to '{occupant.name}', which keeps its volumes; use that name, or "
            "another version."
        )
    return TemplateState(free=state.free) if occupant else state


def with_volumes_of(host: Hypervisor, spec: TemplateSpec, original: Template) -> TemplateSpec:
    """Return the spec for the copy of a renamed template. A stopped linked clone needs the same path on all hosts."""
    if not original.former or is_assumed(host, spec.pool):
        return spec
    is_taken = read_current(host, template_pool(host, spec.pool), original.stem, original.version).path
    return spec if is_taken else replace(spec, former=original.former)


def plan_other_versions(host: Hypervisor, spec: TemplateSpec, state: TemplateState) -> list[Change]:
    """Return the changes that rename the versions that the task does not list.

    They come before those of the listed version, whose new name shows that the rename is complete.
    """
    own = state.template or state.orphan
    if not spec.renamed_from or spec.state == "absent" or (own and own.name == spec.name):
        return []
    if state.orphan:
        raise ValidationError(f"Template '{state.orphan.label}' has lost its image; import it again before the rename.")
    templates = list(templates_of(host, template_pool(host, spec.pool)))
    taken = {template.version for template in templates if template.name == spec.name}
    others = [found for found in templates if found.name == spec.renamed_from and found.version not in spec.listed]
    for template in others:
        check_schema_version(template)
        if template.version in taken:
            raise ValidationError(
                f"Template '{template.label}' cannot be renamed, because '{spec.name}:{template.version}' exists; "
                "delete one of them."
            )
    return [DescribeTemplate(template, renamed(template, spec.name)) for template in others]

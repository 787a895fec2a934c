# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reconciliation of templates."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from .._core.errors import NotFoundError, ValidationError
from .._core.hypervisor import Hypervisor
from .._core.plan import Outcome, Plan, Resource, converge
from .._storage.contents.state import is_assumed, pool_free, pool_path
from .._storage.image.image_info import inspect_image
from .._storage.templates.library import SCHEMA_VERSION, Template, all_templates
from .._storage.usage.in_use import image_use
from .changes import DescribeTemplate, ImportTemplate, RemoveTemplate
from .disk_source import AnySource
from .iso_source import IsoSource, IsoSpec
from .plan import is_same_source, plan, with_descriptor_values
from .rename import plan_other_versions, read_named, with_renames, with_volumes_of
from .shared_import import check_not_importing
from .spec import TemplateSpec
from .state import TemplateState, require_writable, template_facts, template_pool, versions_in

if TYPE_CHECKING:
    from .peers import FromPeer

# Facts that are unknown before the image is read.
_UNKNOWN_FACTS = ("checksum", "size")


def converge_templates(host: Hypervisor, specs: Sequence[TemplateSpec], dry_run: bool) -> list[Outcome]:
    """Bring templates to the desired state."""
    outcomes = converge(host, TEMPLATE, [_with_version(host, spec) for spec in with_renames(specs)], dry_run=dry_run)
    for outcome in outcomes:
        if dry_run and not outcome.error:
            outcome.facts = _expected_facts(host, outcome)
    return outcomes


def _expected_facts(host: Hypervisor, outcome: Outcome) -> dict[str, Any]:
    """Return the facts of a template after its plan is applied."""
    for change in outcome.plan.changes[::-1]:
        if isinstance(change, ImportTemplate):
            path = f"{pool_path(host, change.pool)}/{change.expected('').image}"
            facts = template_facts(change.expected(path))
            return {key: value for key, value in facts.items() if key not in _UNKNOWN_FACTS}
        if isinstance(change, DescribeTemplate):
            return template_facts(change.after)
        if isinstance(change, RemoveTemplate):
            return {"name": change.name, "version": change.version, "state": "absent"}
    return outcome.facts


def _with_version(host: Hypervisor, spec: TemplateSpec) -> TemplateSpec:
    """Return the spec with a version: if none is set, the only existing one."""
    if spec.version is not None or is_assumed(host, spec.pool):
        return spec
    versions = versions_in(host, template_pool(host, spec.pool), spec.name)
    if len(versions) > 1:
        raise ValidationError(
            f"Template '{spec.name}' has the versions {', '.join(versions)} in pool '{spec.pool}'; set version."
        )
    return replace(spec, version=versions[0] if versions else None)


def _plan(host: Hypervisor, spec: TemplateSpec) -> Plan:
    state = _read_state(host, spec)
    others = plan_other_versions(host, spec, state)
    if state.image and not state.template:
        check_not_importing(host, spec.pool, spec.name, str(spec.version), state.image)
    if spec.state == "present" and state.template is None and not is_assumed(host, spec.pool):
        require_writable(host, spec.pool)
    template_source = state.template.source if state.template else None
    peer_source, warnings = _find_on_peers(host, spec, state)
    source: AnySource | None = peer_source
    if peer_source:
        spec = with_volumes_of(host, with_descriptor_values(spec, peer_source.template), peer_source.template)
    elif spec.origin:
        source = inspect_image(host, spec.origin, template_source, spec.timeout, spec.workdir)
    elif isinstance(spec.capture, IsoSpec):
        from . import installer

        source = installer.inspect_iso(host, spec.capture, spec.os, template_source, spec.timeout)
        spec = spec if state.template else with_detected_values(spec, source)
    elif spec.capture:
        from . import capture

        source = capture.inspect_disk(host, spec.capture, template_source)
        spec = _with_vm_defaults(host, spec, state)
    if source is None and warnings:
        raise NotFoundError(
            f"Template '{spec.label}' is not available from its peers and has no other source: {' '.join(warnings)}"
        )
    result = plan(spec, state, source, [] if state.template else _in_other_pools(host, spec))
    result.changes[:0] = others
    result.warnings += warnings
    return result


def _find_on_peers(host: Hypervisor, spec: TemplateSpec, state: TemplateState) -> tuple[FromPeer | None, list[str]]:
    """Return the template of a peer if it is missing here, and warnings about skipped peers."""
    if not spec.peers or state.template or spec.state == "absent":
        return None, []
    from . import peers

    return peers.find_peer_template(spec.label, spec.peers, lambda template: _is_suitable(host, spec, template))


def _is_suitable(host: Hypervisor, spec: TemplateSpec, template: Template) -> bool:
    """Return whether the template of a peer has the requested image. Any image is suitable if no source is set.

    Templates of installation media and descriptors of a newer format are not downloaded from peers.
    """
    if spec.capture or template.iso or template.form > SCHEMA_VERSION:
        return False
    source = inspect_image(host, spec.origin, template.source, spec.timeout, spec.workdir) if spec.origin else None
    return source is None or bool(is_same_source(template, source))


def with_detected_values(spec: TemplateSpec, source: IsoSource) -> TemplateSpec:
    """Return the spec of a new template; unset options have the values that were detected on the medium."""
    return replace(
        spec,
        os=source.os if spec.os is None else spec.os,
        defaults=source.defaults if spec.defaults is None else spec.defaults,
    )


def _with_vm_defaults(host: Hypervisor, spec: TemplateSpec, state: TemplateState) -> TemplateSpec:
    """Return the spec of a new template; unset defaults are those of the source VM."""
    if state.template or spec.defaults is not None or not spec.capture or spec.capture.pool:
        return spec
    from . import capture

    return replace(spec, defaults=capture.defaults_from_vm(host, spec.capture.name))


def _read_state(host: Hypervisor, spec: TemplateSpec, with_users: bool = True) -> TemplateState:
    """Return the state of the template. The users of its image are only read before a deletion."""
    if is_assumed(host, spec.pool):
        return TemplateState(free=pool_free(host, spec.pool))
    pool = template_pool(host, spec.pool)
    if spec.version is None:
        return TemplateState()
    state = read_named(host, pool, spec)
    if spec.state == "present" or not (with_users and state.path):
        return state
    use = image_use(host).use_of(state.path)
    return replace(state, users=use.users, doubts=use.doubts if state.template or state.orphan else ())


def _in_other_pools(host: Hypervisor, spec: TemplateSpec) -> list[Template]:
    """Return the templates with the same name (and version, if set) in other pools. VMs could not distinguish them."""
    templates = [
        template for template in all_templates(host) if template.name == spec.name and template.pool != spec.pool
    ]
    return [template for template in templates if spec.version in (None, template.version)]


def _facts(host: Hypervisor, spec: TemplateSpec) -> dict[str, Any]:
    state = _read_state(host, spec, with_users=False)
    if state.template is not None:
        return template_facts(state.template)
    return {"name": spec.name, **({"version": spec.version} if spec.version else {}), "state": "absent"}


TEMPLATE: Resource[TemplateSpec] = Resource(lambda spec: spec.label, _plan, _facts)

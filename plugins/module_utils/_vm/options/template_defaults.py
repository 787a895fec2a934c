# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VM options that a template sets as defaults. They are validated in the same way as the options of a VM.

Defaults are only used at creation. Later changes to the defaults of a template do not affect existing VMs.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..._core.deprecated import current_arguments
from ..._core.errors import ValidationError
from ..._domain.argument_spec import template_arguments
from .spec import VmSpec

if TYPE_CHECKING:
    from ..._storage.templates.library import Template


def drop_unset(options: Any) -> Any:
    """Return nested options without those that are None, which Ansible adds for options that are not set."""
    if isinstance(options, Mapping):
        return {key: drop_unset(value) for key, value in options.items() if value is not None}
    return [drop_unset(item) for item in options] if isinstance(options, (list, tuple)) else options


def validate_defaults(defaults: Mapping[str, Any]) -> dict[str, Any]:
    """Return the defaults, converted to the types of the options; raise ValidationError for unknown options or types.

    The values are not validated further, because this would require the declarations of all options.
    """
    spec = template_arguments()
    # Templates of earlier releases can have sizes without a unit. The task that stored them shows the warning.
    result = ArgumentSpecValidator(spec).validate(current_arguments(spec, drop_unset(defaults), lambda _message: None))
    if result.error_messages:
        raise ValidationError(f"its defaults are invalid ({result.error_messages[0].rstrip('.')}); correct them.")
    options: dict[str, Any] = drop_unset(result.validated_parameters)
    return options


def read_defaults(defaults: Mapping[str, Any]) -> VmSpec:
    """Return the defaults as a VM specification; raise ValidationError if they are invalid."""
    options = validate_defaults(defaults)
    try:
        return VmSpec.read("template", options)
    except ValidationError as error:
        raise ValidationError(f"its defaults: {error}") from error


def same_defaults(one: Mapping[str, Any], other: Mapping[str, Any]) -> bool:
    """Return whether two sets of defaults are equivalent, even if they are written differently."""
    try:
        return read_defaults(one) == read_defaults(other)
    except ValidationError:
        return False


def with_defaults(spec: VmSpec, template: Template) -> VmSpec:
    """Return the specification of a new VM, completed with the defaults of its template. Lists are not merged.

    Raise ValidationError if the defaults are invalid for this version of the collection.
    """
    if not template.defaults:
        return spec
    try:
        defaults = read_defaults(template.defaults)
    except ValidationError as error:
        raise ValidationError(f"VM '{spec.name}' cannot be created from template {template.label}: {error}") from error
    has_guest_config = spec.cloud_init is not None or spec.ignition
    return replace(
        spec,
        pool=spec.pool or defaults.pool,
        machine={**defaults.machine, **spec.machine},
        devices={**defaults.devices, **spec.devices},
        cloud_init=spec.cloud_init if has_guest_config else defaults.cloud_init,
    )


def seed_to_remember(spec: VmSpec, template: Template | None) -> str | None:
    """Return the `cloud_init` defaults of the template as JSON for the metadata of a new VM, or None.

    They are needed to rewrite the seed if the addresses of the VM's NICs change.
    """
    if template is None or spec.cloud_init is not None or spec.ignition or "cloud_init" not in template.defaults:
        return None
    return json.dumps(template.defaults["cloud_init"], sort_keys=True)

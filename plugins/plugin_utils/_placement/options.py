# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of kvm_placement, validated against its documentation."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import yaml
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ...module_utils._core.arguments import argument_error
from ...module_utils._core.as_typed import as_typed
from ...module_utils._core.errors import ValidationError
from ...modules.kvm_placement import DOCUMENTATION

_KEYS = ("type", "elements", "required", "choices")


def _check_text(options: Mapping[str, Any], spec: Mapping[str, Any], place: str) -> None:
    """Refuse what YAML has read as a number or boolean where text is needed. Ansible would make 7 of the name 007."""
    for name, value in options.items():
        option = spec.get(name, {})
        for number, item in enumerate(value if isinstance(value, list) else [value], 1):
            if isinstance(item, Mapping) and "options" in option:
                entry = f" {item.get('name', number)}" if isinstance(value, list) else ""
                _check_text(item, option["options"], f"{place}{name}{entry}: ")
            elif "str" in (option.get("type"), option.get("elements")) and not isinstance(item, str):
                raise ValidationError(
                    f"{place}{name} {item!r:.40} is no text; give a size its unit, and put other values in quotes."
                )


def _spec(options: Mapping[str, Any]) -> dict[str, Any]:
    """Return the argument spec. The planner has the defaults, because its other callers do not come through here."""
    return {
        name: {
            **{key: option[key] for key in _KEYS if key in option},
            **({"options": _spec(option["suboptions"])} if "suboptions" in option else {}),
        }
        for name, option in options.items()
    }


def _without_unset(value: Any) -> Any:
    if isinstance(value, Mapping):
        return {key: _without_unset(item) for key, item in value.items() if item is not None}
    return list(map(_without_unset, value)) if isinstance(value, list) else value


def validated(arguments: Mapping[str, Any], label: str = "kvm_placement") -> dict[str, Any]:
    """Return the options that are set, in their types. Raise ValidationError if one is unknown or invalid."""
    policy = arguments.get("policy")
    if not isinstance(policy, str | Mapping | None):
        raise ValidationError(f"{label}: the policy is neither a name nor a dictionary; set one of them.")
    arguments = _without_unset({**arguments, "policy": {"name": policy} if isinstance(policy, str) else policy})
    _check_text(arguments, SPEC, "")
    # Choices in any case.
    arguments = as_typed(SPEC, arguments)[0]
    if error := argument_error(SPEC, arguments):
        raise ValidationError(f"{label}: {error}")
    result = ArgumentSpecValidator(SPEC).validate(arguments)
    if result.error_messages:
        raise ValidationError(f"{label}: {result.error_messages[0].rstrip('.')}.")
    options: dict[str, Any] = _without_unset(result.validated_parameters)
    return options


SPEC = _spec(yaml.safe_load(DOCUMENTATION)["options"])

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables on which the value of a variable depends. In doubt, a word in a template counts as a variable."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

_MISSING = object()
_TEMPLATE = re.compile(r"\{[{%].*[}%]\}", re.DOTALL)
# These can read variables that the template does not name.
_INDIRECT = re.compile(r"""\bvars\b|\b(lookup|query|q)\s*\((?!\s*['"](ansible\.builtin\.)?(env|file|password)['"])""")


def dependencies(name: str, variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values, not yet templated, of a variable and of all variables that its templates name."""
    found: dict[str, Any] = {}
    pending = {name}
    while pending:
        current = pending.pop()
        found[current] = variables.get(current, _MISSING)
        for template in set(_templates(found[current])):
            words = {*re.findall(r"\w+", template), *(["inventory_hostname"] if _INDIRECT.search(template) else [])}
            pending |= words - found.keys() - {"vars"}
    return found


def _templates(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield from _TEMPLATE.findall(value)
    elif isinstance(value, (dict, list, tuple)):
        for item in [*value, *value.values()] if isinstance(value, dict) else value:
            yield from _templates(item)


def are_same(values: Mapping[str, Any], variables: Mapping[str, Any]) -> bool:
    """Return whether the variables of a host have these values."""
    pairs = ((value, variables.get(name, _MISSING)) for name, value in values.items())
    return all(one is other or (isinstance(one, (str, list, dict)) and one == other) for one, other in pairs)

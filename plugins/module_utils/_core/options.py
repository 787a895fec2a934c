# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conversion of an option declaration to an argument spec and to documentation.

A declaration has the keys of both. Suboptions are under `options`. Each line of a description is a paragraph.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

_UNDOCUMENTED = ("options", "no_log", "deprecated_aliases", "removed_in_version", "removed_from_collection")


def option(description: str, kind: str = "str", **more: Any) -> dict[str, Any]:
    """Return the declaration of an option."""
    return {"description": description, "type": kind, **more}


def argument(entry: Mapping[str, Any]) -> dict[str, Any]:
    """Return the entry of an option in an argument spec."""
    spec = {key: value for key, value in entry.items() if key != "description"}
    if "options" in spec:
        spec["options"] = {name: argument(inner) for name, inner in spec["options"].items()}
    return spec


def to_documentation(entry: Mapping[str, Any]) -> dict[str, Any]:
    """Return the entry of an option in the documentation. Some keys only exist in argument specs."""
    documented = {key: value for key, value in entry.items() if key not in _UNDOCUMENTED}
    if "\n" in entry.get("description", ()):
        documented["description"] = entry["description"].split("\n")
    if "options" in entry:
        documented["suboptions"] = {name: to_documentation(inner) for name, inner in entry["options"].items()}
    return documented

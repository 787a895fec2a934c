# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Paths of nested options, such as "cpu.topology.cores", to find options without a test case."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.composite_fields import ElementList, Group
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.fields import Element, Field


def field_paths(element: type[Element], prefix: str = "") -> dict[str, Field]:
    """Return all fields of an element by path."""
    fields = {f"{prefix}{name}": field for name, field in element.fields.items()}
    for name, field in element.fields.items():
        if isinstance(field, (Group, ElementList)):
            fields |= field_paths(field.element, f"{prefix}{name}.")
    return fields


def option_paths(params: Iterable[Any]) -> set[str]:
    """Return the paths of all options that are set in several module parameters."""
    return {path for value in params for path in _paths(value, "")}


def _paths(value: Any, prefix: str) -> set[str]:
    if isinstance(value, list):
        return {path for item in value for path in _paths(item, prefix)}
    if not isinstance(value, dict):
        return set()
    return {f"{prefix}{key}" for key in value} | {
        path for key, item in value.items() for path in _paths(item, f"{prefix}{key}.")
    }

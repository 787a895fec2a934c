# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for property tests of parsers."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from hypothesis import strategies as st

SCALARS = st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=20)
VALUES = st.recursive(
    SCALARS,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=5), inner, max_size=3),
    max_leaves=8,
)


def result_or_refusal(function: Callable[..., Any], *arguments: Any, **named: Any) -> Any:
    """Return the result of a function, or None if it refuses its input. All other errors are defects."""
    try:
        return function(*arguments, **named)
    except ValidationError:
        return None


def nested(levels: int) -> dict[str, Any]:
    """Return dictionaries with this number of levels."""
    value: dict[str, Any] = {}
    for _level in range(levels - 1):
        value = {"a": value}
    return value

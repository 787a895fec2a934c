# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A finding of any kind, with its texts in English."""

from __future__ import annotations

from typing import Any

from ..._placement.filters import amount
from .kinds import KINDS, PARAMETERS
from .model import Finding

_MOST_NAMES = 20


def finding(kind: str, name: str, cluster: str, host: str | None, severity: str = "", **parameters: Any) -> Finding:
    """Return a finding about the object with this name."""
    usual, object_type, message, cure = KINDS[kind]
    words = {"object": name, "host": host, **{key: _shown(key, value) for key, value in parameters.items()}}
    return {
        "kind": kind,
        "severity": severity or usual,
        "object_type": object_type,
        "object": name,
        "cluster": cluster,
        "host": host,
        "parameters": parameters,
        "message": message.format_map(words),
        "cure": cure.format_map(words),
    }


def _shown(key: str, value: Any) -> str:
    kind = PARAMETERS.get(key)
    if kind == "names":
        return ", ".join(value[:_MOST_NAMES]) + f", and {len(value) - _MOST_NAMES} more" * (len(value) > _MOST_NAMES)
    return amount(value) if kind == "bytes" else f"{value:.0f} %" if kind == "percent" else str(value)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of a comparison for the terminal."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ....module_utils._core.text import printable
from ..._cluster.tables import table
from ..._engine.plan import by_hosts

_HEADER = ("OBJECT", "HOST", "DIFFERENCE", "OPTION", "EXPECTED", "ACTUAL")
_MAX_WIDTH = 60


def lines(drift: Mapping[str, Any]) -> list[str]:
    """Return the table of the differences, what was not compared, and the verdict."""
    rows = [
        [f"{row['kind']} {row['name']}", *(row[key] for key in ("host", "type", "option", "expected", "actual"))]
        for row in drift["differences"]
    ]
    reasons = ((row["host"], ": ".join(filter(None, [row["name"], row["reason"]]))) for row in drift["unknown"])
    return [
        *([*table(_HEADER, (list(map(_cell, row)) for row in rows)), ""] if rows else []),
        *(printable(f"Not compared on {line}") for line in by_hosts(reasons)),
        *([printable(f"Switched off, and not compared: {', '.join(drift['off'])}.")] if drift["off"] else []),
        verdict(drift),
    ]


def verdict(drift: Mapping[str, Any]) -> str:
    """Return the result in one line."""
    count = len(drift["differences"])
    found = f"{count} difference{'' if count == 1 else 's'} from the inventory"
    text = {
        "clean": f"No drift on {', '.join(drift['hosts'])}",
        "drift": f"Drift: {found}",
        "incomplete": f"The comparison is incomplete, and has found {found}",
    }[drift["status"]]
    return printable(f"{text} ({len(drift['accepted'])} accepted)." if drift["accepted"] else f"{text}.")


def _cell(value: str | None) -> str:
    text = printable(value or "")
    return text if len(text) <= _MAX_WIDTH else f"{text[: _MAX_WIDTH - 3]}..."

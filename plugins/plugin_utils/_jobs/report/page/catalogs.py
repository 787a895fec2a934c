# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The message catalogs of the page: one file in messages/ for each language.

In a message, {name} is a placeholder, and "|" separates the singular from the plural. The English texts of findings
are those of kinds.py.
"""

from __future__ import annotations

import json
from pathlib import Path

from ..kinds import KINDS


def catalogs() -> dict[str, dict[str, str]]:
    """Return the messages by language tag and key."""
    files = sorted((Path(__file__).parent / "messages").glob("*.json"))
    found = {file.stem: json.loads(file.read_text(encoding="utf-8")) for file in files}
    for name, kind in KINDS.items():
        found["en"].update({f"finding.{name}": kind.message, f"cure.{name}": kind.cure})
    return found

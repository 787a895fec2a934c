# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Text for XML, JSON, and terminals."""

from __future__ import annotations

import json
import re
from typing import Any

from .errors import ValidationError

# Characters that are not allowed in XML 1.0. lxml raises a ValueError for them that does not name the option.
_NOT_XML = "[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]"

# Replaces secrets in plans, diffs, and results.
HIDDEN = "(hidden)"


def first_invalid_char(text: str) -> str | None:
    """Return the first character that is not allowed in XML, or None. All printable characters are allowed."""
    match = None if text.isprintable() else re.search(_NOT_XML, text)
    return match.group() if match else None


def printable(text: str) -> str:
    """Return a text for terminals. Control characters, which may come from a guest, are escaped."""
    return "".join(char if char.isprintable() else repr(char)[1:-1] for char in escape_surrogates(text))


def escape_surrogates(value: Any) -> Any:
    """Return a result with the bytes of file names that are not UTF-8 as escapes, because Ansible rejects them."""
    if isinstance(value, str):
        return value if value.isascii() else re.sub("[\udc80-\udcff]", lambda m: f"\\x{ord(m[0]) & 0xFF:x}", value)
    if isinstance(value, dict):
        return {escape_surrogates(key): escape_surrogates(item) for key, item in value.items()}
    return [escape_surrogates(item) for item in value] if isinstance(value, (list, tuple)) else value


def check_xml_text(option: str, value: Any) -> str:
    """Return the value of an option as text. Raise ValidationError for characters that are not allowed in XML."""
    invalid = first_invalid_char(str(value))
    if invalid:
        raise ValidationError(
            f"{option} contains the character U+{ord(invalid):04X}, which is not allowed in XML; remove it."
        )
    return str(value)


def to_json(value: Any) -> str:
    """Return a value as JSON with sorted keys, so that equal values result in equal text."""
    return json.dumps(value, indent=2, sort_keys=True) + "\n"

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Text for XML, JSON, and terminals."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from .errors import ValidationError

# Characters that are not allowed in XML 1.0. lxml raises a ValueError for them that does not name the option.
_NOT_XML = "[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]"

MAX_DEPTH = 64
_MAX_DOCUMENT_MIB = 16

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


def to_yaml(value: Any) -> str:
    """Return JSON that is also YAML. YAML does not join the two escapes of a character above U+FFFF."""
    escapes = r"(\\\\)|\\ud[89ab]..\\ud[c-f].."
    return re.sub(escapes, lambda match: match[1] or json.loads(f'"{match[0]}"'), to_json(value))


def check_document(label: str, document: Any) -> None:
    """Raise ValidationError if a value is not a dictionary or text, or exceeds a limit. The message omits the value."""
    if not isinstance(document, (Mapping, str)):
        raise ValidationError(f"{label} is neither a dictionary nor text; set one of them.")
    level: list[Any] = [document]
    for _depth in range(MAX_DEPTH):
        lists = (item.values() if isinstance(item, Mapping) else item for item in level if not isinstance(item, str))
        level = [item for items in lists for item in items if isinstance(item, (Mapping, list, tuple))]
    if level:
        raise ValidationError(f"{label} has more than {MAX_DEPTH} levels; nest it less deeply.")
    try:
        text = document if isinstance(document, str) else json.dumps(document, ensure_ascii=False, sort_keys=True)
        size = len(text.encode())
    except (TypeError, ValueError) as error:
        raise ValidationError(f"{label} contains binary data; use text in UTF-8 that is not compressed.") from error
    if size > _MAX_DOCUMENT_MIB * 1024**2:
        raise ValidationError(f"{label} is larger than {_MAX_DOCUMENT_MIB} MiB; let the guest download large files.")

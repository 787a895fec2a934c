# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validation of object names."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from typing import Any

from .errors import ValidationError
from .text import first_invalid_char

_NAME = re.compile(r"[^\x00-\x1f\x7f/]+")
_MAX_BYTES = 200


def check_name(object_type: str, name: Any) -> str:
    """Return the name as text. Raise ValidationError if libvirt or a file system does not support it.

    `object_type` begins the message, such as "Pool".
    """
    text = str(name or "")
    is_invalid = text.strip() != text or text.startswith(".") or first_invalid_char(text) is not None
    if is_invalid or not _NAME.fullmatch(text) or len(text.encode(errors="replace")) > _MAX_BYTES:
        raise ValidationError(
            f"{object_type} name {text[:60]!r} cannot be used; use 1 to {_MAX_BYTES} bytes without slashes, control "
            "characters, a leading dot, or spaces at the beginning or end."
        )
    return text


def check_unique(label: str, values: Sequence[str]) -> None:
    """Raise ValidationError if a value occurs twice in the list of a task. `label` begins the message."""
    duplicates = sorted(value for value, count in Counter(values).items() if count > 1)
    if duplicates:
        raise ValidationError(f"{label} '{duplicates[0]}' is set more than once in the list; it must be unique.")

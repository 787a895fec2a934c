# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings in files with lines of the form `name = value`. Other settings and comments are kept."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._core.errors import ValidationError
from .._core.plan import PlanEntry
from .files import WriteFile, current_access, read_text

_STRING = r""" "[^"\n]*" | '[^'\n]*' """
# A string, a list that can have several lines and comments, or a word.
_VALUE = rf"""{_STRING} | \[ (?: {_STRING} | \#[^\n]*\n | [^]"'\#] )* \] | [^\s\#]*"""


def _pattern(name: str) -> re.Pattern[str]:
    return re.compile(rf"^([ \t]* {re.escape(name)} [ \t]* = [ \t]*) ({_VALUE})", re.MULTILINE | re.VERBOSE)


def setting(text: str, name: str) -> str | None:
    """Return the value of a setting as it is written, or None."""
    match = _pattern(name).search(text)
    return match[2] if match else None


def with_setting(text: str, name: str, value: str, separator: str) -> str:
    """Return the text with a setting. All occurrences are changed: libvirt uses the first one, and shells the last."""
    changed, count = _pattern(name).subn(lambda match: match[1] + value, text)
    newline = "\n" if text and not text.endswith("\n") else ""
    return changed if count else f"{text}{newline}{name}{separator}{value}\n"


def libvirt_value(name: str, value: Any) -> str:
    """Return a value in the syntax of libvirt's configuration files, which has no escape sequences."""
    if isinstance(value, int):
        return str(int(value))
    if isinstance(value, list):
        return f"[{', '.join(libvirt_value(name, entry) for entry in value)}]"
    if isinstance(value, str) and value.isprintable() and '"' not in value:
        return f'"{value}"'
    raise ValidationError(
        f"Setting '{name}' is invalid; use a whole number, a boolean, a list, or one line of text without quotes."
    )


@dataclass(frozen=True)
class WriteSettings(WriteFile):
    """Change settings of a file. Plans show only these, because other settings can be passwords."""

    names: Sequence[str] = ()

    def lines(self) -> Sequence[PlanEntry]:
        values = [(name, setting(self.before, name), setting(self.after, name)) for name in self.names]
        return [
            PlanEntry(f"set {name} to {after} in {self.path}", f"{self.path}: {name}", before, after)
            for name, before, after in values
        ]


def changed_settings(path: str, values: Mapping[str, str], separator: str = " = ") -> list[WriteSettings]:
    """Return the change of a file if settings differ."""
    before = after = read_text(path)
    names = [name for name, value in values.items() if with_setting(before, name, value, separator) != before]
    for name in names:
        after = with_setting(after, name, values[name], separator)
    return [WriteSettings(path, before, after, names=names, **current_access(path))] if names else []

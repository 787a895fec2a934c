# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove secrets from text that has no structure. It is the second defense: the first is not to collect them."""

from __future__ import annotations

import base64
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any
from urllib.parse import quote
from xml.sax.saxutils import escape

from ..._core.text import HIDDEN

_WORDS = (
    r"passw|\bpass\b|pwd|passphrase|secret|credential|psk|community|authorization|cookie|hexadecimal_kg|user[-_]data"
)
# Names of settings whose value is a secret. Corosync has a `token` that is a time.
SECRET_NAME = re.compile(rf"{_WORDS}|token|api_?key|authkey|(?:\b|_)key(?![a-z])", re.IGNORECASE)
# A value can contain quotes and spaces, so everything after one of these is removed. All repetitions have a limit.
_BEFORE_SECRET = re.compile(
    rf"""(?!token\w{{0,40}}:\ \d{{1,6}}$) (?:{SECRET_NAME.pattern}) [\w.-]{{0,40}} (?:\\?["']|&quot;)? \s{{0,8}} [=:]
    | (?:passw(?:or)?d|passphrase|bearer|--secret|--token)[ ] | name=\\?["'][\w-]{{0,40}}(?:{_WORDS}) | (?-i:\s-P\s)
    | "(?:execute|arguments|data)\\?"\s?: | Invoked\ with | COMMAND= | PRIVATE\ KEY""",
    re.IGNORECASE | re.VERBOSE,
)
_PARTS = (
    # The user and the password in a URL, and in the kernel parameter of iSCSI.
    re.compile(r"(://(?!root@)|iscsi:)\S{1,2000}(?=@)"),
    re.compile(r"(://[^\s?]{0,2000}\?)[^\s'\"]+"),
    # The hash of a password.
    re.compile(r"(\$(?:[156y7]|2[aby])\$)\S+"),
)
# As long as the key of Ceph. Paths have more slashes, and identifiers do not mix cases.
_BASE64 = re.compile(r"[A-Za-z0-9+/]{38,}={0,2}")
_MAX_SLASHES = 4
_CONTROL = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff]")
# Shorter values would be found in ordinary words, whose gaps would reveal them.
_MIN_LENGTH = 6


def scrub(text: str) -> str:
    """Return a text without whatever looks like a secret, and without control characters."""
    return "\n".join(map(_scrub_line, text.split("\n")))


def _scrub_line(line: str) -> str:
    for pattern in _PARTS:
        line = pattern.sub(rf"\1{HIDDEN}", line)
    match = _BEFORE_SECRET.search(line)
    line = f"{line[: match.end()]} {HIDDEN}" if match else line
    return _CONTROL.sub(lambda found: ascii(found[0])[1:-1], _BASE64.sub(_without_key, line))


def _without_key(match: re.Match[str]) -> str:
    text = match[0]
    is_path = text.count("/") > _MAX_SLASHES and text.startswith("/")
    return text if is_path or text in (text.lower(), text.upper()) else HIDDEN


def scrub_data(value: Any) -> Any:
    """Return JSON data without secrets. It keeps its structure."""
    if isinstance(value, Mapping):
        return {
            key: HIDDEN if isinstance(item, str) and SECRET_NAME.search(key) else scrub_data(item)
            for key, item in value.items()
        }
    if isinstance(value, list):
        return list(map(scrub_data, value))
    return scrub(value) if isinstance(value, str) else value


def remover(secrets: Iterable[str]) -> Callable[[str], str]:
    """Return a function that removes known secrets from a text, also if they are encoded for Base64, URLs, or XML."""
    known = {secret for secret in secrets if len(secret) >= _MIN_LENGTH}
    encoded = (base64.b64encode(secret.encode(errors="replace")).decode().rstrip("=") for secret in known)
    forms = {*known, *encoded, *(quote(secret, errors="replace") for secret in known), *map(escape, known)}
    pattern = re.compile("|".join(map(re.escape, sorted(forms, key=len, reverse=True))))
    return lambda text: pattern.sub(HIDDEN, text) if forms else text

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lines of the file authorized_keys (sshd(8))."""

from __future__ import annotations

import base64
import hashlib
import re
from dataclasses import dataclass

# Options, which can have spaces in quotes, the type, and the key.
_LINE = re.compile(
    r'\s*(?!#)(?:(?:[^\s"]|"(?:\\"|\\(?!")|[^"\\])*")+\s+)??((?:ssh|ecdsa|sk)-\S+)\s+([A-Za-z0-9+/=]+)(?!\S)'
)
# The limit of sshd in most versions.
_MAX_LINE = 16384


@dataclass(frozen=True)
class SshKey:
    """A line with a key. Lines with other options or another comment have the same fingerprint."""

    line: str
    fingerprint: str


def parse_key(line: str) -> SshKey | None:
    """Return the key in a line, or None."""
    match = _LINE.match(line[:_MAX_LINE])
    try:
        blob = base64.b64decode(match[2], validate=True) if match else b""
    except ValueError:
        return None
    # A key begins with the length and the name of its type (RFC 4253, section 6.6).
    if not match or not blob[4:].startswith(match[1].encode(errors="replace")):
        return None
    return SshKey(line, f"SHA256:{base64.b64encode(hashlib.sha256(blob).digest()).decode().rstrip('=')}")

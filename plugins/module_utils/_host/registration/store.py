# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a receiver. An invitation is a line of authorized_keys, which the account cannot change."""

from __future__ import annotations

import re
from pathlib import Path
from typing import NamedTuple

ACCOUNT = "kvmops-register"
HOME = f"/var/lib/{ACCOUNT}"
AUTHORIZED_KEYS, PROGRAM, REQUESTS = f"{HOME}/.ssh/authorized_keys", f"{HOME}/receive.pyz", f"{HOME}/requests"
ID = r"inv-[0-9a-f]{8}"
MARKER = "kvmops-invitation-1"
_ENTRY = re.compile(rf"^restrict,.* {MARKER} ({ID}) (\d+)$", re.MULTILINE)


class Invitation(NamedTuple):
    """`expires` is in seconds since the epoch, and `line` is the entry of authorized_keys."""

    expires: int
    line: str


def read_invitations() -> dict[str, Invitation]:
    """Return the invitations by their ID."""
    file = Path(AUTHORIZED_KEYS)
    text = file.read_text(encoding="utf-8", errors="replace") if file.exists() else ""
    return {match[1]: Invitation(int(match[2]), match[0]) for match in _ENTRY.finditer(text)}


def request_file(invitation: str) -> str:
    """Return the file whose existence means that an invitation is used."""
    return f"{REQUESTS}/{invitation}.json"

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program that sshd runs for an invitation, without privileges. It stores one request, or refuses it."""

from __future__ import annotations

import json
import os
import select
import sys
import syslog
import time
from collections.abc import Sequence
from tempfile import NamedTemporaryFile

from ..._core.errors import ValidationError
from ..._core.text import printable
from .request import MAX_BYTES, fingerprint, parse_request
from .store import ACCOUNT, REQUESTS, read_invitations, request_file

_SECONDS = 10


def main(arguments: Sequence[str], _run: object) -> int:
    """Receive the request for the invitation in the arguments, which authorized_keys sets. Return the exit code."""
    invitation, address = arguments[0], os.environ.get("SSH_CONNECTION", "").partition(" ")[0]
    try:
        code, message = 0, _receive(invitation, address)
    except ValidationError as error:
        code, message = 1, f"refused: {error}"
    except OSError as error:
        code, message = os.EX_TEMPFAIL, f"refused: the receiver cannot store the request: {error.strerror}."
    line = printable(f"{invitation} from {address}: {message}")
    syslog.openlog(ACCOUNT, facility=syslog.LOG_AUTH)
    syslog.syslog(syslog.LOG_WARNING if code else syslog.LOG_NOTICE, line)
    sys.stdout.write(f"{line}\n")
    return code


def _receive(invitation: str, address: str) -> str:
    text = _read_input().decode(errors="replace")
    # A connection can stay open after sshd has accepted its key.
    found = read_invitations().get(invitation)
    if not found:
        raise ValidationError("the invitation was revoked; create a new one.")
    if time.time() >= found.expires:
        raise ValidationError("the invitation has expired; create a new one.")
    request = parse_request(text)
    with NamedTemporaryFile("w", encoding="utf-8", dir=REQUESTS) as file:
        json.dump({"format": 1, "address": address, "time": int(time.time()), "text": text}, file)
        file.flush()
        os.fsync(file.fileno())
        try:
            # Only one of several processes can create the link.
            os.link(file.name, request_file(invitation))
        except FileExistsError:
            raise ValidationError("the invitation was already used; create a new one.") from None
    return f"{request.name} with the key {fingerprint(request.key)} waits for approval."


def _read_input() -> bytes:
    content, deadline = b"", time.monotonic() + _SECONDS
    while len(content) <= MAX_BYTES:
        left = deadline - time.monotonic()
        if left <= 0 or not select.select([0], [], [], left)[0]:
            raise ValidationError(f"the request took more than {_SECONDS} s; send it again.")
        part = os.read(0, MAX_BYTES + 1)
        if not part:
            return content
        content += part
    raise ValidationError(f"the request has more than {MAX_BYTES} bytes; run the command of the invitation unchanged.")

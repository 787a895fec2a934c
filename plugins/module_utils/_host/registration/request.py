# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The request of a new host: lines of the form NAME=VALUE. The receiver and the control node both check it."""

from __future__ import annotations

import base64
import hashlib
import re
from typing import NamedTuple

from ..._core.errors import ValidationError
from ..._core.text import printable

MAX_BYTES = 4096
FACTS = ("system", "product", "serial", "cpu", "threads", "memory", "kvm")
# The base64 text of an Ed25519 key begins with its type and length, and has no padding.
KEY = r"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI[A-P][A-Za-z0-9+/]{42}"
_MAX_FACT = 200
_LABEL = r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
# A resolver would take a name that ends with a number for an address.
_NAME = re.compile(rf"({_LABEL}\.)*(?!(\d+|0x[0-9a-f]*)$){_LABEL}", re.ASCII | re.IGNORECASE)
# The name becomes part of the name of a file.
_MAX_NAME = 200


class Request(NamedTuple):
    """What a host says about itself. `facts` are printable, and only meant to be shown."""

    name: str
    key: str
    facts: dict[str, str]


def is_host_name(name: str) -> bool:
    """Return True for a name of DNS that cannot be mistaken for an address."""
    return len(name) <= _MAX_NAME and bool(_NAME.fullmatch(name))


def fingerprint(key: str) -> str:
    """Return the fingerprint of a public key, as ssh-keygen -l shows it."""
    digest = hashlib.sha256(base64.b64decode(key.split()[1])).digest()
    return f"SHA256:{base64.b64encode(digest).decode().rstrip('=')}"


def parse_request(text: str) -> Request:
    """Return a request. Raise ValidationError, which quotes nothing of it, if it is malformed."""
    pairs = [line.partition("=") for line in text.removesuffix("\n").split("\n")]
    fields = {name: value for name, equals, value in pairs if equals}
    if len(fields) != len(pairs) or fields.keys() - {"format", "name", "key", *FACTS} or fields.get("format") != "1":
        raise ValidationError("the request is malformed; run the command of the invitation unchanged.")
    if not is_host_name(fields.get("name", "")):
        raise ValidationError("the host name is invalid; set one with letters, digits, hyphens, and dots.")
    if not re.fullmatch(KEY, fields.get("key", "")):
        raise ValidationError("the host key is no Ed25519 key; create one with ssh-keygen -A.")
    facts = {name: printable(fields[name].strip())[:_MAX_FACT] for name in FACTS if fields.get(name, "").strip()}
    return Request(fields["name"].lower(), fields["key"], facts)

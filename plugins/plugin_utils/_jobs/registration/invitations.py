# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The invitations of all receivers, and the decisions of the playbook invite."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from ipaddress import ip_address
from typing import Any, NamedTuple

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._host.registration.request import Request, fingerprint, is_host_name, parse_request
from ....module_utils._host.registration.store import ID
from ....module_utils._system.names import is_address
from .openssh import PUBLIC_KEY, Client

_MAX_SECONDS = 30 * 86400


class Entry(NamedTuple):
    """An invitation. A used one has a `request` and its source `address`, unless the file is damaged."""

    id: str
    receiver: str
    seconds: int
    is_used: bool
    request: Request | None = None
    address: str = ""

    @property
    def fingerprint(self) -> str:
        return fingerprint(self.request.key) if self.request else ""

    @property
    def line(self) -> str:
        """Return the entry for a list."""
        if self.request:
            state = f"used by {self.request.name} from {self.address}, waits for approval"
        elif self.is_used:
            state = "used, but its request is damaged; revoke it"
        else:
            state = f"open for {duration(self.seconds)}" if self.seconds > 0 else "expired"
        return f"{self.id} on {self.receiver}: {state}"


def duration(seconds: int) -> str:
    """Return a time in the largest unit of which it has at least two."""
    size, unit = next(pair for pair in ((86400, "days"), (3600, "h"), (60, "min"), (0, "s")) if seconds >= 2 * pair[0])
    return f"{round(seconds / (size or 1))} {unit}"


def read_entries(answers: Mapping[str, Facts]) -> list[Entry]:
    """Return the invitations in the answers of the receivers. Their requests are checked again."""
    return [
        Entry(name, host, int(found["seconds"]), found["request"] is not None, *_request(found["request"]))
        for host, answer in answers.items()
        for name, found in answer["invitations"].items()
        if re.fullmatch(ID, name)
    ]


def _request(content: str | None) -> tuple[Request | None, str]:
    try:
        stored = json.loads(content or "")
        # The zone of a link-local address only has a meaning on the receiver.
        address = str(ip_address(stored["address"].partition("%")[0]))
        return (parse_request(stored["text"]), address) if stored["format"] == 1 else (None, "")
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError, ValidationError):
        return None, ""


def by_receiver(entries: Iterable[Entry]) -> dict[str, list[str]]:
    """Return the IDs of invitations by their host."""
    ids: dict[str, list[str]] = {}
    for entry in entries:
        ids.setdefault(entry.receiver, []).append(entry.id)
    return ids


def to_revoke(entries: Sequence[Entry], words: Sequence[str], silent: Sequence[str]) -> tuple[list[Entry], list[str]]:
    """Return what IDs or `all` select, and notes. Raise ValidationError if a silent host may have an ID."""
    if not all(re.fullmatch(f"{ID}|all", word) for word in words):
        raise ValidationError("kvm_invite_revoke is invalid; set it to IDs such as inv-3fa90c12, or to all.")
    unknown = [word for word in words if word not in ("all", *(entry.id for entry in entries))]
    if unknown and silent:
        raise ValidationError(
            f"{', '.join(unknown)}: not found, and {', '.join(silent)} did not answer; run the playbook again later."
        )
    found = [entry for entry in entries if entry.id in words or ("all" in words and not entry.is_used)]
    return found, [f"{word}: no receiver has this invitation." for word in unknown]


def check_address(variable: str, address: str) -> str:
    """Return a name or an address in its standard form. Raise ValidationError unless other machines can use it."""
    if is_address(address) and "%" not in address:
        found = ip_address(address)
        found = getattr(found, "ipv4_mapped", None) or found
        if not (found.is_loopback or found.is_link_local or found.is_unspecified or found.is_multicast):
            return str(found)
    elif is_host_name(address) and address.lower().partition(".")[0] != "localhost":
        return address.lower()
    raise ValidationError(f"{address!r} is no name or address that other machines can connect to; set {variable}.")


def invitation_values(settings: Facts, receiver: Client, receiver_keys: Sequence[str], login: Client) -> dict[str, Any]:
    """Return the arguments of `snippets`, except for the token. `login` is the client for a host of the datacenter."""
    if not 1 <= settings["invite_valid_for"] <= _MAX_SECONDS:
        raise ValidationError(f"kvm_invite_valid_for is out of range; set it to 1 to {_MAX_SECONDS} seconds.")
    port = settings["invite_port"] or int(receiver.setting("port"))
    if not 1 <= port <= 65535:
        raise ValidationError("kvm_invite_port is out of range; set it to 1 to 65535.")
    user = settings["invite_user"] or login.setting("user")
    if not re.fullmatch(r"[A-Za-z_][\w.-]{0,31}", user, re.ASCII):
        raise ValidationError(f"{user!r} is no name for a local account; set kvm_invite_user.")
    given = [PUBLIC_KEY.match(text.strip()) for text in settings["invite_authorized_keys"] or ()]
    if not all(given):
        raise ValidationError(
            "kvm_invite_authorized_keys is invalid; list the contents of .pub files, without options."
        )
    keys = [match[0] for match in given if match] or login.own_keys()
    if not keys:
        raise ValidationError("The control node has no SSH key for the new host; set kvm_invite_authorized_keys.")
    usable = [key for key in receiver_keys if PUBLIC_KEY.fullmatch(key)]
    return {
        "address": check_address("kvm_invite_address", settings["invite_address"] or receiver.setting("hostname")),
        "port": port,
        "receiver_keys": [key for key in usable if key.startswith("ssh-ed25519 ")] or usable,
        "user": user,
        "keys": keys,
    }

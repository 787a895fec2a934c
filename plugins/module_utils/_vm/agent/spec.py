# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of kvm_guest, validated. Messages never contain a password or an argument of the command."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import ValidationError
from ..._core.names import check_name
from .ssh_keys import SshKey, parse_key

FROZEN, THAWED = "frozen", "thawed"
BASE64 = "base64"
ACTIONS = ("set_time", "set_password", "ssh_keys", "command", "trim")
_MAX_FREEZE = 3600  # seconds
_WINDOWS_PATH = r"[A-Za-z]:[\\/]|\\\\"


def guest_options() -> dict[str, Any]:
    """Return the argument spec for what is done in a guest."""
    # A private key that is passed by mistake must not be logged.
    user, keys = {"type": "str", "required": True}, {"type": "list", "elements": "str", "default": [], "no_log": True}
    password = {"user": user, **{name: {"type": "str", "no_log": True} for name in ("password", "password_hash")}}
    return {
        "command": {"type": "list", "elements": "str", "no_log": True},
        "stdin": {"type": "str", "no_log": True},
        "creates": {"type": "str"},
        "output_encoding": {"type": "str", "default": "utf-8"},
        "set_password": {"type": "dict", "no_log": False, "options": password},
        "ssh_keys": {"type": "dict", "no_log": False, "options": {"user": user, "add": keys, "remove": keys}},
        "fsfreeze": {"type": "str", "choices": [FROZEN, THAWED]},
        "thaw_after": {"type": "int", "default": 60},
        "trim": {"type": "bool", "default": False},
        "set_time": {"type": "bool", "default": False},
    }


@dataclass(frozen=True)
class Command:
    """A program with its arguments. It does not run if the path `creates` exists."""

    words: tuple[str, ...] = field(repr=False)
    stdin: str | None = field(repr=False)
    creates: str | None
    output_encoding: str


@dataclass(frozen=True)
class Password:
    """The password of a user, or its hash."""

    user: str
    secret: str = field(repr=False)
    is_hash: bool


@dataclass(frozen=True)
class Keys:
    """The SSH keys that a user must have, and must not have."""

    user: str
    add: tuple[SshKey, ...]
    remove: tuple[SshKey, ...]


@dataclass(frozen=True)
class GuestSpec:
    """What a task does in each of its guests. Times are in seconds."""

    command: Command | None
    password: Password | None
    keys: Keys | None
    fsfreeze: str | None
    thaw_after: int
    trim: bool
    set_time: bool
    timeout: int

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> GuestSpec:
        """Return the specification for the options. Raise ValidationError if they are invalid."""
        if not 1 <= params["thaw_after"] <= _MAX_FREEZE:
            raise ValidationError(f"thaw_after {params['thaw_after']} is out of range; choose 1 to {_MAX_FREEZE}.")
        if params["timeout"] < 1:
            raise ValidationError("timeout 0 leaves no time for the guests; choose at least 1.")
        others = [name for name in ACTIONS if params[name]]
        if params["fsfreeze"] and others:
            raise ValidationError(f"fsfreeze cannot be combined with {others[0]}; use two tasks.")
        password, keys = params["set_password"], params["ssh_keys"]
        return cls(
            _command(params),
            _password(password) if password else None,
            _keys(keys) if keys else None,
            *(params[name] for name in ("fsfreeze", "thaw_after", "trim", "set_time", "timeout")),
        )


def selected_names(params: Mapping[str, Any]) -> list[str]:
    """Return the names of the VMs of a task. Raise ValidationError if they are missing or invalid."""
    name, names = params["name"], params["names"]
    if (name is None) == (names is None):
        raise ValidationError("The task needs either name or names; set one of them.")
    return [check_name("VM", entry) for entry in ([name] if names is None else names)]


def _command(params: Mapping[str, Any]) -> Command | None:
    words, creates = params["command"], params["creates"]
    if words is None:
        for name in ("stdin", "creates"):
            if params[name] is not None:
                raise ValidationError(f"{name} has no effect without command; set command, or remove {name}.")
        return None
    if not words or not words[0] or any(word is None or "\0" in word for word in words):
        raise ValidationError("command is empty, or contains a null; list a program and its arguments.")
    if len(words) == 1 and " " in words[0] and any(words[0].count(quote) % 2 for quote in "'\""):
        raise ValidationError("command has a quote that is not closed; close it, or write the command as a list.")
    if creates is not None and ("\0" in creates or not re.match(f"/|{_WINDOWS_PATH}", creates)):
        raise ValidationError(f"creates {creates[:60]!r} is not an absolute path; use one such as /etc/motd.")
    return Command(tuple(words), params["stdin"], creates, _encoding(params["output_encoding"]))


def _encoding(name: str) -> str:
    if name != BASE64:
        try:
            b"\xff".decode(name, "replace")
        except (LookupError, TypeError, ValueError) as error:
            raise ValidationError(
                f"output_encoding {str(name)[:60]!r} is unknown; use one such as utf-8, cp850, or utf-16-le, or base64."
            ) from error
    return name


def _user(option: str, name: str | None) -> str:
    # The agent passes the line USER:PASSWORD to chpasswd.
    if not name or ":" in name or not name.isprintable():
        raise ValidationError(f"{option}.user {str(name)[:60]!r} is invalid; use the name of a user of the guest.")
    return name


def _password(options: Mapping[str, Any]) -> Password:
    password, hashed = options["password"], options["password_hash"]
    if bool(password) == bool(hashed):
        raise ValidationError("set_password needs either password or password_hash; set one of them.")
    if password and re.search(r"[\0\r\n]", password):
        raise ValidationError("set_password.password contains a line break or a null; remove it.")
    if hashed and not re.fullmatch(r"[!*]+|!*\$[\w$./=,+-]+", hashed, re.ASCII):
        raise ValidationError(
            "set_password.password_hash is not a hash as in /etc/shadow; create one with 'openssl passwd -6', or set "
            "password instead."
        )
    return Password(_user("set_password", options["user"]), password or hashed, bool(hashed))


def _keys(options: Mapping[str, Any]) -> Keys:
    add, remove = (_parsed_keys(name, options[name] or ()) for name in ("add", "remove"))
    both = sorted(add.keys() & remove.keys())
    if both:
        raise ValidationError(f"ssh_keys: the key {both[0]} is in add and in remove; list it once.")
    return Keys(_user("ssh_keys", options["user"]), tuple(add.values()), tuple(remove.values()))


def _parsed_keys(option: str, entries: Any) -> dict[str, SshKey]:
    """Return keys by fingerprint. The error does not show the entry, which may be a private key."""
    keys = {}
    for number, entry in enumerate(entries, 1):
        line = (entry or "").strip()
        key = parse_key(line) if line.replace("\t", " ").isprintable() else None
        if key is None:
            raise ValidationError(
                f"ssh_keys.{option}, entry {number} is not a public SSH key; use a list with one line of a .pub file "
                "in each entry."
            )
        keys[key.fingerprint] = key
    return keys

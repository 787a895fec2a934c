# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The request of a user. It is read as data, and each value must have the form of its option."""

from __future__ import annotations

import base64
import binascii
import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple

from ....module_utils._core.errors import KvmError, ValidationError
from ....module_utils._core.units import parse_size


class Refusal(KvmError):
    """An error whose text is for the user. `detail` is only for the log, because it can name the VMs of others."""

    def __init__(self, text: str, detail: str = "") -> None:
        super().__init__(text)
        self.detail = detail


class Action(NamedTuple):
    """The level that an action needs on its VM, and its options. One that counts or limits VMs `is_locked`."""

    level: str
    required: tuple[str, ...] = ("name",)
    optional: tuple[str, ...] = ()
    is_locked: bool = False


_SIZES = ("vcpus", "memory", "disk")
_SNAPSHOT = Action("power_user", ("name", "snapshot"), is_locked=True)
ACTIONS = {
    "list": Action("viewer", ()),
    "start": Action("user"),
    "stop": Action("user", optional=("force",)),
    "restart": Action("user", optional=("force",)),
    "console": Action("user"),
    "take": Action("user", is_locked=True),
    "return": Action("user", is_locked=True),
    "create": Action("power_user", ("name", "template", "ssh_key"), (*_SIZES, "network", "pool"), is_locked=True),
    "resize": Action("power_user", optional=_SIZES, is_locked=True),
    "snapshot": _SNAPSHOT,
    "restore": _SNAPSHOT,
    "delete_snapshot": _SNAPSHOT,
    "delete": Action("power_user", is_locked=True),
}
_MAX_WORDS, _MAX_LENGTH, _MAX_KEY_LENGTH = 16, 200, 4096
_KEY = re.compile(r"((?:sk-)?(?:ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp\d{3})(?:@openssh\.com)?) +([\w+/=]+)(?: .*)?")


class Request(NamedTuple):
    """`name` is a VM, or the desktop pool for the action take. `options` has the other values that are set."""

    action: str
    name: str
    options: Mapping[str, Any]


def shown(value: Any) -> str:
    """Return a value of a user for a message: short, and without control characters."""
    text = str(value)
    return ascii(text[:60] + "..." * (len(text) > 60))


def fields_of(words: Sequence[str]) -> dict[str, Any]:
    """Return the fields of a command line: ACTION [NAME] [OPTION=VALUE]... Dashes before an option are accepted."""
    if len(words) > _MAX_WORDS:
        raise Refusal(f"request: it has more than {_MAX_WORDS} words; name one VM, and each option once.")
    fields: dict[str, Any] = {}
    for word in words:
        key, equals, value = word.partition("=")
        if word == "--force":
            key, value = "force", "true"
        elif not equals:
            key, value = "name" if "action" in fields else "action", word
        key = key.removeprefix("--").replace("-", "_")
        if key in fields:
            raise Refusal(f"request: {shown(word)} is one value too many; write ACTION NAME OPTION=VALUE, each once.")
        fields[key] = value
    return fields


def read_request(fields: Mapping[str, Any]) -> Request:
    """Return the request. Raise Refusal if it is invalid. Empty values count as not set, as in a survey."""
    given = {key: value.strip() if isinstance(value, str) else value for key, value in fields.items()}
    given = {key: value for key, value in given.items() if value not in (None, "")}
    word = given.pop("action", "")
    name = str(word).lower().replace("-", "_")
    if name not in ACTIONS:
        raise Refusal(f"action {shown(word)} does not exist; choose one of: {', '.join(ACTIONS)}.")
    action = ACTIONS[name]
    allowed = (*action.required, *action.optional)
    for key in (key for key in given if key not in allowed):
        raise Refusal(f"{name}: option {shown(key)} is not allowed; the options are: {', '.join(allowed) or 'none'}.")
    options = {key: _READERS.get(key, _name)(key, _text(key, value)) for key, value in given.items()}
    missing = [key for key in action.required if key not in options]
    if missing:
        raise Refusal(f"{name}: the request is incomplete; set {' and '.join(missing)}.")
    return Request(name, options.pop("name", ""), options)


def _text(key: str, value: Any) -> str:
    limit = _MAX_KEY_LENGTH if key == "ssh_key" else _MAX_LENGTH
    text = str(value) if isinstance(value, (str, int)) else "\n"
    if len(text) > limit or not text.isprintable():
        raise Refusal(f"{key}: the value is invalid; write one line of at most {limit} printable characters.")
    if re.search(r"\{[{%#]|^#jinja2|[<>]", text):
        raise Refusal(f"{key}: the value contains a template or XML; write plain text.")
    return text


def _name(key: str, text: str) -> str:
    if "/" in text:
        raise Refusal(f"{key} {shown(text)} is a path; write a name.")
    return text


def _snapshot(key: str, text: str) -> str:
    if not re.fullmatch(r"\w[\w.-]{0,62}", text, re.ASCII):
        raise Refusal(f"{key} {shown(text)} is invalid; use up to 63 letters, digits, dots, dashes, and underscores.")
    return text


def _vcpus(key: str, text: str) -> int:
    if not re.fullmatch("0*[1-9][0-9]{0,3}", text):
        raise Refusal(f"{key} {shown(text)} is invalid; write a number from 1 to 9999.")
    return int(text)


def _size(key: str, text: str) -> str:
    try:
        parse_size(text, key)
    except ValidationError as error:
        raise Refusal(str(error)) from None
    return text


def _boolean(key: str, text: str) -> bool:
    if text.lower() not in ("true", "yes", "false", "no"):
        raise Refusal(f"{key} {shown(text)} is invalid; write true or false.")
    return text.lower() in ("true", "yes")


def _ssh_key(key: str, text: str) -> str:
    """Return a public key without its comment. The message omits the value, which may be a private key."""
    match = _KEY.fullmatch(text)
    try:
        if match and base64.b64decode(match[2], validate=True)[4:].startswith(match[1].encode()):
            return f"{match[1]} {match[2]}"
    except (binascii.Error, ValueError):
        pass
    raise Refusal(f"{key}: the value is no SSH public key; use the line in a file such as id_ed25519.pub.")


_READERS: Mapping[str, Callable[[str, str], Any]] = {
    "snapshot": _snapshot,
    "vcpus": _vcpus,
    "memory": _size,
    "disk": _size,
    "force": _boolean,
    "ssh_key": _ssh_key,
}

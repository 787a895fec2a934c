# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the arguments of a task as they were typed, before Ansible converts them.

YAML reads 24.10 as 24.1 and 0755 as 493. The control node therefore sends such values together with their text
(plugin_utils/_ansible/typed_text.py). Only the argument spec tells which of both is meant.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping
from typing import Any

from .deprecated import assumed_unit
from .text import MAX_DEPTH, printable

Spec = Mapping[str, Mapping[str, Any]]

# Key of {VALUE: 493, "text": "0755"}. The text is None if it is one of several spellings.
VALUE = "__kvmops_value"

_RAW = {"type": "raw"}
# The patterns match the end of the path of an option, such as vms.cloud_init.runcmd.
# Text in dictionaries and lists that the argument spec does not describe.
_TEXT = (
    r"(metadata|secrets|filter\.parameters)\..+|options\.(username|login|plug)|settings\..+_perms|runcmd"
    r"|(user_data|vendor_data|network_config)\.(.+\.)?"
    r"(bootcmd|commands(\..+)?|packages|content|name|set-name|hostname|fqdn|layout|password|(\w+_)?passwd|mac_?address)"
)
# Text that is never guessed from a number.
_EXACT = r"secrets\..+|password|(\w+_)?passwd|mac(_?address)?"
# Another text would be another object, or another instance for cloud-init.
_IDENTITIES = ("name", "instance_id")
_SYNONYMS = {"uefi": "efi", "ovmf": "efi", "seabios": "bios"}
# Where one text for a list is split. Ansible splits all others at each comma.
_SEPARATORS = {
    "runcmd": None,
    "oem_strings": None,
    "ssh_authorized_keys": r",(?=\s*(?:ssh|ecdsa|sk)-\S+ )",
    "paths": r",(?=\s*/)",
    "urls": r",(?=\s*\w+://)",
}


def as_typed(spec: Spec, arguments: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """Return the arguments with their original text, and with choices in the case of the argument spec.

    Also return an error message for each value whose text is lost. The messages contain no secrets.
    """
    reader = _Reader()
    aliases = {alias: option for option in spec.values() for alias in option.get("aliases", ())}
    return reader.read({"options": {**spec, **aliases}}, arguments, _Place()), list(dict.fromkeys(reader.errors))


class _Place:
    """The position of a value: its path of options, and the label of the named entry of a list that contains it."""

    def __init__(self, path: str = "", label: str = "", depth: int = 0, is_exact: bool = False) -> None:
        self.path, self.label, self.depth, self.is_exact = path, label, depth, is_exact

    def key(self, name: Any) -> _Place:
        dot = "." if self.label and not self.label.endswith(": ") else ""
        return _Place(f"{self.path}.{name}".lstrip("."), f"{self.label}{dot}{name}", self.depth + 1)

    def entry(self, entries: list[Any], entry: Any, has_options: bool) -> _Place:
        name = entry.get("name") if has_options and isinstance(entry, Mapping) else None
        label = f"{self.label} '{name[:60]}': " if isinstance(name, str) else self.label
        return _Place(self.path, label, self.depth + 1, is_exact=entries[0] in ("chmod", "/bin/chmod"))

    def matches(self, pattern: str) -> bool:
        return bool(re.search(rf"(^|\.)({pattern})\Z", self.path))


class _Reader:
    def __init__(self) -> None:
        self.errors: list[str] = []

    def read(self, option: Mapping[str, Any], value: Any, place: _Place) -> Any:
        if isinstance(value, str):
            return _text(option, value, place.path.rpartition(".")[2])
        if isinstance(value, (int, float)) or (isinstance(value, Mapping) and VALUE in value):
            return self._scalar(option, value if isinstance(value, Mapping) else {VALUE: value}, place)
        if place.depth > MAX_DEPTH:
            self.errors.append(f"{printable(place.label[:60])} has more than {MAX_DEPTH} levels; nest it less deeply.")
            return None
        if isinstance(value, Mapping):
            options = option.get("options", {})
            return {key: self.read(options.get(key, _RAW), item, place.key(key)) for key, item in value.items()}
        if isinstance(value, list):
            inner = {**option, "type": option.get("elements", "raw")}
            return [self.read(inner, item, place.entry(value, item, "options" in option)) for item in value]
        return value

    def _scalar(self, option: Mapping[str, Any], sent: Mapping[str, Any], place: _Place) -> Any:
        """Return the text of a number or boolean if text is meant, otherwise the value itself."""
        value, text = sent[VALUE], sent.get("text")
        is_declared = option.get("elements", option.get("type", "str")) in ("str", "path")
        if "choices" in option or not (is_declared or place.matches(_TEXT)):
            return value
        if text is None:
            if isinstance(value, bool):
                if place.matches(f"{_EXACT}|packages"):
                    self._refuse(place, "was read as a boolean, so its text may have changed; put it in quotes.")
            elif "text" in sent or _is_doubtful(option, value, place):
                self._refuse(place, "was read as a number, so its text may have changed; put it in quotes.")
            return value
        if text == str(value):
            # The numbers in documents stay numbers, so that existing seeds do not change.
            return text if is_declared else value
        if is_declared and place.path.rpartition(".")[2] in _IDENTITIES:
            self._refuse(place, f"{text} was read as {value}; put it in quotes. An object '{value}' may exist.")
        return text

    def _refuse(self, place: _Place, problem: str) -> None:
        self.errors.append(f"{printable(place.label)} {problem}")


def _is_doubtful(option: Mapping[str, Any], number: float, place: _Place) -> bool:
    """Return whether a number of unknown origin must not be used as text."""
    is_secret = option.get("no_log") and option.get("type", "str") == "str"
    is_fraction = isinstance(number, float) and not assumed_unit(place.path)
    return bool(is_secret or is_fraction or place.is_exact or place.matches(_EXACT))


def _text(option: Mapping[str, Any], text: str, name: str) -> Any:
    if "choices" in option and text not in option["choices"]:
        words = (text.lower(), _SYNONYMS.get(text.lower()))
        return next((choice for choice in option["choices"] if str(choice).lower() in words), text)
    if option.get("type") != "list":
        return text
    if name in _SEPARATORS:
        separator = _SEPARATORS[name]
        return [entry for entry in (re.split(separator, text) if separator else [text]) if entry]
    return _command(text) if name == "command" else text


def _command(text: str) -> Any:
    """Return the words of a command line. A program and its arguments can also be separated by commas."""
    try:
        return shlex.split(text) if " " in text.partition(",")[0] else text
    except ValueError:
        return [text]

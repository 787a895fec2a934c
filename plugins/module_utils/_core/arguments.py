# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the arguments of a task against the argument spec of a module.

Ansible's own messages do not name the invalid entry of a list, and list every option if one is misspelled. Ansible also
converts lists and dictionaries to strings without an error.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any, Callable

from ansible.module_utils.common import validation

from .text import printable

Spec = Mapping[str, Mapping[str, Any]]

_MAX_LISTED = 12
# States of other tools. By their spelling, "started" would suggest "restarted", and "deleted" would suggest "reverted".
_SYNONYMS = {
    **dict.fromkeys(("start", "started"), "running"),
    **dict.fromkeys(("delete", "deleted", "remove", "removed"), "absent"),
}
# Minimum and maximum of common options.
_RANGES = {
    "timeout": (0, 7 * 24 * 3600),
    "parallel": (1, 1000),
    "purge_limit": (0, 100),
    "swappiness": (0, 200),
    "ksm_free_percent": (1, 100),
    "ksm_interval": (1, 24 * 3600),
    "pages": (0, 10**9),
    "generation": (1, 10**9),
    "valid_days": (1, 3650),
    "renew_days": (0, 3650),
}


def _text(value: Any) -> Any:
    """Return a scalar value. Raise TypeError or ValueError for others, which Ansible would convert to a string."""
    if isinstance(value, (bool, list, dict)):
        raise TypeError
    # Raises an error for lone surrogates, which are not valid in file names, XML, and JSON.
    str(value).encode()
    return value


def _int(value: Any) -> Any:
    return validation.check_type_int(_text(value))


def _float(value: Any) -> Any:
    return validation.check_type_float(_text(value))


# For each option type: the conversion, the expected value, and an example.
_TYPES: Mapping[str, tuple[Callable[[Any], Any], str, str]] = {
    "str": (_text, "text", "put it in quotes"),
    "path": (_text, "a path", "use a value such as /srv/images"),
    "bool": (validation.check_type_bool, "a boolean", "write true or false"),
    "int": (_int, "a whole number", "use a value such as 4"),
    "float": (_float, "a number", "use a value such as 0.5"),
    "dict": (validation.check_type_dict, "a dictionary", "use a value such as {key: value}"),
    "list": (validation.check_type_list, "a list", "begin each entry with '- '"),
}


def argument_error(spec: Spec, arguments: Mapping[str, Any]) -> str | None:
    """Return an error message for the first invalid argument, or None if all are valid."""
    return next(_errors(spec, arguments, ""), None)


def argument_errors(spec: Spec, arguments: Mapping[str, Any]) -> list[str]:
    """Return an error message for each invalid argument."""
    return list(_errors(spec, arguments, ""))


def suggestion(name: str, choices: Collection[str]) -> str:
    """Return a hint for an unknown name: the most similar choice, or all choices if there are few."""
    import difflib

    synonym = _SYNONYMS.get(name.lower(), name)
    similar = [synonym] if synonym in choices else difflib.get_close_matches(name, choices, n=1)
    if similar:
        return f"did you mean '{similar[0]}'?"
    return f"choose from {', '.join(choices)}." if len(choices) <= _MAX_LISTED else "ansible-doc lists the options."


def _hint(name: str, spec: Spec) -> str:
    """Return where an unknown option belongs. Users expect the size of a disk among the options of its VM."""
    if name == "size" and "disks" in spec:
        return "it is an option of disks; write 'disks: [{size: 20GiB}]'."
    return suggestion(name, spec)


def _errors(spec: Spec, arguments: Mapping[str, Any], prefix: str) -> Iterator[str]:
    aliases = {alias: option for option in spec.values() for alias in option.get("aliases", ())}
    for name, value in arguments.items():
        option = spec.get(name, aliases.get(name))
        if option is None:
            label, colon, path = prefix.rpartition(": ")
            unknown = printable(path + str(name)[:60])
            yield f"{label}{colon}unknown option '{unknown}'; {_hint(str(name), spec)}"
        elif value is not None:
            yield from list(_value_errors(option, value, prefix + name)) or _range_errors(name, value, prefix)


def _range_errors(name: str, value: Any, prefix: str) -> Iterator[str]:
    if name in _RANGES:
        minimum, maximum = _RANGES[name]
        if not minimum <= float(value) <= maximum:
            yield f"{prefix}{name} {value} is out of range; choose {minimum} to {maximum}."


def _value_errors(option: Mapping[str, Any], value: Any, label: str) -> Iterator[str]:
    """Check a value and the entries or suboptions in it."""
    option_type = option.get("type", "str")
    # YAML reads words such as "on" as booleans. Ansible accepts these if the word is a choice.
    if option_type not in _TYPES or ("choices" in option and isinstance(value, bool)):
        return
    convert, expected, example = _TYPES[option_type]
    try:
        value = convert(value)
    except (TypeError, ValueError, OverflowError, RecursionError, MemoryError):
        yield f"{label}{_quoted(option, value)} is not {expected}; {example}."
        return
    if option_type == "list":
        yield from _entry_errors({**option, "type": option.get("elements", "raw")}, value, label)
    elif "options" in option:
        yield from _errors(option["options"], value, f"{label}{'' if label.endswith(': ') else '.'}")
    elif isinstance(value, str) and value not in option.get("choices", (value,)):
        yield f"{label}{_quoted(option, value)} is not supported; {suggestion(value, option['choices'])}"


def _entry_errors(option: Mapping[str, Any], entries: list[Any], list_label: str) -> Iterator[str]:
    for number, entry in enumerate(entries, 1):
        name = entry.get("name") if isinstance(entry, dict) else None
        label = f"{list_label} '{printable(str(name)[:60])}'" if name else f"{list_label}, entry {number}"
        yield from _value_errors(option, entry, f"{label}: " if isinstance(entry, dict) else label)


def _quoted(option: Mapping[str, Any], value: Any) -> str:
    """Return the value in quotes for an error message. Secrets, lists, and dictionaries are omitted."""
    return "" if option.get("no_log") or isinstance(value, (dict, list)) else f" '{printable(str(value)[:60])}'"

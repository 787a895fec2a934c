# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the text from which YAML has read a number or a boolean, for module_utils/_core/as_typed.py.

ansible-core 2.19 and newer record the file and the position of each number. For files that are not YAML,
and with ansible-core 2.18, the files are searched for the spellings of the value.
"""

from __future__ import annotations

import os
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cache, cached_property, lru_cache
from typing import Any, Callable

import yaml
from ansible import context
from ansible.errors import AnsibleError

from ...module_utils._core.as_typed import VALUE
from . import internals

_WORD = r"(?:[-+.]?\d[\w.:+-]*|(?i:yes|no|true|false|on|off))(?![^\s,\]}])"
# A comment, or an unquoted word with its key and its anchor.
_SCALAR = re.compile(
    rf"(?<!\S)#.*|(?<![\w-])(?:(?P<key>[\w-]+)[\"']?(?:: *|=)|(?<![^\s,\[]))(?P<value>(?:&\S+ +)?(?P<text>{_WORD}))"
)
_COMMAND_LINE = "-e"


class _File:
    """The numbers and booleans in a file."""

    def __init__(self, content: str) -> None:
        self.at: dict[tuple[int | None, int | None], str] = {}
        # By key and value. The key None has the spellings of a value under all keys.
        self.spellings: dict[tuple[str | None, str], set[str]] = defaultdict(set)
        self.words = set(re.findall(r"[\w.]+", content))
        for number, line in enumerate(content.splitlines(), 1):
            for match in _SCALAR.finditer(line):
                if match["text"]:
                    # A boolean has no position, but its key has.
                    keys = (match.start("key"), match.start("key") + 1) if match["key"] else ()
                    for column in (match.start("value") + 1, *keys):
                        self.at[number, column] = match["text"]
                    for key in (None, match["key"]):
                        self.spellings[key, _value_of(match["text"])].add(match["text"])


# The hosts of a play share most files.
_parsed = lru_cache(maxsize=256)(_File)


@cache
def _value_of(text: str) -> str:
    """Return what YAML reads from a word, converted to text again."""
    try:
        return str(yaml.safe_load(text))
    except (yaml.YAMLError, ValueError):
        return text


def _with_text(value: Any, key: Any, find: Callable[[Any, Any], set[str]]) -> Any:
    if isinstance(value, Mapping):
        return {name: _with_text(item, name, find) for name, item in value.items()}
    if isinstance(value, list):
        return [_with_text(item, None, find) for item in value]
    texts = find(value, key) if isinstance(value, (int, float)) or _is_converted(value) else set()
    return {VALUE: value, "text": texts.pop() if len(texts) == 1 else None} if texts else value


def _is_converted(value: Any) -> bool:
    """Return whether a text may be a number that a template of ansible-core 2.18 has converted."""
    is_result = not internals.HAS_POSITIONS and isinstance(value, str) and not internals.file_of(value)
    return is_result and bool(re.fullmatch(r"\d+(\.\d+)?", value))


def _search(files: Sequence[_File], value: float, key: Any) -> set[str]:
    """Return the texts in some files that a value may have been read from."""
    named, anywhere = (
        {text for file in files for text in file.spellings.get((name, str(value)), ())} for name in (key or "", None)
    )
    if named or isinstance(value, bool):
        return named
    # A spelling under another key is a reason for doubt, but no proof.
    return anywhere and {*anywhere, str(value)}


class TypedText:
    """Adds their text to the values of a task. `variables` are those of a host, not yet templated."""

    def __init__(self, loader: Any, variables: Mapping[str, Any]) -> None:
        self._loader, self._variables = loader, variables
        self._files: dict[str, _File] = {}

    def added_to(self, value: Any) -> Any:
        """Return a copy of nested values, in which numbers and booleans have their text if it can be found."""
        return _with_text(value, None, self._texts)

    def _texts(self, value: Any, key: Any) -> set[str]:
        if not internals.HAS_POSITIONS:
            files = [self._file(path) for path in self._paths]
            is_typed = isinstance(value, str) and any(value in file.words for file in files)
            return set() if is_typed else _search(files, value, key)
        origin = internals.position_of(key if isinstance(value, bool) else value)
        if not origin:
            return set()
        file = self._file(origin.path or _COMMAND_LINE)
        exact = file.at.get((origin.line, origin.column)) if origin.path else None
        if exact and _value_of(exact) == str(value):
            return {exact}
        # The key of this boolean has a template as its value.
        return set() if isinstance(value, bool) and origin.path and origin.line else _search([file], value, key)

    def _file(self, path: str) -> _File:
        if path not in self._files:
            self._files[path] = _parsed(self._content(path))
        return self._files[path]

    def _content(self, path: str) -> str:
        if path == _COMMAND_LINE:
            return "\n".join(context.CLIARGS.get("extra_vars") or ())
        # Pipes cannot be read again.
        if os.path.isfile(path):
            with suppress(AnsibleError):
                return internals.content_of(self._loader, path).decode("utf-8-sig", "replace")
        return ""

    @cached_property
    def _paths(self) -> list[str]:
        """Return the files of the playbook and of the variables, for ansible-core 2.18."""
        inventories = self._variables.get("ansible_inventory_sources") or ()
        return list({_COMMAND_LINE, *internals.loaded_files(self._loader), *inventories, *_files_of(self._variables)})


def _files_of(variables: Mapping[str, Any]) -> Iterator[str]:
    for pair in variables.items():
        yield from filter(None, map(internals.file_of, pair))

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The YAML of a catalog file, within limits, and with versions as they are written."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import yaml
from ansible.module_utils.common.yaml import SafeLoader

from ....module_utils._core.errors import KvmError, ValidationError
from ....module_utils._core.units import MIB

_MAX_SIZE = MIB
_MAX_EXPANDED_SIZE = 4 * MIB
_MAX_DEPTH = 50


class _Loader(SafeLoader):
    """Keeps as text what YAML would change: 24.10, 2026-09-01, 0755, 12:30."""


def _integer(loader: _Loader, node: yaml.Node) -> Any:
    text = loader.construct_scalar(node)
    return int(text) if re.fullmatch("0|-?[1-9][0-9]{0,30}", text) else text


for _tag, _constructor in (
    ("int", _integer),
    ("float", _Loader.construct_scalar),
    ("timestamp", _Loader.construct_scalar),
):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_tag}", _constructor)


def read_document(file: Path) -> Any:
    """Return the content of a file. Raise ValidationError if it is invalid, and KvmError if it cannot be read."""
    try:
        with file.open("rb") as stream:
            content = stream.read(_MAX_SIZE + 1)
    except OSError as error:
        raise KvmError(f"Image catalog {file} cannot be read ({error.strerror}); check its permissions.") from error
    if len(content) > _MAX_SIZE:
        raise ValidationError(
            f"Image catalog {file} has more than {_MAX_SIZE // MIB} MiB; split it into several files."
        )
    try:
        _check_structure(file, content)
        return yaml.load(content, _Loader)
    except (yaml.YAMLError, ValueError, KeyError) as error:
        raise ValidationError(
            f"Image catalog {file} is not valid YAML ({_problem(error)}); correct the file."
        ) from None


def _problem(error: Exception) -> str:
    """Return the cause without the text of the line, which may have a secret."""
    if isinstance(error, yaml.MarkedYAMLError) and error.problem_mark:
        return f"line {error.problem_mark.line + 1}: {error.problem}"
    if isinstance(error, yaml.reader.ReaderError):
        return f"{error.reason} at byte {error.position}, so it is not text in UTF-8"
    return "a value does not match its type"


def _check_structure(file: Path, content: bytes) -> None:
    """Raise ValidationError if a document is nested too deeply, or too large with the content of its aliases."""
    size = 0
    sizes: dict[str | None, int] = {}
    parents: list[tuple[str | None, int]] = []
    for event in yaml.parse(content, _Loader):
        if isinstance(event, yaml.AliasEvent):
            size += sizes.get(event.anchor, 0)
        elif isinstance(event, yaml.ScalarEvent):
            sizes[event.anchor] = len(event.value) + 1
            size += sizes[event.anchor]
        elif isinstance(event, yaml.CollectionStartEvent):
            parents.append((event.anchor, size))
            # An alias within its own anchor expands without end.
            sizes[event.anchor] = _MAX_EXPANDED_SIZE
            size += 1
        elif isinstance(event, yaml.CollectionEndEvent):
            anchor, start = parents.pop()
            sizes[anchor] = size - start
        if len(parents) > _MAX_DEPTH or size > _MAX_EXPANDED_SIZE:
            raise ValidationError(
                f"Image catalog {file} has more than {_MAX_DEPTH} levels, or its aliases expand to more than "
                f"{_MAX_EXPANDED_SIZE // MIB} MiB; simplify it."
            )

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The description of an export, in its file export.json. Anybody may have written that, so each value is checked."""

from __future__ import annotations

import json
import os
import re
import stat
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from ..._core.errors import DamagedError
from ..._core.text import check_document, to_json
from ..._core.units import MIB
from ..backup.manifest import File

FORMAT = 1
MANIFEST, SUMS, VARIABLES_FILE = "export.json", "SHA256SUMS", "variables.yml"
_MAX_SIZE = 4 * MIB
_FILE_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,99}")


@dataclass(frozen=True)
class ExportedDisk:
    """A disk in an export. `format` and `pool` are those of the original."""

    name: str
    file: str
    capacity: int
    format: str
    pool: str


@dataclass(frozen=True)
class Manifest:
    """The content of export.json. `type` is the option `format`, and `files` are all files with data."""

    type: str
    kind: str
    name: str
    uuid: str
    created: str
    consistency: str
    fingerprint: str
    os: str
    options: Mapping[str, Any]
    disks: Sequence[ExportedDisk]
    files: Mapping[str, File]
    omitted: Sequence[str]

    def render(self) -> bytes:
        """Return the content of the file."""
        return to_json({"format": FORMAT, **asdict(self)}).encode()


def read_manifest(directory: str) -> Manifest:
    """Return the description of the export in a directory. Raise DamagedError."""
    try:
        with open(os.open(f"{directory}/{MANIFEST}", os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
            return parse_manifest(file.read(_MAX_SIZE) or b"")
    except OSError as error:
        raise DamagedError(f"{MANIFEST} cannot be read ({error.strerror})") from error


def parse_manifest(content: bytes) -> Manifest:
    """Return the description in the content of its file. Raise DamagedError."""
    try:
        values = json.loads(content)
        if _typed(values, format=int)["format"] > FORMAT:
            raise DamagedError(f"it has format {values['format']}, which needs a later version of the collection")
        texts = dict.fromkeys(("type", "kind", "name", "uuid", "created", "consistency", "fingerprint", "os"), str)
        fields = _typed(values, **texts, options=dict, disks=list, files=dict, omitted=list)
        files = {name: File(**_typed(file, size=int, sha256=str)) for name, file in fields["files"].items()}
        disks = [_typed(disk, name=str, file=str, capacity=int, format=str, pool=str) for disk in fields["disks"]]
        if not all(map(_FILE_NAME.fullmatch, files)) or not all(isinstance(text, str) for text in fields["omitted"]):
            raise ValueError("wrong value of files or omitted")
    except (ValueError, RecursionError) as error:
        raise DamagedError(f"{MANIFEST} is invalid ({str(error)[:200]})") from error
    check_document(MANIFEST, values)
    return Manifest(**{**fields, "files": files, "disks": [ExportedDisk(**disk) for disk in disks]})


def _typed(values: Any, /, **types: type) -> dict[str, Any]:
    for key, kind in types.items():
        if not isinstance(values, dict) or not isinstance(values.get(key), kind) or isinstance(values[key], bool):
            raise ValueError(f"wrong value of {key}")
    return {key: values[key] for key in types}


def check_files(directory: str, manifest: Manifest) -> None:
    """Raise DamagedError unless each file of an export is a regular one, and has its size."""
    for name, file in manifest.files.items():
        try:
            status = os.lstat(os.path.join(directory, name))
        except OSError as error:
            raise DamagedError(f"{name} cannot be read ({error.strerror})") from error
        if not stat.S_ISREG(status.st_mode) or status.st_size != file.size:
            raise DamagedError(f"{name} is not a file of {file.size} bytes")

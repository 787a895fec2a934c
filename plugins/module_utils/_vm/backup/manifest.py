# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The description of one backup. Its files come from a directory that others may write to, so each value is checked.

The file SHA256SUMS has the checksums of all other files, including the manifest, in the format of sha256sum. It must
equal the list that follows from the manifest, so that each of the two protects the other.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from datetime import datetime, timezone
from hashlib import sha256
from typing import Any

from ..._core.errors import DamagedError
from ..._core.text import to_json

FORMAT = 1
MANIFEST, SUMS, DOMAIN = "manifest.json", "SHA256SUMS", "domain.xml"
VARIABLES, SEED, IGNITION = "uefi-variables", "seed.iso", "ignition.ign"
# The directories of swtpm, by the name of the state file.
TPM_FILES = {"tpm2-00.permall": "tpm2", "tpm-00.permall": "tpm1.2"}
ID, UUID = r"[0-9]{8}-[0-9]{6}", r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
ID_TIME, TIME = "%Y%m%d-%H%M%S", "%Y-%m-%dT%H:%M:%SZ"
FROZEN, CRASH, STOPPED = "frozen", "crash", "stopped"
MAX_CHAIN = 200
MAX_FILE = 128 * 1024**2
_TEXT, _OPTIONAL = r"[^\x00-\x1f\x7f\ud800-\udfff]{1,4096}", r"[^\x00-\x1f\x7f\ud800-\udfff]{0,4096}"
_DIGEST, _TARGET = r"[0-9a-f]{64}", r"[a-z][a-z0-9]{0,31}"


@dataclass(frozen=True)
class File:
    """The size and the checksum of a file."""

    size: int
    sha256: str


@dataclass(frozen=True)
class Parent:
    """The backup whose image of the same disk is the backing file, and the checksum of that image."""

    backup: str
    sha256: str


@dataclass(frozen=True)
class Tracking:
    """The bitmap that records the changes since a backup. It only counts while `image` and `backing` are the same."""

    bitmap: str
    image: str
    backing: str


@dataclass(frozen=True)
class SavedDisk:
    """A disk in a backup. `format` and `pool` are those of the original. `reason` tells why it has no parent."""

    name: str
    target: str
    capacity: int
    format: str
    pool: str
    secret: str
    bytes_read: int
    reason: str
    parent: Parent | None
    tracking: Tracking | None

    @property
    def file(self) -> str:
        """Return the name of the image."""
        return f"{self.target}.qcow2"


@dataclass(frozen=True)
class Manifest:
    """The content of manifest.json. `excluded` are the names of the disks that the backup does not have."""

    id: str
    created: str
    vm: str
    uuid: str
    host: str
    autostart: bool
    consistency: str
    disks: Sequence[SavedDisk]
    excluded: Sequence[str]
    files: Mapping[str, File]
    # They select a VM that no longer exists.
    tags: Sequence[str] = ()
    fleet: str = ""
    project: str = ""

    @property
    def time(self) -> datetime:
        """Return the moment whose data the backup has."""
        return datetime.strptime(self.created, TIME).replace(tzinfo=timezone.utc)

    def disk(self, target: str) -> SavedDisk | None:
        """Return the disk with a target, such as vda."""
        return next((disk for disk in self.disks if disk.target == target), None)


def render(manifest: Manifest) -> dict[str, bytes]:
    """Return the list of checksums and the manifest by file name, in the order in which they are written."""
    content = to_json({"format": FORMAT, **asdict(manifest)}).encode()
    sums = _sums(manifest.files, content)
    # A backup that cannot be read must fail now.
    parse(content, sums)
    return {SUMS: sums, MANIFEST: content}


def _sums(files: Mapping[str, File], manifest: bytes) -> bytes:
    digests = {**{name: file.sha256 for name, file in files.items()}, MANIFEST: sha256(manifest).hexdigest()}
    return "".join(f"{digest}  {name}\n" for name, digest in sorted(digests.items())).encode()


def parse(content: bytes, sums: bytes) -> Manifest:
    """Return the manifest in the content of both files. Raise DamagedError."""
    mismatch = DamagedError(f"{MANIFEST} and {SUMS} do not match")
    if _sums({}, content) not in sums:
        raise mismatch
    try:
        values = json.loads(content)
        if _number(values, "format") > FORMAT:
            raise DamagedError(f"it has format {values['format']}, which needs a later version of the collection")
        manifest = _manifest(values)
    except (ValueError, RecursionError) as error:
        raise DamagedError(f"{MANIFEST} is invalid ({error})") from error
    if sums != _sums(manifest.files, content):
        raise mismatch
    return manifest


def _manifest(values: Any) -> Manifest:
    files = _value(values, "files", dict)
    manifest = Manifest(
        id=_text(values, "id", ID),
        created=_text(values, "created", r"[2-8][0-9-]{9}T[0-9:]{8}Z"),
        vm=_text(values, "vm"),
        uuid=_text(values, "uuid", UUID),
        host=_text(values, "host"),
        autostart=_value(values, "autostart", bool),
        consistency=_text(values, "consistency", f"{FROZEN}|{CRASH}|{STOPPED}"),
        disks=[_disk(disk) for disk in _value(values, "disks", list)],
        excluded=_texts(values, "excluded"),
        tags=_texts(values, "tags"),
        fleet=_text(values, "fleet", _OPTIONAL),
        project=_text(values, "project", _OPTIONAL),
        files={name: File(_number(file, "size"), _text(file, "sha256", _DIGEST)) for name, file in files.items()},
    )
    required = {DOMAIN, *(disk.file for disk in manifest.disks)}
    is_complete = len(required) == len(manifest.disks) + 1 and required <= files.keys()
    if not is_complete or files.keys() - required - {VARIABLES, SEED, IGNITION, *TPM_FILES}:
        raise ValueError("wrong list of files")
    datetime.strptime(manifest.created, TIME)
    if any(disk.parent and disk.parent.backup >= manifest.id for disk in manifest.disks):
        raise ValueError("a parent is not older")
    return manifest


def _disk(values: Any) -> SavedDisk:
    name, parent, tracking = _text(values, "name"), values.get("parent"), values.get("tracking")
    return SavedDisk(
        name=name,
        target=_text(values, "target", _TARGET),
        capacity=_number(values, "capacity"),
        format=_text(values, "format", "[a-z0-9]{1,16}"),
        pool=_text(values, "pool", _OPTIONAL),
        secret=_text(values, "secret", _OPTIONAL),
        bytes_read=_number(values, "bytes_read"),
        reason=_text(values, "reason", _OPTIONAL),
        parent=None if parent is None else Parent(_text(parent, "backup", ID), _text(parent, "sha256", _DIGEST)),
        tracking=None
        if tracking is None
        else Tracking(*(_text(tracking, k, _OPTIONAL) for k in ("bitmap", "image", "backing"))),
    )


def _value(values: Any, key: str, kind: type) -> Any:
    value = values.get(key) if isinstance(values, dict) else None
    if not isinstance(value, kind) or isinstance(value, bool) != (kind is bool):
        raise ValueError(f"wrong value of {key}")
    return value


def _text(values: Any, key: str, form: str = _TEXT) -> str:
    if not re.fullmatch(form, _value(values, key, str)):
        raise ValueError(f"wrong value of {key}")
    return str(values[key])


def _texts(values: Any, key: str) -> list[str]:
    return [_text({key: text}, key) for text in _value(values, key, list)]


def _number(values: Any, key: str) -> int:
    if not 0 <= _value(values, key, int) < 2**63:
        raise ValueError(f"wrong value of {key}")
    return int(values[key])

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files that an image refers to: its backing file and its external data file. Only the image header is read."""

from __future__ import annotations

import json
import os
import re
import stat
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..image.image import QCOW2_MAGIC
from .state import described_volume

# Formats without references to other files.
STANDALONE_FORMATS = frozenset({"raw", "iso", "luks", "vdi", "vpc", "vhdx", "dmg", "bochs", "cloop", "dir"})

# Source: https://gitlab.com/qemu-project/qemu/-/blob/master/docs/interop/qcow2.rst.
_HEADER = struct.Struct(">4sIQI")
_LENGTH_AT, _FIRST_EXTENSION = 100, 72
_EXTENSION = struct.Struct(">II")
_BACKING_FORMAT, _DATA_FILE = 0xE2792ACA, 0x44415441
_HEAD = 4096
_FILE_NAME = re.compile(r'"(?:[\w.-]*\.)?filename"\s*:\s*("(?:[^"\\]|\\.)*")')


@dataclass(frozen=True)
class Link:
    """Image that another image refers to. The format is "" if it is unknown."""

    path: str
    format: str


def links_of(host: Hypervisor, path: str, image_format: str) -> list[Link]:
    """Return the images that the image at `path` refers to if QEMU opens it in that format.

    Raise OSError if the image is unreadable. The format "" is for volumes that no VM uses: only a qcow2 header is
    evaluated.
    """
    if image_format in STANDALONE_FORMATS:
        return []
    if not stat.S_ISREG(os.stat(path).st_mode) and not stat.S_ISBLK(os.stat(path).st_mode):
        raise OSError(f"{path} is neither a file nor a block device")
    # Opening a FIFO must not block.
    with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC), "rb", buffering=0) as file:
        head = file.read(_HEAD)
        if image_format in ("", "qcow2"):
            is_qcow2 = head.startswith(QCOW2_MAGIC)
            return [_resolved(path, link) for link in _qcow2_links(file, head)] if is_qcow2 else []
    links = list(_links_by_qemu(host, path, image_format))
    # qemu-img replaces the bytes of a name that are not UTF-8.
    if any("\ufffd" in link.path and not os.path.lexists(link.path) for link in links):
        raise OSError(f"the name of the backing image of {path} is not UTF-8")
    return links


def backing_of(host: Hypervisor, path: str, image_format: str) -> Link | None:
    """Return the backing image of an image, or None. libvirt is asked for those that this process cannot read."""
    if image_format in STANDALONE_FORMATS:
        return None
    if host.is_local and os.access(path, os.R_OK):
        # Only qemu-img tells a backing file from a data file.
        return next(_links_by_qemu(host, path, image_format), None) if links_of(host, path, image_format) else None
    volume = host.volume_at(path)
    backing = described_volume("", volume).backing if volume else None
    return Link(backing.path, backing.format) if backing else None


def _qcow2_links(file: Any, head: bytes) -> Iterator[Link]:
    _magic, version, offset, size = _HEADER.unpack_from(head.ljust(_HEAD, b"\0"))
    extensions = dict(_extensions(head, version))
    if offset:
        name = os.pread(file.fileno(), min(size, 1023), offset)
        yield Link(os.fsdecode(name), extensions.get(_BACKING_FORMAT, b"").decode("latin-1"))
    if _DATA_FILE in extensions:
        yield Link(os.fsdecode(extensions[_DATA_FILE]), "raw")


def _extensions(head: bytes, version: int) -> Iterator[tuple[int, bytes]]:
    position = _FIRST_EXTENSION if version < 3 else struct.unpack_from(">I", head.ljust(_HEAD, b"\0"), _LENGTH_AT)[0]
    while position + _EXTENSION.size <= len(head):
        extension, length = _EXTENSION.unpack_from(head, position)
        if not extension:
            return
        position += _EXTENSION.size
        yield extension, head[position : position + length]
        position += (length + 7) // 8 * 8


def _resolved(path: str, link: Link) -> Link:
    """Return a link with an absolute path. Relative paths start at the directory of the image."""
    name = link.path
    if name.startswith("json:"):
        match = _FILE_NAME.search(name)
        name = json.loads(match[1]) if match else name
    name = name.removeprefix("file:")
    if ":" not in name.partition("/")[0]:
        name = os.path.join(os.path.dirname(path), name)
    return Link(name, link.format)


def _links_by_qemu(host: Hypervisor, path: str, image_format: str) -> Iterator[Link]:
    """Read the backing file of an image in a rare format with qemu-img. Raise OSError if that fails."""
    command = ["timeout", "20", "qemu-img", "info", "--force-share", "--output=json", "-f", image_format, path]
    code, out, err = host.run_unchecked(command)
    if code:
        raise OSError(" ".join(err.split()) or "qemu-img info failed")
    info = json.loads(out)
    if info.get("backing-filename"):
        name = info.get("full-backing-filename") or info["backing-filename"]
        yield Link(name, info.get("backing-filename-format") or "")

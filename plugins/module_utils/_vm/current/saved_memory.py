# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The domain XML in the file with the memory of a snapshot.

libvirt only resumes it under the name in that XML, and refuses to change the name (virDomainSaveImageDefineXML). The
file has a header, the XML and a cookie as C strings, 64 KiB of room for them, and then the memory.
Source: src/qemu/qemu_saveimage.h of libvirt.
"""

from __future__ import annotations

import os
import struct
from collections.abc import Callable
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._storage.gate.gate import unused
from ..._xml.xml import parse_xml, to_xml

# Magic, version, length of the strings with their room, 8 other bytes, offset of the cookie, and reserved bytes.
_HEADER = struct.Struct("=16sII8sI56s")
_MAGIC, _VERSION = b"LibvirtQemudSave", 2
# What a new name can add to the XML.
_ROOM = 4096


def _read(path: str) -> tuple[list[Any], bytes, bytes] | None:
    """Return the header, the XML, and the cookie, or None if the file has another format or cannot be read."""
    try:
        with open(path, "rb") as file:
            header = list(_HEADER.unpack(file.read(_HEADER.size)))
            if header[:2] != [_MAGIC, _VERSION]:
                return None
            xml, cookie, _room = file.read(header[2]).split(b"\0", 2)
    except (OSError, ValueError, struct.error):
        return None
    return (header, xml, cookie) if header[4] in (0, len(xml) + 1) else None


def is_editable(host: Hypervisor, path: str) -> bool:
    """Return whether `edit_saved_xml` supports a file."""
    found = _read(path) if host.is_local else None
    return found is not None and len(found[1]) + len(found[2]) + _ROOM < found[0][2]


def edit_saved_xml(host: Hypervisor, vm: str, path: str, edit: Callable[[Any], None]) -> None:
    """Change the XML in a file of a VM with one write. The memory stays in place."""
    found = _read(path)
    if found is None:
        raise KvmError(f"VM '{vm}': {path} of a snapshot cannot be read; restore the file, and run the task again.")
    header, xml, cookie = found
    domain = parse_xml(xml)
    edit(domain)
    edited = to_xml(domain).encode()
    header[4] = len(edited) + 1 if header[4] else 0
    strings = (edited + b"\0" + cookie).ljust(len(xml) + len(cookie) + 1, b"\0") + b"\0\0"
    if len(strings) > header[2]:
        raise KvmError(f"VM '{vm}': {path} of a snapshot has no room for a longer definition, and was not changed.")
    with unused(host, [path], vm, assume_unused=True, replacing=True), open(path, "r+b", buffering=0) as file:
        file.write(_HEADER.pack(*header) + strings)
        os.fsync(file.fileno())

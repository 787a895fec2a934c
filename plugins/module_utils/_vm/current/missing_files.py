# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files that an old definition of a VM names, and that may be gone when the definition is used again."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._domain.ignition import ignition_path
from ..._storage.usage.identity import path_of
from ..._xml.xml import remove_all

Exists = Callable[[str], bool]


def file_exists(host: Hypervisor, path: str) -> bool:
    """Return False if a file is known to be missing. Files of other machines and images on servers are not checked."""
    if not (host.is_local and path.startswith("/")):
        return True
    try:
        os.stat(path)
    except OSError as error:
        return not isinstance(error, FileNotFoundError)
    return True


def eject_missing_media(host: Hypervisor, domain: Any, exists: Exists) -> list[str]:
    """Empty the CD-ROM and floppy drives in a domain XML whose images do not exist. Return their paths."""
    missing = []
    for drive in domain.xpath("devices/disk[@device='cdrom' or @device='floppy'][source]"):
        path = path_of(host, drive)
        if path and not exists(path):
            missing.append(path)
            drive.set("type", "file")
            for tag in ("source", "backingStore"):
                remove_all(drive, tag)
    return missing


def missing_files(host: Hypervisor, domain: Any, exists: Exists) -> list[str]:
    """Return the paths of disks and boot files in a domain XML that do not exist, so that the VM cannot start."""
    disks = domain.xpath("devices/disk[not(@device='cdrom' or @device='floppy')][not(source/@startupPolicy)]")
    paths = [
        *(path_of(host, disk) for disk in disks),
        *domain.xpath("os/kernel/text() | os/initrd/text() | os/dtb/text()"),
    ]
    return [path for path in (*paths, ignition_path(domain)) if path and not exists(path)]

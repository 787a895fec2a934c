# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Access to files outside of pools over the libvirt connection, through a transient pool for their directory."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager

from ..._core.hypervisor import NO_STORAGE_POOL, SYSTEM_ERROR, Hypervisor, lookup_or_none
from ..._core.libs import etree, libvirt
from ..._core.wait import wait_for
from ..._libvirt.streams import download_bytes
from ..._xml.xml import parse_xml, to_xml
from .state import refresh

_SECONDS = 10
_ACTIVE_AND_PERSISTENT = 2 | 4  # virConnectListAllStoragePoolsFlags


@contextmanager
def temporary_pool(host: Hypervisor, name: str, folder: str, create_folder: bool = True) -> Iterator[str]:
    """Create a transient pool for a directory. Yield its name. A pool of an interrupted run is replaced.

    libvirt allows one pool for each directory, so a permanent one is used if it exists.
    """
    for existing in host.connection.listAllStoragePools(_ACTIVE_AND_PERSISTENT):
        if os.path.normpath(parse_xml(existing.XMLDesc(0)).findtext("target/path") or "") == os.path.normpath(folder):
            refresh(existing)
            yield existing.name()
            return
    leftover = host.pool(name)
    if leftover is not None:
        leftover.destroy()
    pool = etree.Element("pool", type="dir")
    etree.SubElement(pool, "name").text = name
    etree.SubElement(etree.SubElement(pool, "target"), "path").text = folder
    flags = libvirt.VIR_STORAGE_POOL_CREATE_WITH_BUILD if create_folder else 0
    created = host.connection.storagePoolCreateXML(to_xml(pool), flags)
    try:
        yield name
    finally:
        # Another run may have replaced it.
        lookup_or_none(lambda _name: created.destroy(), name, NO_STORAGE_POOL)


def read_file(host: Hypervisor, path: str) -> bytes | None:
    """Return the content of a small file of a host, or None if it does not exist."""
    folder, name = os.path.split(path)

    def read() -> tuple[bytes | None] | None:
        try:
            with temporary_pool(host, "kvmops-files", folder, create_folder=False) as pool:
                volume = host.volume(host.connection.storagePoolLookupByName(pool), name)
                return (None if volume is None else download_bytes(host, volume),)
        except libvirt.libvirtError as error:
            if error.get_error_code() == SYSTEM_ERROR:
                return (None,)  # the directory does not exist
            return None  # another run uses the directory or has replaced the pool

    (content,) = wait_for(read, _SECONDS, f"The file {path} could not be read on {host.uri}")
    return content

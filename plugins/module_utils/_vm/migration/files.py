# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files outside of pools. The firmware variables and the TPM state move with a VM, all others must exist already."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from threading import Lock
from typing import TYPE_CHECKING

from ..._core.hypervisor import SYSTEM_ERROR, Hypervisor
from ..._core.libs import libvirt
from ..._storage.contents.remote_files import temporary_pool
from ..._storage.contents.state import refresh_active_pools
from ..._storage.gate.gate import ImageInUse, delete_volumes
from ..._storage.usage.image_names import read_mounts, shared_name
from ..._storage.usage.in_use import image_use
from ..current.state_files import read_state_files, write_state_files
from .images import variable_files

if TYPE_CHECKING:
    from lxml.etree import _Element

_VARIABLES = "/var/lib/libvirt/qemu/nvram"
# libvirt allows one pool for a directory, and VMs are migrated in several threads.
_POOL_LOCK = Lock()


@contextmanager
def _pool_for(host: Hypervisor, path: str) -> Iterator[str]:
    with _POOL_LOCK, temporary_pool(host, f"kvmops-files.{os.getpid()}", os.path.dirname(path), False) as pool:
        yield pool


def has_file(host: Hypervisor, path: str) -> bool:
    """Return whether a file exists on a host. If libvirt cannot list its directory, the file is assumed to exist."""

    def find() -> bool:
        refresh_active_pools(host)
        if host.volume_at(path) is not None:
            return True
        if image_use(host).pool_at(os.path.dirname(path)):
            return False
        try:
            with _pool_for(host, path) as pool:
                return host.volume(host.require_active_pool(pool), os.path.basename(path)) is not None
        except libvirt.libvirtError as error:
            return bool(error.get_error_code() != SYSTEM_ERROR)  # the directory does not exist

    return bool(host.cached(f"has file {path}", find))


def is_on_shared_storage(host: Hypervisor, path: str) -> bool:
    """Return whether other hosts can mount the file system of a path."""
    return host.is_local and bool(shared_name(path, read_mounts()))


def copy_state_files(host: Hypervisor, there: Hypervisor, domain: _Element, skipped: Collection[str]) -> None:
    """Copy the firmware variables and the TPM state of a VM, except for `skipped` files and shared ones."""
    contents = {
        path: content
        for path, content in read_state_files(domain).items()
        if path not in skipped and not (is_on_shared_storage(host, path) and has_file(there, path))
    }
    with _POOL_LOCK:
        write_state_files(there, domain, contents)


def has_custom_variables(domain: _Element) -> bool:
    """Return whether the firmware variables are outside of the directory in which libvirt creates them."""
    return any(os.path.dirname(path) != _VARIABLES for path in variable_files(domain))


def delete_variables(host: Hypervisor, vm: str, domain: _Element) -> None:
    """Delete the firmware variables that libvirt leaves on the source of a live migration, unless they are in use."""
    for path in variable_files(domain) if host.is_local else ():
        is_left = os.path.exists(path) and not is_on_shared_storage(host, path)
        if is_left and not image_use(host).pool_at(os.path.dirname(os.path.realpath(path))):
            with _pool_for(host, path) as pool, suppress(ImageInUse):
                delete_volumes(host, [f"{pool}/{os.path.basename(path)}"], vm)

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Imports into pools that several hosts share, safe against concurrent and interrupted runs.

The image is created exclusively, and its descriptor is written last. If an image has no descriptor, its import was
killed, or is still running on any host. Only the image of a killed import is replaced:

- A running import locks its image, and the gate does not delete locked images. The lock ends with the process.
- Some file systems do not support locks, and a module with a remote `uri` cannot lock images. Therefore, the image of a
  killed import must also not change for some seconds. If a running import is stopped for longer and loses its image, it
  notices this when it reads the image back, and fails without writing a descriptor.
"""

from __future__ import annotations

import errno
import time
from contextlib import ExitStack
from typing import Any

from .._core.errors import ConflictError, KvmError, ValidationError
from .._core.hypervisor import NO_STORAGE_VOL, SYSTEM_ERROR, Hypervisor, lookup_or_none
from .._core.libs import libvirt
from .._libvirt.streams import sha256_of_volume
from .._storage.contents.file_modes import set_writable, writable_by_owner
from .._storage.contents.state import refresh
from .._storage.gate.gate import delete_volumes, overwrite_volume
from .._storage.gate.new_volumes import create_volume, fill_volume_from
from .._storage.image.image_info import PreparedImage
from .._storage.templates.library import Template
from .._storage.usage.image_locks import held_image
from .._storage.usage.in_use import image_use
from .._storage.volume.changes import volume_xml
from .state import VolumeStamp, read_current, template_pool, volume_stamp

# Seconds in which the image of a running import changes.
_GROWTH_INTERVAL = 5
_READ_ONLY, _WRITABLE = "0444", "0644"


def check_not_importing(host: Hypervisor, pool: str, name: str, version: str, image: VolumeStamp) -> None:
    """Raise ConflictError if another run is writing an image that has no descriptor yet."""
    time.sleep(_GROWTH_INTERVAL)
    current = read_current(host, template_pool(host, pool), name, version)
    if current.template or current.image != image:
        raise _conflict_error(f"{name}:{version}")


def import_template(host: Hypervisor, template: Template, image: PreparedImage, leftover: VolumeStamp | None) -> None:
    """Write the image and the descriptor of a template.

    `leftover` is the stamp of an incomplete image that can be replaced. Raise ConflictError if another run imports the
    template, ValidationError if VMs or volumes depend on another content.
    """
    pool = template_pool(host, template.pool)
    volume = host.volume(pool, template.image)
    if volume is None:
        # A descriptor must not exist next to an incomplete image.
        delete_volumes(host, [f"{template.pool}/{template.descriptor}"], assume_unused=True)
    else:
        is_complete = volume_stamp(volume) == leftover and _has_content(host, volume, image)
        if volume_stamp(volume) != leftover:
            raise _conflict_error(template.label)
        if is_complete:
            write_descriptor(host, template)
            return
        _delete_leftover(host, template, volume.path())
    try:
        _write_template(host, pool, template, image, _READ_ONLY)
    except _UploadDenied:
        _write_template(host, pool, template, image, _WRITABLE)


class _UploadDenied(Exception):
    """libvirtd cannot write to its own read-only file: it does not run as root, or the export has root_squash."""


def _write_template(host: Hypervisor, pool: Any, template: Template, image: PreparedImage, mode: str) -> None:
    """Write a new image, and then its descriptor. libvirt cannot change the mode of a volume after its creation."""
    volume = _create(host, pool, template.image, image.size, template.label, mode)
    with ExitStack() as lock:
        lock.enter_context(held_image(volume.path() if host.is_local else ""))
        try:
            fill_volume_from(host, volume, image.path, image.size)
        except (KvmError, libvirt.libvirtError) as error:
            # An incomplete image only uses space, for example in a full pool.
            lock.close()
            delete_volumes(host, [f"{template.pool}/{template.image}"])
            if mode == _READ_ONLY and _is_denied(error):
                raise _UploadDenied from error
            raise
        if host.is_local:
            set_writable(volume.path(), False)
        # libvirt detected the format as raw until now.
        refresh(pool)
        volume = host.volume(pool, template.image)
        if volume is None or not _has_content(host, volume, image):
            raise ConflictError(
                f"Template '{template.label}': its image was replaced by another run, or its storage does not preserve "
                "written data; run the task again."
            )
        write_descriptor(host, template)


def _is_denied(error: Any) -> bool:
    return not isinstance(error, KvmError) and (error.get_error_code(), error.get_int1()) == (
        SYSTEM_ERROR,
        errno.EACCES,
    )


def _delete_leftover(host: Hypervisor, template: Template, path: str) -> None:
    users = image_use(host).use_of(path).users
    if users:
        raise ValidationError(
            f"Template '{template.label}' has no descriptor, and its image differs from the new one and is in use by "
            f"{', '.join(users)}; if another run is importing it, run the task again when that import is complete, "
            "otherwise import the original image, or use another version."
        )
    # An image without a descriptor was never complete.
    delete_volumes(host, [f"{template.pool}/{template.image}"], assume_unused=True)


def _has_content(host: Hypervisor, volume: Any, image: PreparedImage) -> bool:
    """Return whether a volume has exactly the content of an image. The volume may be deleted at the same time."""
    physical = lookup_or_none(
        lambda _name: volume.infoFlags(libvirt.VIR_STORAGE_VOL_GET_PHYSICAL), volume.name(), NO_STORAGE_VOL
    )
    if physical is None or physical[2] != image.size:
        return False
    return sha256_of_volume(host, volume, image.size) == image.sha256


def _create(host: Hypervisor, pool: Any, volume: str, size: int, label: str, mode: str) -> Any:
    """Return a new empty volume. Raise ConflictError if it already exists (virStorageVolCreateXML)."""
    try:
        return create_volume(host, pool.name(), volume_xml(volume, size, "raw", allocation=0, mode=mode))
    except ConflictError:
        raise _conflict_error(label) from None
    except libvirt.libvirtError:
        # If two hosts create the same file, the error code does not distinguish "exists" from "no space".
        refresh(pool)
        if host.volume(pool, volume) is None:
            raise
        raise _conflict_error(label) from None


def _conflict_error(label: str) -> ConflictError:
    return ConflictError(
        f"Template '{label}' is being imported by another run; run the task again when that import is complete."
    )


def write_descriptor(host: Hypervisor, template: Template) -> None:
    """Write the descriptor of a template. An existing one is overwritten and not deleted first.

    An interrupted run thus leaves the old or the new descriptor. A shorter text is padded with spaces, which JSON
    ignores.
    """
    pool = template_pool(host, template.pool)
    content = template.to_json()
    volume = host.volume(pool, template.descriptor)
    if volume is None:
        volume = _create(host, pool, template.descriptor, len(content), template.label, _WRITABLE)
    # Earlier releases created descriptors read-only.
    with writable_by_owner(volume.path() if host.is_local else ""):
        overwrite_volume(host, volume, content.ljust(int(volume.info()[1])))
    refresh(pool)
    host.invalidate("templates")

# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The current state of a template in a pool, and its facts for module results."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from .._core.errors import ValidationError
from .._core.hypervisor import NO_STORAGE_VOL, Hypervisor, lookup_or_none
from .._libvirt.streams import download_bytes
from .._storage.contents.state import free_space, pool_path, refresh
from .._storage.contents.volume_names import listed_names
from .._storage.templates.library import (
    DESCRIPTOR,
    IMAGE,
    Template,
    descriptor_name,
    image_name,
    read_descriptor,
    templates_of,
)
from .._storage.usage.in_use import image_use
from .._xml.xml import parse_xml

# Pool types with files as volumes, which support any name and size.
_FILE_POOLS = ("dir", "fs", "netfs")


class VolumeStamp(NamedTuple):
    """Size and modification time of a volume, which change while it is written. Sizes in bytes."""

    capacity: int
    allocation: int
    modified: str


@dataclass(frozen=True)
class TemplateState:
    """The state of one template in a pool. An interrupted import or deletion leaves only the image or only the
    descriptor.

    `orphan` is the template of a descriptor without image. `path` is the path of the image, even if it is missing.
    `users` are the VMs and volumes that depend on it, if they were read; `free` is the free space of the pool in bytes.
    """

    template: Template | None = None
    orphan: Template | None = None
    image: VolumeStamp | None = None
    path: str = ""
    users: Sequence[str] = ()
    # Reasons why other users of the image cannot be excluded.
    doubts: Sequence[str] = ()
    free: int = 0


def template_pool(host: Hypervisor, name: str) -> Any:
    """Return an active pool that supports templates, refreshed because other hosts may have changed it."""
    pool = host.require_active_pool(name)
    pool_type = parse_xml(pool.XMLDesc()).get("type")
    if pool_type not in _FILE_POOLS:
        raise ValidationError(
            f"Pool '{name}' has type {pool_type}, which does not support templates; use a pool of type "
            f"{', '.join(_FILE_POOLS)}."
        )
    refresh(pool)
    host.refreshed.add(name)
    return pool


def require_writable(host: Hypervisor, name: str) -> None:
    """Raise ValidationError if the file system of a pool is mounted read-only on this host (statvfs(3))."""
    try:
        flags = os.statvfs(pool_path(host, name)).f_flag
    except OSError:
        return
    if flags & os.ST_RDONLY:
        raise ValidationError(
            f"Pool '{name}' is on a read-only file system; remount it read-write, or use another pool."
        )


def read_current(host: Hypervisor, pool: Any, name: str, version: str) -> TemplateState:
    """Return the state of a template in an active, refreshed pool. `name` is the one in its volumes."""
    image = host.volume(pool, image_name(name, version))
    free = free_space(host, pool)
    if image is None:
        path = f"{pool_path(host, pool.name())}/{image_name(name, version)}"
        orphan = read_template(host, pool, name, version, path)
        return TemplateState(orphan=orphan, path=path if orphan else "", free=free)
    path = image.path()
    return TemplateState(read_template(host, pool, name, version, path), None, volume_stamp(image), path, free=free)


def read_template(host: Hypervisor, pool: Any, name: str, version: str, path: str) -> Template | None:
    """Return the template with the image at `path`, or None if it has no complete descriptor."""
    volume = host.volume(pool, descriptor_name(name, version))
    if volume is None:
        return None
    template = read_descriptor(pool.name(), path, download_bytes(host, volume))
    return template if template and (template.stem, template.version) == (name, version) else None


def volume_stamp(volume: Any) -> VolumeStamp | None:
    """Return size and modification time of a volume, or None if it was deleted (virStorageVolGetXMLDesc)."""
    xml = lookup_or_none(lambda _name: volume.XMLDesc(), volume.name(), NO_STORAGE_VOL)
    if xml is None:
        return None
    volume_xml = parse_xml(xml)
    return VolumeStamp(
        int(volume_xml.findtext("capacity") or 0),
        int(volume_xml.findtext("allocation") or 0),
        volume_xml.findtext("target/timestamps/mtime") or "",
    )


def versions_in(host: Hypervisor, pool: Any, name: str) -> list[str]:
    """Return the versions of a template in a pool, sorted, including incomplete ones."""
    suffixes = {volume[len(name) + 1 :] for volume in listed_names(host, pool) if volume.startswith(f"{name}+")}
    versions = {suffix[: -len(end)] for suffix in suffixes for end in (IMAGE, DESCRIPTOR) if suffix.endswith(end)}
    templates = list(templates_of(host, pool))
    versions -= {template.version for template in templates if template.stem == name}
    return sorted(versions | {template.version for template in templates if template.name == name})


def refresh_all(host: Hypervisor) -> None:
    """Refresh all active pools that were not refreshed in this run."""
    for pool in host.connection.listAllStoragePools():
        if pool.isActive() and pool.name() not in host.refreshed:
            refresh(pool)
            host.refreshed.add(pool.name())


def image_users(host: Hypervisor, path: str) -> list[str]:
    """Return the VMs and volumes that use the image at `path`, sorted."""
    return sorted(image_use(host).known_users(path))


def template_facts(template: Template) -> dict[str, Any]:
    """Return the facts of a template, with option names of kvm_template. Sizes in bytes."""
    source = {"iso": template.iso} if template.iso else {"checksum": f"sha256:{_digest(template)}"}
    return {
        "name": template.name,
        "version": template.version,
        "state": "present",
        "pool": template.pool,
        "os": template.os or "",
        "description": template.description or "",
        "defaults": dict(template.defaults),
        **source,
        "path": template.path,
        "capacity": template.capacity,
        "size": template.size,
        "format": template.format,
        **({"former_names": list(template.former)} if template.former else {}),
    }


def _digest(template: Template) -> str:
    return template.source.get("sha256", template.sha256)

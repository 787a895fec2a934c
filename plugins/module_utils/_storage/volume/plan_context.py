# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Information about the host that the plan of a volume requires."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from ..._core.errors import NotFoundError
from ..._core.hypervisor import NO_SECRET, Hypervisor, lookup_or_none
from ..._core.libs import libvirt
from ..._libvirt.pool_types import PoolType
from ..._libvirt.streams import sha256_of_volume
from ..contents.pool_volumes import type_of_pool
from ..contents.state import VolumeState, assumed_volume, find_volume, is_assumed, pool_free, read_volume, volume_state
from ..image.image_ref import ImageRef
from ..usage.formats import known_format, opened_as, read_as
from ..usage.in_use import image_use
from ..usage.users import disk_of_running, owner_of, writer_of
from .changes import secret_key
from .download import Destination
from .incomplete import is_incomplete
from .sparsify import incomplete_copies
from .spec import FORMATS, VolumeSpec

if TYPE_CHECKING:
    from ..blocks.measuring import Measure

# Part of the names of template volumes. Other volumes are not looked up in the template library.
_TEMPLATE_INFIX = ".template."

# libvirt format name of an ISO 9660 image.
_ISO_FORMAT = "iso"


@dataclass(frozen=True)
class VolumeContext:
    """Information about the host that the plan of a volume requires. Sizes are in bytes."""

    origin: VolumeState | None = None  # backing or source volume
    incomplete: bool = False  # the creation of the volume was interrupted
    same_content: bool = True  # the volume equals the image in src, or the file in dest
    users: Sequence[str] = ()
    doubts: Sequence[str] = ()  # reasons why other users cannot be excluded
    in_template: bool = False  # the volume belongs to a template, which is immutable
    running_vm: str | None = None  # running VM with the volume as a disk
    running_users: Sequence[str] = ()  # running VMs that use the volume, including its backing chain
    free: int = 0
    pool_type: PoolType | None = None  # type of the pool, if it is known
    physical_size: int = 0  # size of the file or device
    writer: str | None = None  # running VM that may write to the volume
    measure: Measure | None = None  # allocated and required space, for sparsify
    incomplete_copies: Sequence[str] = ()  # incomplete sparse copies of interrupted runs
    secret_exists: bool = True  # the secret for a new encrypted volume exists
    backing_writer: str | None = None  # VM that may write to the backing, or running VM that may write to the source


def holds_image(host: Hypervisor, spec: VolumeSpec, image: ImageRef) -> bool:
    """Return whether a volume has the content of an image. Only the size of the image is read from the volume."""
    volume = find_volume(host, spec.ref.pool, spec.ref.name)
    if volume is None:
        return False
    physical_size = _physical_size(volume)
    state = volume_state(spec.ref.pool, volume) if physical_size > image.size else None
    is_rounded = state is not None and physical_size - image.size < state.extent
    if physical_size < image.size or (physical_size > image.size and spec.capacity is None and not is_rounded):
        return False
    return sha256_of_volume(host, volume, image.size) == image.sha256


def read_context(host: Hypervisor, spec: VolumeSpec, current: VolumeState | None) -> VolumeContext:
    """Return the context of a volume. Values that cannot affect the plan are not read."""
    if spec.download:
        return _download_context(host, spec, spec.download)
    ref = spec.ref
    is_available = not is_assumed(host, ref.pool)
    incomplete = is_available and is_incomplete(host, ref.pool, ref.name)
    affects_users = current is not None and (incomplete or _affects_users(spec, current))
    users = _users(host, current) if current and affects_users else []
    is_created = current is None or incomplete
    origin = None if spec.state == "absent" else _origin(host, spec, current, is_created)
    return VolumeContext(
        origin=origin,
        backing_writer=_backing_writer(host, spec, origin) if origin and is_created else None,
        incomplete=incomplete,
        same_content=spec.image is None or spec.state == "absent" or holds_image(host, spec, spec.image),
        users=users,
        doubts=image_use(host).use_of(current.path).doubts if current and affects_users and not incomplete else [],
        in_template=bool(users and current and _templates(host, current)),
        running_vm=disk_of_running(host, current.path) if current and users else None,
        running_users=[user for user in users if _is_running(host, user)],
        pool_type=type_of_pool(host, ref.pool),
        free=host.cached(f"free {ref.pool}", lambda: pool_free(host, ref.pool))
        + (current.allocation if current and spec.image else 0),
        measure=_read_measure(host, spec, current) if current and not users and not incomplete else None,
        incomplete_copies=incomplete_copies(host, ref.pool, ref.name) if is_available else (),
        secret_exists=not spec.secret or (current is not None and not incomplete) or _secret_exists(host, spec.secret),
    )


def _download_context(host: Hypervisor, spec: VolumeSpec, destination: Destination) -> VolumeContext:
    ref = spec.ref
    volume = find_volume(host, ref.pool, ref.name)
    if volume is None:
        return VolumeContext()
    writer, size = writer_of(host, volume.path()), _physical_size(volume)
    return VolumeContext(
        incomplete=is_incomplete(host, ref.pool, ref.name),
        same_content=not writer
        and size == destination.size
        and sha256_of_volume(host, volume, size) == destination.sha256,
        physical_size=size,
        writer=writer,
    )


def _read_measure(host: Hypervisor, spec: VolumeSpec, current: VolumeState) -> Measure | None:
    """Return the allocated and required space of a volume, or None if sparsify is not requested or not supported."""
    if not spec.sparsify or current.guessed or current.backing or current.format not in FORMATS:
        return None
    from ..blocks import measuring

    return measuring.measure(host, f"Volume '{spec.ref}'", current.path, current.format)


def _physical_size(volume: Any) -> int:
    return int(volume.infoFlags(libvirt.VIR_STORAGE_VOL_GET_PHYSICAL)[2])


def _users(host: Hypervisor, current: VolumeState) -> list[str]:
    """Return the users of a volume, including the templates that it is a part of."""
    return [*image_use(host).use_of(current.path).users, *_templates(host, current)]


def _templates(host: Hypervisor, current: VolumeState) -> list[str]:
    """Return the templates with this volume as their image, descriptor, or installation medium."""
    from ..templates import library

    if current.format == _ISO_FORMAT:
        medium = {"pool": current.pool, "volume": current.name}
        return [f"template {template.label}" for template in library.all_templates(host) if template.medium == medium]
    if _TEMPLATE_INFIX not in current.name:
        return []
    templates = library.templates_of(host, host.require_active_pool(current.pool))
    return [
        f"template {template.label}" for template in templates if current.name in (template.image, template.descriptor)
    ]


def _affects_users(spec: VolumeSpec, current: VolumeState) -> bool:
    """Return whether the plan could affect the users of a volume. Otherwise, they are not determined."""
    replaced = spec.source or spec.image
    resized = spec.capacity is not None and not current.has_capacity(spec.capacity)
    return bool(spec.state == "absent" or spec.sparsify or replaced or resized)


def _origin(host: Hypervisor, spec: VolumeSpec, current: VolumeState | None, is_created: bool) -> VolumeState | None:
    """Return the backing or source volume. The source may be missing if the volume is already complete.

    Raise ValidationError if the volume will be created and the format of the backing or source is unknown.
    """
    origin_ref = spec.backing or spec.source
    origin = read_volume(host, origin_ref.pool, origin_ref.name) if origin_ref else None
    if origin_ref and origin is None and (spec.backing or current is None):
        missing = (
            f"Volume '{origin_ref}', the backing or source of '{spec.ref}', does not exist; create it, or correct the "
            "name."
        )
        return assumed_volume(host, origin_ref.pool, origin_ref.name, NotFoundError(missing))
    if origin is None or not is_created:
        return origin
    known = known_format(host, origin.path)
    return read_as(origin, opened_as(f"Volume '{origin_ref}'", origin, known, spec.origin_format))


def _backing_writer(host: Hypervisor, spec: VolumeSpec, origin: VolumeState) -> str | None:
    return (owner_of if spec.backing else writer_of)(host, origin.path)


def _is_running(host: Hypervisor, name: str) -> bool:
    domain = host.domain(name)
    return domain is not None and bool(domain.isActive())


def _secret_exists(host: Hypervisor, secret: str) -> bool:
    """Return whether a libvirt secret exists, by its UUID or usage (virSecretLookupByUUID, virSecretLookupByUsage)."""

    def lookup_by_usage(usage: str) -> Any:
        return host.connection.secretLookupByUsage(libvirt.VIR_SECRET_USAGE_TYPE_VOLUME, usage)

    lookup = host.connection.secretLookupByUUIDString if secret_key(secret) == "uuid" else lookup_by_usage
    return lookup_or_none(lookup, secret, NO_SECRET) is not None
